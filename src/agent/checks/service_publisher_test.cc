#include "agent/checks/service_publisher.h"

#include <gtest/gtest.h>

#include "agent/checks/recording_cluster_test.h"

namespace hearsay::agent {
namespace {

class ServicePublisherTest : public testing::Test {
 protected:
  // The values that were written for "health", with "?" if only for a new key.
  std::string healths() const {
    std::string text;
    for (const std::any& command : cluster_.asked) {
      const auto* write = std::any_cast<WriteState>(&command);
      if (write != nullptr)
        text += *write->writes.at(0).value + (write->writes.at(0).if_version == 0u ? "? " : " ");
    }
    return text;
  }

  void publish_health(Health health) { publisher_->publish({.service = "", .health = health}); }

  RecordingCluster cluster_;
  Log log_{LogLevel::error, LogFormat::text};
  int failures_ = 0;
  std::shared_ptr<ServicePublisher> publisher_ =
      std::make_shared<ServicePublisher>(cluster_, log_, [this](const std::string&) { ++failures_; });
};

TEST_F(ServicePublisherTest, sends_only_what_has_changed) {
  ServiceInstance web{.service = "web", .id = "web"};
  const ServiceInstance db{.service = "db", .id = "db"};
  for (const auto& instance : {db, web}) publisher_->publish(instance);
  for (const auto& instance : {db, web}) publisher_->publish(instance);
  EXPECT_EQ(cluster_.asked.size(), 2u);
  web.health = Health::critical;
  for (const auto& instance : {db, web}) publisher_->publish(instance);
  ASSERT_EQ(cluster_.asked.size(), 3u);
  EXPECT_EQ(cluster_.last<RegisterService>()->instance, web);
  publisher_->withdraw("db");
  ASSERT_EQ(cluster_.asked.size(), 4u);
  EXPECT_EQ(cluster_.last<DeregisterService>()->id, "db");
}

TEST_F(ServicePublisherTest, sends_again_what_was_refused) {
  const ServiceInstance web{.service = "web", .id = "web"};
  cluster_.refusal = Error{Errc::too_large, "too much", ""};
  publisher_->publish(web);
  EXPECT_EQ(failures_, 1);
  cluster_.refusal.reset();
  publisher_->publish(web);
  publisher_->publish(web);
  EXPECT_EQ(cluster_.asked.size(), 2u);
}

TEST_F(ServicePublisherTest, a_critical_instance_that_is_refused_does_not_stay_as_it_was) {
  publisher_->publish({.service = "web", .id = "web"});
  cluster_.refusal = Error{Errc::too_large, "too much", ""};
  publisher_->publish({.service = "web", .id = "web", .tags = {"more"}, .health = Health::critical});
  EXPECT_NE(cluster_.last<DeregisterService>(), nullptr);
}

TEST_F(ServicePublisherTest, passing_is_published_only_after_something_worse) {
  publish_health(Health::passing);
  EXPECT_EQ(healths(), "");
  publish_health(Health::warning);
  publish_health(Health::warning);
  publish_health(Health::passing);
  EXPECT_EQ(healths(), "warning? passing ");
}

TEST_F(ServicePublisherTest, a_health_that_somebody_else_has_set_stays) {
  cluster_.refusal = Error{Errc::wrong_state, "\"health\" has the version 1, not 0", ""};
  publish_health(Health::warning);
  publish_health(Health::critical);
  publish_health(Health::passing);
  EXPECT_EQ(healths(), "warning? critical? ");
  EXPECT_EQ(failures_, 0);
}

}  // namespace
}  // namespace hearsay::agent
