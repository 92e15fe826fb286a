#include "agent/checks/definition.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

using namespace std::chrono_literals;
using CheckKind = CheckDefinition::Kind;

Result<ServiceDefinition> service_in(std::string_view json, Source source = Source::file) {
  return read_service(disk::parse_json(json).value().as_object(), source);
}
// The only check of a service called "web".
Result<CheckDefinition> check_in(const std::string& json, Source source = Source::file) {
  return service_in(R"({"name": "web", "check": )" + json + "}", source).map([](const ServiceDefinition& service) {
    return service.checks.at(0);
  });
}
std::string error_in(std::string_view json, Source source = Source::file) {
  const auto read = service_in(json, source);
  return read ? "" : describe(read.error());
}
std::string check_error(const std::string& json, Source source = Source::file) {
  return error_in(R"({"name": "web", "check": )" + json + "}", source);
}

TEST(Definition, a_registration_of_consul_and_our_own_spelling_mean_the_same) {
  const auto consuls = service_in(R"({
    "ID": "web1", "Name": "web", "Tags": ["v1", "eu"], "Address": "", "Port": 8080, "Meta": {"k": "v"},
    "EnableTagOverride": false, "Weights": {"Passing": 10, "Warning": 2}, "Check": null,
    "Checks": [{"HTTP": "https://127.0.0.1:8080/health", "Interval": "1m0s", "Timeout": 2000000000,
                "Method": "post", "Header": {"X-A": ["1", "2"]}, "Body": "{}", "TLSSkipVerify": true,
                "TLSServerName": "web.example", "DisableRedirects": true, "SuccessBeforePassing": 2,
                "FailuresBeforeWarning": 1, "FailuresBeforeCritical": 3, "Notes": "n", "Status": "passing",
                "DeregisterCriticalServiceAfter": "10s", "OutputMaxSize": 4096}]})",
                                  Source::consul);
  const auto ours = service_in(R"({
    "id": "web1", "name": "web", "tags": ["v1", "eu"], "port": 8080, "meta": {"k": "v"},
    "weights": {"passing": 10, "warning": 2},
    "check": {"http": "https://127.0.0.1:8080/health", "interval": "60s", "timeout": "2s",
              "method": "POST", "header": {"X-A": ["1", "2"]}, "body": "{}", "tls_skip_verify": true,
              "tls_server_name": "web.example", "disable_redirects": true, "success_before_passing": 2,
              "failures_before_warning": 1, "failures_before_critical": 3, "notes": "n", "initial": "passing",
              "deregister_critical_service_after": "1m"}})");
  ASSERT_TRUE(consuls) << describe(consuls.error());
  ASSERT_TRUE(ours) << describe(ours.error());
  EXPECT_EQ(*consuls, *ours);
  const CheckDefinition& check = ours->checks.at(0);
  EXPECT_EQ(ours->instance.weight, 10);
  EXPECT_EQ(check.kind, CheckKind::http);
  EXPECT_EQ(check.interval, 1min);
  EXPECT_EQ(check.timeout, 2s);
  EXPECT_TRUE(check.tls && !check.tls_verify && !check.follow_redirects);
  EXPECT_EQ(check.header, (std::vector<std::pair<std::string, std::string>>{{"X-A", "1"}, {"X-A", "2"}}));
  EXPECT_EQ(check.deregister_after, 1min) << "Consul raises it";
}

TEST(Definition, the_keys_of_a_check_tell_its_kind) {
  const struct {
    const char* json;
    CheckKind kind;
    const char* target;
  } cases[] = {
      {R"({"ttl": "30s"})", CheckKind::ttl, ""},
      {R"({"http": "http://[::1]:80/"})", CheckKind::http, "http://[::1]:80/"},
      {R"({"tcp": "localhost:80"})", CheckKind::tcp, "localhost:80"},
      {R"({"args": ["/bin/true", "-x"]})", CheckKind::command, ""},
      {R"({"ScriptArgs": ["/bin/true", "-x"]})", CheckKind::command, ""},
      {R"({"run": ["/bin/true", "-x"]})", CheckKind::command, ""},
      {R"({"grpc": "127.0.0.1:80/my.Service", "grpc_use_tls": true})", CheckKind::grpc, "127.0.0.1:80/my.Service"},
      {R"({"alias_service": "db"})", CheckKind::alias, "db"},
  };
  for (const auto& example : cases) {
    const auto check = check_in(example.json);
    ASSERT_TRUE(check) << example.json << describe(check.error());
    EXPECT_EQ(check->kind, example.kind) << example.json;
    EXPECT_EQ(check->target, example.target);
    EXPECT_EQ(check->run.size(), example.kind == CheckKind::command ? 2u : 0u);
    EXPECT_EQ(check->tls, example.kind == CheckKind::grpc);
  }
}

TEST(Definition, what_is_written_can_be_read) {
  for (const char* json :
       {R"({"name": "web"})",
        R"({"name": "web", "id": "w1", "address": "10.0.0.1", "port": 80, "tags": ["a"], "meta": {"k": "v"},
               "maintenance": true, "weights": {"passing": 3, "warning": 0}})",
        R"({"name": "web", "maintenance": "new disk", "checks": [
               {"ttl": "90s", "status": "warning", "id": "a", "name": "A", "notes": "n\nm"},
               {"run": ["/bin/true", ""], "timeout": "1s"}, {"alias_service": "db"},
               {"udp": "a:1"}, {"alias_node": "n2"}, {"alias_node": "n2", "alias_service": "db"},
               {"grpc": "a:1/s", "grpc_use_tls": true, "tls_skip_verify": true, "tls_server_name": "x"},
               {"tcp": "a:1", "interval": "90m", "success_before_passing": 2, "failures_before_warning": 3,
                "failures_before_critical": 4, "deregister_after": "2h"},
               {"http": "https://a/", "method": "PUT", "header": {"A": ["1", "2"], "B": "3"}, "body": "b",
                "disable_redirects": true}]})"}) {
    const auto service = service_in(json);
    ASSERT_TRUE(service) << describe(service.error());
    const std::string written = boost::json::serialize(definition_view(*service));
    const auto again = service_in(written);
    ASSERT_TRUE(again) << written << describe(again.error());
    EXPECT_EQ(*again, *service) << written;
  }
}

TEST(Definition, only_the_configuration_may_name_commands) {
  for (const Source source : {Source::api, Source::consul}) {
    EXPECT_EQ(
        check_error(R"({"Args": ["/bin/true"], "Interval": "10s"})", source),
        "service \"web\": check 1: commands come only from the configuration, so that nobody can run programs "
        "here over the network; write this check into the configuration, or use http, tcp, grpc or ttl");
  }
}

TEST(Definition, checks_that_cannot_be_done_are_refused) {
  for (const char* json : {R"({"OSService": "x"})", R"({"DockerContainerID": "x", "Args": ["a"]})"}) {
    EXPECT_NE(check_error(json, Source::consul).find("is not supported"), std::string::npos) << json;
  }
  EXPECT_NE(check_error(R"({"name": "x"})", Source::consul).find("does not say what to check"), std::string::npos);
  EXPECT_NE(error_in(R"({"Name": "web", "Connect": {"SidecarService": {"Port": 1}}})", Source::consul), "");
}

TEST(Definition, unknown_keys_are_errors) {
  EXPECT_EQ(check_error(R"({"tcp": "a:1", "intervall": "1s"})"),
            "service \"web\": check 1: there is no key \"intervall\"; did you mean \"interval\"?");
  EXPECT_EQ(error_in(R"({"name": "web", "prot": 80})", Source::api),
            "service \"web\": there is no key \"prot\"; did you mean \"port\"?");
  EXPECT_NE(error_in(R"({"name": "web", "prot": 80})", Source::consul_file), "");
}

TEST(Definition, what_clients_of_consul_send_by_default_is_accepted) {
  const auto service = service_in(R"({
    "Kind": "", "Name": "web", "SocketPath": "", "Namespace": "default", "Partition": "", "Locality": null, "Token": "",
    "Proxy": {"LocalServicePort": 0}, "Connect": {"Native": false, "SidecarService": null}, "Weights": {"Passing": 3},
    "EnableTagOverride": true, "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 80}},
    "Check": {"TTL": "0s", "Interval": 0, "TLSSkipVerify": false},
    "Checks": [{"TTL": "100ms", "Timeout": "5s", "Interval": "", "Method": "GET", "Shell": "", "ServiceID": "web",
                "H2PingUseTLS": false, "TCPUseTLS": false, "OutputMaxSize": 0, "SuccessBeforePassing": 0}]})",
                                  Source::consul);
  ASSERT_TRUE(service) << describe(service.error());
  ASSERT_EQ(service->checks.size(), 1u);
  EXPECT_EQ(service->checks[0].ttl, 100ms);
  EXPECT_EQ(service->instance.weight_warning, 0);
  EXPECT_TRUE(service->instance.enable_tag_override);
  EXPECT_EQ(service->instance.tagged_addresses.at("wan"), (TaggedAddress{"192.0.2.1", 80}));
  EXPECT_EQ(read_service(definition_view(*service), Source::api).value().instance, service->instance);
}

TEST(Definition, a_field_of_consul_that_has_no_effect_is_accepted_and_named) {
  const std::pair<std::string, const char*> cases[] = {
      {R"("Namespace": "team")", "namespace"},
      {R"("Partition": "eu")", "partition"},
      {R"("SocketPath": "/run/web")", "socket_path"},
      {R"("Connect": {"SidecarService": {}})", "connect"},
      {R"("TaggedAddresses": {"wan": {"Address": "10.0.0.256"}})", "tagged_addresses"},
      {R"("Check": {"TTL": "1s", "OutputMaxSize": 10})", "output_max_size"},
      {R"("Check": {"TTL": "1s", "FailuresBeforeCritical": 3})", "failures_before_critical"},
      {R"("Check": {"TTL": "1s", "ServiceID": "db"})", "service_id"},
      {R"("Check": {"TTL": "1us"})", "ttl"},
      {R"("Check": {"TCP": "a:1", "Method": "POST"})", "method"},
      {R"("Check": {"TCP": "a:1", "Shell": "/bin/sh"})", "shell"},
      {R"("Check": {"TCP": "a:1", "Interval": "500ms"})", "interval"},
      {R"("Check": {"TCP": "a:1", "Intervall": "5s"})", "Intervall"},
      {R"("Check": {"TCP": "a:1", "HTTP": "http://a/"})", "tcp"},
      {R"("Check": {"AliasNode": "n2", "Interval": "1h"})", "interval"},
      {R"("Service": "db")", "Service"},
      {R"("Token": "secret")", "token"},
      {R"("Prot": 80)", "Prot"},
  };
  for (const auto& [fields, name] : cases) {
    SkippedKeys skipped;
    const auto body = disk::parse_json(R"({"Name": "web", )" + fields + "}").value();
    const auto service = read_service(body.as_object(), Source::consul, &skipped);
    ASSERT_TRUE(service) << fields;
    ASSERT_EQ(skipped.size(), 1u) << fields;
    EXPECT_EQ(skipped[0].name, name);
    EXPECT_TRUE(read_service(definition_view(*service), Source::api)) << "it must open after a restart: " << fields;
  }
}

TEST(Definition, limits_are_above_what_nomad_and_traefik_send) {
  const std::string id(kInstanceIdBytesMax, 'i');
  boost::json::object service{{"name", "web"}, {"id", id}, {"tags", boost::json::array(8000, "")}};
  service["check"] = boost::json::object{{"id", "service:" + id}, {"ttl", "1s"}};
  EXPECT_TRUE(read_service(service, Source::consul));
  service["tags"].as_array().emplace_back("more");
  EXPECT_EQ(describe(read_service(service, Source::consul).error()),
            "service \"" + id + "\": \"tags\" has 8001 entries; use at most 8000");
}

TEST(Definition, an_address_that_nobody_can_dial_does_not_spoil_a_file) {
  const char* json = R"({"name": "web", "address": "10.0.0.256"})";
  EXPECT_EQ(error_in(json, Source::file), "");
  EXPECT_NE(error_in(json, Source::api), "");
}

TEST(Definition, what_consul_files_usually_have_is_accepted) {
  for (const Source source : {Source::file, Source::api, Source::consul}) {
    EXPECT_EQ(error_in(R"({"name": "web", "enable_tag_override": false, "kind": "", "connect": {"native": false},
                           "tagged_addresses": {"lan": {"address": "10.0.0.1", "port": 80}},
                           "proxy": {"mode": "", "mesh_gateway": {}, "expose": {"paths": [null]}}})",
                       source),
              "");
    EXPECT_NE(error_in(R"({"name": "web", "proxy": {"expose": {"checks": true}}})", source), "");
  }
  EXPECT_NE(check_error(R"({"http": "", "tls_skip_verify": false})"), "") << "a check is never left out silently";
}

TEST(Definition, a_registration_in_another_table_is_explained) {
  EXPECT_EQ(error_in(R"({"service": {"name": "web"}, "id": "web"})", Source::api),
            "service: the registration is inside \"service\"; send what is inside \"service\"");
}

TEST(Definition, errors_say_what_is_wrong) {
  const std::pair<const char*, const char*> checks[] = {
      {R"({"tcp": "a:1", "interval": "100ms"})", "\"interval\" is 100ms; use 1s or more"},
      {R"({"tcp": "a:1", "interval": 10})", "\"interval\" is not a duration"},
      {R"({"tcp": "a:1", "interval": "99999h"})", "\"interval\" is longer than a year"},
      {R"({"tcp": "a:1", "deregister_after": "10s"})", "is 10s; use 1m or more"},
      {R"({"tcp": "a"})", "\"tcp\" is not a host with its port"},
      {R"({"http": "127.0.0.1:80"})", "\"http\" is not a URL"},
      {R"({"http": "http://a/", "header": {"A": "1\r\nB: 2"}})", "\"header.A\" has control characters"},
      {R"({"http": "http://a/", "tcp": "a:1"})", "of two kinds: http and tcp"},
      {R"({"ttl": "10s", "interval": "10s"})", "a ttl and an interval"},
      {R"({"tcp": "a:1", "status": "fine"})", "\"status\" is not a health"},
      {R"({"tcp": "a:1", "success_before_passing": -1})", "write a number from 0 to 1000"},
      {R"({"args": ["a"], "run": ["b"]})", "\"run\" and \"args\" differ"},
      {R"([{"ttl": "10s", "id": "a"}, {"ttl": "10s", "id": "a"}])", "another one has the id \"a\""},
      {R"("tcp")", "it is not a table"},
  };
  for (const auto& [json, expected] : checks)
    EXPECT_NE(check_error(json).find(expected), std::string::npos) << check_error(json);
  const std::pair<const char*, const char*> services[] = {
      {R"({"port": 80})", "service: it has no name"},
      {R"({"name": "web", "port": 65536})", "\"port\" is out of range"},
      {R"({"name": "web", "port": "80"})", "\"port\" is not a whole number"},
      {R"({"name": "web", "weights": {"passing": 0}})", "weights: \"passing\" is out of range"},
  };
  for (const auto& [json, expected] : services)
    EXPECT_NE(error_in(json).find(expected), std::string::npos) << error_in(json);
}

TEST(Definition, a_check_by_itself_names_its_service) {
  const auto read = [](std::string_view json) {
    return read_check(disk::parse_json(json).value().as_object(), Source::consul);
  };
  const auto check = read(R"({"Name": "memory", "ServiceID": "web", "TTL": "10s"})");
  ASSERT_TRUE(check) << describe(check.error());
  EXPECT_EQ(check->first, "web");
  EXPECT_EQ(check->second.id, "memory");
  EXPECT_FALSE(read(R"({"TTL": "10s"})"));
}

}  // namespace
}  // namespace hearsay::agent
