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
    const auto added = table_.apply(Registration{service}, now_);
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
    for (const LocalInstance& local : table_.instances()) {
      if (const auto instance = table_.to_publish(local.definition.instance.id))
        text += (text.empty() ? "" : " ") + instance->id + "=" + name_of(instance->health);
    }
    return text;
  }
  bool must_save() const { return table_.next_save() != kNever; }
  Health member_health() const { return table_.to_publish("")->health; }
  void listen(const std::string& id, bool listens) {
    table_.on_listener(id, {true, listens, listens}, now_);
    settle();
  }
  // Through the file. With another `boot`, the machine has been restarted, too.
  void restart(const std::vector<ServiceDefinition>& configured = {}, const std::string& boot = "boot") {
    std::vector<std::string> errors;
    const SavedServices saved = table_.to_save("boot", now_);
    const SavedServices read = decode_services(encode_services(saved), errors).value();
    EXPECT_THAT(errors, IsEmpty());
    table_ = ServiceTable(2, 1000);
    runs_.clear();
    table_.set_critical_machine_checks({"disk"});
    table_.configure(configured, now_);
    table_.restore(read, boot, now_);
    settle();
  }
  std::vector<std::string> log() { return std::exchange(log_, {}); }

  ServiceTable table_{1, 1000};
  Now now_{Time(Duration(1h)), WallTime(Duration(1000h))};
  std::map<std::string, std::uint64_t> runs_;
  std::vector<std::string> log_;
};

TEST_F(ServiceTableTest, an_instance_is_as_healthy_as_its_worst_check) {
  add(service_with("web", {check_with(CheckKind::http), check_with(CheckKind::tcp, "port")}, 8080));
  finish("service:web:1", Health::warning, "429 Too Many Requests\nmore");
  EXPECT_EQ(published(), "web=critical") << "the other check has no result yet";
  finish("port", Health::passing);
  EXPECT_EQ(published(), "web=warning");
  EXPECT_THAT(log(), ElementsAre("web on port 8080: service:web:1: warning: 429 Too Many Requests",
                                 "web on port 8080: port: passing"));
  const auto instance = table_.to_publish("web").value();
  EXPECT_THAT(instance.checks,
              ElementsAre(CheckResult{"port", "Service 'web' check", "tcp", Health::passing},
                          CheckResult{"service:web:1", "Service 'web' check", "http", Health::warning}));
  add(service_with("plain"));
  EXPECT_EQ(published(), "plain=passing web=warning") << "without a check, it passes";
}

TEST_F(ServiceTableTest, a_configured_instance_is_told_after_its_first_results_or_a_second) {
  table_.configure({service_with("slow", {check_with(CheckKind::http)})}, now_);
  settle();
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
  EXPECT_THAT(table_.take_changed(), ElementsAre("web"));
  pass(10s);
  table_.take_changed();
  finish("service:web", Health::critical, "no route to host");
  EXPECT_THAT(table_.take_changed(), IsEmpty()) << "another output is none";
  EXPECT_THAT(log(), IsEmpty());
  EXPECT_EQ(table_.instances().at(0).checks.at(0).output, "no route to host");
}

TEST_F(ServiceTableTest, registering_again_keeps_what_is_known) {
  ServiceDefinition web = service_with("web", {check_with(CheckKind::tcp)});
  add(web);
  finish("service:web", Health::passing);
  ASSERT_TRUE(table_.apply(AddedCheck{"web", check_with(CheckKind::ttl, "extra")}, now_));
  ASSERT_TRUE(table_.report("extra", Health::passing, "", now_));
  table_.apply(Maintenance{"web", "new disk"}, now_);
  table_.to_save("boot", now_);
  add(web);
  EXPECT_FALSE(must_save()) << "nothing has changed";
  EXPECT_THAT(runs_, IsEmpty());
  web.checks[0].interval = 5s;
  web.instance.tags = {"v2"};
  add(web);
  EXPECT_TRUE(must_save());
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
  EXPECT_THAT(table_.take_ended(), IsEmpty());
  add(service_with("web", {check_with(CheckKind::tcp, "", "b:1")}));
  EXPECT_THAT(table_.take_ended(), ElementsAre(old));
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
  table_.apply(Maintenance{"db", ""}, now_);
  settle();
  EXPECT_EQ(published(), "db=critical web=critical");
  table_.end_maintenance("db");
  settle();
  EXPECT_EQ(published(), "db=passing web=passing") << "and does not keep itself critical";
  ASSERT_TRUE(table_.remove("db"));
  settle();
  EXPECT_EQ(published(), "web=critical");
}

TEST_F(ServiceTableTest, an_instance_without_a_listener_is_critical_at_once) {
  add(service_with("web", {check_with(CheckKind::tcp)}, 8080));
  finish("service:web", Health::passing);
  listen("web", false);
  EXPECT_EQ(published(), "web=passing") << "a port that was never open may be forwarded";
  listen("web", true);
  finish("service:web", Health::passing);
  EXPECT_TRUE(table_.to_publish("web")->listens);
  log();
  listen("web", false);
  EXPECT_EQ(published(), "web=critical");
  EXPECT_THAT(log(), ElementsAre("web on port 8080: critical: nobody listens on port 8080 any more"));
  const CheckStatus process = table_.instances().at(0).checks.at(0);
  EXPECT_EQ(process.definition.id + " " + process.kind, "process:web process");
  EXPECT_EQ(table_.remove_check("process:web").error().code, Errc::wrong_state);
  add(service_with("web", {check_with(CheckKind::tcp)}, 8080));
  EXPECT_EQ(published(), "web=critical") << "registering again does not hide it";
  listen("web", true);
  EXPECT_EQ(published(), "web=passing");
  EXPECT_TRUE(runs_.contains("service:web")) << "its checks run at once";
}

TEST_F(ServiceTableTest, consul_keeps_other_checks_unless_it_is_asked_to_replace_them) {
  add(service_with("web", {check_with(CheckKind::ttl)}));
  table_.apply(AddedCheck{"web", check_with(CheckKind::ttl, "extra")}, now_);
  table_.apply(Maintenance{"web", "new disk"}, now_);
  table_.apply(Registration{service_with("web"), OtherChecks::keep}, now_);
  restart();
  EXPECT_EQ(table_.instances().at(0).checks.size(), 3u);
  EXPECT_EQ(table_.to_publish("web")->checks.at(0).notes, "new disk");
  table_.apply(Registration{service_with("web"), OtherChecks::remove}, now_);
  EXPECT_THAT(table_.instances().at(0).checks, IsEmpty());
  EXPECT_EQ(table_.next_deadline(), kNever);
}

TEST_F(ServiceTableTest, removing_the_check_of_a_maintenance_ends_it) {
  add(service_with("web"));
  for (const auto& [id, check] :
       {std::pair("", "_node_maintenance"), std::pair("web", "_service_maintenance:web")}) {
    table_.apply(Maintenance{id, ""}, now_);
    EXPECT_TRUE(table_.remove_check(check));
    EXPECT_EQ(table_.to_publish(id)->health, Health::passing);
    EXPECT_EQ(table_.remove_check(check).error().code, Errc::not_found);
  }
}

TEST_F(ServiceTableTest, the_status_of_a_changed_check_does_not_replace_its_result) {
  CheckDefinition check = check_with(CheckKind::tcp);
  check.initial = Health::passing;
  table_.configure({service_with("web", {check})}, now_);
  settle();
  finish("service:web", Health::critical);
  check.interval = 5s;
  table_.configure({service_with("web", {check})}, now_);
  EXPECT_EQ(published(), "web=critical");
}

TEST_F(ServiceTableTest, an_unspecified_address_is_that_of_the_member_and_a_wrong_one_harms_no_other) {
  std::vector services{service_with("any"), service_with("typo")};
  services[0].instance.address = "::";
  services[1].instance.address = "10.0.0.256";
  table_.configure(services, now_);
  settle();
  EXPECT_EQ(published(), "any=passing typo=critical");
  EXPECT_EQ(table_.instances().at(0).definition.instance.address, "");
  EXPECT_THAT(log(), ElementsAre(testing::HasSubstr("10.0.0.256")));
}

TEST_F(ServiceTableTest, the_health_of_the_largest_instance_can_be_published) {
  ServiceDefinition web = service_with("web", {}, 80);
  web.instance.tags = {std::string(kInstanceBytesMax - 8, 'x')};
  add(web);
  listen("web", true);
  listen("web", false);
  EXPECT_EQ(published(), "web=critical");
  EXPECT_FALSE(fault_of(table_.to_publish("web").value()));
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
  EXPECT_TRUE(table_.find("web"));
  log();
  pass(1s);
  EXPECT_FALSE(table_.find("web"));
  EXPECT_THAT(log(), ElementsAre("web: deregistered, because \"service:web\" was critical for 1m"));
}

TEST_F(ServiceTableTest, checks_of_the_machine_count_only_if_they_are_chosen) {
  table_.on_machine({{"machine:disk", "Disk of /", {Health::critical, "it is read-only"}},
                     {"machine:load", "Load", {Health::warning, "high"}}});
  settle();
  EXPECT_THAT(log(), ElementsAre("Disk of /: warning: it is read-only", "Load: warning: high"));
  EXPECT_EQ(member_health(), Health::passing);
  EXPECT_THAT(table_.member_checks(), IsEmpty());
  EXPECT_EQ(table_.machine_checks().at(0).health, Health::warning);
  EXPECT_EQ(table_.remove_check("machine:disk").error().code, Errc::not_found);
  for (const char* name : {"load", "disk"}) {
    table_.set_critical_machine_checks({name});
    EXPECT_EQ(member_health(), Health::critical);
    EXPECT_EQ(table_.member_checks().size(), 1u);
  }
  EXPECT_EQ(table_.remove_check("machine:disk").error().code, Errc::wrong_state);
  restart();
  EXPECT_EQ(member_health(), Health::critical);
  table_.on_machine({{"machine:disk", "Disk of /", {Health::passing, "50 % free"}}});
  EXPECT_THAT(table_.member_checks(), IsEmpty());
}

TEST_F(ServiceTableTest, the_member_has_checks_of_its_own) {
  table_.apply(Maintenance{"", "new disk"}, now_);
  EXPECT_EQ(member_health(), Health::critical);
  EXPECT_EQ(table_.member_checks().at(0).definition.id, "_node_maintenance");
  EXPECT_EQ(table_.member_checks().at(0).output, "new disk");
  table_.end_maintenance("");
  ASSERT_TRUE(table_.apply(AddedCheck{"", check_with(CheckKind::ttl, "backup")}, now_));
  EXPECT_EQ(member_health(), Health::critical) << "until it is reported";
  table_.report("backup", Health::passing, "", now_);
  EXPECT_EQ(member_health(), Health::passing);
}

TEST_F(ServiceTableTest, the_configuration_wins) {
  add(service_with("web"));
  const SavedServices saved = table_.to_save("boot", now_);
  table_.configure({service_with("web", {}, 80), service_with("db")}, now_);
  settle();
  const std::string replaced = ": the configuration has this id, and replaces what was registered with it";
  EXPECT_THAT(log(), ElementsAre("web" + replaced));
  table_.restore(saved, "boot", now_);
  settle();
  EXPECT_THAT(log(), ElementsAre("web on port 80" + replaced)) << "after a restart";
  EXPECT_EQ(table_.remove("web").error().code, Errc::wrong_state);
  EXPECT_EQ(table_.apply(Registration{service_with("web")}, now_).error().code, Errc::wrong_state);
  EXPECT_TRUE(table_.apply(AddedCheck{"web", check_with(CheckKind::ttl, "a")}, now_));
  EXPECT_TRUE(table_.remove_check("a"));
  EXPECT_TRUE(table_.apply(Maintenance{"web", ""}, now_));
  table_.configure({service_with("db")}, now_);
  EXPECT_FALSE(table_.find("web"));
  EXPECT_TRUE(table_.find("db"));
}

TEST_F(ServiceTableTest, errors_change_nothing) {
  add(service_with("web", {check_with(CheckKind::tcp)}));
  const auto code = [](const Result<void>& done) { return done ? "none" : name_of(done.error().code); };
  EXPECT_STREQ(code(table_.remove("x")), "not_found");
  EXPECT_STREQ(code(table_.remove_check("x")), "not_found");
  EXPECT_STREQ(code(table_.apply(Maintenance{"x", ""}, now_)), "not_found");
  EXPECT_STREQ(code(table_.apply(AddedCheck{"x", check_with(CheckKind::ttl, "a")}, now_)), "not_found");
  EXPECT_STREQ(code(table_.report("x", Health::passing, "", now_)), "not_found");
  EXPECT_STREQ(code(table_.report("service:web", Health::passing, "", now_)), "wrong_state");
  EXPECT_STREQ(code(table_.apply(AddedCheck{"", check_with(CheckKind::ttl, "service:web")}, now_)),
               "invalid_argument");
  EXPECT_STREQ(code(table_.apply(AddedCheck{"web", check_with(CheckKind::ttl, "machine:disk")}, now_)),
               "invalid_argument");
  EXPECT_STREQ(
      code(table_.apply(Registration{service_with("db", {check_with(CheckKind::ttl, "service:web")})}, now_)),
      "invalid_argument");
  EXPECT_EQ(table_.instances().size(), 1u);
  EXPECT_EQ(table_.instances().at(0).checks.size(), 1u);
}

TEST_F(ServiceTableTest, an_unknown_id_is_answered_with_those_that_there_are) {
  const auto cure = [&](const char* id) { return table_.apply(Maintenance{id, ""}, now_).error().cure; };
  EXPECT_EQ(cure("x"), "this member has none: register it first");
  add(service_with("nginx"));
  add(service_with("db"));
  EXPECT_EQ(cure("ngins"), "did you mean \"nginx\"?");
  EXPECT_EQ(cure("something"), "this member has db, nginx");
}

TEST_F(ServiceTableTest, checks_wait_for_each_other_only_if_descriptors_are_short) {
  for (int i = 0; i < 1001; ++i) add(service_with("s" + std::to_string(i), {check_with(CheckKind::http)}));
  EXPECT_EQ(runs_.size(), 1000u);
  EXPECT_GT(table_.next_deadline(), now_.steady) << "waiting must not keep the loop busy";
  table_.take_changed();
  finish("service:s0", Health::passing);
  EXPECT_TRUE(runs_.contains("service:s1000"));
  EXPECT_THAT(table_.take_changed(), ElementsAre("s0")) << "an input concerns only its own instance";
}

TEST_F(ServiceTableTest, results_survive_a_restart_until_the_first_new_one) {
  CheckDefinition check = check_with(CheckKind::tcp, "", "a:1");
  check.success_before_passing = check.failures_before_critical = 3;
  const std::vector configured{service_with("good", {check})};
  check.initial = Health::passing;
  table_.configure(configured, now_);
  add(service_with("bad", {check}));
  add(service_with("follower", {check_with(CheckKind::alias, "", "good")}));
  finish("service:good", Health::passing);
  table_.to_save("boot", now_);
  finish("service:bad", Health::critical);
  EXPECT_TRUE(must_save()) << "the agent may crash";
  for (int i = 0; i < 2; ++i) {
    restart(configured);
    EXPECT_EQ(published(), "bad=critical follower=passing good=passing");
  }
  finish("service:good", Health::critical);
  finish("service:bad", Health::passing);
  EXPECT_EQ(published(), "bad=passing follower=critical good=critical");
  restart(configured, "another boot");
  EXPECT_EQ(published(), "bad=critical follower=critical good=critical");
}

TEST_F(ServiceTableTest, a_port_that_was_open_is_remembered_across_a_restart) {
  add(service_with("web", {}, 80));
  listen("web", true);
  restart();
  EXPECT_EQ(published(), "web=passing");
  listen("web", false);
  EXPECT_EQ(published(), "web=critical") << "it ended while the agent was away";
  restart();
  EXPECT_EQ(published(), "web=critical");
  listen("web", true);
  EXPECT_EQ(published(), "web=passing");
  restart({}, "another boot");
  EXPECT_EQ(published(), "web=critical");
  add(service_with("web", {}, 81));
  EXPECT_EQ(published(), "web=passing") << "another port";
}

TEST_F(ServiceTableTest, a_report_expires_while_the_agent_is_away) {
  CheckDefinition check = check_with(CheckKind::ttl);
  check.initial = Health::passing;
  ServiceDefinition web = service_with("web", {check});
  web.instance.enable_tag_override = true;
  add(web);
  const SavedServices saved = table_.to_save("boot", now_);
  std::vector<std::string> errors;
  EXPECT_EQ(decode_services(encode_services(saved), errors).value(), saved);
  table_ = ServiceTable(2, 1000);
  now_.wall += 31s;
  table_.restore(saved, "boot", now_);
  settle();
  EXPECT_EQ(published(), "web=critical");
}

TEST_F(ServiceTableTest, it_goes_on_after_a_restart) {
  table_.configure({service_with("db", {check_with(CheckKind::ttl)})}, now_);
  add(service_with("web", {check_with(CheckKind::ttl)}, 80));
  table_.apply(AddedCheck{"web", check_with(CheckKind::ttl, "extra")}, now_);
  table_.apply(AddedCheck{"", check_with(CheckKind::ttl, "backup")}, now_);
  table_.apply(Maintenance{"", "new disk"}, now_);
  table_.apply(Maintenance{"db", ""}, now_);
  table_.report("service:web", Health::passing, "3 jobs", now_);
  table_.report("service:db", Health::warning, "", now_);
  const SavedServices saved = table_.to_save("boot", now_);

  std::vector<std::string> errors;
  const auto read = decode_services(encode_services(saved), errors);
  ASSERT_TRUE(read) << describe(read.error());
  EXPECT_EQ(*read, saved);
  EXPECT_THAT(errors, IsEmpty());

  ServiceTable next(2, 1000);
  now_.wall += 10s;  // the steady clock may begin anew
  next.configure({service_with("db", {check_with(CheckKind::ttl)})}, now_);
  next.restore(*read, "boot", now_);
  next.on_time(now_);
  const auto instances = next.instances();
  ASSERT_EQ(instances.size(), 2u);
  EXPECT_EQ(instances[0].definition.maintenance, "");
  EXPECT_EQ(instances[0].checks.at(1).health, Health::warning);
  EXPECT_EQ(instances[1].definition.instance.port, 80);
  EXPECT_EQ(instances[1].checks.at(1).health, Health::passing);
  EXPECT_EQ(instances[1].checks.at(1).output, "3 jobs");
  EXPECT_EQ(next.member_checks().size(), 2u);
  EXPECT_EQ(next.next_deadline(), now_.steady + 20s);
  next.on_time({now_.steady + 19s, now_.wall + 19s});
  EXPECT_EQ(next.instances()[1].checks.at(1).health, Health::passing);
  next.on_time({now_.steady + 20s, now_.wall + 20s});
  EXPECT_EQ(next.instances()[1].checks.at(1).health, Health::critical) << "only the rest of its time is left";
}

TEST_F(ServiceTableTest, a_restart_does_not_revive_a_silent_service) {
  CheckDefinition check = check_with(CheckKind::ttl);
  check.initial = Health::passing;
  add(service_with("web", {check}));
  table_.to_save("boot", now_);
  pass(30s);
  EXPECT_TRUE(must_save()) << "the agent may crash";
  SavedServices saved = table_.to_save("boot", now_);
  for (const char* which : {"first", "second"}) {
    std::vector<std::string> errors;
    const auto read = decode_services(encode_services(saved), errors);
    ASSERT_TRUE(read) << describe(read.error());
    ServiceTable next(2, 1000);
    next.restore(*read, "boot", now_);
    next.on_time(now_);
    const auto instances = next.instances();
    ASSERT_EQ(instances.size(), 1u) << which;
    EXPECT_EQ(instances[0].health, Health::critical) << which;
    EXPECT_EQ(instances[0].checks.at(0).output, "no report for 30s") << which;
    saved = next.to_save("boot", now_);
    next.report("service:web", Health::passing, "", now_);
    EXPECT_EQ(next.instances()[0].health, Health::passing) << which;
  }
}

TEST_F(ServiceTableTest, a_few_instances_are_saved_at_once_and_many_once_a_second) {
  EXPECT_EQ(table_.next_save(), kNever);
  add(service_with("a"));
  EXPECT_LE(table_.next_save(), now_.steady);
  table_.to_save("boot", now_);
  EXPECT_EQ(table_.next_save(), kNever);
  const Time next = now_.steady + 1s;
  ASSERT_TRUE(table_.remove("a"));
  EXPECT_LE(table_.next_save(), now_.steady + 1ms);
  for (int i = 0; i < 1500; ++i) add(service_with("b" + std::to_string(i)));
  EXPECT_EQ(table_.next_save(), next);
  EXPECT_EQ(table_.to_save("boot", now_).services.size(), 1500u);
}

TEST_F(ServiceTableTest, a_saved_instance_with_an_invalid_address_is_critical_until_it_is_corrected) {
  ServiceDefinition web = service_with("web");
  web.instance.address = "*";
  EXPECT_FALSE(table_.apply(Registration{web}, now_));
  SavedServices saved;
  saved.services = {service_with("front", {check_with(CheckKind::alias, "", "web")}), web};
  for (ServiceDefinition& service : saved.services) service.instance.id = service.instance.service;
  table_.restore(saved, "boot", now_);
  restart();
  EXPECT_EQ(published(), "front=critical web=critical");
  EXPECT_EQ(table_.instances().at(1).definition.instance.address, "*");
  EXPECT_FALSE(fault_of(*table_.to_publish("web")));
  EXPECT_THAT(table_.to_publish("web")->checks.at(0).notes, testing::HasSubstr("\"*\" is not an address"));
  add(service_with("web"));
  EXPECT_EQ(published(), "front=passing web=passing");
}

TEST_F(ServiceTableTest, saved_entries_that_cannot_be_read_are_critical_and_stay_until_they_are_replaced) {
  const char* file = R"({"version": 1, "maintenance": {},
    "services": [{"name": "db"}, {"name": "web", "colour": "blue", "port": 80}],
    "checks": [{"id": "ping", "service_id": "db", "sctp": "db:53"}],
    "reports": {"ping": {"health": "passing", "output": "", "until": 0}}})";
  std::vector<std::string> errors;
  table_.restore(decode_services(file, errors).value(), "", now_);
  settle();
  EXPECT_EQ(published(), "db=critical web=critical");
  EXPECT_THAT(log(), ElementsAre(testing::HasSubstr("sctp"), testing::HasSubstr("colour")));
  restart();
  EXPECT_EQ(published(), "db=critical web=critical");
  EXPECT_EQ(table_.to_publish("web")->port, 80);
  EXPECT_THAT(encode_services(table_.to_save("boot", now_)),
              testing::AllOf(testing::HasSubstr("blue"), testing::HasSubstr("db:53")));
  ASSERT_TRUE(table_.apply(Registration{service_with("web"), OtherChecks::keep}, now_));
  ASSERT_TRUE(table_.remove_check("ping"));
  restart();
  EXPECT_EQ(published(), "db=passing web=passing");
}

TEST_F(ServiceTableTest, a_drain_does_not_outlast_a_crash_of_the_agent) {
  ASSERT_TRUE(table_.apply(Maintenance{"", std::string(kDrains)}, now_));
  EXPECT_TRUE(table_.to_save("boot", now_).maintenance.empty());
}

TEST_F(ServiceTableTest, reports_are_saved_when_half_of_their_time_is_over) {
  add(service_with("web", {check_with(CheckKind::ttl)}));
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_TRUE(must_save());
  table_.to_save("boot", now_);
  pass(10s);
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_FALSE(must_save());
  pass(10s);
  table_.report("service:web", Health::passing, "", now_);
  EXPECT_TRUE(must_save());
}

}  // namespace
}  // namespace hearsay::agent
