#include "agent/checks/definition_keys.h"

#include "settings/tables.h"
#include "settings/types.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kShortTextBytesMax = 256;

settings::Field text_with_lines(std::string& place, std::size_t bytes_max) {
  settings::Field field = settings::text(place, bytes_max);
  field.type.what = kTextWithLines;
  return field;
}

settings::Field inner_table(settings::Kind kind, std::uint64_t count_max,
                            settings::Descriptions (*keys)() = nullptr) {
  return {{kind, "", {0, count_max}, nullptr, keys}};
}

}  // namespace

settings::Settings ServiceForm::rows() {
  using settings::keys_of, settings::Kind, settings::kReloads, settings::text;
  return {
      {"name", text(instance.service, kShortTextBytesMax),
       "The name of the service: 1 to 63 letters, digits, `-` and `_`. Required.", kReloads, "service"},
      {"id", text(instance.id, kInstanceIdBytesMax), "Tells the instances of one agent apart. Default: the name."},
      {"address", text(instance.address, kShortTextBytesMax),
       "An IP address or a host name, without a port. Default: the member's address."},
      {"port", settings::number(instance.port), "The port at which clients reach it."},
      {"tags", settings::texts(instance.tags, 8000), "Strings by which clients can choose instances."},
      {"meta", inner_table(Kind::map, kTextsMax), "Keys and values for clients."},
      {"weights", inner_table(Kind::table, UINT64_MAX, keys_of<WeightsForm>),
       "Its share of the load, compared with other instances."},
      {"maintenance", {{Kind::text, ""}}, "Takes it out of service. The value is the reason, or `true`."},
      {"enable_tag_override", settings::boolean(instance.enable_tag_override),
       "It is only passed on to clients of Consul's API."},
      {"tagged_addresses", inner_table(Kind::map, kTextsMax, keys_of<TaggedAddressForm>),
       "Further addresses by name, such as `wan`, for clients of Consul's API."},
      {"check", inner_table(Kind::tables, kChecksMax, keys_of<CheckForm>),
       "Its health checks. Each has one of `ttl`, `http`, `tcp`, `udp`, `grpc`, `h2ping`, `run`, or an alias.",
       kReloads, "checks"},
  };
}

settings::Settings CheckForm::rows() {
  using namespace std::chrono_literals;
  using settings::boolean, settings::duration, settings::kReloads, settings::number, settings::text;
  using Kind = CheckDefinition::Kind;
  return {
      {"id", text(check.id, kCheckIdBytesMax),
       "Default: `service:ID`, or with several checks `service:ID:1` and so on.", kReloads, "check_id"},
      {"name", text(check.name, kCheckIdBytesMax), "A name for people."},
      {"notes", text_with_lines(check.notes, kCheckTextBytesMax), "A description for people."},
      {"ttl", duration(check.ttl, 1ms, kLongestGiven), "The service reports its own health at least this often."},
      {"http", text(targets[Kind::http], kCheckTextBytesMax),
       "A URL to request. Status 2xx passes, and 429 is a warning."},
      {"tcp", text(targets[Kind::tcp], kCheckTextBytesMax), "`HOST:PORT` that must accept a connection."},
      {"udp", text(targets[Kind::udp], kCheckTextBytesMax), "`HOST:PORT` that must not refuse an empty datagram."},
      {"grpc", text(targets[Kind::grpc], kCheckTextBytesMax),
       "`HOST:PORT[/SERVICE]` to ask with gRPC's health protocol."},
      {"h2ping", text(targets[Kind::h2ping], kCheckTextBytesMax), "`HOST:PORT` that must answer a ping of HTTP/2."},
      {"alias_service", text(targets[Kind::alias], kCheckTextBytesMax),
       "The id of another instance of this agent, whose health it shares."},
      {"alias_node", text(check.member, kShortTextBytesMax),
       "The member that has `alias_service`. Without that key, the check shares the health of the member."},
      {"run", settings::texts(check.run, kTextsMax),
       "A program and its arguments. Exit status 0 passes, and 1 is a warning.", kReloads, "args script_args"},
      {"unusable", boolean(is_unusable),
       "It is always critical, and `notes` says why. `service register --file` sends this for a value that cannot "
       "be used."},
      {"method", text(check.method, 32), "The method of the HTTP request."},
      {"header", inner_table(settings::Kind::table, UINT64_MAX),
       "Header fields of the HTTP request, each a string or a list."},
      {"body", text_with_lines(check.body, 512 << 10), "The body of the HTTP request."},
      {"disable_redirects", boolean(disable_redirects), "Do not follow redirects."},
      {"grpc_use_tls", boolean(check.tls), "Use TLS for `grpc`."},
      {"tcp_use_tls", boolean(tcp_use_tls), "Use TLS for `tcp`."},
      {"h2ping_use_tls", boolean(h2ping_use_tls), "Use TLS for `h2ping`."},
      {"tls_skip_verify", boolean(tls_skip_verify), "Accept any certificate."},
      {"tls_server_name", text(check.tls_server_name, kShortTextBytesMax),
       "The name that the certificate must have."},
      {"interval", duration(check.interval, 1s, kLongestGiven), "Time between two runs."},
      {"timeout", duration(check.timeout, 1ms, kLongestGiven), "A run that takes longer has failed."},
      {"success_before_passing", number(check.success_before_passing, {0, 1000}),
       "Successes in a row until it passes. 0 is the same as 1."},
      {"failures_before_warning", number(check.failures_before_warning, {0, 1000}),
       "Failures in a row until it is a warning. 0: no warning comes first."},
      {"failures_before_critical", number(check.failures_before_critical, {0, 1000}),
       "Failures in a row until it is critical. 0 is the same as 1."},
      {"status", text(status, kShortTextBytesMax),
       "Its health before the first result: `passing`, `warning` or `critical`.", kReloads, "initial"},
      {"deregister_critical_service_after", duration(check.deregister_after, 1min, kLongestGiven),
       "Remove the instance after it has been critical for this long.", kReloads, "deregister_after"},
  };
}

settings::Settings WeightsForm::rows() {
  return {{"passing", settings::number(passing, {1}), "While its health is `passing`."},
          {"warning", settings::number(warning), "While its health is `warning`."}};
}

settings::Settings TaggedAddressForm::rows() {
  return {{"address", settings::text(address, kShortTextBytesMax), "An IP address or a host name."},
          {"port", settings::number(port), "The port at that address."}};
}

}  // namespace hearsay::agent
