#include "agent/api/kv_polls.h"

#include <utility>

#include "agent/api/kv_views.h"
#include "api/text.h"

namespace hearsay::agent {

http::Response key_response(const Cluster& cluster, const std::string& key) {
  auto entry = cluster.read(ReadKv{key});
  if (!entry) return http::error_response(no_key(key));
  http::Response response;
  response.type = is_text(entry->value) ? "text/plain; charset=utf-8" : "application/octet-stream";
  response.parts = {std::make_shared<const std::string>(std::move(entry->value))};
  response.fields = {{"ETag", "\"" + version_text(entry->version) + "\""},
                     {"Hearsay-Writer", http::percent_encode(entry->version.writer)},
                     {"Hearsay-Written", api::time_text(entry->version.written())}};
  if (entry->ends) response.fields.emplace_back("Hearsay-Ends", api::time_text(*entry->ends));
  if (entry->siblings > 0) response.fields.emplace_back("Hearsay-Siblings", std::to_string(entry->siblings));
  return response;
}

std::string present_version(const Cluster& cluster, const std::string& key) {
  const auto entry = cluster.read(ReadKv{key});
  return entry ? version_text(entry->version) : "";
}

void KvPolls::add(const std::string& key, const std::string& known, Duration timeout, const Reply& reply) {
  if (present_version(cluster_, key) != known) return reply->respond(key_response(cluster_, key));
  // The key has changed, and the watch has not reported it yet.
  if (const auto old = watches_.find(key); old != watches_.end() && old->second.known != known)
    answer_all(key, key_response(cluster_, key));
  const std::uint64_t reader = ++last_reader_;
  const auto [place, is_new] = watches_.try_emplace(key);
  place->second.known = known;
  place->second.readers.emplace(reader, reply);
  if (is_new) watch(key);
  const auto weak = weak_from_this();
  reply->on_gone([weak, key, reader] {
    if (const auto self = weak.lock()) self->remove(key, reader);
  });
  reply->on_late(std::chrono::ceil<std::chrono::milliseconds>(timeout), [weak, key, reader, reply] {
    const auto self = weak.lock();
    if (!self) return;
    reply->respond(key_response(self->cluster_, key));
    self->remove(key, reader);
  });
}

void KvPolls::watch(const std::string& key) {
  const auto weak = weak_from_this();
  auto withdraw = cluster_.ask(
      WatchKv{key, true, true},
      [weak, key](const Result<WatchKv::Answer>& over) {
        const auto self = weak.lock();
        if (self && !over) self->answer_all(key, http::error_response(over.error()));
      },
      [weak, key](const KvUpdates& updates) {
        const auto self = weak.lock();
        if (!self || !self->watches_.contains(key)) return;
        // If a sibling was added, the present value has kept its version.
        if (!updates.present || present_version(self->cluster_, key) != self->watches_.at(key).known)
          self->answer_all(key, key_response(self->cluster_, key));
      });
  const auto place = watches_.find(key);
  if (place == watches_.end()) return withdraw();  // it has been answered already
  place->second.withdraw = std::move(withdraw);
}

void KvPolls::remove(const std::string& key, std::uint64_t reader) {
  const auto place = watches_.find(key);
  if (place == watches_.end()) return;
  place->second.readers.erase(reader);
  if (!place->second.readers.empty()) return;
  const auto ended = watches_.extract(place);
  if (ended.mapped().withdraw) ended.mapped().withdraw();
}

void KvPolls::answer_all(const std::string& key, http::Response response) {
  const auto ended = watches_.extract(key);
  if (ended.empty()) return;
  const auto shared = std::make_shared<const http::Response>(std::move(response));
  const Watch& over = ended.mapped();
  if (over.withdraw) over.withdraw();
  for (const auto& reader : over.readers)
    reader.second->in_turn([reply = reader.second, shared] { reply->respond(*shared); });
}

}  // namespace hearsay::agent
