// /v1/event: ordinary user events (hearsay/events.h), which Serf's agents see as well.
//
// An event has no ID of its own. It is made from the time, the name and the payload, and so it is the same at all
// members.
#include <boost/json/array.hpp>
#include <charconv>

#include "agent/consul/endpoint.h"
#include "base/base64.h"
#include "hearsay/events.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

constexpr std::size_t kEventsListedMax = 256;

std::string event_id(const UserEvent& event) {
  return uuid_of("hearsay event " + std::to_string(event.time.value) + " " + event.name + "\n" + event.payload);
}

// As Consul's clients compute it, to find the last event that they have seen: both halves of the ID, XORed.
std::uint64_t index_of_event(std::string id) {
  std::erase(id, '-');
  std::uint64_t halves[2] = {};
  for (std::size_t i = 0; i < 2; ++i) std::from_chars(id.data() + 16 * i, id.data() + 16 * (i + 1), halves[i], 16);
  return std::max<std::uint64_t>(halves[0] ^ halves[1], 1);
}

json::object event_view(const UserEvent& event) {
  return {{"ID", text_of(event_id(event))},
          {"Name", text_of(event.name)},
          {"Payload",
           event.payload.empty() ? json::value() : json::value(text_of(base::to_base64(as_bytes(event.payload))))},
          {"NodeFilter", ""},
          {"ServiceFilter", ""},
          {"TagFilter", ""},
          {"Version", 1},
          {"LTime", event.time.value}};
}

Found read_events(const Context& context, const Call& call) {
  const std::string name = value_of(call.request, "name");
  auto events = context.cluster.read(ReadEvents{});
  std::erase_if(events, [&](const UserEvent& event) { return !name.empty() && event.name != name; });
  if (events.size() > kEventsListedMax)
    events.erase(events.begin(), events.end() - static_cast<std::ptrdiff_t>(kEventsListedMax));
  return {[listed = std::move(events)](Rows& out) {
    out.index = listed.empty() ? Indexes::kNone : index_of_event(event_id(listed.back()));
    out.begin_list(Shape::event);
    out.each(listed, [&](const UserEvent& event) { out.add(event_view(event)); });
  }};
}

void fire_event(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing name"));
  for (const char* filter : {"node", "service", "tag"}) {
    if (value_of(call.request, filter).empty()) continue;
    return reply->respond(text_answer(
        501, "hearsay sends each event to all members; name the ones that it is for in its name or its payload"));
  }
  const FireEvent event{call.name, call.request.body};
  context.cluster.ask(event, [reply, event, pretty = call.request](const Result<FiredEvent>& fired) {
    if (!fired) return reply->respond(error_answer(fired.error()));
    reply->respond(json_answer(pretty, event_view({fired->time, event.name, event.payload})));
  });
}

}  // namespace

std::vector<Endpoint> event_endpoints() {
  return {{"PUT", "/v1/event/fire/", &fire_event, "node service tag"},
          {"GET", "/v1/event/list", &read_events, "name", Topic::events}};
}

}  // namespace hearsay::agent::consul
