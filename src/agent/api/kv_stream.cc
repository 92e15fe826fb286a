#include "agent/api/kv_stream.h"

#include <algorithm>
#include <utility>

#include "agent/api/kv_views.h"
#include "agent/api/views.h"
#include "api/json.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kAheadBytesMax = 128u << 10;
constexpr std::uint32_t kListedAtOnce = 1000;

}  // namespace

void KvStream::start(Cluster& cluster, std::string prefix, bool raw, const std::shared_ptr<http::Exchange>& reply) {
  const std::shared_ptr<KvStream> self(new KvStream(cluster, std::move(prefix), raw));
  self->withdraw_ = cluster.ask(
      WatchKv{self->prefix_, false, false},
      [weak = std::weak_ptr(self)](const Result<WatchKv::Answer>& end) {
        const auto stream = weak.lock();
        if (stream && !end) stream->on_end(end.error());
      },
      [weak = std::weak_ptr(self)](const KvUpdates& updates) {
        if (const auto stream = weak.lock()) stream->on_updates(updates);
      });
  // Commands are handled in order. So after this answer, the watch reports every change.
  cluster.members([self, reply](const Cluster::Members&, Now) { self->open(reply); });
}

void KvStream::open(const std::shared_ptr<http::Exchange>& reply) {
  reply->on_gone(withdraw_);
  stream_ = reply->stream();
  if (!stream_) return withdraw_();
  stream_->on_taken([self = shared_from_this()] {  // the callback keeps this object alive
    self->ahead_ = 0;
    self->send_more();
  });
}

void KvStream::on_end(const Error& error) {
  if (stream_) stream_->deliver("error", api::serialize(error_view(error)));
  stream_ = nullptr;
}

void KvStream::on_updates(const KvUpdates& updates) {
  for (const KvUpdate& update : updates.updates) {
    if (lists_ && update.key > listed_) continue;  // it will be listed later
    News& news = news_[update.key];
    news.version = update.version;
    news.times += 1 + update.skipped;
  }
  if (!stream_ || std::exchange(is_due_, true)) return;
  stream_->in_turn([self = shared_from_this()] {
    self->is_due_ = false;
    self->send_more();
  });
}

void KvStream::list_more() {
  const auto entries = cluster_.read(ListKv{prefix_, listed_, kListedAtOnce, false, raw_});
  for (const KvEntry& entry : entries) news_[entry.key];
  lists_ = !entries.empty();
  if (lists_) listed_ = entries.back().key;
}

void KvStream::send_more() {
  while (stream_ && ahead_ < kAheadBytesMax) {
    if (!news_.empty()) {
      const auto next = news_.extract(news_.begin());
      send_changes(next.key(), next.mapped());
    } else if (lists_) {
      list_more();
    } else {
      if (!current_) stream_->deliver("current", "{}");
      current_ = true;
      return;
    }
  }
}

std::vector<KvEntry> KvStream::values_of(const std::string& key) const {
  if (!raw_) {
    auto entry = cluster_.read(ReadKv{key});
    return entry ? std::vector{*std::move(entry)} : std::vector<KvEntry>();
  }
  auto values = cluster_.read(ReadKvSiblings{key, true});
  std::ranges::reverse(values);
  for (std::uint32_t i = 0; i < values.size(); ++i) values[i].siblings = i;
  return values;
}

void KvStream::send_changes(const std::string& key, const News& news) {
  std::vector<api::KvEntry> changes;
  for (const KvEntry& entry : values_of(key)) changes.push_back(entry_view(entry, true));
  if (changes.empty()) {
    if (news.times == 0) return;  // it was deleted after the listing; a change will report that
    changes.push_back({.key = key, .deleted = true, .stamp = stamp_view(news.version)});
  }
  if (news.times > 1) changes.front().skipped = news.times - 1;
  current_ = false;
  for (const auto& out : changes) {
    const std::string data = api::serialize(out);
    ahead_ += data.size();
    stream_->deliver("change", data);
  }
}

}  // namespace hearsay::agent
