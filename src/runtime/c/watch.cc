// hearsay/c.h: watches. Listeners on the host's thread fill a queue, which the program empties.
#include <functional>
#include <future>
#include <string>

#include "hearsay/catalogue.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/leader.h"
#include "hearsay/zones.h"
#include "runtime/c/handle.h"

struct hearsay_watch {  // NOLINT(readability-identifier-naming): a name of C
  ~hearsay_watch() {
    for (const auto& end : ends) end();
  }
  std::shared_ptr<hearsay::c::Running> running;
  std::shared_ptr<hearsay::c::Queue> queue = std::make_shared<hearsay::c::Queue>();
  std::vector<std::function<void()>> ends;
};

namespace hearsay::c {

namespace {

constexpr unsigned kAllKinds = HEARSAY_MEMBER | HEARSAY_EVENT | HEARSAY_STATE | HEARSAY_KV | HEARSAY_LOG |
                               HEARSAY_MISSED | HEARSAY_SERVICE | HEARSAY_QUERY | HEARSAY_LEADER;

void put_notice(Queue& queue, unsigned kinds, const Notice& notice) {
  if ((kinds & HEARSAY_MEMBER) != 0) {
    if (const auto* change = notice.as<MemberChange>())
      queue.put(HEARSAY_MEMBER, name_of(change->what), change->member.name, describe(change->evidence),
                &change->member);
    if (const auto* zone = notice.as<ZoneChanged>()) queue.put(HEARSAY_MISSED, "", "", zone->line());
  }
  if (const auto* event = notice.as<UserEvent>(); event != nullptr && (kinds & HEARSAY_EVENT) != 0)
    queue.put(HEARSAY_EVENT, event->from, event->name, event->payload);
  if (const auto* state = notice.as<StateChanged>(); state != nullptr && (kinds & HEARSAY_STATE) != 0)
    queue.put(HEARSAY_STATE, "", state->member, "");
  if (const auto* service = notice.as<ServiceChanged>(); service != nullptr && (kinds & HEARSAY_SERVICE) != 0)
    queue.put(HEARSAY_SERVICE, "", service->service, "");
  if (const auto* query = notice.as<QueryAsked>();
      query != nullptr && query->ticket != 0 && (kinds & HEARSAY_QUERY) != 0)
    queue.put(HEARSAY_QUERY, query->from, query->name, query->payload, nullptr, query->ticket);
  if (const auto* change = notice.as<LeaderChanged>(); change != nullptr && (kinds & HEARSAY_LEADER) != 0) {
    const Leader& leader = change->leader;
    queue.put(HEARSAY_LEADER, name_of(leader.state), leader.name,
              leader.leads() ? std::optional<std::string_view>(leader.address) : std::nullopt);
  }
}

// Throws NoValue if the host refuses the watch.
void watch_kv(hearsay_watch& watch, const char* prefix) {
  Host& host = *watch.running->host;
  const auto refusal = std::make_shared<std::promise<Error>>();
  auto refused = refusal->get_future();
  watch.ends.push_back(host.ask(
      WatchKv{prefix == nullptr ? "" : prefix},
      [refusal](const Result<WatchKv::Answer>& end) {
        if (!end) refusal->set_value(end.error());
      },
      [weak = std::weak_ptr(watch.queue)](const KvUpdates& news) {
        const auto queue = weak.lock();
        if (!queue) return;
        for (const KvUpdate& update : news.updates) {
          const char* change = update.value ? "put" : "deleted";
          queue->put(HEARSAY_KV, news.present ? "present" : change, update.key, update.value);
        }
      }));
  host.socket_counters();  // waits for the host's thread, which has then begun or refused the watch
  if (refused.wait_for(Duration()) == std::future_status::ready) throw_no_value(refused.get());
}

std::unique_ptr<hearsay_watch> open_watch(const hearsay_host& host, unsigned kinds, const char* kv_prefix) {
  if (kinds == 0 || (kinds & ~kAllKinds) != 0)
    throw_no_value({Errc::invalid_argument, "no notices have the kinds " + std::to_string(kinds),
                    "combine values of hearsay_kind, such as HEARSAY_MEMBER | HEARSAY_EVENT"});
  auto watch = std::make_unique<hearsay_watch>();
  Running& running = *(watch->running = host.running);
  if ((kinds & HEARSAY_LOG) != 0) {
    const std::lock_guard lock(running.mutex);
    std::erase_if(running.log_readers, [](const auto& reader) { return reader.expired(); });
    running.log_readers.push_back(watch->queue);
    for (const auto& [level, line] : std::exchange(running.first_lines, {}))
      watch->queue->put(HEARSAY_LOG, name_of(level), "", line);
  }
  // The host drops its listeners later. They do not own the queue, so that its descriptor closes with the watch.
  watch->ends.push_back(running.host->on_notice([weak = std::weak_ptr(watch->queue), kinds](const Notice& notice) {
    if (const auto queue = weak.lock()) put_notice(*queue, kinds, notice);
  }));
  if ((kinds & HEARSAY_KV) != 0) watch_kv(*watch, kv_prefix);
  return watch;
}

}  // namespace

extern "C" {

hearsay_code hearsay_watch_open(hearsay_host* host, unsigned kinds, const char* kv_prefix, hearsay_watch** watch) {
  return call([&] {
    auto& result = cleared(watch, "watch");
    result = open_watch(*required(host, "host"), kinds, kv_prefix).release();
  });
}

int hearsay_watch_fd(const hearsay_watch* watch) { return watch == nullptr ? -1 : watch->queue->fd(); }

hearsay_code hearsay_watch_next(hearsay_watch* watch, const hearsay_notice** notice) {
  return call([&] {
    auto& result = cleared(notice, "notice");
    result = required(watch, "watch")->queue->take();
  });
}

void hearsay_watch_close(hearsay_watch* watch) { delete watch; }

}  // extern "C"

}  // namespace hearsay::c
