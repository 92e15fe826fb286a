#include "agent/consul/server.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/json/value.hpp>

#include "agent/access/access.h"
#include "agent/checks/consul_names.h"
#include "agent/consul/endpoint.h"
#include "agent/consul/tokens.h"
#include "agent/member/open_reads.h"
#include "api/route.h"
#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/zones.h"
#include "http/client.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

// Connections beside those of waiting reads.
constexpr std::size_t kOtherConnections = 2048;

// Returns the rest of the path if the endpoint ends in '/', and an empty text for others. None: it is another path.
std::optional<std::string> rest_of(const Endpoint& endpoint, std::string_view path) {
  const bool has_name = endpoint.path.back() == '/';
  for (const char expected : endpoint.path.substr(0, endpoint.path.size() - (has_name ? 1 : 0))) {
    // Clients join "http://host/" and "/v1", and Consul redirects them to the path with single slashes.
    while (path.starts_with("//")) path.remove_prefix(1);
    if (!path.starts_with(expected)) return std::nullopt;
    path.remove_prefix(1);
  }
  if (path.empty()) return "";
  if (!has_name || !path.starts_with('/')) return std::nullopt;
  path.remove_prefix(1);
  // Some clients write "/v1/kv//a/b" for the key "a/b". The id of an instance or a check may begin with a slash.
  const bool is_key_or_service = endpoint.path == kKeysPath || endpoint.topic == Topic::service;
  if (is_key_or_service && path.starts_with('/')) path.remove_prefix(1);
  return std::string(path);
}

bool names_service(const Endpoint& endpoint) {
  return endpoint.topic == Topic::service || endpoint.path == "/v1/agent/health/service/name/";
}

// Consul answers these without a token, and health checks send none.
bool is_public(const Endpoint& endpoint) {
  return endpoint.path.starts_with("/v1/status/") || endpoint.path == "/v1/catalog/datacenters";
}

// Spring's health check lists the services without its token, and only looks at the status. Consul shows it none.
// A client that watches them is refused instead, so that it keeps the instances that it knows.
bool is_anonymous_probe(const http::Request& request, const http::Request& credential) {
  const bool has_parameters =
      std::ranges::any_of(request.query, [](const auto& given) { return given.first != "token"; });
  return credential.fields.empty() && request.path == "/v1/catalog/services" && !has_parameters;
}

http::Response no_services_answer() {
  return {200,
          "application/json",
          "{}",
          {{"X-Consul-Results-Filtered-By-ACLs", "true"},
           {"X-Consul-Index", std::to_string(Indexes::kNone)},
           {"X-Consul-LastContact", "0"},
           {"X-Consul-KnownLeader", "true"}}};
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
    if (text.contains("hearsay")) return "another hearsay agent";
    return "a Consul agent (version " + http::clean_text(text.substr(0, 40)) + ")";
  }
  const bool is_consul =
      std::ranges::any_of(answer->fields, [](const auto& field) { return field.first.starts_with("x-consul-"); });
  return is_consul ? "a Consul agent" : "";
}

SharedData data_behind(Topic topic) {
  return topic == Topic::kv       ? SharedData::keys
         : topic == Topic::events ? SharedData::neither
                                  : SharedData::published;
}

// None: it is no read, or shows only what this agent knows.
std::optional<SharedData> shared_data_of(const Endpoint& endpoint) {
  if (std::holds_alternative<Endpoint::Act>(endpoint.run) || endpoint.topic == Topic::none ||
      endpoint.path.starts_with("/v1/agent/"))
    return std::nullopt;
  return data_behind(endpoint.topic);
}

http::Response incomplete_answer(const Completeness& copy) {
  const char* fix = copy.level == Completeness::Level::revoked ? "; ask another member" : "; try again in a second";
  return text_answer(503, std::string(copy.why) + fix);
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
        objects(cluster, indexes, options.member),
        context{cluster,        services,        indexes, objects,
                options.member, options.on_left, ignored, [this] { return is_ready(); }} {
    for (const auto& of_resource : {health_endpoints(), catalogue_endpoints(), node_endpoints(), kv_endpoints(),
                                    agent_endpoints(), registration_endpoints(), event_endpoints()})
      endpoints.insert(endpoints.end(), of_resource.begin(), of_resource.end());
    std::ranges::stable_sort(endpoints, std::greater(),
                             [](const Endpoint& endpoint) { return endpoint.path.size(); });
  }

  ~Impl() {
    if (end_watch) end_watch();
  }

  Result<void> open();
  Result<void> listen(const Address& address, const http::CertificateSource& certificate, Address& taken);
  void handle(const http::Request& request, const Reply& reply);
  void serve(const Endpoint& endpoint, Call call, const Reply& reply);
  bool is_ready() const;
  // False: the caller has its refusal.
  bool admit(const http::Request& request, const Reply& reply, const std::function<Needs()>& in_detail,
             std::optional<SharedData> shown = {});
  // Calls `then` later, with all members as they are then.
  void with_nodes(std::function<void(const std::shared_ptr<const Nodes>&)> then);
  void act(const Endpoint& endpoint, Call call, const Reply& reply);
  void read(const Endpoint& endpoint, const http::Request& request, const std::string& name, const Reply& reply);
  void watch_keys();

  boost::asio::io_context& loop;
  const Options options;
  Indexes indexes;
  const Objects objects;
  IgnoredParts ignored{options.warn};
  const Context context;
  std::vector<Endpoint> endpoints;  // the longest paths first
  Access access = options.access;
  std::shared_ptr<const Nodes> nodes;
  std::shared_ptr<Reads> reads;
  std::function<void()> end_watch;  // of the keys
  ConsulFigures counted;            // only the counters
  Address bound;
  Address bound_tls;
  std::unique_ptr<http::Server> server;
};

Result<void> Server::Impl::open() {
  const std::weak_ptr<Impl> weak = weak_from_this();
  const Reads::Limits limits{options.waiting_max, options.answer_bytes_max};
  reads = std::make_shared<Reads>(loop, indexes, limits, [weak](auto then) {
    if (const auto self = weak.lock()) self->with_nodes(std::move(then));
  });
  // The node must be asked on the loop's thread, which may not run yet.
  boost::asio::post(loop, [weak] {
    if (const auto self = weak.lock()) self->watch_keys();
  });
  http::ServerOptions of_server;
  of_server.connections_max = options.waiting_max + kOtherConnections;
  of_server.names = options.names;
  of_server.larger_body = [weak](const http::Request& head, const Access::FindUser& find_user) -> std::size_t {
    const auto self = weak.lock();
    if (!self || head.method != "PUT") return 0;
    const Need need = need_for_some(Mode::write, head.target.contains("/kv/") ? Resource::kv : Resource::service);
    const auto is_permitted = [&](const http::Request& credential) {
      return !self->access.refuses({need}, credential, find_user);
    };
    return std::ranges::any_of(credentials_of(head), is_permitted) ? kKvValueBytesMax : 0;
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

bool Server::Impl::admit(const http::Request& request, const Reply& reply, const std::function<Needs()>& in_detail,
                         std::optional<SharedData> shown) {
  const auto user = [&] { return reply->user(); };
  const Mode mode = request.method == "GET" ? Mode::read : Mode::write;
  const std::vector<http::Request> credentials = credentials_of(request);
  http::Request head = credentials.front();
  Needs needs = access.needs_of(mode, head, user, in_detail);
  if (credentials.size() > 1 && access.refuses(needs, head, user)) {
    head = credentials.back();
    needs = access.needs_of(mode, head, user, in_detail);
  }
  const bool is_probe = mode == Mode::read && is_anonymous_probe(request, head);
  http::Guard guard = [this, needs = std::move(needs),
                       head = std::move(head)](const auto& find_user) -> std::optional<http::Response> {
    const auto refusal = access.refuses(needs, head, find_user);
    if (!refusal) return std::nullopt;
    ++counted.denied;
    Error error = http::error_of(*refusal);
    access.note_refusal("Consul's API: " + error.cause);
    if (const auto grants = access.grants_of(head, find_user); grants && grants->roles.empty()) {
      error.cure = std::string("send the token of ") +
                   (head.method == "GET" ? "http_read_token_file" : "http_write_token_file") +
                   " as X-Consul-Token, or that of a role";
    }
    return text_answer(403, "Permission denied: " + error.cause + "; " + error.cure);
  };
  auto refusal = guard(user);
  if (refusal && is_probe) refusal = no_services_answer();
  if (shown) guard = while_whole(std::move(guard), options.completeness, *shown, &incomplete_answer);
  refusal ? reply->respond(*refusal) : reply->set_guard(std::move(guard));
  return !refusal;
}

void Server::Impl::handle(const http::Request& request, const Reply& reply) {
  ++counted.requests;
  reply->add_field("X-Consul-Default-ACL-Policy", access.protects_reads() ? "deny" : "allow");
  if (request.path == "/") return reply->respond(text_answer(200, "Consul Agent"));  // health checks ask for it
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
    return serve(endpoint, {request, names_service(endpoint) ? catalogue_name_of(*name) : *name}, reply);
  }
  if (!admit(request, reply, [] { return Needs{Need{Mode::read, {Resource::anything}}}; })) return;
  if (const auto why = allowed.empty() ? why_not(request.path) : std::nullopt) {
    ++counted.unsupported;
    return reply->respond(text_answer(501, std::string(*why)));
  }
  if (allowed.empty()) return reply->respond(text_answer(404, "Consul's API has no such path"));
  http::Response response = text_answer(405, "method " + request.method + " not allowed: use " + allowed);
  response.fields.emplace_back("Allow", allowed);
  reply->respond(std::move(response));
}

void Server::Impl::serve(const Endpoint& endpoint, Call call, const Reply& reply) {
  const auto unused = remove_ignored_parameters(call.request, endpoint.parameters, endpoint.topic != Topic::none);
  const auto needs = [&] { return needs_of(endpoint, call.request, call.name, context.services); };
  if (!is_public(endpoint) && !admit(call.request, reply, needs, shared_data_of(endpoint))) return;
  if (auto refusal = refuse_parameters(call.request)) return reply->respond(*std::move(refusal));
  if (!ignored.report(call.request, endpoint.path, unused, *reply)) return;
  if (std::holds_alternative<Endpoint::Act>(endpoint.run)) return act(endpoint, std::move(call), reply);
  read(endpoint, call.request, call.name, reply);
}

bool Server::Impl::is_ready() const {
  const auto is_answered = [&](SharedData data) {
    const Completeness::Level level = options.completeness(data).level;
    return level == Completeness::Level::whole || level == Completeness::Level::overflowing;
  };
  return !options.completeness || (is_answered(SharedData::keys) && is_answered(SharedData::published));
}

void Server::Impl::with_nodes(std::function<void(const std::shared_ptr<const Nodes>&)> then) {
  context.cluster.members([weak = weak_from_this(), then = std::move(then)](const Nodes::Members& members, Now) {
    const auto self = weak.lock();
    if (!self) return;
    if (!self->nodes || self->nodes->members() != members) self->nodes = std::make_shared<const Nodes>(members);
    then(self->nodes);
  });
}

void Server::Impl::act(const Endpoint& endpoint, Call call, const Reply& reply) {
  // Only keys that are here can be deleted, and the answer would be "true" for the others too.
  if (endpoint.path == kKeysPath && call.request.method == "DELETE" && options.completeness) {
    if (const Completeness copy = options.completeness(SharedData::keys); copy.blocks_writes())
      return reply->respond(text_answer(503, std::string(copy.why) + "; ask another member"));
  }
  const auto run = std::get<Endpoint::Act>(endpoint.run);
  if (value_of(call.request, "dc").empty()) return run(context, call, reply);
  with_nodes([this, run, is_key = endpoint.path == kKeysPath, call = std::move(call), reply](const auto& all) {
    const auto datacenter = all->pick_datacenter(call.request, context.cluster);
    if (!datacenter) return reply->respond(no_such_datacenter());
    // All data centres have the same keys.
    if (is_key || datacenter->empty() || *datacenter == objects.own_datacenter(*all))
      return run(context, call, reply);
    reply->respond(text_answer(501, "this agent cannot do that for another ?dc; ask an agent there"));
  });
}

void Server::Impl::read(const Endpoint& endpoint, const http::Request& request, const std::string& name,
                        const Reply& reply) {
  const auto patience = read_patience(request);
  if (!patience) return reply->respond(error_answer(patience.error()));
  const auto shown = shared_data_of(endpoint);
  const Completeness copy = shown && options.completeness ? options.completeness(*shown) : Completeness{};
  if (copy.level == Completeness::Level::overflowing) {
    // It may last for days, so clients get what there is. The reply owns the function, which must not own it.
    reply->add_field(std::string(api::kIncompleteField), std::string(copy.why));
    reply->on_not_found([weak = std::weak_ptr(reply), why = std::string(copy.why)] {
      weak.lock()->respond(text_answer(503, why));
    });
  } else if (copy.level != Completeness::Level::whole) {
    // Consul's clients cannot be told that a list is partial. Consul itself answers nothing without its servers.
    return reply->respond(incomplete_answer(copy));
  }
  const http::Request essence = essence_of(request);
  const auto subject = [&] {
    const auto open = [this, &endpoint, call = Call{essence, name}] {
      if (const auto* own = std::get_if<Endpoint::Open>(&endpoint.run)) return (*own)(context, call);
      return open_read(context, call, std::get<Endpoint::Read>(endpoint.run), endpoint.topic != Topic::none);
    };
    return Reads::Subject{endpoint.topic, endpoint.topic == Topic::service ? service_key(name) : name, open};
  };
  reads->add(essence.target, subject, *patience, reply);
}

// KvChanged would come a tenth of a second later, and does not name all keys.
void Server::Impl::watch_keys() {
  end_watch =
      context.cluster.ask(WatchKv{"", false, false}, {}, [weak = std::weak_ptr(reads)](const KvUpdates& news) {
        const auto all = weak.lock();
        if (!all) return;
        for (const KvUpdate& update : news.updates) all->on_change(Topic::kv, update.key);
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
  if (may_end_completeness(notice)) impl_->server->check_again();
  Reads& reads = *impl_->reads;
  if (const auto* service = notice.as<ServiceChanged>()) {
    reads.on_change(Topic::service, service_key(service->service));
    reads.on_change(Topic::catalogue);
  } else if (const auto* member = notice.as<MemberChange>()) {
    if (member->what == MemberChange::What::updated) reads.on_change(Topic::service);  // its tags are in the rows
    reads.on_change(Topic::catalogue);
  } else if (notice.as<ZoneChanged>() != nullptr || notice.as<StateChanged>() != nullptr) {
    reads.on_change(Topic::catalogue);
  } else if (notice.as<UserEvent>() != nullptr) {
    reads.on_change(Topic::events);
  }
}

void Server::stop(std::chrono::milliseconds grace, std::function<void()> done) {
  impl_->server->stop(grace, std::move(done));
  impl_->reads->end_all();
}

ServiceReport Server::figures() const {
  ConsulFigures figures = impl_->counted;
  figures.waiting = impl_->reads->waiting();
  figures.woken = impl_->reads->woken();
  return figures;
}

}  // namespace hearsay::agent::consul
