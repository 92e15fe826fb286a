#include "hearsay/events.h"

#include "base/hash.h"
#include "base/utf8.h"

namespace hearsay {

void UserEvent::fields(Fields& to) const {
  to.text("name", name);
  to.number("time", time.value);
  to.text("payload", payload);
  to.flag("coalesce", coalesce);
  if (late) to.flag("late", late);
  if (!from.empty()) to.text("from", from);
}

std::string UserEvent::line() const {
  return "event " + name + " time=" + std::to_string(time.value) + (from.empty() ? "" : " from=" + from) +
         (payload.empty() ? "" : " payload=" + payload);
}

EventId id_of(const UserEvent& event) {
  base::Hasher hasher;
  hasher.add(std::string_view(event.name));
  hasher.add(std::string_view(event.payload));
  return {event.time, hasher.value()};
}

void EventFigures::fields(Fields& to) const {
  to.number("time", time.value, "the Lamport clock of user events");
  to.number("recent", recent, "user events kept for members that missed them");
}

std::string EventFigures::line() const { return std::to_string(recent) + " recent user events"; }

std::optional<Error> fault_of_event_name(std::string_view name) {
  if (!name.empty() && name.size() <= kEventNameBytesMax && base::is_printable(name)) return std::nullopt;
  return Error{Errc::invalid_argument,
               name.empty() ? "the event has no name"
               : name.size() > kEventNameBytesMax
                   ? "the event's name is " + std::to_string(name.size()) + " bytes long"
                   : "the event's name holds control characters, or bytes that are not UTF-8",
               "use 1 to " + std::to_string(kEventNameBytesMax) + " bytes, for example \"deploy\""};
}

}  // namespace hearsay
