#include "agent/checks/local_services.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <fstream>

#include "agent/checks/recording_cluster_test.h"
#include "agent/checks/saved_services.h"
#include "runtime/net/loop_test.h"

namespace hearsay::agent {
namespace {

using boost::asio::ip::tcp;

class LocalServicesTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "services-XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
    start();
  }
  void TearDown() override {
    services_.reset();
    std::filesystem::remove_all(directory_);
  }
  std::string file() const { return directory_ + "/services.json"; }
  void start() {
    services_.reset();
    cluster_.asked.clear();
    services_.emplace(loop_, cluster_, log_, file());
    services_->set_address(parse_address("127.0.0.1").value());
  }
  LocalServices::Done note_answer() {
    return [this](const Result<void>& done) { answers_ += done ? "done " : "refused "; };
  }
  bool add(ServiceDefinition service) {
    answers_.clear();
    services_->add(std::move(service), OtherChecks::keep_added, note_answer());
    return answers_ == "done ";
  }
  bool is_published_as(Health health) const {
    const auto* sent = cluster_.last<RegisterService>();
    return sent != nullptr && sent->instance.health == health;
  }
  static ServiceDefinition reporting(const std::string& id) {
    ServiceDefinition service;
    service.instance.service = id;
    service.checks.emplace_back();
    service.checks[0].kind = CheckDefinition::Kind::ttl;
    service.checks[0].ttl = std::chrono::hours(1);
    return service;
  }

  boost::asio::io_context loop_;
  RecordingCluster cluster_;
  Log log_{LogLevel::error, LogFormat::text};
  std::string directory_;
  std::string answers_;
  std::optional<LocalServices> services_;
};

TEST_F(LocalServicesTest, follow_a_server_that_ends_and_begins_again) {
  std::optional<tcp::acceptor> server(std::in_place, loop_,
                                      tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
  const tcp::endpoint place = server->local_endpoint();
  ServiceDefinition web;
  web.instance.service = "web";
  web.instance.port = place.port();
  web.checks.emplace_back();
  web.checks[0].kind = CheckDefinition::Kind::tcp;
  web.checks[0].target = "127.0.0.1:" + std::to_string(place.port());
  web.checks[0].interval = std::chrono::hours(1);
  services_->configure({web});
  EXPECT_EQ(cluster_.last<RegisterService>(), nullptr) << "its check has not run yet";
  EXPECT_TRUE(net::run_until(loop_, [&] { return is_published_as(Health::passing); }));
  EXPECT_TRUE(cluster_.last<RegisterService>()->instance.listens);
  server.reset();
  EXPECT_TRUE(net::run_until(loop_, [&] { return is_published_as(Health::critical); }));
  EXPECT_EQ(cluster_.last<RegisterService>()->instance.checks.at(0).id, "process:web");
  start();
  services_->configure({web});
  EXPECT_TRUE(is_published_as(Health::critical)) << "after a restart";
  server.emplace(loop_, place);
  EXPECT_TRUE(net::run_until(loop_, [&] { return is_published_as(Health::passing); }));
}

TEST_F(LocalServicesTest, survive_a_restart) {
  services_->configure({});
  ASSERT_TRUE(add(reporting("web")));
  EXPECT_TRUE(is_published_as(Health::critical));
  ASSERT_TRUE(services_->report("service:web", Health::passing, "3 jobs"));
  EXPECT_TRUE(is_published_as(Health::passing));
  start();
  struct stat status{};
  ASSERT_EQ(::stat(file().c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0600u);
  services_->configure({});
  EXPECT_TRUE(is_published_as(Health::passing));
  ASSERT_TRUE(services_->remove("web"));
  EXPECT_NE(cluster_.last<DeregisterService>(), nullptr);
  start();
  services_->configure({});
  EXPECT_TRUE(services_->instances().empty());
}

TEST_F(LocalServicesTest, what_cannot_be_published_is_refused_and_leaves_nothing_behind) {
  services_->configure({});
  ASSERT_TRUE(add(reporting("web")));
  cluster_.refusal = Error{Errc::too_large, "too much", ""};
  EXPECT_FALSE(add(reporting("db")));
  CheckDefinition extra = reporting("").checks.at(0);
  extra.id = "extra";
  for (const char* id : {"web", ""}) {
    services_->add_check(id, extra, note_answer());
    services_->set_maintenance(id, "new disk", note_answer());
  }
  EXPECT_EQ(answers_, "refused refused refused refused refused ");
  ASSERT_EQ(services_->instances().size(), 1u);
  EXPECT_EQ(services_->instance("web")->checks.size(), 1u);
  EXPECT_TRUE(services_->member_checks().empty());
  EXPECT_EQ(cluster_.last<WriteState>(), nullptr);
}

TEST_F(LocalServicesTest, publish_why_the_member_is_not_healthy) {
  services_->set_maintenance("", "new disk", note_answer());
  EXPECT_EQ(answers_, "done ");
  EXPECT_EQ(cluster_.last<PublishMemberChecks>()->checks.at(0).notes, "new disk");
  EXPECT_EQ(cluster_.last<WriteState>()->writes.at(0).value, "critical");
  EXPECT_TRUE(cluster_.last<WriteState>()->urgent);
}

TEST_F(LocalServicesTest, keep_a_maintenance_through_a_drain_and_a_restart) {
  services_->configure({});
  services_->set_maintenance("", "new disk", note_answer());
  services_->set_maintenance("", std::string(kDrains), note_answer());
  start();
  services_->configure({});
  EXPECT_EQ(services_->maintenance(""), "new disk");
}

TEST_F(LocalServicesTest, leave_no_file_without_a_registration) {
  services_->configure({});
  services_.reset();
  EXPECT_FALSE(std::filesystem::exists(file()));
}

TEST_F(LocalServicesTest, say_which_member_has_an_instance) {
  services_->configure({reporting("web")});
  ServiceView view{"nix", 1, {}};
  view.instances.emplace_back().id = "nix";
  view.instances[0].member = "bob";
  cluster_.known = std::make_shared<const ServiceView>(view);
  const auto done = services_->remove("nix");
  ASSERT_FALSE(done);
  EXPECT_EQ(describe(services_->or_elsewhere(done.error(), "nix")),
            "there is no service with the id \"nix\" on this member; it is on bob: ask the agent there");
}

TEST_F(LocalServicesTest, put_a_damaged_file_aside) {
  std::ofstream(file()) << "{\"version\": 1, \"serv";
  services_->configure({reporting("web")});
  EXPECT_EQ(services_->instances().size(), 1u);
  EXPECT_TRUE(std::filesystem::exists(file() + ".damaged"));
}

TEST_F(LocalServicesTest, leave_a_file_that_cannot_be_read) {
  std::filesystem::create_directory(file());  // which even root cannot read
  ServicesFile saved(file(), log_);
  EXPECT_EQ(saved.load(), SavedServices{});
  EXPECT_NE(saved.error().find("cannot read " + file()), std::string::npos) << saved.error();
  services_->configure({});
  ASSERT_TRUE(add(reporting("web")));
  EXPECT_EQ(services_->saving_error(), saved.error());
  start();
  EXPECT_TRUE(std::filesystem::is_directory(file()));
  EXPECT_FALSE(std::filesystem::exists(file() + ".damaged"));
}

TEST_F(LocalServicesTest, read_a_file_of_more_than_a_mebibyte) {
  SavedServices many;
  for (int i = 0; i < 300; ++i) many.maintenance["web" + std::to_string(i)] = std::string(4000, 'x');
  std::ofstream(file()) << encode_services(many);
  EXPECT_EQ(ServicesFile(file(), log_).load(), many);
}

TEST_F(LocalServicesTest, do_not_run_commands_of_a_changed_file) {
  std::ofstream(file())
      << R"({"version": 1, "services": [{"name": "web", "check": {"run": ["/bin/true"]}}, {"name": "db"}],
                               "checks": [], "maintenance": {}, "reports": {}})";
  services_->configure({});
  ASSERT_EQ(services_->instances().size(), 2u);
  EXPECT_EQ(services_->instance("web")->health, Health::critical);
  EXPECT_TRUE(services_->instance("web")->checks.at(0).definition.run.empty());
}

}  // namespace
}  // namespace hearsay::agent
