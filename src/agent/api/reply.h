// How a handler answers: with the struct of its route, or with an error.
#pragma once

#include <functional>
#include <memory>

#include "api/json.h"
#include "base/utf8.h"
#include "http/server.h"

namespace hearsay::agent {

using base::in_quotes;
using Reply = std::shared_ptr<http::Exchange>;

template <class Answer>
http::Response response_of(const Answer& answer, unsigned status = 200) {
  return {status, "application/json", api::serialize(answer) + "\n", {}};
}

inline http::Response busy_response(std::string cause, std::string cure) {
  auto response = http::error_response(503, "busy", std::move(cause), std::move(cure));
  response.fields.emplace_back("Retry-After", "1");
  return response;
}

// A long answer that is written piece by piece: see agent/api/json_list.h.
template <class Answer>
struct Slices {
  http::BodyWriter writer;
};

class AnyReply : public Reply {
 public:
  explicit AnyReply(Reply exchange) : Reply(std::move(exchange)) {}
  void fail(const Error& error) const { get()->respond(http::error_response(error)); }
  // For a request that is wrong: status 400.
  void reject(std::string cause, std::string cure) const {
    fail({Errc::invalid_argument, std::move(cause), std::move(cure)});
  }
  // For what this agent cannot know yet: status 503.
  void try_again_later(std::string cause, std::string cure) const {
    get()->respond(busy_response(std::move(cause), std::move(cure)));
  }
  // Answers "try again" in place of "not found". `why`: the reason why this agent may lack something.
  void never_deny(std::string_view why, const char* cure) const {
    // The reply owns this function, so the function must not own it.
    get()->on_not_found([weak = std::weak_ptr<http::Exchange>(*this), why = std::string(why), cure] {
      AnyReply(weak.lock()).try_again_later("it was not found here, but may exist: " + why, cure);
    });
  }
};

template <class Answer>
class ReplyWith : public AnyReply {
 public:
  using AnyReply::AnyReply;
  void send(const Answer& answer, unsigned status = 200) const { get()->respond(response_of(answer, status)); }

  // A callback for a Result: it sends the error, or the answer that `view` makes of the value.
  template <class View>
  auto with(View view) const {
    return [reply = *this, view](const auto& result) {
      result ? reply.send(view(*result)) : reply.fail(result.error());
    };
  }

  // As http::Exchange::respond_in_slices; `begin` returns Slices<Answer>.
  template <class Begin>
  void send_slices(Begin begin, std::string key = "") const {
    static_assert(std::is_same_v<decltype(begin()), Slices<Answer>>);
    get()->respond_in_slices(std::move(key), [make = std::move(begin)] { return make().writer; });
  }
};

}  // namespace hearsay::agent
