#include "api/routes.h"

#include "hearsay/kv.h"

namespace hearsay::api {
namespace {

// Room for base64, which takes a third more, and for the other fields of the changes.
constexpr std::size_t kKvWriteBodyMax = 2 * kKvWriteBytesMax;

constexpr StreamEvent kBye{"bye", &kShape<Bye>};
constexpr StreamEvent kCurrent{"current", &kShape<Nothing>};
constexpr StreamEvent kDropped{"dropped", &kShape<Dropped>};
template <class Data>
constexpr StreamEvent kNotice{"notice", &kShape<Data>};

constexpr StreamEvent kMonitorEvents[] = {kNotice<Notice>,
                                          kNotice<EventNotice>,
                                          kNotice<QueryNotice>,
                                          kNotice<StateNotice>,
                                          kNotice<ServiceNotice>,
                                          kNotice<KvNotice>,
                                          kNotice<FileNotice>,
                                          kNotice<ZoneNotice>,
                                          kNotice<LeaderNotice>,
                                          kNotice<IdentityNotice>,
                                          kNotice<RolloutNotice>,
                                          kNotice<HandlerNotice>,
                                          kNotice<LeftOutNotice>,
                                          kDropped,
                                          kBye};
constexpr StreamEvent kTimelineEvents[] = {{"hello", &kShape<Hello>},
                                           kNotice<TimelineNotice>,
                                           {"sample", &kShape<Sample>},
                                           {"summary", &kShape<Summary>},
                                           {"state", &kShape<Publishers>},
                                           kDropped,
                                           kBye};
constexpr StreamEvent kQueryEvents[] = {{"reply", &kShape<QueryReply>}, {"end", &kShape<QueryEnd>}, kBye};
constexpr StreamEvent kKvEvents[] = {{"change", &kShape<KvEntry>}, kCurrent, {"error", &kShape<ErrorDetail>}, kBye};
constexpr StreamEvent kServiceEvents[] = {{"change", &kShape<InstanceChange>}, kCurrent, kBye};

}  // namespace

#define ROUTE(name, method, path, mode, resource, Request, Answer, ...)             \
  constinit const Route<Request, Answer> k##name{{#name,                            \
                                                  method,                           \
                                                  path,                             \
                                                  {Mode::mode, Resource::resource}, \
                                                  &kShape<Request>,                 \
                                                  &kShape<Answer>,                  \
                                                  {.summary = __VA_ARGS__}}};
#include "api/routes.inc"
#undef ROUTE

std::span<const AnyRoute* const> all_routes() {
  static const AnyRoute* const kAll[] = {
#define ROUTE(name, ...) &k##name,
#include "api/routes.inc"
#undef ROUTE
  };
  return kAll;
}

}  // namespace hearsay::api
