#include <gmock/gmock.h>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

using testing::HasSubstr;
using testing::UnorderedElementsAre;

TEST_F(ApiTest, members_are_filtered_by_status_name_and_tag) {
  EXPECT_EQ(names("/v1/members").size(), 3u);
  EXPECT_THAT(names("/v1/members?status=failed"), UnorderedElementsAre("web2"));
  EXPECT_THAT(names("/v1/members?status=failed,alive&name=web*"), UnorderedElementsAre("web1", "web2"));
  EXPECT_THAT(names("/v1/members?status=failed&status=alive&tag=role%3Dweb"), UnorderedElementsAre("web1", "web2"));
  EXPECT_THAT(names("/v1/members?status=Failed,ALIVE&tag=role=%5Ew.b$"), UnorderedElementsAre("web1", "web2"));
  EXPECT_THAT(names("/v1/members?tag=role=d*&tag=zone=x"), testing::IsEmpty());
}

TEST_F(ApiTest, a_member_is_shown_with_all_its_fields) {
  const auto row = ask("GET", "/v1/members/web1").body;
  EXPECT_EQ(row.at("addr").as_string(), "10.0.0.1:7946");
  EXPECT_EQ(row.at("status").as_string(), "alive");
  EXPECT_EQ(row.at("tags").at("role").as_string(), "web");
  EXPECT_EQ(row.at("incarnation").as_int64(), 3);
  EXPECT_EQ(row.at("status_since").as_string(), "2001-09-09T01:45:10.000Z");
  EXPECT_EQ(row.at("status_age_ms").as_int64(), 90'000);
  EXPECT_TRUE(row.at("last_contact").is_null());
  EXPECT_EQ(row.at("delegate").at("version").as_int64(), 5);
}

TEST_F(ApiTest, a_name_is_found_through_its_percent_encoding) {
  EXPECT_EQ(ask("GET", "/v1/members/" + http::percent_encode("db 1/\xff")).status, 200u);
  const auto missing = ask("GET", "/v1/members/nobody");
  EXPECT_EQ(missing.status, 404u);
  EXPECT_THAT(missing.error("cause"), HasSubstr("nobody"));
}

TEST_F(ApiTest, a_wrong_filter_is_refused_with_a_suggestion) {
  EXPECT_EQ(ask("GET", "/v1/members?status=alife").error("cure"), "did you mean alive?");
  EXPECT_EQ(ask("GET", "/v1/members?stauts=alive").error("cure"), "did you mean status?");
  EXPECT_EQ(ask("GET", "/v1/members?tag=role").status, 400u);
  EXPECT_THAT(ask("GET", "/v1/members?tag=role=%5Eweb(").error("cause"),
              HasSubstr("not a supported regular expression"));
}

TEST_F(ApiTest, an_unknown_path_or_method_is_answered_with_json) {
  const auto unknown = ask("GET", "/v1/membres");
  EXPECT_EQ(unknown.status, 404u);
  EXPECT_THAT(unknown.error("cure"), HasSubstr("/v1/members"));
  const auto method = ask("DELETE", "/v1/members");
  EXPECT_EQ(method.status, 405u);
  EXPECT_THAT(method.response.fields, testing::Contains(testing::Pair("allow", "GET")));
  EXPECT_EQ(ask("GET", "/v1/members/").status, 404u);
  EXPECT_EQ(ask("GET", "/v1").status, 404u);
}

TEST_F(ApiTest, only_who_may_write_may_send_a_larger_body) {
  const auto larger = [&](const char* method, const char* target, unsigned user) {
    http::Request head;
    head.method = method;
    head.target = target;
    return router_.larger_body(head, [user] { return std::optional(user); });
  };
  EXPECT_EQ(larger("POST", "/v1/kv", 0), 4u << 20);
  EXPECT_EQ(larger("POST", "/v1/kv", 65534), 0u);
  EXPECT_EQ(larger("GET", "/v1/kv", 0), 0u);
  EXPECT_EQ(larger("PUT", "/v1/kv/app/limit?wait=all", 0), 1536u << 10);
  EXPECT_EQ(larger("PUT", "/v1/kv/app/limit", 65534), 0u);
}

TEST_F(ApiTest, join_passes_the_peers_on_and_says_how_many_answered) {
  const auto answer = ask("POST", "/v1/join", R"({"peers":["10.0.0.9","n1:5"]})");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(answer.body.at("joined").as_int64(), 1);
  EXPECT_THAT(cluster_.joined, testing::ElementsAre("10.0.0.9", "n1:5"));
}

TEST_F(ApiTest, a_wrong_body_is_refused_with_an_example) {
  for (const char* body : {"", "{", "[]", "{}", R"({"peers":[]})", R"({"peers":"a"})", R"({"peers":[1]})",
                           R"({"peers":[""]})", R"({"peers":["a"],"extra":1})"}) {
    const auto answer = ask("POST", "/v1/join", body);
    EXPECT_EQ(answer.status, 400u) << body;
    EXPECT_THAT(answer.error("cure"), HasSubstr("peers")) << body;
  }
  EXPECT_EQ(ask("PUT", "/v1/tags", R"({"tags":{"a":1}})").status, 400u);
  EXPECT_THAT(cluster_.joined, testing::IsEmpty());
}

TEST_F(ApiTest, what_the_node_refuses_has_its_status_cause_and_cure) {
  cluster_.answer = fail(Errc::unreachable, "nobody answered", "is it up?");
  const auto answer = ask("POST", "/v1/join", R"({"peers":["a"]})");
  EXPECT_EQ(answer.status, 502u);
  EXPECT_EQ(answer.error("code"), "unreachable");
  EXPECT_EQ(answer.error("cause"), "nobody answered");
  EXPECT_EQ(answer.error("cure"), "is it up?");
  cluster_.answer = fail(Errc::too_large, "x");
  EXPECT_EQ(ask("PUT", "/v1/tags", R"({"tags":{"a":"b"}})").status, 413u);
}

TEST_F(ApiTest, a_leave_is_answered_before_the_agent_ends) {
  EXPECT_EQ(ask("POST", "/v1/leave").status, 200u);
  left_.get_future().get();
}

TEST_F(ApiTest, a_member_is_forced_to_leave_by_name) {
  EXPECT_EQ(ask("POST", "/v1/force-leave", R"({"name":"n7"})").status, 200u);
  EXPECT_EQ(cluster_.forced, "n7");
  EXPECT_EQ(ask("POST", "/v1/force-leave", R"({"name":"n8","prune":true})").status, 200u);
  EXPECT_EQ(cluster_.forced, "n8 prune");
  for (const char* body :
       {"{}", R"({"name":""})", R"({"name":7})", R"({"name":"n7","prune":1})", R"({"nmae":"n7"})"})
    EXPECT_EQ(ask("POST", "/v1/force-leave", body).status, 400u) << body;
  cluster_.answer = fail(Errc::not_found, "no member is called \"n9\"");
  EXPECT_EQ(ask("POST", "/v1/force-leave", R"({"name":"n9"})").status, 404u);
  EXPECT_EQ(cluster_.forced, "n9");
}

TEST_F(ApiTest, tags_are_replaced) {
  EXPECT_EQ(ask("PUT", "/v1/tags", R"({"tags":{"a":"b"}})").status, 200u);
  EXPECT_THAT(cluster_.tags, testing::ElementsAre(testing::Pair("a", "b")));
}

TEST_F(ApiTest, changed_tags_are_answered_with_what_the_disk_said) {
  Result<void> disk;
  self_.when_saved = [&](const auto& done) { done(disk); };
  EXPECT_TRUE(ask("PUT", "/v1/tags", R"({"tags":{"a":"b"}})").body.at("kept").as_bool());
  disk = fail(Errc::io, "no space left", "free some");
  const auto full = ask("PUT", "/v1/tags", R"({"tags":{"a":"c"}})");
  EXPECT_FALSE(full.body.at("kept").as_bool());
  EXPECT_EQ(full.error("cause"), "no space left");
}

TEST_F(ApiTest, tags_are_set_and_deleted_one_by_one) {
  ask("PUT", "/v1/tags", R"({"tags":{"a":"1","b":"2"}})");
  const auto answer = ask("PATCH", "/v1/tags", R"({"set":{"c":"3","a":"4"},"delete":["b","none"]})");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_FALSE(answer.body.at("kept").as_bool()) << "there is no data directory";
  EXPECT_THAT(cluster_.tags, testing::ElementsAre(testing::Pair("a", "4"), testing::Pair("c", "3")));
  EXPECT_EQ(ask("GET", "/v1/tags").body.at("tags").as_object().size(), 2u);
  for (const char* body : {"{}", R"({"set":{}})", R"({"set":{"a":1}})", R"({"delete":"a"})", R"({"delete":[1]})"})
    EXPECT_EQ(ask("PATCH", "/v1/tags", body).status, 400u) << body;
  cluster_.tags.clear();
  const auto large = ask("PATCH", "/v1/tags", R"({"set":{"motd":")" + std::string(600, 'x') + R"("}})");
  EXPECT_EQ(large.status, 413u);
  EXPECT_THAT(large.error("cause"),
              testing::AllOf(HasSubstr("the tags take 618 bytes"), HasSubstr("\"motd\", 604")));
  EXPECT_THAT(cluster_.tags, testing::IsEmpty()) << "the node was not even asked";
}

TEST_F(ApiTest, what_the_node_refuses_leaves_the_tags_as_they_were) {
  ask("PUT", "/v1/tags", R"({"tags":{"a":"1"}})");
  cluster_.answer = fail(Errc::wrong_state, "this node is leaving");
  EXPECT_EQ(ask("PUT", "/v1/tags", R"({"tags":{}})").status, 409u);
  EXPECT_EQ(ask("GET", "/v1/tags").body.at("tags").as_object().size(), 1u);
}

TEST_F(ApiTest, settings_in_force_are_told_with_their_source) {
  ask("PUT", "/v1/tags", R"({"tags":{"a":"1"}})");
  const auto settings = ask("GET", "/v1/settings").body.at("settings").as_array();
  std::map<std::string, std::string> sources;
  for (const auto& setting : settings) {
    sources[std::string(setting.at("key").as_string())] = setting.at("source").as_string();
  }
  EXPECT_EQ(sources.at("swim.probe_interval"), "default");
  EXPECT_EQ(sources.at("tags"), "run time");
}

TEST_F(ApiTest, a_reload_answers_with_what_changed_or_with_all_errors) {
  EXPECT_EQ(ask("POST", "/v1/reload").status, 409u) << "nothing to reload with";
  Reloaded result;
  self_.reload = [&result](const auto& done) { done(result); };
  result.changed = {"tags"};
  result.needs_restart = {"bind"};
  const auto done = ask("POST", "/v1/reload");
  EXPECT_EQ(done.status, 200u);
  EXPECT_EQ(done.body.at("changed").as_array().size(), 1u);
  EXPECT_EQ(done.body.at("needs_restart").at(0).as_string(), "bind");
  result.errors = {{"a.toml:1", "nmae", "there is no such key", "did you mean name?"},
                   {"a.toml:2", "bind", "bad", ""}};
  const auto refused = ask("POST", "/v1/reload");
  EXPECT_EQ(refused.status, 400u);
  EXPECT_EQ(refused.error("cause"),
            "the configuration has 2 errors; the old one stays in force\n"
            "a.toml:1: nmae: there is no such key; did you mean name?\na.toml:2: bind: bad");
}

TEST_F(ApiTest, health_is_for_load_balancers) {
  EXPECT_EQ(ask("GET", "/v1/health").status, 200u);
  cluster_.node.has_left = true;
  EXPECT_EQ(ask("GET", "/v1/health").status, 503u);
  cluster_.node.has_left = false;
  cluster_.node.defunct = true;
  EXPECT_EQ(ask("GET", "/v1/health").body.at("status").as_string(), "defunct");
}

TEST_F(ApiTest, an_agent_that_may_be_cut_off_says_so_and_is_not_to_be_restarted) {
  cluster_.node.lifelines = 3;
  cluster_.node.watchers = 2;
  EXPECT_FALSE(ask("GET", "/v1/health").body.as_object().contains("why"));
  EXPECT_TRUE(ask("GET", "/v1/info").body.at("node").at("cut_off").is_null());
  EXPECT_THAT(ask("GET", "/metrics").response.body, HasSubstr("\nhearsay_cut_off 0\n"));
  cluster_.node.cut_off = CutOff{kNow.steady - std::chrono::seconds(5), 60};
  const auto health = ask("GET", "/v1/health");
  EXPECT_EQ(health.status, 200u);
  const std::string why(health.body.at("why").as_string());
  EXPECT_EQ(why, "60 members have failed since 2001-09-09T01:46:35.000Z: perhaps it is this node that is cut off");
  const auto node = ask("GET", "/v1/info").body.at("node");
  EXPECT_EQ(node.at("cut_off").at("line").as_string(), why);
  EXPECT_EQ(node.at("lifelines").as_int64(), 3);
  EXPECT_EQ(node.at("watchers").as_int64(), 2);
  EXPECT_THAT(ask("GET", "/metrics").response.body,
              AllOf(HasSubstr("\nhearsay_cut_off 1\n"), HasSubstr("\nhearsay_lifelines 3\n"),
                    HasSubstr("\nhearsay_watchers 2\n")));
}

TEST_F(ApiTest, info_names_the_profile_in_force) {
  EXPECT_EQ(ask("GET", "/v1/info").body.at("agent").at("profile").as_string(), "lan");
  AgentConfig wan;
  wan.profile = Profile::wan;
  on_loop([&] { return live_ = LiveSettings(wan, {}), true; });
  EXPECT_EQ(ask("GET", "/v1/info").body.at("agent").at("profile").as_string(), "wan");
}

TEST_F(ApiTest, an_agent_that_looks_for_its_cluster_is_alive_and_not_ready) {
  EXPECT_EQ(ask("GET", "/v1/ready").status, 200u) << "it has nobody to join: it is the first";
  cluster_.node.is_seeking = true;
  EXPECT_EQ(ask("GET", "/v1/health").status, 200u);
  EXPECT_EQ(ask("GET", "/v1/ready").status, 503u);
}

TEST_F(ApiTest, an_agent_that_left_its_cluster_and_has_nobody_to_join_is_not_ready) {
  on_loop([&] { return self_.has_left_before = true; });
  EXPECT_THAT(ask("GET", "/v1/ready").response.body, HasSubstr("it left its cluster the last time"));
  cluster_.node.members[static_cast<int>(Status::alive)] = 2;
  EXPECT_EQ(ask("GET", "/v1/ready").status, 200u) << "somebody has joined it";
  cluster_.node.members[static_cast<int>(Status::alive)] = 1;
  AgentConfig alone;
  alone.rejoin = false;
  on_loop([&] { return live_ = LiveSettings(alone, {}), true; });
  EXPECT_EQ(ask("GET", "/v1/ready").status, 200u) << "it is to be alone";
}

TEST_F(ApiTest, info_and_metrics_show_every_counter) {
  cluster_.node.counters.add(Count::dropped_label, 7);
  cluster_.node.members[0] = 2;
  const auto info = ask("GET", "/v1/info").body;
  EXPECT_EQ(info.at("counters").as_object().size(), kCounts);
  EXPECT_EQ(info.at("counters").at("dropped_label").as_int64(), 7);
  EXPECT_EQ(info.at("agent").at("version").as_string(), "1.2.3");
  const auto metrics = ask("GET", "/metrics").response;
  EXPECT_THAT(metrics.type, HasSubstr("text/plain"));
  EXPECT_THAT(metrics.body, HasSubstr("\nhearsay_dropped_label_total 7\n"));
  EXPECT_THAT(metrics.body, HasSubstr("\nhearsay_members{status=\"alive\"} 2\n"));
  for (std::size_t i = 0; i < kCounts; ++i) {
    EXPECT_THAT(metrics.body,
                HasSubstr(std::string("# TYPE hearsay_") + name_of(static_cast<Count>(i)) + "_total counter\n"));
  }
}

TEST_F(ApiTest, history_is_the_record_of_changes) {
  cluster_.notices = {failed("n1"), {kNow, Warning{"clock \xff jumped"}}};
  const auto history = ask("GET", "/v1/history").body.at("history").as_array();
  ASSERT_EQ(history.size(), 2u);
  EXPECT_EQ(history[0].at("kind").as_string(), "failed");
  EXPECT_EQ(history[0].at("at").as_string(), "2001-09-09T01:46:40.000Z");
  EXPECT_EQ(history[0].at("evidence").at("accuser").as_string(), "n9");
  EXPECT_EQ(history[1].at("kind").as_string(), "warning");
}

TEST_F(ApiTest, a_monitor_hears_notices_as_they_happen) {
  std::vector<std::string> seen;
  const auto ended = client().events(
      {"GET", "/v1/monitor", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1,
      [&] { asio::post(loop_, [this] { monitor_.on_notice(failed("n1")); }); },
      [&](const http::Client::Event& event) {
        const auto notice = http::parse_json(event.data).value();
        seen.push_back(event.name);
        for (const char* key : {"at", "kind", "member", "line"})
          seen.emplace_back(std::string_view(notice.at(key).as_string()));
        return false;
      });
  EXPECT_TRUE(ended);
  EXPECT_THAT(seen,
              testing::ElementsAre("notice", "2001-09-09T01:46:40.000Z", "failed", "n1", HasSubstr("failed n1")));
}

TEST_F(ApiTest, a_monitor_can_begin_with_the_past) {
  cluster_.notices = {failed("n1"), failed("n2"), failed("n3")};
  std::vector<std::string> seen;
  const auto ended = client().events(
      {"GET", "/v1/monitor?last=2", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1,
      [&] { asio::post(loop_, [this] { monitor_.on_notice(failed("n4")); }); },
      [&](const http::Client::Event& event) {
        seen.emplace_back(std::string_view(http::parse_json(event.data).value().at("member").as_string()));
        return seen.size() < 3;
      });
  EXPECT_TRUE(ended);
  EXPECT_THAT(seen, testing::ElementsAre("n2", "n3", "n4"));
  EXPECT_EQ(ask("GET", "/v1/monitor?last=x").status, 400u);
  EXPECT_EQ(ask("GET", "/v1/monitor?lats=1").status, 400u);
}

TEST_F(ApiTest, why_puts_together_the_row_the_changes_the_probes_and_what_the_accuser_says) {
  cluster_.notices = {failed("web1"), failed("web2")};
  Explanation& told = cluster_.explanation.emplace();
  told.testimony.emplace().witness = "n9";
  told.testimony->evidence.helpers = {"n3"};
  told.testimony->age = std::chrono::milliseconds(1500);
  told.probes = {
      {kNow.steady - std::chrono::seconds(2), OwnProbe::Answer::relayed, std::chrono::milliseconds(7), "n3", 3, 1}};
  told.links.emplace_back().member = "web2";
  const auto answer = ask("GET", "/v1/why/web2");
  EXPECT_EQ(answer.status, 200u);
  EXPECT_EQ(answer.body.at("member").at("status").as_string(), "failed");
  EXPECT_EQ(answer.body.at("address_taken_by").as_string(), "web1");
  EXPECT_TRUE(ask("GET", "/v1/why/web1").body.at("address_taken_by").is_null()) << "it is up itself";
  ASSERT_EQ(answer.body.at("changes").as_array().size(), 1u);
  const json::value change = answer.body.at("changes").as_array()[0];
  EXPECT_EQ(change.at("line").as_string(), "failed web2 10.0.0.1:7946 inc=3 by own_timer accuser=n9");
  EXPECT_TRUE(answer.body.at("testimony").at("available").as_bool());
  EXPECT_EQ(answer.body.at("testimony").at("age_ms").as_int64(), 1500);
  const json::value probe = answer.body.at("probes").as_array()[0];
  EXPECT_EQ(probe.at("answer").as_string(), "relayed");
  EXPECT_EQ(probe.at("through").as_string(), "n3");
  EXPECT_EQ(probe.at("took_us").as_int64(), 7000);
  EXPECT_EQ(answer.body.at("link").at("fault").as_string(), "outgoing");
}

TEST_F(ApiTest, what_a_machine_said_is_told_in_words) {
  Notice found = failed("web1");
  auto& change = std::get<MemberChange>(found.body);
  change.evidence.source = Evidence::Source::refused;
  change.evidence.confirmers = {"n4"};
  cluster_.notices = {found};
  cluster_.rows[0].status = Status::suspect;
  cluster_.rows[0].excuse = Excuse{true, kNow.steady + std::chrono::seconds(30)};
  Explanation& told = cluster_.explanation.emplace();
  told.testimony.emplace().witness = "n9";
  told.testimony->evidence.source = Evidence::Source::unreachable;
  const auto why = ask("GET", "/v1/why/web1").body;
  EXPECT_EQ(why.at("changes").as_array()[0].at("evidence").at("words").as_string(),
            "its machine refuses connections to port 7946: the process is gone, say n9 and n4");
  EXPECT_EQ(why.at("testimony").at("evidence").at("words").as_string(),
            "nothing comes back from its machine: it is down or cut off");
  EXPECT_TRUE(why.at("cut_off").is_null());
  EXPECT_EQ(why.at("member").at("excuse").at("reason").as_string(), "restarts");
  EXPECT_EQ(why.at("member").at("excuse").at("until").as_string(), "2001-09-09T01:47:10.000Z");
}

TEST_F(ApiTest, why_says_that_the_agent_itself_may_be_cut_off) {
  cluster_.explanation.emplace();
  cluster_.node.cut_off = CutOff{kNow.steady, 60};
  EXPECT_EQ(ask("GET", "/v1/why/web1").body.at("cut_off").as_string(),
            "60 members have failed since 2001-09-09T01:46:40.000Z: perhaps it is this node that is cut off");
}

TEST_F(ApiTest, why_of_somebody_forgotten_or_unknown) {
  cluster_.explanation.emplace().testimony.emplace().missing = "a Serf agent";
  const auto forgotten = ask("GET", "/v1/why/gone");
  EXPECT_TRUE(forgotten.body.at("member").is_null());
  EXPECT_TRUE(forgotten.body.at("link").is_null());
  EXPECT_FALSE(forgotten.body.at("testimony").at("available").as_bool());
  EXPECT_EQ(forgotten.body.at("testimony").at("missing").as_string(), "a Serf agent");
  cluster_.explanation.reset();
  const auto unknown = ask("GET", "/v1/why/nobody");
  EXPECT_EQ(unknown.status, 404u);
  EXPECT_EQ(unknown.error("cause"), "no member is called \"nobody\"");
}

TEST_F(ApiTest, info_names_broken_links_and_name_conflicts) {
  Link& link = cluster_.node.links.emplace_back();
  link.self = "n3";
  link.member = "n1";
  NameConflict& conflict = cluster_.node.conflicts.emplace_back();
  conflict.name = "web1";
  conflict.claimed = parse_address("10.0.0.9:7946", 0).value();
  const auto info = ask("GET", "/v1/info").body.at("node");
  EXPECT_EQ(info.at("links").as_array()[0].at("line").as_string(),
            "n3 -> n1 does not carry UDP (our probes go unanswered, n1's packets arrive)");
  EXPECT_EQ(info.at("conflicts").as_array()[0].at("claimed").as_string(), "10.0.0.9:7946");
}

}  // namespace
}  // namespace hearsay::agent
