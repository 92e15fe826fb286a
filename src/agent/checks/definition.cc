#include "agent/checks/definition.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <mutex>

#include "agent/checks/check.h"
#include "agent/checks/consul_names.h"
#include "agent/checks/machine.h"
#include "agent/checks/object_reader.h"
#include "agent/checks/service_entry.h"
#include "agent/checks/url.h"
#include "api/text.h"
#include "base/ascii.h"
#include "settings/types.h"

namespace hearsay::agent {
namespace {

using CheckKind = CheckDefinition::Kind;

// What Consul can do, and this agent cannot. Ignoring one of them would make a service look healthy, or private.
constexpr std::string_view kChecksNotSupported[] = {"os_service", "script"};
constexpr std::string_view kServicesNotSupported[] = {"kind", "connect", "proxy"};

// What is written for Consul may have these keys, which change nothing here.
constexpr std::string_view kOnlyForConsul[] = {"token",      "locality",          "socket_path",
                                               "ports",      "proxy_destination", "shell",
                                               "proxy_http", "proxy_grpc",        "service_tags"};

constexpr std::size_t kAddressBytesMax = 255;
// Consul's API refuses more, too.
constexpr std::size_t kConsulMetaMax = 64;

// It only reads the catalogue in memory.
constexpr Duration kMemberAliasInterval = std::chrono::seconds(1);

void read_keys_of_consul(ObjectReader& from, Source source) {
  if (!is_for_consul(source)) return;
  for (const std::string_view key : kOnlyForConsul) {
    if (from.has(key)) from.skip(key);
  }
  for (const std::string_view key : {"namespace", "partition"}) {
    if (from.has(key) && *from.find({key}) != "default") from.skip(key);
  }
  if (from.has("output_max_size") && *from.find({"output_max_size"}) != kCheckOutputBytesMax)
    from.skip("output_max_size");
}

// Consul ignores these, too. A timeout beside a ttl is not named, because Nomad sends one with each of its scripts.
void skip_keys_of_other_kinds(ObjectReader& from, Source source, const CheckDefinition& check) {
  const bool is_http = check.kind == CheckKind::http;
  const bool is_grpc = check.kind == CheckKind::grpc;
  const bool is_alias = check.is_alias();
  const bool runs = check.runs();
  const std::pair<const char*, bool> fitting[] = {
      {"method", is_http || (source == Source::consul && check.method == "GET")},
      {"header", is_http},
      {"body", is_http},
      {"disable_redirects", is_http},
      {"grpc_use_tls", is_grpc},
      {"tcp_use_tls", check.kind == CheckKind::tcp},
      {"h2ping_use_tls", check.kind == CheckKind::h2ping},
      {"tls_skip_verify", is_http || is_grpc || check.tls},
      {"tls_server_name", is_http || is_grpc || check.tls},
      {"interval", runs && !is_alias},
      {"timeout", !is_alias},
      {"success_before_passing", runs || check.success_before_passing <= 1},
      {"failures_before_warning", runs || check.failures_before_warning <= 1},
      {"failures_before_critical", runs || check.failures_before_critical <= 1}};
  for (const auto& [key, fits] : fitting) {
    if (!fits && from.has(key))
      from.skip(key, std::string("has no effect on a check of the kind ") + name_of(check.kind));
  }
  if (check.failures_before_warning > std::max(check.failures_before_critical, 1u))
    from.skip("failures_before_warning", "is above \"failures_before_critical\"");
}

bool is_web_address(std::string_view text) {
  const bool has_host = (text.starts_with("http://") && text.size() > 7 && text[7] != '/') ||
                        (text.starts_with("https://") && text.size() > 8 && text[8] != '/');
  return has_host && !text.contains(' ');
}

// "HOST:PORT"
bool is_host_with_port(std::string_view text) {
  const auto place = split_host_port(text, 0);
  return place && !place->host.empty() && place->port != 0 && !text.contains(' ');
}

// Turns "localhost:http" into "localhost:80". Like Go, it knows the ports of the web without /etc/services.
std::string with_numeric_port(const std::string& target, const char* protocol) {
  const std::size_t colon = target.rfind(':');
  if (colon == std::string::npos || is_host_with_port(target)) return target;
  const std::string host = target.substr(0, colon + 1);
  const std::string name = base::lower_case(target.substr(colon + 1));
  if (name == "http" || name == "https") return host + (name == "http" ? "80" : "443");
  static std::mutex mutex;  // getservbyname returns static memory
  const std::lock_guard lock(mutex);
  const servent* known = ::getservbyname(name.c_str(), protocol);
  return known == nullptr ? target : host + std::to_string(ntohs(static_cast<std::uint16_t>(known->s_port)));
}

// The token of RFC 9110, for the names of headers and methods.
bool is_http_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("!#$%&'*+-.^_`|~").contains(c);
  });
}

void refuse_target(ObjectReader& from, Source source, const CheckDefinition& check) {
  const std::string_view target = check.target;
  // One check must not keep the agent from starting with a file that it accepted before. Its output has the reason.
  if (check.kind == CheckKind::http && !parse_url(target) && !(source == Source::file && is_web_address(target)))
    from.refuse_value("\"http\" is not a URL", "write it as \"http://127.0.0.1:8080/health\"");
  if (check.kind == CheckKind::tcp && !is_host_with_port(target))
    from.refuse_value("\"tcp\" is not a host with its port", "write it as \"127.0.0.1:8080\"");
  if (check.kind == CheckKind::udp && !is_host_with_port(target))
    from.refuse_value("\"udp\" is not a host with its port", "write it as \"127.0.0.1:53\"");
  if (check.kind == CheckKind::h2ping && !is_host_with_port(target))
    from.refuse_value("\"h2ping\" is not a host with its port", "write it as \"127.0.0.1:8443\"");
  if (check.kind == CheckKind::grpc && !is_host_with_port(target.substr(0, target.find('/'))))
    from.refuse_value("\"grpc\" is not a host with its port",
                      "write it as \"127.0.0.1:8080\", or with \"/SERVICE\"");
}

void read_command(ObjectReader& from, Source source, CheckDefinition& check) {
  if (from.has("docker_container_id") && source == Source::consul_file && !check.run.empty()) {
    check.run.insert(check.run.begin(), {"docker", "exec", "--", from.text({"docker_container_id"})});
  } else if (from.has("docker_container_id") && source == Source::consul_file) {
    from.skip("docker_container_id", "has no effect without \"args\"");
  } else if (from.has("docker_container_id")) {
    from.refuse("\"docker_container_id\" is not supported here",
                R"(in the configuration, write run = ["docker", "exec", ...])");
  }
  if (!check.run.empty()) {
    if (source != Source::file && source != Source::consul_file) {
      from.refuse(
          "commands come only from the configuration, so that nobody can run programs here over the network",
          "write this check into the configuration, or use http, tcp, grpc or ttl");
    }
    if (check.run.front().empty())
      from.refuse_value("\"run\" names no program", "begin with the path of the program");
  }
}

// Of several kinds that run, Consul uses the first. It refuses a ttl or an alias beside any other kind.
void choose_kind(ObjectReader& from, Source source, CheckForm& form) {
  CheckDefinition& check = form.check;
  if (check.ttl > Duration::zero()) check.kind = CheckKind::ttl;
  for (const auto& [kind, key] : kTargetKeys) {
    const std::string& target = form.targets[kind];
    const bool is_alias = kind == CheckKind::alias;
    const bool is_given = !target.empty() || (kind == CheckKind::command && !check.run.empty()) ||
                          (is_alias && !check.member.empty());
    if (!is_given) continue;
    const std::string chosen = name_of(check.kind);
    if (check.kind == CheckKind::none) {
      check.kind = is_alias && !check.member.empty() ? CheckKind::member_alias : kind;
      // In Go, ":8080" is that port of this machine.
      const bool is_port = kind != CheckKind::http && !is_alias && target.rfind(':') == 0;
      check.target = is_port ? "localhost" + target : target;
    } else if (is_for_consul(source) && check.runs() && !is_alias) {
      from.skip(key, "has no effect: as in Consul, only the " + chosen + " check runs");
    } else {
      from.refuse("it is of two kinds: " + chosen + " and " + name_of(kind), "make two checks of it");
    }
  }
  if (check.kind != CheckKind::command) check.run.clear();
}

void read_kind(ObjectReader& from, Source source, CheckForm& form) {
  CheckDefinition& check = form.check;
  for (const std::string_view key : kChecksNotSupported) {
    if (from.has(key)) {
      from.refuse("\"" + std::string(key) + "\" is not supported",
                  "use http, tcp, udp, grpc, h2ping, ttl, alias_service or alias_node; the configuration also "
                  "allows \"run\"");
    }
  }
  read_command(from, source, check);
  choose_kind(from, source, form);
  if (is_for_consul(source) && std::exchange(form.is_unusable, false)) from.skip("unusable");
  if (form.is_unusable && check.kind != CheckKind::none)
    from.refuse(std::string("it is of two kinds: unusable and ") + name_of(check.kind), "leave out \"unusable\"");
  if (check.kind == CheckKind::none && !form.is_unusable) {
    from.refuse_last("it does not say what to check",
                     "add http, tcp, udp, grpc, h2ping, ttl, alias_service or alias_node; the configuration also "
                     "allows \"run\"");
  }
  if (is_for_consul(source) && check.runs() && check.kind != CheckKind::http && !check.is_alias())
    check.target = with_numeric_port(check.target, check.kind == CheckKind::udp ? "udp" : "tcp");
  // In Go, "http://:8080" is that port of this machine.
  if (is_for_consul(source) && (check.target.starts_with("http://:") || check.target.starts_with("https://:")))
    check.target.insert(check.target.find("//") + 2, "localhost");
  refuse_target(from, source, check);
}

void read_http(ObjectReader& from, CheckForm& form) {
  CheckDefinition& check = form.check;
  for (char& c : check.method) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  if (!is_http_token(check.method)) from.refuse_value("\"method\" is not a method of HTTP", "write it as \"GET\"");
  check.header = from.table({"header"}, kTextsMax, kCheckTextBytesMax);
  for (const auto& [name, text] : check.header) {
    if (!is_http_token(name))
      from.refuse_value("\"" + api::printable(name) + "\" cannot be the name of a header", "");
  }
  check.follow_redirects = !form.disable_redirects;
  check.tls_verify = !form.tls_skip_verify;
  const auto url = check.kind == CheckKind::http ? parse_url(check.target) : std::nullopt;
  if (check.kind != CheckKind::grpc) check.tls = url && url->tls;
  if (check.kind == CheckKind::tcp) check.tls = form.tcp_use_tls;
  if (check.kind == CheckKind::h2ping) check.tls = form.h2ping_use_tls;
}

CheckDefinition read_fields(ObjectReader& from, Source source) {
  CheckForm form;
  CheckDefinition& check = form.check;
  const Duration usual_interval = std::exchange(check.interval, Duration::zero());
  read_keys_of_consul(from, source);
  from.read(form.rows());
  read_kind(from, source, form);
  read_http(from, form);
  if (check.interval == Duration::zero()) {
    check.interval = usual_interval;
  } else if (check.kind == CheckKind::ttl) {
    from.refuse("it has a ttl and an interval", "keep ttl if the service reports its health itself");
  }
  if (check.kind == CheckKind::member_alias) check.interval = kMemberAliasInterval;
  if (!form.status.empty()) {
    const auto health = read_health(form.status);
    if (health) {
      check.initial = *health;
    } else if (source == Source::consul_file) {
      from.skip("status", "is not passing, warning or critical, so the check starts as critical");
    } else {
      from.refuse("\"status\" is not a health", "write passing, warning or critical");
    }
  }
  skip_keys_of_other_kinds(from, source, check);
  if (const auto reason = from.take_unusable()) return make_unusable_check(check.id, check.name, *reason);
  return check;
}

// Only a caller of our own API can be told to choose another id.
void maybe_avoid_reserved_id(ObjectReader& from, Source source, CheckDefinition& check) {
  if (source == Source::api || !is_reserved_check_id(check.id)) return;
  check.id = std::string(kRenamedCheckId) + check.id;
  from.skip("id", "is like those that the agent itself uses, so the check is listed as " + check.id);
}

// Adds the checks in "check" or "checks": one, or a list.
void read_checks(ObjectReader& from, std::string_view key, Source source, ServiceDefinition& service) {
  std::vector<CheckDefinition>& to = service.checks;
  const auto* value = from.find({key});
  // Some of Consul's clients send a check with empty fields for none.
  if (value == nullptr || (is_for_consul(source) && key == "check" && !from.has(key))) return;
  const auto add = [&](const boost::json::value& entry) {
    const std::string which = "check " + std::to_string(to.size() + 1) + ": ";
    if (from.refuses_size(to.size() + 1, kChecksMax))
      return from.refuse("it has too many checks", "use at most " + std::to_string(kChecksMax));
    if (!entry.is_object()) return from.refuse(which + "it is not a table", "write its keys and values");
    ObjectReader fields(entry.get_object(), source);
    CheckDefinition check = read_fields(fields, source);
    maybe_avoid_reserved_id(fields, source, check);
    if (is_for_consul(source) && fields.has("service_id") &&
        fields.text({"service_id"}, kInstanceIdBytesMax) != service.instance.id) {
      fields.skip("service_id", "has no effect on a check inside a service");
    }
    from.add_skipped(fields);
    if (auto error = fields.error()) return from.refuse(which + error->cause, error->cure);
    const auto has_its_id = [&](const CheckDefinition& other) { return !check.id.empty() && other.id == check.id; };
    if (source != Source::consul_file && std::ranges::any_of(to, has_its_id))
      return from.refuse(which + "another one has the id \"" + check.id + "\"", "give each its own");
    to.push_back(std::move(check));
  };
  if (const auto* list = value->if_array()) {
    std::ranges::for_each(*list, add);
  } else {
    add(*value);
  }
}

void read_weights(ObjectReader& from, Source source, ServiceInstance& to) {
  const auto* value = from.find({"weights"});
  if (value == nullptr) return;
  if (!value->is_object())
    return from.refuse("\"weights\" is not a table", "write it as {\"passing\": 10, \"warning\": 1}");
  ObjectReader weights(value->get_object(), source);
  WeightsForm form;
  if (source == Source::consul) form.warning = 0;
  weights.read(form.rows());
  from.add_skipped(weights);
  to.weight = form.passing;
  to.weight_warning = form.warning;
  if (auto error = weights.error()) from.refuse("weights: " + error->cause, error->cure);
}

void read_tagged_addresses(ObjectReader& from, Source source, ServiceInstance& to) {
  const auto* value = from.find({"tagged_addresses"});
  if (value == nullptr) return;
  const auto refuse = [&](const std::string& cause, std::string cure) {
    if (is_for_consul(source)) return from.skip("tagged_addresses", "has a part that is left out: " + cause);
    from.refuse("tagged_addresses: " + cause, std::move(cure));
  };
  const char* example = R"(write it as {"wan": {"address": "192.0.2.1", "port": 80}})";
  if (!value->is_object()) return refuse("it is not a table", example);
  if (from.refuses_size(value->get_object().size(), kTextsMax))
    return refuse("it has too many entries", "use at most " + std::to_string(kTextsMax));
  for (const auto& [tag, entry] : value->get_object()) {
    if (!entry.is_object()) return refuse("an entry is not a table", example);
    ObjectReader fields(entry.get_object(), source);
    TaggedAddressForm place;
    fields.read(place.rows());
    from.add_skipped(fields);
    auto error = fields.error();
    if (!error) error = fault_of(ServiceInstance{.service = to.service, .address = place.address});
    if (error) {
      refuse(error->cause, error->cure);
    } else {
      to.tagged_addresses[tag] = place;
    }
  }
}

void maybe_substitute_name(ObjectReader& from, Source source, ServiceInstance& instance) {
  const std::string substitute = catalogue_name_of(instance.service);
  if (!is_for_consul(source) || substitute == instance.service) return;
  instance.meta[kConsulNameMeta] = std::exchange(instance.service, substitute);
  if (source == Source::consul_file)
    from.skip("name", "is no DNS label, so outside Consul's API the service is called " + substitute);
}

// Only Consul's files can have such an id.
void maybe_shorten_id(ObjectReader& from, std::string_view key, std::string& id) {
  if (id.size() <= kInstanceIdBytesMax) return;
  const std::size_t bytes = id.size();
  id = catalogue_name_of(id);
  from.skip(key, "has " + std::to_string(bytes) + " bytes, so it is shortened to " + id);
}

// One service that members cannot publish must not keep the agent from starting with all others.
void cut_to_publishable(ObjectReader& from, ServiceInstance& instance) {
  ServiceInstance checked = instance;
  checked.address.assign(kAddressBytesMax, 'a');  // an invalid one is replaced later
  const auto error = fault_of(checked);
  if (!error || error->code != Errc::too_large) return;
  from.refuse_value(error->cause, error->cure);
  instance.tags.clear();
  instance.tagged_addresses.clear();
  std::erase_if(instance.meta, [](const auto& entry) {
    return entry.first != kConsulNameMeta || entry.second.size() > kInstanceBytesMax / 2;
  });
}

// Even an empty one asks for a proxy.
bool wants_sidecar(ObjectReader& from) {
  if (!from.has_table("connect")) return false;
  return std::ranges::any_of(from.find({"connect"})->get_object(), [](const auto& entry) {
    return base::lower_case(entry.key()).starts_with("sidecar") && entry.value().is_object();
  });
}

// Whether an address has the form that every release has demanded: no port, no URL.
bool looks_like_host(std::string_view address) {
  return address.find_first_of(" =/[]") == std::string_view::npos && std::ranges::count(address, ':') != 1;
}

// A text is the reason; true: there is none.
std::optional<std::string> read_maintenance(ObjectReader& from) {
  const auto* value = from.find({"maintenance"});
  if (value == nullptr || (value->is_bool() && !value->get_bool())) return std::nullopt;
  return value->is_bool() ? std::string() : from.text({"maintenance"});
}

}  // namespace

const char* name_of(CheckDefinition::Kind kind) {
  switch (kind) {
    case CheckKind::none:
      return "none";
    case CheckKind::ttl:
      return "ttl";
    case CheckKind::http:
      return "http";
    case CheckKind::tcp:
      return "tcp";
    case CheckKind::command:
      return "command";
    case CheckKind::grpc:
      return "grpc";
    case CheckKind::h2ping:
      return "h2ping";
    case CheckKind::udp:
      return "udp";
    case CheckKind::alias:
    case CheckKind::member_alias:
      return "alias";
  }
  return "?";
}

CheckDefinition make_unusable_check(std::string id, std::string name, const Error& reason) {
  CheckDefinition check;
  check.id = std::move(id);
  check.name = std::move(name);
  check.notes = describe(reason);
  return check;
}

bool is_reserved_check_id(std::string_view id) {
  constexpr std::string_view kReserved[] = {kMemberMaintenanceId, kInstanceMaintenanceId, kProcessCheckId,
                                            kMachineCheckId, "serfHealth"};
  return std::ranges::any_of(kReserved, [&](std::string_view own) { return id.starts_with(own); });
}

void fill_check_ids(ServiceDefinition& service) {
  const std::string base = "service:" + service.instance.id;
  std::size_t number = 0;
  for (CheckDefinition& check : service.checks) {
    ++number;
    if (check.id.empty()) check.id = service.checks.size() == 1 ? base : base + ":" + std::to_string(number);
  }
}

Result<ServiceDefinition> read_service(const boost::json::object& object, Source source, SkippedKeys* skipped) {
  ObjectReader from(object, source);
  ServiceForm service;
  ServiceInstance& instance = service.instance;
  if (from.has_table("service")) {
    from.refuse("the registration is inside \"service\"",
                std::string(source == Source::file ? "write" : "send") + " what is inside \"service\"");
  }
  from.read(service.rows());
  if (instance.service.empty()) from.refuse("it has no name", "add name = \"web\"");
  if (instance.id.empty()) instance.id = instance.service;
  maybe_shorten_id(from, "id", instance.id);
  for (auto& [key, text] :
       from.table({"meta"}, source == Source::consul ? kConsulMetaMax : kTextsMax, kCheckTextBytesMax))
    instance.meta[key] = std::move(text);
  maybe_substitute_name(from, source, instance);
  read_weights(from, source, instance);
  service.maintenance = read_maintenance(from);
  for (const std::string_view key : kServicesNotSupported) {
    if (from.has(key)) from.refuse("\"" + std::string(key) + "\" is not supported", "leave it out");
  }
  if (wants_sidecar(from)) from.skip("connect");
  if (is_for_consul(source) && from.has("service_id")) from.skip("service_id");
  read_tagged_addresses(from, source, instance);
  read_keys_of_consul(from, source);
  if (source == Source::consul_file) cut_to_publishable(from, instance);
  read_checks(from, "check", source, service);
  read_checks(from, "checks", source, service);
  // Checks that are added or dropped later must not change the ids of the others.
  if (source == Source::consul_file) fill_check_ids(service);
  if (const auto reason = from.take_unusable())
    service.checks.push_back(make_unusable_check("_definition:" + instance.id, "Definition", *reason));
  if (skipped != nullptr) *skipped = from.skipped();
  auto error = from.error();
  if (!error) {
    ServiceInstance checked = instance;
    if (source == Source::consul_file || (source == Source::file && looks_like_host(checked.address)))
      checked.address.clear();
    error = fault_of(checked);
  }
  if (!error) return ServiceDefinition(std::move(service));
  const std::string name = instance.service.empty() ? "" : " \"" + api::printable(instance.id) + "\"";
  return fail(Errc::invalid_argument, "service" + name + ": " + error->cause, error->cure);
}

std::vector<std::string> doubts_about_service(const boost::json::object& object) {
  ObjectReader from(object, Source::file);
  std::vector<std::string> doubts;
  if (from.text({"tags"}).find_first_of(",; ") != std::string::npos)
    doubts.emplace_back(R"("tags" is one tag, including its separators; for several, write a list: ["a", "b"])");
  const ObjectReader::Table meta = from.table({"meta"}, kTextsMax, kCheckTextBytesMax);
  if (Tags(meta.begin(), meta.end()).size() < meta.size())
    doubts.emplace_back(R"(of a list in "meta", only the last entry counts; write one string)");
  if (bool is_meant = true; !settings::read_boolean(from.text({"maintenance"}), is_meant) && !is_meant)
    doubts.emplace_back(
        R"(a string in "maintenance" is a reason, so the service is out; write false without quotes)");
  return doubts;
}

Result<std::pair<std::string, CheckDefinition>> read_check(const boost::json::object& object, Source source,
                                                           SkippedKeys* skipped) {
  ObjectReader from(object, source);
  std::string service = from.text({"service_id"}, kInstanceIdBytesMax);
  maybe_shorten_id(from, "service_id", service);
  CheckDefinition check = read_fields(from, source);
  if (check.id.empty()) check.id = check.name;
  maybe_avoid_reserved_id(from, source, check);
  if (check.id.empty()) from.refuse("it has neither id nor name", "add a name");
  if (is_for_consul(source) && service.empty() && check.deregister_after != Duration::zero())
    from.skip("deregister_critical_service_after", "has no effect without a service");
  if (skipped != nullptr) *skipped = from.skipped();
  if (const auto error = from.error()) return fail(Errc::invalid_argument, "check: " + error->cause, error->cure);
  return std::pair(std::move(service), std::move(check));
}

}  // namespace hearsay::agent
