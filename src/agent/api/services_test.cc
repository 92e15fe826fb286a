// Services over HTTP: the catalogue, waiting for changes, streams, targets for Prometheus, and this agent's own.
#include "agent/api/services.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "agent/log/log.h"
#include "hearsay/coordinates.h"
#include "hearsay/state.h"
#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

FoundInstance found(const std::string& member, std::uint16_t port, Health health = Health::passing,
                    std::vector<std::string> tags = {}) {
  FoundInstance out;
  out.service = out.id = "web";
  out.member = member;
  out.member_address = parse_address("10.0.0.1:7946", 0).value();
  out.port = port;
  out.health = health;
  out.tags = std::move(tags);
  out.changed = 1;
  return out;
}

// Imitates the catalogue.
class ServicesApiTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    cluster_.rows = {make_member("n1", Status::alive, {{"my.role", "web"}}), make_member("n2", Status::left),
                     make_member("n3", Status::alive)};
    cluster_.said = {{"n1", 1, 1, {{"addresses", "http=10.0.0.1:7980", 1, {}}}},
                     {"n2", 1, 1, {{"addresses", "http=10.0.0.2:7980", 1, {}}}}};
    cluster_.node.self.name = "n1";
    cluster_.reads = [this](const std::any& question) { return on_question(question); };
  }

  std::any on_question(const std::any& question) const {
    if (const auto* read = std::any_cast<ReadService>(&question)) {
      return read->service == "web" ? std::make_shared<const ServiceView>(web_)
                                    : std::shared_ptr<const ServiceView>();
    }
    if (const auto* find = std::any_cast<FindInstances>(&question)) {
      std::vector<FoundInstance> out;
      for (const FoundInstance& instance : web_.instances) {
        const bool tagged = find->tags.empty() || std::ranges::contains(instance.tags, find->tags[0]);
        if (find->service == "web" && instance.overall() <= find->worst && tagged) out.push_back(instance);
      }
      std::ranges::stable_sort(out, {}, [&](const auto& instance) { return instance.member != find->near; });
      return out;
    }
    if (std::any_cast<ListServices>(&question) != nullptr)
      return ServiceList{5, {{"web", {"eu"}, 1, 0, 1, web_.version}}};
    if (std::any_cast<ReadCoordinate>(&question) != nullptr)
      return measures_ ? std::optional(Coordinate{}) : std::nullopt;
    return cluster_.said;
  }

  void change(std::vector<FoundInstance> instances) {
    on_loop([&] {
      web_.instances = std::move(instances);
      ++web_.version;
      wake_({kNow, ServiceReport(ServiceChanged{"web", web_.version, 0, 0, 0, {}})});
      return true;
    });
  }
  std::vector<std::string> members_at(const std::string& target) {
    std::vector<std::string> out;
    const auto answer = ask("GET", target);
    for (const auto& instance : answer.body.at("instances").as_array())
      out.emplace_back(std::string_view(instance.at("member").as_string()));
    return out;
  }

  ServiceView web_{"web", 7, {found("n1", 80, Health::critical), found("n2", 81, Health::passing, {"eu"})}};
  bool measures_ = true;
  const std::function<void(const Notice&)> wake_ = add_catalogue_routes(router_, cluster_);
};

TEST_F(ServicesApiTest, services_and_their_instances_are_listed) {
  EXPECT_EQ(
      json::serialize(ask("GET", "/v1/services").body),
      R"({"version":5,"services":[{"service":"web","tags":["eu"],"passing":1,"warning":0,"critical":1,"version":7}]})");
  const auto web = ask("GET", "/v1/services/web").body;
  EXPECT_EQ(web.at("version").as_int64(), 7);
  EXPECT_EQ(web.at("instances").at(0).at("health").as_string(), "critical");
  EXPECT_EQ(web.at("instances").at(0).at("address").as_string(), "10.0.0.1");
  EXPECT_THAT(members_at("/v1/services/web?passing=true"), ElementsAre("n2"));
  EXPECT_THAT(members_at("/v1/services/web?tag=eu"), ElementsAre("n2"));
  EXPECT_THAT(members_at("/v1/services/web?near=n2"), ElementsAre("n2", "n1"));
  EXPECT_THAT(members_at("/v1/services/web?near=self"), ElementsAre("n1", "n2"));
  const auto none = ask("GET", "/v1/services/db");
  EXPECT_EQ(none.status, 200) << "another agent may have known one once; the answer is the same";
  EXPECT_EQ(json::serialize(none.body), R"({"service":"db","version":0,"instances":[]})");
}

TEST_F(ServicesApiTest, what_cannot_be_answered_is_refused) {
  for (const char* target :
       {"/v1/services?passing=true", "/v1/services?near=n1", "/v1/services/web?passing=yes",
        "/v1/services/web?who=me", "/v1/services/web?wait_change=new", "/v1/services/web?timeout=11m",
        "/v1/services/web?watch=true&near=n1", "/v1/prometheus/targets?agents=true"})
    EXPECT_EQ(ask("GET", target).status, 400) << target;
  EXPECT_EQ(ask("GET", "/v1/services/web?near=n9").status, 404);
  measures_ = false;
  EXPECT_THAT(ask("GET", "/v1/services/web?near=n1").error("cure"), HasSubstr("coordinates = true"));
}

TEST_F(ServicesApiTest, a_request_waits_until_the_service_changes) {
  EXPECT_EQ(ask("GET", "/v1/services/web?wait_change=6").body.at("version").as_int64(), 7) << "it has changed";
  EXPECT_EQ(ask("GET", "/v1/services/web?wait_change=7&timeout=10ms").body.at("version").as_int64(), 7);
  auto waiting = std::async(std::launch::async, [&] { return ask("GET", "/v1/services/web?wait_change=7").body; });
  while (waiting.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) change({found("n3", 80)});
  EXPECT_EQ(waiting.get().at("instances").at(0).at("member").as_string(), "n3");
}

TEST_F(ServicesApiTest, a_stream_tells_what_there_is_and_then_every_change) {
  std::vector<std::string> told;
  const auto ended = client().events(
      {"GET", "/v1/services?watch=true&passing=true", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1,
      [] {},
      [&](const http::Client::Event& event) {
        const auto data = http::parse_json(event.data).value();
        const auto* member = data.as_object().if_contains("member");
        told.push_back(event.name + (member ? " " + std::string(std::string_view(member->as_string())) : "") +
                       (data.as_object().contains("deleted") ? " gone" : ""));
        if (told.size() == 2) change({found("n1", 80), found("n2", 81, Health::warning)});
        return told.size() < 5;
      });
  EXPECT_THAT(told, ElementsAre("change n2", "current", "change n2 gone", "change n1", "current"));
}

TEST_F(ServicesApiTest, prometheus_finds_instances_and_agents) {
  change({found("n1", 80, Health::critical, {"eu", "v1"}), found("n2", 0)});
  web_.instances[0].meta = {{"my-path", "/m"}};
  web_.instances[0].address = "fd00::1";
  const auto targets = ask("GET", "/v1/prometheus/targets");
  EXPECT_EQ(targets.response.type, "application/json");
  EXPECT_EQ(
      targets.body,
      http::parse_json(
          R"([{"targets":["[fd00::1]:80"],"labels":{"service":"web","member":"n1","__meta_hearsay_id":"web",)"
          R"("__meta_hearsay_health":"critical","__meta_hearsay_tags":",eu,v1,","__meta_hearsay_meta_my_path":"/m"}}])")
          .value())
      << "without a port there is nothing to ask";
  EXPECT_EQ(json::serialize(ask("GET", "/v1/prometheus/targets?service=db").body), "[]");
  EXPECT_EQ(
      ask("GET", "/v1/prometheus/agents").body,
      http::parse_json(R"([{"targets":["10.0.0.1:7980"],"labels":{"member":"n1","__meta_hearsay_status":"alive",)"
                       R"("__meta_hearsay_tag_my_role":"web"}}])")
          .value())
      << "n2 has left, and n3 answers only on its machine";
}

// With the agent's own services.
class InstancesApiTest : public ServicesApiTest {
 protected:
  void SetUp() override {
    cluster_.asks = [](const std::any&, const auto& done, const auto&) {
      if (done) done(boxed(NodeState{}));
      return [] {};
    };
    add_instance_routes(router_, cluster_, local_);
    ServicesApiTest::SetUp();
  }

  Log log_{LogLevel::error, LogFormat::text};
  LocalServices local_{loop_, cluster_, log_, ""};
};

TEST_F(InstancesApiTest, an_instance_is_registered_reported_and_deregistered) {
  const auto web = ask("PUT", "/v1/instances/web1", R"({"name":"web","port":8080,"check":{"ttl":"30s"}})");
  EXPECT_EQ(web.status, 200);
  EXPECT_EQ(web.body.at("id").as_string(), "web1");
  EXPECT_EQ(web.body.at("health").as_string(), "critical") << "nobody has reported it yet";
  EXPECT_EQ(ask("PUT", "/v1/checks/service:web1", R"({"health":"passing","output":"fine"})").status, 200);
  const auto all = ask("GET", "/v1/instances").body;
  EXPECT_EQ(all.at("instances").at(0).at("health").as_string(), "passing");
  EXPECT_EQ(all.at("instances").at(0).at("checks").at(0).at("output").as_string(), "fine");
  EXPECT_EQ(ask("GET", "/v1/instances/web1").body.at("name").as_string(), "web");
  EXPECT_EQ(ask("DELETE", "/v1/instances/web1").status, 200);
  EXPECT_EQ(ask("DELETE", "/v1/instances/web1").status, 404);
}

TEST_F(InstancesApiTest, maintenance_begins_with_a_reason_and_ends_with_null) {
  ask("PUT", "/v1/instances/web", R"({"name":"web","port":8080})");
  const auto web = ask("PATCH", "/v1/instances/web", R"({"maintenance":"new disk"})").body;
  EXPECT_EQ(web.at("maintenance").as_string(), "new disk");
  EXPECT_EQ(web.at("health").as_string(), "critical");
  EXPECT_TRUE(ask("PATCH", "/v1/instances/web", R"({"maintenance":null})").body.at("maintenance").is_null());
  EXPECT_EQ(ask("PATCH", "/v1/instances", R"({"maintenance":"all"})").status, 200);
}

TEST_F(InstancesApiTest, a_body_that_is_wrong_changes_nothing) {
  for (const char* body :
       {"", "[]", R"({"name":"web","ID":"other"})", R"({"name":"web","prot":80})", R"({"port":80})"})
    EXPECT_EQ(ask("PUT", "/v1/instances/web", body).status, 400) << body;
  for (const char* body : {"", "{}", R"({"maintenance":true})"})
    EXPECT_EQ(ask("PATCH", "/v1/instances/web", body).status, 400) << body;
  for (const char* body : {"{}", R"({"health":"good"})", R"({"output":"x"})"})
    EXPECT_EQ(ask("PUT", "/v1/checks/service:web", body).status, 400) << body;
  EXPECT_EQ(ask("GET", "/v1/instances").body.at("instances").as_array().size(), 0u);
}

}  // namespace
}  // namespace hearsay::agent
