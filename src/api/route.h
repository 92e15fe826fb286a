// One route of the HTTP API, and how its request struct travels in an HTTP request. api/routes.inc lists them all.
#pragma once

#include <string>
#include <vector>

#include "api/permission.h"
#include "api/shape.h"
#include "hearsay/result.h"
#include "http/client.h"

namespace hearsay::api {

// The header field of an answer that may lack some of the cluster's data. It has the reason.
inline constexpr std::string_view kIncompleteField = "Hearsay-Incomplete";

// The header field of an answer that names the parts of the request that had no effect.
inline constexpr std::string_view kIgnoredField = "Hearsay-Ignored";
// In the header field Prefer (RFC 7240): refuse such a request instead.
inline constexpr std::string_view kStrictHandling = "handling=strict";
inline constexpr const char* kPreconditionFields[] = {"If-Match", "If-None-Match", "If-Unmodified-Since"};

// One kind of server-sent event.
struct StreamEvent {
  const char* name;
  const Shape* data;
};

// What the answer of a route depends on that does not wait for the cluster's data.
enum class Shows : std::uint8_t { this_agent, members, keys, all_data };

struct RouteOptions {
  const char* summary;
  // It skips unknown parameters, as released versions did, unless the client is strict. New routes refuse them.
  bool lenient = false;
  // For a write without Preconditions: it may create its subject, so `If-Match: *` does not hold by itself.
  bool may_create = false;
  // After a start, a read waits until the agent has fetched the cluster's data (hearsay/readiness.h). A write
  // waits only if it does not find its subject.
  bool needs_copy = false;
  // Otherwise it answers at once. While the agent lacks what it shows, the answer says so, and denies nothing.
  Shows shows = Shows::this_agent;
  // For callers with write permission; others may send 64 KiB. The default fits the largest value of the
  // key-value store in base64, with the JSON around it.
  std::size_t body_bytes_max = std::size_t{1536} << 10;
  std::span<const StreamEvent> events{};  // if it can answer with a stream
  unsigned other_status = 0;              // beside 200, it comes with the answer and not with an error
  const Shape* other_type = nullptr;      // a second media type of the answer
  const Shape* headers = nullptr;         // of the answer
};

struct AnyRoute {
  std::string_view name;  // "ListMembers"
  std::string_view method;
  std::string_view path;  // "/v1/kv/{key}"; the name in braces may contain slashes
  Permission permission;
  const Shape* request;
  const Shape* answer;
  RouteOptions options;

  // The path up to its name: "/v1/kv/".
  std::string_view prefix() const { return path.substr(0, path.find('{')); }
  bool matches(std::string_view requested) const;
  // Otherwise the fields of the request are parameters.
  bool takes_json() const;
};

template <class Request, class Answer>
struct Route : AnyRoute {};

// The fields of a request, with those of its inline structs, and where `request` has them; it may be null.
struct RequestField {
  const Field& field;
  void* place;
};
std::vector<RequestField> request_fields(const Shape& shape, void* request);
// "If-Match"
std::string header_name(const Field& field);

// The value of kIgnoredField. Clients choose the names, so they are encoded, and their number and length are
// limited.
std::string list_ignored(const std::vector<std::string>& names);
bool asks_for_strictness(const http::Request& request);
// `request` points to the route's request struct. Each parameter and precondition is read into it, refused, or
// named in `ignored`: "colour, If-Match". Errors: invalid_argument.
std::optional<Error> read_request(const AnyRoute& route, const http::Request& from, void* request,
                                  std::string* ignored = nullptr);
// The call asks for strictness.
http::Call write_request(const AnyRoute& route, const void* request);

template <class Request, class Answer>
http::Call call_of(const Route<Request, Answer>& route, const std::type_identity_t<Request>& request = {}) {
  return write_request(route, &request);
}

}  // namespace hearsay::api
