// What clients find: services, their health, nodes. Field names are Consul's.
#include <gmock/gmock.h>

#include "support/consul_fixture.h"

namespace hearsay::agent::consul {
namespace {

using testing::ElementsAre;

std::vector<std::string> names_in(const json::value& object) {
  std::vector<std::string> out;
  for (const auto& entry : object.as_object()) out.emplace_back(std::string_view(entry.key()));
  std::ranges::sort(out);
  return out;
}

TEST_F(ConsulTest, a_row_of_health_has_exactly_the_fields_of_consul) {
  const auto answer = get("/v1/health/service/web?pretty");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(answer.field("content-type"), "application/json");
  EXPECT_EQ(answer.field("x-consul-knownleader"), "true");
  EXPECT_EQ(answer.field("x-consul-lastcontact"), "0");
  const json::value& row = answer.body.at(0);
  EXPECT_THAT(names_in(row), ElementsAre("Checks", "Node", "Service"));
  EXPECT_THAT(names_in(row.at("Node")), ElementsAre("Address", "CreateIndex", "Datacenter", "ID", "Meta",
                                                    "ModifyIndex", "Node", "TaggedAddresses"));
  EXPECT_THAT(names_in(row.at("Service")),
              ElementsAre("Address", "Connect", "CreateIndex", "EnableTagOverride", "ID", "Meta", "ModifyIndex",
                          "Port", "Proxy", "Service", "Tags", "Weights"));
  EXPECT_THAT(
      names_in(row.at("Checks").at(0)),
      ElementsAre("CheckID", "CreateIndex", "Definition", "ExposedPort", "Interval", "ModifyIndex", "Name", "Node",
                  "Notes", "Output", "ServiceID", "ServiceName", "ServiceTags", "Status", "Timeout", "Type"));
  EXPECT_EQ(row.at("Node").at("Meta"), (json::object{{"rack", "7"}}));
  EXPECT_EQ(row.at("Checks").at(0).at("CheckID").as_string(), "serfHealth");
  EXPECT_EQ(row.at("Checks").at(1).at("CheckID").as_string(), "service:web-1");
}

TEST_F(ConsulTest, catalogue_and_health_have_the_same_rows_in_the_same_order) {
  for (const char* query : {"", "?near=_agent", "?tag=v2", "?node-meta=rack:8", "?tag=v1&tag=v2"}) {
    const auto health = get(std::string("/v1/health/service/web") + query);
    const auto catalogue = get(std::string("/v1/catalog/service/web") + query);
    EXPECT_EQ(health.each("Node", "Node"), catalogue.each("", "Node")) << query;
    EXPECT_EQ(health.each("Node", "ID"), catalogue.each("", "ID")) << query;
  }
  EXPECT_THAT(get("/v1/catalog/service/web").each("", "Node"), ElementsAre("n1", "n2", "n3"));
  EXPECT_THAT(get("/v1/catalog/service/web?near=_agent").each("", "Node"), ElementsAre("n1", "n3", "n2"));
  EXPECT_THAT(get("/v1/catalog/service/web?tag=v2").each("", "Node"), ElementsAre("n2", "n3"));
  EXPECT_THAT(get("/v1/catalog/service/web?tag=v1&tag=v2").each("", "Node"), ElementsAre("n2"));
  EXPECT_THAT(names_in(get("/v1/catalog/service/web").body.at(0)),
              ElementsAre("Address", "CreateIndex", "Datacenter", "ID", "ModifyIndex", "Node", "NodeMeta",
                          "ServiceAddress", "ServiceConnect", "ServiceEnableTagOverride", "ServiceID",
                          "ServiceKind", "ServiceMeta", "ServiceName", "ServicePort", "ServiceProxy",
                          "ServiceSocketPath", "ServiceTags", "ServiceWeights", "TaggedAddresses"));
}

TEST_F(ConsulTest, only_passing_instances_of_living_members_are_passing) {
  EXPECT_THAT(get("/v1/health/service/web?passing").each("Node", "Node"), ElementsAre("n1"));
  EXPECT_THAT(get("/v1/health/service/web?passing=1").each("Node", "Node"), ElementsAre("n1"));
  EXPECT_EQ(get("/v1/health/service/web?passing=false").body.as_array().size(), 3u);
  EXPECT_EQ(get("/v1/health/service/web?passing=perhaps").status, 400u);
  const auto failed = get("/v1/health/service/web").body.at(2);
  EXPECT_EQ(failed.at("Checks").at(0).at("Status").as_string(), "critical");
  EXPECT_EQ(failed.at("Checks").at(1).at("Status").as_string(), "passing");
}

TEST_F(ConsulTest, letter_case_does_not_count_in_the_name_of_a_service) {
  for (const std::string path : {"/v1/health/service/", "/v1/catalog/service/", "/v1/health/checks/"}) {
    EXPECT_EQ(get(path + "WEB").text, get(path + "web").text);
    EXPECT_EQ(get(path + "Web").index(), get(path + "web").index());
  }
  const auto waits = begin_to_wait("/v1/health/service/shop");
  put("n1", "Shop-1", Health::passing, {});
  tell_service("Shop");
  EXPECT_THAT(waits->answer().each("Service", "Service"), ElementsAre("Shop"));
}

TEST_F(ConsulTest, an_instance_without_checks_shows_its_health_as_one) {
  put("n2", "db-1", Health::critical, {}).checks.clear();
  const auto checks = get("/v1/health/checks/db").body;
  ASSERT_EQ(checks.as_array().size(), 1u);
  EXPECT_EQ(checks.at(0).at("CheckID").as_string(), "service:db-1");
  EXPECT_EQ(checks.at(0).at("Status").as_string(), "critical");
}

TEST_F(ConsulTest, unknown_services_and_nodes_are_empty_and_not_missing) {
  for (const char* target :
       {"/v1/health/service/none", "/v1/catalog/service/none", "/v1/health/checks/none", "/v1/health/node/none"}) {
    const auto answer = get(target);
    EXPECT_EQ(answer.status, 200u) << target;
    EXPECT_EQ(answer.text, "[]") << target;
    EXPECT_GT(std::stoull(answer.index()), 0u) << target;
  }
  EXPECT_EQ(get("/v1/catalog/node/none").text, "null");
  EXPECT_EQ(get("/v1/health/service/").status, 400u);
}

TEST_F(ConsulTest, services_are_listed_with_all_their_tags) {
  put("n2", "db-1", Health::passing, {});
  EXPECT_EQ(get("/v1/catalog/services").text, R"({"db":[],"web":["V2","v1","v2"]})");
  EXPECT_EQ(get("/v1/catalog/services?node-meta=rack:7").text, R"({"web":["v1"]})");
  EXPECT_EQ(get("/v1/catalog/services?filter=ServiceName==db").text, R"({"db":[]})");
  EXPECT_EQ(get("/v1/catalog/services?filter=ServiceName").status, 400u);
}

TEST_F(ConsulTest, nodes_have_an_id_of_their_own_that_stays) {
  const auto nodes = get("/v1/catalog/nodes");
  EXPECT_THAT(nodes.each("", "Node"), ElementsAre("n1", "n2", "n3"));
  const auto ids = nodes.each("", "ID");
  EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), 3u);
  EXPECT_EQ(ids[0], node_id("n1"));
  EXPECT_THAT(ids[0], testing::MatchesRegex("[0-9a-f]{8}-[0-9a-f]{4}-5[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"));
  EXPECT_THAT(get("/v1/catalog/nodes?node-meta=rack:8").each("", "Node"), ElementsAre("n2"));
  const auto node = get("/v1/catalog/node/n1").body;
  EXPECT_EQ(node.at("Node").at("Node").as_string(), "n1");
  EXPECT_EQ(node.at("Services").at("web-1").at("Service").as_string(), "web");
  EXPECT_EQ(get("/v1/catalog/datacenters").text, R"(["dc1"])");
  EXPECT_THAT(get("/v1/coordinate/nodes").each("", "Node"), ElementsAre("n1", "n3"));
  EXPECT_EQ(get("/v1/coordinate/nodes").body.at(0).at("Coord").at("Vec").as_array().size(), 8u);
  EXPECT_EQ(get("/v1/status/leader").body, get("/v1/status/peers").body.at(0));
  EXPECT_TRUE(parse_address(std::string(get("/v1/status/leader").body.as_string())));
}

TEST_F(ConsulTest, checks_are_found_by_node_and_by_state) {
  EXPECT_THAT(get("/v1/health/node/n3").each("", "CheckID"), ElementsAre("serfHealth", "service:web-1"));
  EXPECT_EQ(get("/v1/health/state/any").body.as_array().size(), 6u);
  EXPECT_THAT(get("/v1/health/state/warning").each("", "Node"), ElementsAre("n2"));
  EXPECT_THAT(get("/v1/health/state/critical").each("", "CheckID"), ElementsAre("serfHealth"));
  EXPECT_THAT(get("/v1/health/state/any?filter=CheckID!=serfHealth").body.as_array().size(), 3u);
  EXPECT_EQ(get("/v1/health/state/fine").status, 400u);
}

TEST_F(ConsulTest, a_node_in_maintenance_does_not_look_dead) {
  facts_["n1"] = {"", Health::critical, {{"_node_maintenance", "", "maintenance", Health::critical, "new disk"}}};
  facts_["n2"] = {"", Health::warning, {}};  // an older release does not name its checks
  const auto checks = get("/v1/health/node/n1");
  EXPECT_THAT(checks.each("", "CheckID"), ElementsAre("serfHealth", "_node_maintenance", "service:web-1"));
  EXPECT_THAT(checks.each("", "Status"), ElementsAre("passing", "critical", "passing"));
  EXPECT_EQ(checks.body.at(1).at("Notes").as_string(), "new disk");
  EXPECT_EQ(get("/v1/health/service/web?passing").text, "[]");  // its instance does not know that yet
  EXPECT_THAT(get("/v1/health/node/n2").each("", "Status"), ElementsAre("passing", "warning", "warning"));
}

TEST_F(ConsulTest, each_member_is_in_its_own_datacenter) {
  facts_["n1"].datacenter = "West";
  cluster_.rows[0].zone = "east";
  put("n1", "db-1", Health::passing, {});
  put("n2", "db-1", Health::passing, {}).datacenter = "east";
  EXPECT_EQ(get("/v1/catalog/datacenters").text, R"(["west","dc1","east"])");
  EXPECT_THAT(get("/v1/catalog/service/db").each("", "Datacenter"), ElementsAre("west", "east"));
  EXPECT_THAT(get("/v1/health/service/db?dc=east").each("Node", "Node"), ElementsAre("n2"));
  EXPECT_THAT(get("/v1/catalog/nodes?dc=west").each("", "Node"), ElementsAre("n1"));
  EXPECT_EQ(get("/v1/catalog/services?dc=dc1").text, R"({"web":["V2","v1","v2"]})");
  EXPECT_EQ(get("/v1/catalog/node/n1?dc=east").text, "null");
  EXPECT_EQ(get("/v1/kv/?keys&dc=north").status, 500u);
  EXPECT_EQ(ask("PUT", "/v1/event/fire/x?dc=east").status, 501u);
}

TEST_F(ConsulTest, an_index_moves_only_with_what_it_stands_for) {
  const auto before = get("/v1/health/service/web").body.at(0);
  const std::string created = get("/v1/catalog/service/web").index();
  FoundInstance& web = instances_.front();
  web.health = web.checks.front().health = Health::critical;
  versions_["web"] = web.changed = ++version_;
  const auto after = get("/v1/health/service/web").body.at(0);
  EXPECT_EQ(after.at("Node"), before.at("Node"));
  EXPECT_EQ(after.at("Service"), before.at("Service"));
  EXPECT_EQ(after.at("Checks").at(1).at("CreateIndex"), before.at("Checks").at(1).at("CreateIndex"));
  EXPECT_NE(after.at("Checks").at(1).at("ModifyIndex"), before.at("Checks").at(1).at("ModifyIndex"));
  EXPECT_EQ(get("/v1/catalog/service/web").index(), created);

  const auto waits = begin_to_wait("/v1/health/service/web");
  cluster_.rows[1].tags["rack"] = "9";
  MemberChange change;
  change.what = MemberChange::What::updated;
  server_->on_notice({kNow, change});
  EXPECT_EQ(waits->answer().body.at(0).at("Node").at("CreateIndex"), before.at("Node").at("CreateIndex"));
}

TEST_F(ConsulTest, a_node_has_its_services_as_a_map_or_a_list) {
  EXPECT_EQ(get("/v1/catalog/node-services/n1").body.at("Services").at(0),
            get("/v1/catalog/node/N1?pretty").body.at("Services").at("web-1"));
  EXPECT_TRUE(get("/v1/catalog/node/n1?filter=Port==81").body.at("Services").as_object().empty());
}

TEST_F(ConsulTest, a_filter_that_is_not_understood_is_refused) {
  EXPECT_THAT(get("/v1/health/service/web?filter=Service.Port==80%20and%20Node.Meta.rack==8").each("Node", "Node"),
              ElementsAre("n2"));
  for (const char* filter : {"Service.Prt==80", "Service.Port=80", "("}) {
    const auto answer = get("/v1/health/service/web?filter=" + http::percent_encode(filter));
    EXPECT_EQ(answer.status, 400u) << filter;
    EXPECT_EQ(answer.field("content-type"), "text/plain; charset=utf-8");
  }
}

}  // namespace
}  // namespace hearsay::agent::consul
