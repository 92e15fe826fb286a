// What all requests to Consul's API have in common: parameters that count by their presence, errors in plain text,
// and how long a read may wait.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"
#include "hearsay/time.h"
#include "http/message.h"

namespace hearsay::agent::consul {

http::Response text_answer(unsigned status, std::string text);
// With the statuses that Consul's clients understand.
http::Response error_answer(const Error& error);
// Indented, if the request wants it.
http::Response json_answer(const http::Request& request, const boost::json::value& value);

// ?recurse, ?keys, ?raw and others are true if they are there, whatever their value.
bool has(const http::Request& request, std::string_view parameter);
// ?passing, and ?passing=true, but not ?passing=false. None: another value.
std::optional<bool> read_switch(const http::Request& request, std::string_view parameter);
std::string value_of(const http::Request& request, std::string_view parameter);

// Removes the parameters that have no effect, and returns their names. `understood`: as Endpoint::parameters.
std::vector<std::string> remove_ignored_parameters(http::Request& request, std::string_view understood,
                                                   bool can_wait);
// The refusal of a request with parameters that Consul refuses, too.
std::optional<http::Response> refuse_parameters(const http::Request& request);
http::Response no_such_datacenter();

// The request without what does not change its answer: tokens, waiting, and the consistency that it asks for. The
// targets of two such requests are equal if their answers are.
http::Request essence_of(const http::Request& request);

// Until when a read waits: until its index is another one, or the time is up.
struct Patience {
  std::uint64_t index = 0;  // 0: it does not wait
  Duration wait = std::chrono::minutes(5);
  bool is_rounded = false;  // the index was written as a floating-point number
};
// Errors: invalid_argument.
Result<Patience> read_patience(const http::Request& request);

}  // namespace hearsay::agent::consul
