// What all endpoints share: waiting, rights, refusals. And this agent's own services, keys and events.
#include "support/consul_fixture.h"

#include <gmock/gmock.h>

namespace hearsay::agent::consul {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST_F(ConsulTest, a_read_waits_until_its_service_changes) {
  const auto web = begin_to_wait("/v1/health/service/web");
  const auto none = begin_to_wait("/v1/health/service/new");
  const auto list = begin_to_wait("/v1/health/state/any");
  put("n1", "db-1", Health::passing, {});
  tell_service("db");
  EXPECT_EQ(list->answer().status, 200u);
  EXPECT_FALSE(web->done());
  put("n1", "web-1", Health::critical, {"v1"});
  tell_service("web");
  const auto answer = web->answer();
  EXPECT_EQ(answer.body.at(0).at("Checks").at(1).at("Status").as_string(), "critical");
  EXPECT_EQ(answer.index(), get("/v1/health/service/web").index());
  EXPECT_FALSE(none->done());
  put("n1", "new-1", Health::passing, {});
  tell_service("new");
  EXPECT_EQ(none->answer().body.as_array().size(), 1u);
  EXPECT_EQ(figures().woken, 3u);
  EXPECT_EQ(figures().waiting, 0u);
}

TEST_F(ConsulTest, a_read_that_waits_in_vain_ends_with_the_same_index) {
  const std::string index = get("/v1/health/service/web").index();
  const auto answer = get("/v1/health/service/web?wait=1.5ms&index=" + index);
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(answer.index(), index);
  EXPECT_EQ(get("/v1/health/service/web?index=x").text, "Invalid index");
  EXPECT_EQ(get("/v1/health/service/web?wait=x").text, "Invalid wait time");
}

TEST_F(ConsulTest, a_client_that_comes_from_another_agent_is_answered_at_once) {
  const auto there = Indexes("n2").of_version(versions_.at("web"));
  EXPECT_NE(std::to_string(there), get("/v1/health/service/web").index());
  EXPECT_EQ(get("/v1/health/service/web?index=" + std::to_string(there)).status, 200u);
  EXPECT_LT(Indexes("n2").of_version(1'900'000'000'000), std::uint64_t{1} << 53);
}

TEST_F(ConsulTest, too_many_waiting_reads_are_refused_and_clients_that_leave_make_room) {
  Options options;
  options.waiting_max = 1;
  start(options);
  auto first = begin_to_wait("/v1/catalog/nodes");
  const std::string index = get("/v1/catalog/services").index();
  EXPECT_EQ(get("/v1/catalog/services?index=" + index).status, 429u);
  first.reset();
  while (figures().waiting != 0) loop_.run_one();
  const auto second = begin_to_wait("/v1/catalog/services");
  bool stopped = false;
  server_->stop(std::chrono::seconds(10), [&] { stopped = true; });
  EXPECT_EQ(second->answer().status, 200u);
  while (!stopped) loop_.run_one();
}

TEST_F(ConsulTest, what_needs_consensus_is_refused_with_what_to_use_instead) {
  const std::pair<const char*, const char*> kRefused[] = {{"/v1/session/create", "use etcd or Consul"},
                                                          {"/v1/kv/a?acquire=x", "use etcd or Consul"},
                                                          {"/v1/kv/a?release=x", "use etcd or Consul"},
                                                          {"/v1/kv/a?cas=0", "if_version"},
                                                          {"/v1/txn", "one key at a time"},
                                                          {"/v1/catalog/register", "register at the agent"},
                                                          {"/v1/catalog/deregister", "force-leave"},
                                                          {"/v1/acl/token", "token"},
                                                          {"/v1/event/fire/x?node=n2", "all members"}};
  for (const auto& [target, text] : kRefused) {
    const auto answer = ask("PUT", target, "1");
    EXPECT_EQ(answer.status, 501u) << target;
    EXPECT_THAT(answer.text, HasSubstr(text)) << target;
  }
  EXPECT_EQ(get("/v1/session/list").text, "[]");
  EXPECT_EQ(ask("PUT", "/v1/kv/a?cas=0&acquire=x").status, 400u);
  EXPECT_TRUE(stored().empty());
}

TEST_F(ConsulTest, wrong_requests_get_the_status_that_clients_understand) {
  EXPECT_EQ(get("/v1/nothing").status, 404u);
  const auto method = get("/v1/agent/service/register");
  EXPECT_EQ(method.status, 405u);
  EXPECT_EQ(method.field("allow"), "PUT");
  const auto elsewhere = get("/v1/catalog/services?dc=dc2");
  EXPECT_EQ(elsewhere.status, 500u);
  EXPECT_EQ(elsewhere.text, "No path to datacenter");
  EXPECT_EQ(get("/v1/catalog/services?dc=dc1").status, 200u);
  EXPECT_EQ(get("/v1/catalog/services?stale&consistent").status, 400u);
  EXPECT_EQ(ask("GET", "/v1/catalog/services", "", "Origin: http://evil.example\r\n").status, 403u);
}

TEST_F(ConsulTest, parameters_without_an_effect_are_named_to_the_client_and_once_in_the_log) {
  Options options;
  const auto log = std::make_shared<std::vector<std::string>>();
  options.warn = [log](const std::string& line) { log->push_back(line); };
  start(options);
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {"/v1/health/service/web", "?pasing", "pasing"},
      {"/v1/catalog/nodes", "?tag=v1&a%0D%0Ab", "tag, a%0D%0Ab"},
      {"/v1/catalog/nodes", "?token%3Dsecret", "token"},
      {"/v1/event/list", "?filter=(", "filter"},
      {"/v1/agent/services", "?index=x&wait=5", "index, wait"}};
  for (const auto& [path, query, names] : cases) {
    EXPECT_EQ(get(path + query).text, get(path).text);
    EXPECT_EQ(get(path + query).field("hearsay-ignored"), names);
    EXPECT_EQ(ask("GET", path + query, "", "Prefer: handling=strict\r\n").status, 400u);
  }
  EXPECT_EQ(log->size(), std::size(cases));
  EXPECT_EQ(ask("PUT", "/v1/kv/a", "1", "If-None-Match: *\r\n").field("hearsay-ignored"), "if-none-match");
  const char* body = R"({"Name":"api","Prot":80,"Meta":{"a":null}})";
  EXPECT_EQ(ask("PUT", "/v1/agent/service/register", body, "Prefer: handling=strict\r\n").status, 400u);
  EXPECT_EQ(get("/v1/agent/services").text, "{}");
  EXPECT_EQ(ask("PUT", "/v1/agent/service/register", body).field("hearsay-ignored"), "Prot");
}

TEST_F(ConsulTest, an_index_is_recognised_with_14_digits) {
  for (const std::uint64_t first : {1'841'605'597'910'000ull, 9'000'000'000'000'000ull}) {
    for (std::uint64_t index = first; index < first + 1024; ++index) {
      const std::uint64_t rounded = (index + 50) / 100 * 100;
      EXPECT_TRUE(may_round_to(index, rounded));
      EXPECT_FALSE(may_round_to(index + 1024, rounded));
    }
  }
  Indexes indexes("n1");
  EXPECT_FALSE(indexes.note_given("a", 1'841'605'597'910'000));
  EXPECT_TRUE(indexes.note_given("a", 1'841'605'597'910'000));
  EXPECT_FALSE(indexes.note_given("a", 1'841'605'597'910'001));
  EXPECT_FALSE(indexes.note_given("a", 1'841'605'597'910'001));
  EXPECT_TRUE(indexes.note_given("a", 1'841'605'597'911'024));
  for (const std::string index : {"-1", "1.5", "1e30", "nan", "1e3x"})
    EXPECT_EQ(get("/v1/catalog/services?index=" + index).status, 400u) << index;
}

TEST_F(ConsulTest, paths_may_have_repeated_slashes) {
  for (const char* path : {"//v1/health/service/web", "/v1//health//service//web"})
    EXPECT_EQ(get(path).text, get("/v1/health/service/web").text) << path;
  EXPECT_EQ(get("/").status, 200u);
}

TEST_F(ConsulTest, there_is_no_leader_until_the_agent_is_ready) {
  Options options;
  options.completeness = [](SharedData) {
    return Completeness{Completeness::Level::awaited, "it has just started"};
  };
  start(options);
  EXPECT_EQ(get("/v1/status/leader").text, R"("")");
  EXPECT_EQ(get("/v1/status/peers").text, "[]");
}

TEST_F(ConsulTest, the_times_of_a_check_are_written_as_in_go) {
  for (const std::string time : {"1.5s", "30s", "1m0s", "1h0m0s", "1h2m3s"}) {
    ask("PUT", "/v1/agent/check/register",
        R"({"Name":"c","TCP":"127.0.0.1:1","Timeout":"500ms","Interval":")" + time + "\"}");
    const auto check = get("/v1/agent/checks").body.at("c");
    EXPECT_EQ(std::string(check.at("Interval").as_string()), time);
    EXPECT_EQ(check.at("Timeout"), "500ms");
  }
}

TEST_F(ConsulTest, what_would_give_a_wrong_answer_is_refused) {
  for (const char* target : {"/v1/health/service/web?ns=team", "/v1/catalog/nodes?max_stale=x",
                             "/v1/health/service/none?filter=Nope==1", "/v1/catalog/node/n1?filter=Nope==1"})
    EXPECT_EQ(get(target).status, 400u) << target;
  EXPECT_EQ(get("/v1/catalog/nodes?tag=&ns=default&stale=&wait=5ms&token=").status, 200u);
  EXPECT_EQ(get("/v1/health/service/web?peer=staging").text, "[]");
  for (const char* target :
       {"/v1/agent/metrics", "/v1/health/ingress/web", "/v1/peerings", "/v1/internal/ui/nodes"})
    EXPECT_EQ(get(target).status, 501u) << target;
}

TEST_F(ConsulTest, the_error_for_a_taken_port_says_who_has_it) {
  for (const auto& [body, who] :
       {std::pair(R"({"Config":{"Version":"1.15.2"}})", "a Consul agent (version 1.15.2) has 127"),
        std::pair(R"({"Config":{"Version":"1.11.0+hearsay.1"}})", "another hearsay agent has 127"),
        std::pair("{}", "Consul's API is not available: cannot listen")}) {
    asio::io_context other;
    http::Server holder(
        other, {},
        [&, text = std::string(body)](const http::Request&, const std::shared_ptr<http::Exchange>& reply) {
          reply->respond({200, "application/json", text, {}});
        });
    Options options;
    options.listen = holder.listen(parse_address("127.0.0.1:0").value()).value();
    std::thread thread([&] { other.run(); });
    const auto second = Server::start(loop_, cluster_, services_, options);
    other.stop();
    thread.join();
    ASSERT_FALSE(second);
    EXPECT_THAT(second.error().cause, HasSubstr(who));
    EXPECT_FALSE(second.error().cure.empty());
  }
}

TEST_F(ConsulTest, a_service_is_registered_reported_and_deregistered) {
  EXPECT_EQ(ask("PUT", "/v1/agent/service/register",
                R"({"name":"api","ID":"api/1","Port":8080,"Tags":["a"],"Check":{"TTL":"30s"},"Checks":null})")
                .status,
            200u);
  EXPECT_EQ(get("/v1/agent/services").body.at("api/1").at("Port").as_int64(), 8080);
  EXPECT_EQ(get("/v1/agent/service/api%2F1").body.at("Tags"), json::array(1, "a"));
  EXPECT_EQ(get("/v1/agent/service/api").status, 404u);
  EXPECT_EQ(get("/v1/agent/service/deregister/api%2F1").status, 405u);
  EXPECT_EQ(get("/v1/agent/checks").body.at("service:api/1").at("Status").as_string(), "critical");
  EXPECT_EQ(get("/v1/agent/health/service/id/api%2F1?format=text").status, 503u);
  EXPECT_EQ(ask("PUT", "/v1/agent/check/pass/service%3Aapi%2F1?note=fine").status, 200u);
  EXPECT_EQ(get("/v1/agent/checks").body.at("service:api/1").at("Output").as_string(), "fine");
  EXPECT_EQ(get("/v1/health/service/api?passing").body.as_array().size(), 1u);
  // The machine that runs this test may have warnings of its own.
  const Health machine = services_.member_health();
  EXPECT_EQ(get("/v1/agent/health/service/name/api?format=text").text, name_of(machine));
  EXPECT_EQ(ask("PUT", "/v1/agent/check/update/service:api/1", R"({"Status":"warning","Output":"slow"})").status,
            200u);
  EXPECT_EQ(get("/v1/agent/health/service/name/api").status, machine == Health::critical ? 503u : 429u);
  EXPECT_EQ(ask("PUT", "/v1/agent/check/update/service:api/1", R"({"Status":"fine"})").status, 400u);
  const auto unknown = ask("PUT", "/v1/agent/check/pass/service:none");
  EXPECT_EQ(unknown.status, 404u);
  EXPECT_EQ(unknown.text,
            R"(Unknown check ID "service:none". CheckID "service:none" does not have associated TTL)");
  EXPECT_EQ(ask("PUT", "/v1/agent/service/deregister/api%2F1").status, 200u);
  EXPECT_EQ(get("/v1/agent/services").text, "{}");
  EXPECT_EQ(get("/v1/agent/health/service/id/api%2F1").status, 404u);
  for (const char* body : {"", "[]", "{}", R"({"Name":7})"})
    EXPECT_EQ(ask("PUT", "/v1/agent/service/register", body).status, 400u) << body;
}

TEST_F(ConsulTest, maintenance_is_a_critical_check) {
  ask("PUT", "/v1/agent/service/register", R"({"Name":"api"})");
  EXPECT_EQ(ask("PUT", "/v1/agent/service/maintenance/api").status, 400u);
  EXPECT_EQ(ask("PUT", "/v1/agent/service/maintenance/api?enable=perhaps").status, 400u);
  EXPECT_EQ(ask("PUT", "/v1/agent/service/maintenance/none?enable=true").status, 404u);
  EXPECT_EQ(ask("PUT", "/v1/agent/service/maintenance/api?enable=true&reason=disk").status, 200u);
  const auto checks = get("/v1/agent/checks").body;
  EXPECT_EQ(checks.at("_service_maintenance:api").at("Status").as_string(), "critical");
  EXPECT_EQ(checks.at("_service_maintenance:api").at("Notes").as_string(), "disk");
  EXPECT_EQ(ask("PUT", "/v1/agent/service/maintenance/api?enable=false").status, 200u);
  EXPECT_EQ(ask("PUT", "/v1/agent/maintenance?enable=true").status, 200u);
  EXPECT_EQ(get("/v1/agent/checks").body.at("_node_maintenance").at("Status").as_string(), "critical");
}

TEST_F(ConsulTest, the_agent_says_who_it_is_and_commands_reach_the_cluster) {
  const auto self = get("/v1/agent/self").body;
  EXPECT_EQ(self.at("Config").at("Datacenter").as_string(), "dc1");
  EXPECT_EQ(self.at("Config").at("NodeName").as_string(), "n1");
  EXPECT_THAT(std::string(self.at("Member").at("Tags").at("build").as_string()), testing::StartsWith("1.11.0"));
  EXPECT_EQ(self.at("Member").at("Tags").at("role").as_string(), "node");
  EXPECT_THAT(get("/v1/agent/members").each("", "Name"), ElementsAre("n2", "n1", "n3", "gone"));
  EXPECT_EQ(get("/v1/agent/members").body.at(2).at("Status").as_int64(), 4);
  EXPECT_EQ(ask("PUT", "/v1/agent/join/10.0.0.9:7946").status, 200u);
  EXPECT_THAT(cluster_.joined, ElementsAre("10.0.0.9:7946"));
  EXPECT_EQ(ask("PUT", "/v1/agent/force-leave/n3?prune").status, 200u);
  EXPECT_EQ(cluster_.forced, "n3 prune");
  Options options;
  bool left = false;
  options.on_left = [&] { left = true; };
  start(options);
  EXPECT_EQ(ask("PUT", "/v1/agent/leave").status, 200u);
  EXPECT_TRUE(left);
}

TEST_F(ConsulTest, keys_are_decoded_once_and_lose_one_leading_slash) {
  for (const char* path : {"/v1/kv/a/b", "/v1/kv//a/b", "/v1/kv/a%2Fb", "/v1/kv/%2Fa%2Fb"}) {
    EXPECT_EQ(ask("PUT", path, path).text, "true");
    ASSERT_EQ(stored().size(), 1u) << path;
    EXPECT_EQ(stored().at("a/b"), path);
    EXPECT_EQ(get(std::string(path) + "?raw").text, path);
  }
  ask("PUT", "/v1/kv/a%252Fb%20%C3%BC", "1");
  EXPECT_TRUE(stored().contains("a%2Fb \xc3\xbc"));
}

TEST_F(ConsulTest, a_key_has_the_fields_of_consul_and_a_missing_one_an_index) {
  ask("PUT", "/v1/kv/a/x?flags=0", "250");
  ask("PUT", "/v1/kv/a/y/1", "");
  ask("PUT", "/v1/kv/a/y/2", "2");
  const auto single = get("/v1/kv/a/x");
  EXPECT_EQ(single.body.as_array().size(), 1u);
  EXPECT_EQ(single.body.at(0).as_object().size(), 6u);
  EXPECT_EQ(single.body.at(0).at("Value").as_string(), "MjUw");
  EXPECT_EQ(std::to_string(single.body.at(0).at("ModifyIndex").to_number<std::uint64_t>()), single.index());
  EXPECT_TRUE(get("/v1/kv/a/y/1").body.at(0).at("Value").is_null());
  const auto raw = get("/v1/kv/a/x?raw");
  EXPECT_EQ(raw.field("content-security-policy"), "sandbox");
  EXPECT_EQ(raw.field("x-content-type-options"), "nosniff");
  EXPECT_THAT(get("/v1/kv/a/?recurse=false").each("", "Key"), ElementsAre("a/x", "a/y/1", "a/y/2"));
  EXPECT_EQ(get("/v1/kv/a/?keys&separator=/").text, R"(["a/x","a/y/"])");
  EXPECT_EQ(get("/v1/kv/?keys").body.as_array().size(), 3u);
  for (const char* target : {"/v1/kv/b", "/v1/kv/b?recurse", "/v1/kv/b?keys"}) {
    EXPECT_EQ(get(target).status, 404u) << target;
    EXPECT_EQ(get(target).index(), "1") << target;
  }
  EXPECT_EQ(get("/v1/kv/").status, 400u);
  EXPECT_EQ(ask("DELETE", "/v1/kv/b").text, "true");
  EXPECT_EQ(ask("DELETE", "/v1/kv/a/y/?recurse").text, "true");
  EXPECT_EQ(stored().size(), 1u);
  ask("DELETE", "/v1/kv/?recurse");
  EXPECT_EQ(get("/v1/kv/?keys").text, "[]");
}

TEST_F(ConsulTest, a_read_waits_for_its_keys_only) {
  ask("PUT", "/v1/kv/a/x", "1");
  const auto missing = begin_to_wait("/v1/kv/b");
  const auto below = begin_to_wait("/v1/kv/a/?recurse");
  const auto of_key = begin_to_wait("/v1/kv//a/x");
  ask("PUT", "/v1/kv/a/y", "2");
  EXPECT_EQ(below->answer().body.as_array().size(), 2u);
  EXPECT_FALSE(of_key->done());
  ask("DELETE", "/v1/kv/a/x");
  EXPECT_EQ(of_key->answer().status, 404u);
  EXPECT_FALSE(missing->done());
  ask("PUT", "/v1/kv/b", "3");
  EXPECT_EQ(missing->answer().body.at(0).at("Value").as_string(), "Mw==");
}

TEST_F(ConsulTest, flags_stay_with_their_value) {
  ask("PUT", "/v1/kv/a?flags=18446744073709551615", "1");
  EXPECT_EQ(get("/v1/kv/a").body.at(0).at("Flags"), UINT64_MAX);
  EXPECT_EQ(get("/v1/kv/?recurse").body, get("/v1/kv/a").body);
  const auto waits = begin_to_wait("/v1/kv/a");
  ask("PUT", "/v1/kv/a", "1");
  EXPECT_EQ(waits->answer().body.at(0).at("Flags"), 0);
  ask("PUT", "/v1/kv/a?flags=7", "1");
  const auto cleared = begin_to_wait("/v1/kv/a");
  write_keys({{"a", "1"}});
  EXPECT_EQ(cleared->answer().body.at(0).at("Flags"), 0);
  ask("DELETE", "/v1/kv/a");
  EXPECT_TRUE(stored().empty());
  EXPECT_EQ(ask("PUT", "/v1/kv/a?flags=-1").status, 400u);
  EXPECT_EQ(ask("PUT", "/v1/kv/_consul_flags/a").status, 400u);
}

TEST_F(ConsulTest, the_index_of_keys_rises_with_deletions_and_late_writes) {
  const auto index_of = [&](const char* target) { return std::stoull(get(target).index()); };
  ask("PUT", "/v1/kv/p/a", "1");
  const auto created = get("/v1/kv/p/a").body.at(0).at("CreateIndex");
  ask("PUT", "/v1/kv/p/a", "2");
  EXPECT_EQ(get("/v1/kv/p/a").body.at(0).at("CreateIndex"), created);
  const auto before = index_of("/v1/kv/p/?recurse");
  write_keys({{"p/late", "1"}}, 1'700'000'000'000);
  const auto late = get("/v1/kv/p/?recurse").body.at(1).at("ModifyIndex").to_number<std::uint64_t>();
  EXPECT_GT(late, before);
  ask("DELETE", "/v1/kv/p/?recurse");
  for (const char* target : {"/v1/kv/p/late", "/v1/kv/p/?recurse", "/v1/kv/p/?keys"})
    EXPECT_GT(index_of(target), late);
}

struct ConsulManyKeys : ConsulTest {
  ConsulManyKeys() {
    for (int i = 10'000; i < 12'000; ++i)
      write_keys({{"k/" + std::to_string(i / 700) + "/" + std::to_string(i), "0"}});
  }
};

TEST_F(ConsulManyKeys, a_change_costs_one_page_for_all_who_wait) {
  std::vector<std::unique_ptr<Asked>> readers;
  readers.reserve(5);
  for (int i = 0; i < 5; ++i) readers.push_back(begin_to_wait("/v1/kv/k/?recurse"));
  int pages = 0;
  on_page_ = [&] { ++pages; };
  write_keys({{"k/15/11000", "1"}});
  for (const auto& reader : readers) {
    const auto rows = reader->answer().body.as_array();
    ASSERT_EQ(rows.size(), 2000u);
    EXPECT_EQ(rows.at(1000).at("Value").as_string(), "MQ==");
  }
  EXPECT_LE(pages, 2);  // the second is for the flags
  EXPECT_EQ(get("/v1/kv/k/?keys&separator=/").text, R"(["k/14/","k/15/","k/16/","k/17/"])");
  EXPECT_EQ(get("/v1/kv/k/?recurse&pretty").body, get("/v1/kv/k/?recurse").body);
  ask("DELETE", "/v1/kv/k/1?recurse");
  EXPECT_EQ(get("/v1/kv/k/?recurse").status, 404u);
}

TEST_F(ConsulManyKeys, a_write_during_the_answer_is_seen_whole) {
  int pages = 0;
  on_page_ = [&] {
    if (++pages == 7) write_keys({{"k/14/10000", "1"}, {"k/17/11999", "1"}});
  };
  const auto rows = get("/v1/kv/k/?recurse").body.as_array();
  EXPECT_EQ(rows.front().at("Value").as_string(), "MQ==");
  EXPECT_EQ(rows.back().at("Value").as_string(), "MQ==");
}

TEST_F(ConsulManyKeys, memory_for_answers_is_bounded) {
  Options options;
  options.answer_bytes_max = 100'000;
  start(options);
  EXPECT_EQ(get("/v1/kv/k/?recurse").status, 400u);
  const auto first = begin_to_wait("/v1/kv/k/15?recurse");
  EXPECT_EQ(get("/v1/kv/k/16?recurse").status, 200u);  // takes the memory of the first
  write_keys({{"k/15/11000"}});
  EXPECT_EQ(first->answer().body.as_array().size(), 699u);
}

TEST_F(ConsulTest, a_value_may_be_as_large_as_the_store_allows) {
  const std::string value(kKvValueBytesMax, 'x');
  EXPECT_EQ(ask("PUT", "/v1/kv/large", value).status, 200u);
  EXPECT_EQ(stored().at("large").size(), kKvValueBytesMax);
  EXPECT_EQ(ask("PUT", "/v1/kv/large", value + "x").status, 413u);
}

TEST_F(ConsulTest, events_are_fired_listed_and_waited_for) {
  EXPECT_EQ(get("/v1/event/list").index(), "1");
  const auto waiting = begin_to_wait("/v1/event/list?name=deploy");
  ask("PUT", "/v1/event/fire/other");
  const auto fired = ask("PUT", "/v1/event/fire/deploy", "v7").body;
  EXPECT_EQ(fired.as_object().size(), 8u);
  EXPECT_EQ(fired.at("Payload").as_string(), "djc=");
  const auto heard = waiting->answer();
  ASSERT_EQ(heard.body.as_array().size(), 1u);
  EXPECT_EQ(heard.body.at(0), fired);
  EXPECT_TRUE(get("/v1/event/list").body.at(0).at("Payload").is_null());
  EXPECT_EQ(ask("POST", "/v1/event/fire/deploy").status, 405u);
  // As Consul's clients compute it.
  std::string id(std::string_view(fired.at("ID").as_string()));
  std::erase(id, '-');
  EXPECT_EQ(heard.index(),
            std::to_string(std::stoull(id.substr(0, 16), nullptr, 16) ^ std::stoull(id.substr(16), nullptr, 16)));
}

}  // namespace
}  // namespace hearsay::agent::consul
