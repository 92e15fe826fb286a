#include "agent/consul/server.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <random>

#include "agent/access.h"
#include "agent/consul/endpoint.h"
#include "base/ascii.h"
#include "dns/name.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/zones.h"
#include "http/client.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

// Connections beside those of waiting reads.
constexpr std::size_t kOtherConnections = 256;

// The request as Access knows it, with the token where it looks for one.
http::Request with_bearer(const http::Request& request) {
  http::Request out;
  out.method = request.method;
  std::string path;
  http::Fields query;
  http::split_target(request.target, path, query);
  for (const auto& [name, value] : query) {
    if (name == "token") out.fields = {{"authorization", "Bearer " + value}};
  }
  if (const auto field = request.field("authorization")) out.fields = {{"authorization", std::string(*field)}};
  if (const auto token = request.field("x-consul-token"); token && !token->empty())
    out.fields = {{"authorization", "Bearer " + std::string(*token)}};
  return out;
}

// Returns the rest of the path if the endpoint ends in '/', and an empty text for others. None: it is another path.
std::optional<std::string> rest_of(const Endpoint& endpoint, std::string_view path) {
  if (endpoint.path.back() != '/') return path == endpoint.path ? std::optional<std::string>("") : std::nullopt;
  if (!path.starts_with(endpoint.path)) return std::nullopt;
  path.remove_prefix(endpoint.path.size());
  // Some clients write "/v1/kv//a/b" for the key "a/b".
  if (endpoint.path == kKeysPath && path.starts_with('/')) path.remove_prefix(1);
  return std::string(path);
}

// Asks who has the port that we wanted. Empty: nobody that speaks like Consul.
std::string name_of_holder(Address there) {
  if (there.is_unspecified()) there = parse_address(there.is_v4() ? "127.0.0.1" : "::1", there.port).value();
  http::Call call;
  call.target = "/v1/agent/self";
  call.timeout = std::chrono::milliseconds(500);
  call.answer_bytes_max = 1u << 20;
  const auto answer = http::Client({ip_to_string(there), there.port, {}}).call(call);
  if (!answer) return "";
  const auto body = http::parse_json(answer->body);
  const auto* config = body && body->is_object() ? body->get_object().if_contains("Config") : nullptr;
  const auto* version =
      config != nullptr && config->is_object() ? config->get_object().if_contains("Version") : nullptr;
  if (version != nullptr && version->is_string()) {
    const std::string text(version->get_string().data(), version->get_string().size());
    if (text.find("hearsay") != std::string::npos) return "another hearsay agent";
    return "a Consul agent (version " + http::clean_text(text.substr(0, 40)) + ")";
  }
  const bool is_consul =
      std::ranges::any_of(answer->fields, [](const auto& field) { return field.first.starts_with("x-consul-"); });
  return is_consul ? "a Consul agent" : "";
}

}  // namespace

void ConsulFigures::fields(Fields& to) const {
  to.number("requests_total", requests, "requests to Consul's API");
  to.number("waiting", waiting, "reads that wait for a change");
  to.number("woken_total", woken, "reads that a change has ended");
  to.number("denied_total", denied, "requests without the right or the token");
  to.number("unsupported_total", unsupported, "requests for parts of the API that hearsay does not have");
}

std::string ConsulFigures::line() const {
  return std::to_string(requests) + " requests to Consul's API, " + std::to_string(waiting) + " reads wait";
}

struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
  Impl(boost::asio::io_context& the_loop, Cluster& cluster, LocalServices& services, Options the_options)
      : loop(the_loop),
        options(std::move(the_options)),
        indexes(options.member),
        objects(options.datacenter, indexes),
        context{cluster, services, indexes, objects, recent, options.member, options.on_left} {
    for (const auto& of_resource : {health_endpoints(), catalogue_endpoints(), node_endpoints(), kv_endpoints(),
                                    agent_endpoints(), registration_endpoints(), event_endpoints()})
      endpoints.insert(endpoints.end(), of_resource.begin(), of_resource.end());
    std::ranges::stable_sort(endpoints, std::greater(), [](const Endpoint& one) { return one.path.size(); });
  }

  struct Request {
    const Endpoint* endpoint = nullptr;
    http::Request head;
    std::string name;
    Patience patience;
    Reply reply;
  };

  Result<void> open();
  Result<void> listen(const Address& address, const http::CertificateSource& certificate, Address& taken);
  void handle(const http::Request& request, const Reply& reply);
  http::Guard guard_of(const http::Request& request);
  // Calls `then` when `nodes` has all members as they are now.
  void with_nodes(std::function<void()> then);
  void run(const std::shared_ptr<Request>& request);
  // Answers unless the read must go on waiting.
  bool look(const Request& request, bool last);
  void wait(const std::shared_ptr<Request>& request);

  boost::asio::io_context& loop;
  const Options options;
  Indexes indexes;
  const Objects objects;
  RecentAnswers recent;
  const Context context;
  std::vector<Endpoint> endpoints;  // the longest paths first
  Access access = options.access;
  Nodes nodes;
  std::shared_ptr<Waiting> waiting;
  ConsulFigures counted;  // only the counters
  std::minstd_rand random{std::random_device{}()};
  Address bound;
  Address bound_tls;
  std::unique_ptr<http::Server> server;
};

Result<void> Server::Impl::open() {
  const std::weak_ptr<Impl> weak = weak_from_this();
  waiting = std::make_shared<Waiting>(loop, [weak](std::function<void()> then) {
    if (const auto self = weak.lock()) self->with_nodes(std::move(then));
  });
  http::ServerOptions of_server;
  of_server.connections_max = options.waiting_max + kOtherConnections;
  of_server.names = options.names;
  of_server.larger_body = [weak](const http::Request& head, const Access::FindUser& find_user) -> std::size_t {
    const auto self = weak.lock();
    const bool is_value = head.method == "PUT" && head.target.starts_with(kKeysPath);
    return self && is_value && !self->guard_of(head)(find_user) ? kKvValueBytesMax : 0;
  };
  server = std::make_unique<http::Server>(loop, std::move(of_server),
                                          [weak](const http::Request& request, const Reply& reply) {
                                            if (const auto self = weak.lock()) self->handle(request, reply);
                                          });
  if (options.listen) {
    if (auto listens = listen(*options.listen, nullptr, bound); !listens) return listens;
  }
  if (!options.listen_tls) return {};
  return listen(*options.listen_tls, options.certificate, bound_tls);
}

Result<void> Server::Impl::listen(const Address& address, const http::CertificateSource& certificate,
                                  Address& taken) {
  const auto listens = server->listen(address, certificate);
  if (listens) {
    taken = *listens;
    return {};
  }
  const std::string holder = address.port == 0 ? "" : name_of_holder(address);
  if (holder.empty()) {
    return fail(Errc::io, "Consul's API is not available: " + listens.error().cause,
                "choose another address for it, or find the program that has this one with `ss -ltnp`");
  }
  return fail(Errc::io, "Consul's API is not available: " + holder + " has " + to_string(address),
              "stop it, or choose another port for this one");
}

http::Guard Server::Impl::guard_of(const http::Request& request) {
  return [this, head = with_bearer(request)](const auto& find_user) -> std::optional<http::Response> {
    if (!access.refuses(right_of_method(head), head, find_user)) return std::nullopt;
    ++counted.denied;
    return text_answer(
        403,
        head.method == "GET"
            ? "Permission denied: send the agent's token as X-Consul-Token"
            : "Permission denied: ask as the agent's own user or as root on its machine, or send its token for "
              "changes as X-Consul-Token");
  };
}

void Server::Impl::handle(const http::Request& request, const Reply& reply) {
  ++counted.requests;
  http::Guard guard = guard_of(request);
  if (auto refusal = guard([&] { return reply->user(); })) return reply->respond(*std::move(refusal));
  reply->set_guard(std::move(guard));
  std::string allowed;
  std::string_view matched;
  for (const Endpoint& endpoint : endpoints) {
    const auto name = rest_of(endpoint, request.path);
    if (!name) continue;
    // The longest path counts: agent/service/register is not the instance "register".
    if (endpoint.path.size() < matched.size()) break;
    matched = endpoint.path;
    if (request.method != endpoint.method) {
      allowed += (allowed.empty() ? "" : ", ") + std::string(endpoint.method);
      continue;
    }
    if (auto refusal = refuse_parameters(request, options.datacenter)) return reply->respond(*std::move(refusal));
    const auto patience = read_patience(request);
    if (!patience) return reply->respond(error_answer(patience.error()));
    const auto taken = std::make_shared<Request>(Request{&endpoint, request, *name, *patience, reply});
    return with_nodes([weak = weak_from_this(), taken] {
      if (const auto self = weak.lock()) self->run(taken);
    });
  }
  if (const auto why = why_not(request.path)) {
    ++counted.unsupported;
    return reply->respond(text_answer(501, std::string(*why)));
  }
  if (allowed.empty()) return reply->respond(text_answer(404, "hearsay does not know this part of Consul's API"));
  http::Response response = text_answer(405, "method " + request.method + " not allowed: use " + allowed);
  response.fields.emplace_back("Allow", allowed);
  reply->respond(std::move(response));
}

void Server::Impl::with_nodes(std::function<void()> then) {
  context.cluster.members([weak = weak_from_this(), then = std::move(then)](const Nodes::Members& members, Now) {
    const auto self = weak.lock();
    if (!self) return;
    if (self->nodes.members() != members) self->nodes = Nodes(members);
    then();
  });
}

void Server::Impl::run(const std::shared_ptr<Request>& request) {
  if (const auto* act = std::get_if<Endpoint::Act>(&request->endpoint->run))
    return (*act)(context, {request->head, request->name, nodes}, request->reply);
  if (request->endpoint->topic != Topic::none && options.is_ready && !options.is_ready()) {
    return request->reply->respond(
        text_answer(503, "this agent has just started and is asking the others; try again in a second"));
  }
  if (!look(*request, false)) wait(request);
}

bool Server::Impl::look(const Request& request, bool last) {
  const auto read = std::get<Endpoint::Read>(request.endpoint->run);
  const Call call{request.head, request.name, nodes};  // the answer is made below, from the same call
  const Found found = read(context, call);
  if (!last && found.index == request.patience.index) return false;
  http::Response response = found.answer();
  if (found.index) response.fields.emplace_back("X-Consul-Index", std::to_string(*found.index));
  // Some clients wait until a leader is known, and read that only after a valid LastContact.
  response.fields.emplace_back("X-Consul-LastContact", "0");
  response.fields.emplace_back("X-Consul-KnownLeader", "true");
  response.fields.emplace_back("X-Consul-Effective-Consistency", "stale");
  request.reply->respond(std::move(response));
  return true;
}

void Server::Impl::wait(const std::shared_ptr<Request>& request) {
  if (waiting->size() >= options.waiting_max) {
    return request->reply->respond(text_answer(
        429, std::to_string(options.waiting_max) + " reads wait already; ask another agent, or without ?index"));
  }
  request->head.fields.clear();  // not needed any more
  const Topic topic = request->endpoint->topic;
  const std::string name = topic == Topic::service ? base::lower_case(request->name) : request->name;
  const std::uint64_t number = waiting->add(topic, name, [weak = weak_from_this(), request](bool last) {
    const auto self = weak.lock();
    return !self || self->look(*request, last);
  });
  // Readers that began together do not all come back together.
  const auto most = static_cast<std::uint64_t>(request->patience.wait / std::chrono::milliseconds(16)) + 1;
  const auto after = std::chrono::ceil<std::chrono::milliseconds>(request->patience.wait) +
                     std::chrono::milliseconds(random() % most);
  const std::weak_ptr<Waiting> weak = waiting;
  request->reply->on_gone([weak, number] {
    if (const auto all = weak.lock()) all->remove(number);
  });
  request->reply->on_late(after, [weak, number] {
    if (const auto all = weak.lock()) all->end(number);
  });
}

Server::Server(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::start(boost::asio::io_context& loop, Cluster& cluster,
                                              LocalServices& services, Options options) {
  auto impl = std::make_shared<Impl>(loop, cluster, services, std::move(options));
  if (auto opened = impl->open(); !opened) return Failure(opened.error());
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Address Server::bound() const { return impl_->bound; }
Address Server::bound_tls() const { return impl_->bound_tls; }

void Server::set_access(Access access) {
  if (access == impl_->access) return;
  impl_->access = std::move(access);
  impl_->server->check_again();
}

void Server::on_notice(const Notice& notice) {
  Waiting& waiting = *impl_->waiting;
  if (const auto* service = notice.as<ServiceChanged>()) {
    waiting.on_change(Topic::service, base::lower_case(service->service));
    for (const Topic topic : {Topic::services, Topic::node, Topic::checks}) waiting.on_change(topic);
  } else if (const auto* member = notice.as<MemberChange>()) {
    waiting.on_change(Topic::node, member->member.name);
    for (const Topic topic : {Topic::services, Topic::nodes, Topic::checks}) waiting.on_change(topic);
  } else if (notice.as<ZoneChanged>() != nullptr) {
    for (const Topic topic : {Topic::node, Topic::checks}) waiting.on_change(topic);
  } else if (const auto* state = notice.as<StateChanged>()) {
    if (!state->more && std::ranges::find(state->keys, state_keys::kHealth) == state->keys.end()) return;
    waiting.on_change(Topic::node, state->member);
    waiting.on_change(Topic::checks);
  } else if (const auto* kv = notice.as<KvChanged>()) {
    if (kv->count > kv->keys.size()) return waiting.on_change(Topic::kv);
    for (const std::string& key : kv->keys) waiting.on_change(Topic::kv, key);
  } else if (notice.as<UserEvent>() != nullptr) {
    waiting.on_change(Topic::events);
  }
}

void Server::stop(std::chrono::milliseconds grace, std::function<void()> done) {
  impl_->server->stop(grace, std::move(done));
  impl_->waiting->end_all();
}

Told Server::figures() const {
  ConsulFigures figures = impl_->counted;
  figures.waiting = impl_->waiting->size();
  figures.woken = impl_->waiting->woken();
  return figures;
}

}  // namespace hearsay::agent::consul
