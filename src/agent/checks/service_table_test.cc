#include "agent/checks/service_table.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using CheckKind = CheckDefinition::Kind;

CheckDefinition check_with(CheckKind kind, std::string id = {}, std::string target = {}) {
  CheckDefinition check;
  check.kind = kind;
  check.id = std::move(id);
  check.target = std::move(target);
  check.interval = 10s;
  if (kind == CheckKind::ttl) check.ttl = 30s;
  return check;
}

ServiceDefinition service_with(std::string id, std::vector<CheckDefinition> checks = {}, std::uint16_t port = 0) {
  ServiceDefinition service;
  service.instance.service = std::move(id);
  service.instance.port = port;
  service.checks = std::move(checks);
  return service;
}

class ServiceTableTest : public testing::Test {
 protected:
  void pass(Duration time) {
    now_.steady += time;
    now_.wall += time;
    settle();
  }
  // Starts what is due, and notes the runs by check.
  void settle() {
    for (const auto& run : table_.on_time(now_)) runs_[run.definition.id] = run.number;
    for (const auto& line : table_.take_lines()) log_.push_back(line.text);
  }
  void add(const ServiceDefinition& service) {
    const auto added = table_.add(service, now_);
    ASSERT_TRUE(added) << describe(added.error());
    settle();
  }
  // Ends the present run of a check.
  void finish(const std::string& check, Health health, std::string output = {}) {
    const auto run = runs_.extract(check);
    ASSERT_TRUE(run) << check << " does not run";
    table_.on_result(run.mapped(), {health, std::move(output)}, now_);
    settle();
  }
  // "web=passing db=critical", as the cluster is told.
  std::string published() const {
    std::string text;
    for (const auto& instance : table_.to_publish())
      text += (text.empty() ? "" : " ") + instance.id + "=" + name_of(instance.health);
    return text;
  }
  std::vector<std::string> log() { return std::exchange(log_, {}); }

  ServiceTable table_{1};
  Now now_{Time(Duration(1h)), WallTime(Duration(1000h))};
  std::map<std::string, std::uint64_t> runs_;
  std::vector<std::string> log_;
};

TEST_F(ServiceTableTest, an_instance_is_as_healthy_as_its_worst_check) {
  add(service_with("web", {check_with(CheckKind::http), check_with(CheckKind::tcp, "port")}, 8080));
  finish("service:web:1", Health::warning, "429 Too Many Requests\nmore");
  EXPECT_EQ(published(), "") << "the other check still runs";
  finish("port", Health::passing);
  EXPECT_EQ(published(), "web=warning");
  EXPECT_THAT(log(), ElementsAre("web on port 8080: service:web:1: warning: 429 Too Many Requests",
                                 "web on port 8080: port: passing"));
  const auto instance = table_.to_publish().at(0);
  EXPECT_THAT(instance.checks,
              ElementsAre(CheckResult{"port", "Service 'web' check", "tcp", Health::passing},
                          CheckResult{"service:web:1", "Service 'web' check", "http", Health::warning}));
  add(service_with("plain"));
  EXPECT_EQ(published(), "plain=passing web=warning") << "without a check, it passes";
}

TEST_F(ServiceTableTest, a_new_instance_is_told_after_its_first_results_or_a_second) {
  add(service_with("slow", {check_with(CheckKind::http)}));
  EXPECT_EQ(published(), "");
  EXPECT_EQ(table_.next_deadline(), now_.steady + 1s);
  pass(1s);
  EXPECT_EQ(published(), "slow=critical");
  add(service_with("reports", {check_with(CheckKind::ttl)}));
  EXPECT_EQ(published(), "reports=critical slow=critical") << "nobody knows when a report comes";
}

TEST_F(ServiceTableTest, only_changes_are_news) {
  add(service_with("web", {check_with(CheckKind::tcp)}));
  finish("service:web", Health::critical, "connection refused");
  EXPECT_THAT(log(), ElementsAre("web: critical: connection refused"));
  EXPECT_TRUE(table_.take_changed());
  pass(10s);
  table_.take_changed();
  finish("service:web", Health::critical, "no route to host");
  EXPECT_FALSE(table_.take_changed()) << "another output is none";
  EXPECT_THAT(log(), IsEmpty());
  EXPECT_EQ(table_.instances().at(0).checks.at(0).output, "no route to host");
}

TEST_F(ServiceTableTest, registering_again_keeps_what_is_known) {
  ServiceDefinition web = service_with("web", {check_with(CheckKind::tcp)});
  add(web);
  finish("service:web", Health::passing);
  ASSERT_TRUE(table_.add_check("web", check_with(CheckKind::ttl, "extra"), now_));
  ASSERT_TRUE(table_.report("extra", Health::passing, "", now_));
  table_.set_maintenance("web", "new disk");
  table_.to_save(now_);
  add(web);
  EXPECT_FALSE(table_.must_save()) << "nothing has changed";
  EXPECT_THAT(runs_, IsEmpty());
  web.checks[0].interval = 5s;
  web.instance.tags = {"v2"};
  add(web);
  EXPECT_TRUE(table_.must_save());
  const LocalInstance instance = table_.instances().at(0);
  EXPECT_EQ(instance.definition.maintenance, "new disk");
  ASSERT_EQ(instance.checks.size(), 3u);
  EXPECT_EQ(instance.checks[1].definition.id, "extra");
  EXPECT_EQ(instance.checks[2].health, Health::passing) << "a changed check begins with the last health";
  web.checks.clear();
  add(web);
  EXPECT_EQ(table_.instances().at(0).checks.size(), 2u);
}

TEST_F(ServiceTableTest, a_result_of_a_replaced_check_does_not_count) {
  add(service_with("web", {check_with(CheckKind::tcp, "", "a:1")}));
  const std::uint64_t old = runs_.at("service:web");
  EXPECT_TRUE(table_.awaits(old));
  add(service_with("web", {check_with(CheckKind::tcp, "", "b:1")}));
  EXPECT_FALSE(table_.awaits(old));
  table_.on_result(old, {Health::passing, ""}, now_);
  EXPECT_EQ(table_.instances().at(0).health, Health::critical);
}

TEST_F(ServiceTableTest, an_alias_follows_another_instance) {
  add(service_with("web", {check_with(CheckKind::alias, "", "db")}));
  EXPECT_THAT(log(), ElementsAre("web: critical: this agent has no service \"db\""));
  add(service_with("db", {check_with(CheckKind::ttl), check_with(CheckKind::alias, "", "web")}));
  table_.report("service:db:1", Health::passing, "", now_);
  settle();
  EXPECT_EQ(published(), "db=passing web=passing") << "a circle does not matter";
  table_.set_maintenance("db", "");
  settle();
  EXPECT_EQ(published(), "db=critical web=critical");
  ASSERT_TRUE(table_.remove("db"));
  settle();
  EXPECT_EQ(published(), "web=critical");
}

TEST_F(ServiceTableTest, an_instance_without_a_listener_is_critical_at_once) {
  add(service_with("web", {check_with(CheckKind::tcp)}, 8080));
  ServiceDefinition elsewhere = service_with("proxy", {}, 8080);
  elsewhere.instance.address = "10.0.0.9";
  add(elsewhere);
  ServiceDefinition here = service_with("api", {}, 9090);
  here.instance.address = "10.0.0.1";
  add(here);
  EXPECT_THAT(table_.places(), IsEmpty());
  table_.on_address(parse_address("10.0.0.1:7946").value());
  EXPECT_THAT(table_.places(), ElementsAre(testing::Key("api"), testing::Key("web")));
  finish("service:web", Health::passing);
  log();
  table_.on_listener("web", false, now_);
  settle();
  EXPECT_EQ(published(), "api=passing proxy=passing web=critical");
  EXPECT_THAT(log(), ElementsAre("web on port 8080: critical: nobody listens on port 8080 any more"));
  const CheckStatus process = table_.instances().at(2).checks.at(0);
  EXPECT_EQ(process.definition.id + " " + process.kind, "process:web process");
  add(service_with("web", {check_with(CheckKind::tcp)}, 8080));
  EXPECT_EQ(published(), "api=passing proxy=passing web=critical") << "registering again does not hide it";
  table_.on_listener("web", true, now_);
  settle();
  EXPECT_EQ(published(), "api=passing proxy=passing web=passing");
  EXPECT_TRUE(runs_.contains("service:web")) << "its checks run at once";
}

TEST_F(ServiceTableTest, agents_on_one_machine_do_not_share_listeners) {
  const auto places = [&](const char* own, const char* address) {
    table_.on_address(parse_address(own).value());
    ServiceDefinition web = service_with("web", {}, 80);
    web.instance.address = address;
    add(web);
    std::string text;
    for (const auto& [id, all] : table_.places()) {
      for (const Address& place : all) text += to_string(place) + " ";
    }
    return text;
  };
  const std::string any = "0.0.0.0:80 [::]:80 ";
  EXPECT_EQ(places("10.0.0.1", ""), any + "10.0.0.1:80 127.0.0.1:80 [::1]:80 ");
  EXPECT_EQ(places("10.0.0.1", "127.0.0.2"), any + "127.0.0.2:80 ");
  EXPECT_EQ(places("10.0.0.1", "10.0.0.2"), "");
  EXPECT_EQ(places("127.0.0.1", ""), any + "127.0.0.1:80 [::1]:80 ");
  EXPECT_EQ(places("127.0.0.2", ""), any + "127.0.0.2:80 ");
  EXPECT_EQ(places("127.0.0.2", "localhost"), any + "127.0.0.1:80 [::1]:80 ");
}

TEST_F(ServiceTableTest, what_stays_critical_is_deregistered) {
  CheckDefinition check = check_with(CheckKind::ttl);
  check.deregister_after = 1min;
  add(service_with("web", {check}));
  table_.report("service:web", Health::passing, "", now_);
  pass(30s);
  EXPECT_EQ(published(), "web=critical") << "no report came";
  EXPECT_EQ(table_.next_deadline(), now_.steady + 1min);
  pass(59s);
  EXPECT_TRUE(table_.has("web"));
  log();
  pass(1s);
  EXPECT_FALSE(table_.has("web"));
  EXPECT_THAT(log(), ElementsAre("web: deregistered, because \"service:web\" was critical for 1m"));
}

TEST_F(ServiceTableTest, the_member_has_checks_of_its_own) {
  EXPECT_EQ(table_.member_health(), Health::passing);
  table_.on_machine({{"machine:disk", "Disk of /", {Health::warning, "5 % free"}}});
  settle();
  EXPECT_EQ(table_.member_health(), Health::warning);
  EXPECT_THAT(log(), ElementsAre("Disk of /: warning: 5 % free"));
  table_.set_maintenance("", "new disk");
  EXPECT_EQ(table_.member_health(), Health::critical);
  EXPECT_EQ(table_.member_checks().at(0).definition.id, "_node_maintenance");
  EXPECT_EQ(table_.member_checks().at(0).output, "new disk");
  table_.set_maintenance("", std::nullopt);
  ASSERT_TRUE(table_.add_check("", check_with(CheckKind::ttl, "backup"), now_));
  EXPECT_EQ(table_.member_health(), Health::critical) << "until it is reported";
  table_.report("backup", Health::passing, "", now_);
  table_.on_machine({{"machine:disk", "Disk of /", {Health::passing, "50 % free"}}});
  EXPECT_EQ(table_.member_health(), Health::passing);
}

TEST_F(ServiceTableTest, the_configuration_wins) {
  add(service_with("web"));
  const SavedServices saved = table_.to_save(now_);
  table_.configure({service_with("web", {}, 80), service_with("db")}, now_);
  settle();
  const std::string replaced = ": the configuration has this id, and replaces what was registered with it";
  EXPECT_THAT(log(), ElementsAre("web" + replaced));
  table_.restore(saved, now_);
  settle();
  EXPECT_THAT(log(), ElementsAre("web on port 80" + replaced)) << "after a restart";
  EXPECT_EQ(table_.remove("web").error().code, Errc::wrong_state);
  EXPECT_EQ(table_.add(service_with("web"), now_).error().code, Errc::wrong_state);
  EXPECT_EQ(table_.add_check("web", check_with(CheckKind::ttl, "a"), now_).error().code, Errc::wrong_state);
  EXPECT_TRUE(table_.set_maintenance("web", ""));
  table_.configure({service_with("db")}, now_);
  EXPECT_FALSE(table_.has("web"));
  EXPECT_TRUE(table_.has("db"));
}

TEST_F(ServiceTableTest, faults_change_nothing) {
  add(service_with("web", {check_with(CheckKind::tcp)}));
  const auto code = [](const Result<void>& done) { return done ? "none" : name_of(done.error().code); };
  EXPECT_STREQ(code(table_.remove("x")), "not_found");
  EXPECT_STREQ(code(table_.remove_check("x")), "not_found");
  EXPECT_STREQ(code(table_.set_maintenance("x", "")), "not_found");
  EXPECT_STREQ(code(table_.add_check("x", check_with(CheckKind::ttl, "a"), now_)), "not_found");
  EXPECT_STREQ(code(table_.report("x", Health::passing, "", now_)), "not_found");
  EXPECT_STREQ(code(table_.report("service:web", Health::passing, "", now_)), "wrong_state");
  EXPECT_STREQ(code(table_.add_check("", check_with(CheckKind::ttl, "service:web"), now_)), "invalid_argument");
  EXPECT_STREQ(code(table_.add_check("web", check_with(CheckKind::ttl, "machine:disk"), now_)), "invalid_argument");
  EXPECT_STREQ(code(table_.add(service_with("db", {check_with(CheckKind::ttl, "service:web")}), now_)),
               "invalid_argument");
  EXPECT_EQ(table_.instances().size(), 1u);
  EXPECT_EQ(table_.instances().at(0).checks.size(), 1u);
}

TEST_F(ServiceTableTest, an_unknown_id_is_answered_with_those_that_there_are) {
  const auto cure = [&](const char* id) { return table_.set_maintenance(id, "").error().cure; };
  EXPECT_EQ(cure("x"), "this member has none: register it first");
  add(service_with("nginx"));
  add(service_with("db"));
  EXPECT_EQ(cure("ngins"), "did you mean \"nginx\"?");
  EXPECT_EQ(cure("something"), "this member has db, nginx");
}

TEST_F(ServiceTableTest, checks_that_hang_do_not_keep_others_from_running) {
  for (int i = 0; i < 150; ++i) add(service_with("s" + std::to_string(i), {check_with(CheckKind::http)}));
  EXPECT_EQ(runs_.size(), kRunningChecksMax);
  EXPECT_GT(table_.next_deadline(), now_.steady) << "waiting for a place must not keep the loop busy";
  pass(5s);
  finish("service:s0", Health::passing);
  EXPECT_TRUE(runs_.contains("service:s100"));
}

TEST_F(ServiceTableTest, it_goes_on_after_a_restart) {
  table_.configure({service_with("db", {check_with(CheckKind::ttl)})}, now_);
  add(service_with("web", {check_with(CheckKind::ttl)}, 80));
  table_.add_check("web", check_with(CheckKind::ttl, "extra"), now_);
  table_.add_check("", check_with(CheckKind::ttl, "backup"), now_);
  table_.set_maintenance("", "new disk");
  table_.set_maintenance("db", "");
  table_.report("service:web", Health::passing, "3 jobs", now_);
  table_.report("service:db", Health::warning, "", now_);
  const SavedServices saved = table_.to_save(now_);

  std::vector<std::string> faults;
  const auto read = decode_services(encode_services(saved), faults);
  ASSERT_TRUE(read) << describe(read.error());
  EXPECT_EQ(*read, saved);
  EXPECT_THAT(faults, IsEmpty());

  ServiceTable next(2);
  now_.wall += 10s;  // the steady clock may begin anew
  next.configure({service_with("db", {check_with(CheckKind::ttl)})}, now_);
  next.restore(*read, now_);
  next.on_time(now_);
  const auto instances = next.instances();
  ASSERT_EQ(instances.size(), 2u);
  EXPECT_EQ(instances[0].definition.maintenance, "");
  EXPECT_EQ(instances[0].checks.at(1).health, Health::warning);
  EXPECT_EQ(instances[1].definition.instance.port, 80);
  EXPECT_EQ(instances[1].checks.at(1).health, Health::passing);
  EXPECT_EQ(instances[1].checks.at(1).output, "3 jobs");
  EXPECT_EQ(next.member_checks().size(), 2u);
  EXPECT_EQ(next.next_deadline(), now_.steady + 1s);
  next.on_time({now_.steady + 19s, now_.wall + 19s});
  EXPECT_EQ(next.instances()[1].checks.at(1).health, Health::passing);
  next.on_time({now_.steady + 20s, now_.wall + 20s});
  EXPECT_EQ(next.instances()[1].checks.at(1).health, Health::critical) << "only the rest of its time is left";
}

TEST_F(ServiceTableTest, a_restart_does_not_revive_a_silent_service) {
  CheckDefinition check = check_with(CheckKind::ttl);
  check.initial = Health::passing;
  add(service_with("web", {check}));
  table_.to_save(now_);
  pass(30s);
  EXPECT_TRUE(table_.must_save()) << "the agent may crash";
  SavedServices saved = table_.to_save(now_);
  for (const char* restart : {"first", "second"}) {
    std::vector<std::string> faults;
    const auto read = decode_services(encode_services(saved), faults);
    ASSERT_TRUE(read) << describe(read.error());
    ServiceTable next(2);
    next.restore(*read, now_);
    next.on_time(now_);
    const auto instances = next.instances();
    ASSERT_EQ(instances.size(), 1u) << restart;
    EXPECT_EQ(instances[0].health, Health::critical) << restart;
    EXPECT_EQ(instances[0].checks.at(0).output, "no report for 30s") << restart;
    saved = next.to_save(now_);
    next.report("service:web", Health::passing, "", now_);
    EXPECT_EQ(next.instances()[0].health, Health::passing) << restart;
  }
}

TEST_F(ServiceTableTest, many_registrations_are_saved_once_a_second) {
  EXPECT_EQ(table_.next_save(), kNever);
  add(service_with("a"));
  EXPECT_LE(table_.next_save(), now_.steady);
  table_.to_save(now_);
  EXPECT_EQ(table_.next_save(), kNever);
  const Time next = now_.steady + 1s;
  add(service_with("b"));
  pass(300ms);
  add(service_with("c"));
  EXPECT_EQ(table_.next_save(), next);
  EXPECT_EQ(table_.to_save(now_).services.size(), 3u);
}

TEST_F(ServiceTableTest, reports_are_saved_when_half_of_their_time_is_over) {
  add(service_with("web", {check_with(CheckKind::ttl)}));
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_TRUE(table_.must_save());
  table_.to_save(now_);
  pass(10s);
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_FALSE(table_.must_save());
  pass(10s);
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_TRUE(table_.must_save());
}

}  // namespace
}  // namespace hearsay::agent
