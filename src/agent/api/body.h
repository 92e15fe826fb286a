// Parses requests, and parts that several of them share: a payload, and how many members must have something before
// the answer.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/utf8.h"
#include "hearsay/holders.h"
#include "hearsay/queries.h"
#include "hearsay/result.h"
#include "hearsay/time.h"
#include "http/server.h"

namespace hearsay::agent {

// Passes each entry of the body, an object, to `take`, which returns whether it knows the entry. Errors:
// invalid_argument, with its own cause or that of `take`, and with this cure.
using TakeEntry = std::function<Result<bool>(std::string_view key, const boost::json::value& value)>;
Result<void> read_entries(const std::string& body, const std::string& cure, const TakeEntry& take);

// The same for the query parameters of a request.
using TakeParameter = std::function<Result<bool>(std::string_view name, const std::string& value)>;
Result<void> read_parameters(const http::Request& request, const std::string& cure, const TakeParameter& take);

using base::in_quotes;
http::Response bad_request(std::string cause, std::string cure);

// Sets `payload` if the entry is "payload" (text) or "base64" (any bytes). False: it is neither. Errors:
// invalid_argument, with a cause, but without a cure.
Result<bool> take_payload(std::string_view key, const boost::json::value& value,
                          std::optional<std::string>& payload);

// Entries such as "wait":"95%" and "timeout_ms":10000.
struct Wait {
  std::optional<Holders> wanted;
  std::optional<Duration> timeout;
  // Like take_payload.
  Result<bool> take(std::string_view key, const boost::json::value& value);
  // What is wrong with the combination of both.
  std::optional<std::string> fault() const;
};

// The result of waiting for members. `did`: what they did, such as "heard it".
boost::json::object wait_view(const QueryEnd& end, std::string_view did);

}  // namespace hearsay::agent
