#include "agent/api/monitor.h"

#include <algorithm>

#include "agent/api/views.h"
#include "hearsay/state.h"

namespace hearsay::agent {
namespace {

// Leaves out large values; the reader can ask for them.
api::StateNotice state_notice(const Cluster& cluster, const api::Notice& notice, const StateChanged& changed) {
  constexpr std::size_t kShownMax = 256;
  api::StateNotice out{notice.kind,        {notice.at, notice.line}, changed.member,
                       changed.generation, changed.version,          changed.keys,
                       changed.more};
  for (const auto& key : changed.keys) out.values[key] = std::nullopt;
  const auto state = cluster.read(ReadState{changed.member});
  if (!state) return out;
  for (const StateItem& item : state->items) {
    if (out.values.contains(item.key) && item.value.size() <= kShownMax) out.values[item.key] = item.value;
  }
  return out;
}

}  // namespace

Monitor::Monitor(Router& router, Cluster& cluster) : cluster_(cluster) {
  router.serve(api::kMonitor, &Monitor::open, *this);
}

void Monitor::open(const api::MonitorQuery& request, const AnyReply& reply) {
  std::erase_if(streams_, [](const auto& stream) { return !stream->open(); });
  cluster_.history([this, reply, last = request.last](const std::vector<Notice>& history) {
    auto stream = reply->stream();
    if (!stream) return;
    for (std::size_t i = history.size() - std::min<std::size_t>(last, history.size()); i < history.size(); ++i)
      stream->send("notice", api::serialize(notice_view(history[i])));
    streams_.push_back(std::move(stream));
  });
}

void Monitor::on_notice(const Notice& notice) {
  if (streams_.empty()) return;
  const api::Notice view = notice_view(notice);
  const auto* changed = notice.as<StateChanged>();
  const std::string data = changed ? api::serialize(state_notice(cluster_, view, *changed)) : api::serialize(view);
  for (const auto& stream : streams_) stream->send("notice", data);
}

}  // namespace hearsay::agent
