// hearsay/c.h: published values and events.
#include <string>

#include "hearsay/events.h"
#include "hearsay/state.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

extern "C" {

hearsay_code hearsay_publish(hearsay_host* host, const char* key, const void* value, size_t bytes,
                             uint64_t ttl_ms) {
  return call([&] {
    const StateWrite write{required(key, "key"), bytes_of(value, bytes, "value"), from_ms(ttl_ms)};
    host_of(host).ask(WriteState{{write}}, kCallPatience).value();
  });
}

hearsay_code hearsay_unpublish(hearsay_host* host, const char* key) {
  return call([&] { host_of(host).ask(WriteState{{StateWrite{required(key, "key")}}}, kCallPatience).value(); });
}

hearsay_code hearsay_read_state(hearsay_host* host, const char* member, const hearsay_entries** entries) {
  return call([&] {
    auto& result = cleared(entries, "entries");
    const std::string name = required(member, "member");
    const auto view = host_of(host).member(name);
    if (!view) throw_no_value({Errc::not_found, "there is no member \"" + name + "\"", "list the members"});
    Copy copy;
    result = copy.release(copy.entries(view->keys.items));
  });
}

hearsay_code hearsay_fire_event(hearsay_host* host, const char* name, const void* payload, size_t bytes) {
  return call([&] {
    host_of(host)
        .ask(FireEvent{required(name, "name"), bytes_of(payload, bytes, "payload")}, kCallPatience)
        .value();
  });
}

}  // extern "C"

}  // namespace hearsay::c
