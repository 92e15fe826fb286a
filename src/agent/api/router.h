// Finds the route of a request, checks the caller's permission, reads the request struct and calls the handler.
//
// Handlers run on the loop's thread, and answer when the node has answered. Nothing here blocks.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "agent/access/access.h"
#include "agent/api/reply.h"
#include "agent/member/completeness.h"
#include "api/routes.h"

namespace hearsay::agent {

class Router {
 public:
  // `completeness` decides whether reads of the cluster's data wait, or are marked as incomplete. Null: neither.
  explicit Router(FindCompleteness completeness = nullptr) : completeness_(std::move(completeness)) {}

  // The handler is `void handler(Context&, const Request&, const ReplyWith<Answer>&)`, or such a member function
  // of Context. The context must outlive the server.
  //
  // If the fields of the request do not name what it needs (api::kSubject), `needs` does: it is
  // `Needs needs(Context&, const Request&)`.
  template <class Request, class Answer, class Handler, class Context, class FindNeeds = std::nullptr_t>
  void serve(const api::Route<Request, Answer>& route, Handler handler, Context& context,
             FindNeeds needs = nullptr) {
    serve_unread(route, [&route, handler, &context, needs](const http::Request& from, const Reply& exchange,
                                                           const Admit& admit) {
      const ReplyWith<Answer> reply(exchange);
      Request request;
      std::function<Needs()> own_needs;
      if constexpr (!std::is_null_pointer_v<FindNeeds>)
        own_needs = [&] { return std::invoke(needs, context, request); };
      static_cast<void>(needs);
      if (read_and_admit(route, from, &request, own_needs, admit, reply))
        std::invoke(handler, context, request, reply);
    });
  }
  // For a handler that needs the request as it was sent. It must first call `admit` with what the request needs,
  // and return if the result is false. `takes` selects targets in place of the route's method and path.
  using Admit = std::function<bool(const std::function<Needs()>& needs)>;
  using Run = std::function<void(const http::Request&, const Reply&, const Admit& admit)>;
  void serve_unread(const api::AnyRoute& route, Run run, bool (*takes)(const std::string& target) = nullptr);
  // Reads the request struct, and calls `admit`. False: the caller has its answer, or waits.
  static bool read_and_admit(const api::AnyRoute& route, const http::Request& from, void* request,
                             const std::function<Needs()>& own_needs, const Admit& admit, const AnyReply& reply);

  // Makes a context that lives as long as the router.
  template <class Context, class... Arguments>
  Context& own(Arguments&... arguments) {
    return *static_cast<Context*>(contexts_.emplace_back(std::make_shared<Context>(arguments...)).get());
  }

  Completeness completeness(SharedData data) const { return completeness_ ? completeness_(data) : Completeness{}; }

  // Calls `again` in a moment, or refuses the request if the first copy takes long.
  void wait_for_copy(const Reply& reply, std::function<void()> again) const;

  void handle(const http::Request& request, const Reply& reply);
  // http::ServerOptions::larger_body
  std::size_t larger_body(const http::Request& head, const Access::FindUser& find_user) const;

  // After a change, http::Server::check_again ends the requests that are no longer allowed.
  Access access;

 private:
  struct Served {
    const api::AnyRoute* route;
    Run run;
    bool (*takes)(const std::string& target);
  };
  // False: the caller has its answer, or waits.
  bool admit(const api::AnyRoute& route, const http::Request& request, const Reply& reply,
             const std::function<Needs()>& in_detail);
  // False: the caller has its answer, or waits.
  bool admit_by_completeness(const api::AnyRoute& route, const http::Request& request, const Reply& reply);
  void handle_later(const http::Request& request, const Reply& reply);
  const Served* find(const http::Request& request, std::string_view path) const;
  http::Response no_route(const http::Request& request) const;

  FindCompleteness completeness_;
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::vector<std::shared_ptr<void>> contexts_;
  std::vector<Served> served_;
};

}  // namespace hearsay::agent
