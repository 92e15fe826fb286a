#include "services/catalogue/index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/rng.h"

namespace hearsay::catalogue {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;

constexpr WallTime kNow{milliseconds(1'700'000'000'000)};

ServiceInstance instance(std::string service, std::string id, Health health = Health::passing) {
  ServiceInstance out;
  out.service = std::move(service);
  out.id = std::move(id);
  out.port = 80;
  out.health = health;
  return out;
}

Standing at(const char* ip, Health health = Health::passing) {
  return {parse_address(ip, 7946).value(), true, true, "", {"", health}};
}

struct CatalogueIndex : testing::Test {
  CatalogueIndex() {
    index.set_standing(kNow, "n1", at("10.0.0.1"));
    index.set_standing(kNow, "n2", at("10.0.0.2"));
    index.put(kNow, "n1", instance("web", "web"));
    index.put(kNow, "n2", instance("web", "web"));
    index.put(kNow, "n2", instance("db", "db"));
    index.take_changes();
  }
  std::uint64_t version_of(const std::string& service) const { return index.view(service)->version; }
  Index index;
};

TEST_F(CatalogueIndex, of_instances_with_one_id_and_epochs_only_the_newest_and_healthiest_counts) {
  const auto report = [&](const std::string& member, const std::string& epoch, Health health) {
    ServiceInstance primary = instance("db", "primary", health);
    primary.meta["hearsay-epoch"] = epoch;
    index.put(kNow, member, primary);
  };
  const auto listed = [&] {
    std::string text;
    for (const FoundInstance& instance : index.view("db")->instances)
      text += instance.member + "/" + instance.id + " ";
    return text;
  };
  report("n2", "9", Health::passing);
  report("n1", "9", Health::passing);
  EXPECT_EQ(listed(), "n1/primary n2/db ");
  index.set_standing(kNow, "n1", at("10.0.0.1", Health::critical));
  EXPECT_EQ(listed(), "n2/db n2/primary ");
  report("n1", "10", Health::critical);
  EXPECT_EQ(listed(), "n1/primary n2/db ");
  EXPECT_EQ(index.summary("db").passing, 1U);
  index.put(kNow, "n2", instance("db", "primary"));
  EXPECT_EQ(listed(), "n1/primary n2/db n2/primary ");
}

TEST_F(CatalogueIndex, the_only_reporter_of_an_epoch_takes_no_working_primary_with_it_when_it_fails) {
  const auto report = [&](const std::string& member, const std::string& epoch, const char* address, Health health) {
    ServiceInstance primary = instance("redis", "primary", health);
    primary.address = address;
    primary.meta["hearsay-epoch"] = epoch;
    index.put(kNow, member, primary);
  };
  Standing failed = at("10.0.0.1");
  failed.is_up = false;
  index.set_standing(kNow, "n1", failed);
  report("n2", "9", "10.0.0.7", Health::passing);
  report("n1", "10", "10.0.0.7", Health::passing);
  EXPECT_EQ(index.summary("redis").passing, 1U);
  EXPECT_EQ(index.view("redis")->instances.size(), 1U);
  report("n1", "10", "10.0.0.7", Health::critical);
  EXPECT_EQ(index.summary("redis").passing, 0U) << "the primary had failed in the newer epoch";
  report("n1", "10", "10.0.0.8", Health::passing);
  EXPECT_EQ(index.summary("redis").passing, 0U) << "n2 names a former primary";
}

TEST_F(CatalogueIndex, the_counts_fit_the_instances_after_any_changes) {
  base::Rng rng(1);
  for (int step = 0; step < 3000; ++step) {
    const std::string member = "n" + std::to_string(rng.bounded(4));
    const std::string id = "i" + std::to_string(rng.bounded(3));
    const auto health = static_cast<Health>(rng.bounded(3));
    ServiceInstance added = instance(rng.chance(0.5) ? "web" : "db", id, health);
    added.address = "10.0.0.9";
    if (rng.chance(0.1)) added.meta["hearsay-epoch"] = std::to_string(rng.bounded(3));
    Standing standing = at("10.0.0.1", health);
    standing.listed = rng.chance(0.8);
    const auto action = rng.bounded(10);
    if (action < 5) index.put(kNow, member, added);
    if (action == 5 || action == 6) index.remove(kNow, member, id);
    if (action == 7 || action == 8) index.set_standing(kNow, member, standing);
    if (action == 9) index.forget(kNow, member);
    const auto view = index.view("web");
    const auto count = [&](Health wanted) {
      return std::ranges::count(view->instances, wanted, &FoundInstance::overall);
    };
    const ServiceChanged web = index.summary("web");
    ASSERT_EQ(web.passing, count(Health::passing)) << step;
    ASSERT_EQ(web.warning, count(Health::warning)) << step;
    ASSERT_EQ(web.critical, count(Health::critical)) << step;
    ASSERT_EQ(web.healthy.size(), web.passing + web.warning) << step;
  }
}

TEST_F(CatalogueIndex, a_service_changes_alone) {
  const std::uint64_t web = version_of("web");
  const std::uint64_t db = version_of("db");
  index.put(kNow, "n2", instance("db", "db", Health::critical));
  EXPECT_EQ(version_of("web"), web);
  EXPECT_GT(version_of("db"), db);
  const auto changes = index.take_changes();
  EXPECT_THAT(changes.services, ElementsAre("db"));
  EXPECT_TRUE(changes.lost);
}

TEST_F(CatalogueIndex, what_says_the_same_changes_nothing) {
  const std::uint64_t web = version_of("web");
  index.put(kNow, "n1", instance("web", "web"));
  index.set_standing(kNow, "n1", at("10.0.0.1"));
  EXPECT_EQ(version_of("web"), web);
  EXPECT_THAT(index.take_changes().services, IsEmpty());
}

TEST_F(CatalogueIndex, the_health_of_a_member_is_that_of_its_instances) {
  index.set_standing(kNow, "n2", at("10.0.0.2", Health::critical));
  EXPECT_TRUE(index.take_changes().lost);
  EXPECT_EQ(index.view("web")->instances[1].overall(), Health::critical);
  const ServiceChanged web = index.summary("web");
  EXPECT_EQ(web.passing, 1u);
  EXPECT_EQ(web.critical, 1u);
  EXPECT_THAT(web.healthy, ElementsAre("10.0.0.1:80"));
  index.set_standing(kNow, "n1", at("10.0.0.7"));
  EXPECT_THAT(index.summary("web").healthy, ElementsAre("10.0.0.7:80"));
}

TEST_F(CatalogueIndex, a_member_that_left_has_no_instances_until_it_returns) {
  const std::uint64_t list = index.list().version;
  index.set_standing(kNow, "n2", {at("10.0.0.2").address, false, false});
  EXPECT_GT(index.list().version, list);
  EXPECT_THAT(index.view("web")->instances, ElementsAre(Field(&FoundInstance::member, "n1")));
  EXPECT_THAT(index.list().services, ElementsAre(Field(&ServiceSummary::service, "web")));
  index.set_standing(kNow, "n2", at("10.0.0.2"));
  EXPECT_EQ(index.list().services.size(), 2u);
}

TEST_F(CatalogueIndex, versions_go_on_when_the_last_instance_is_gone) {
  const std::uint64_t before = version_of("db");
  index.remove(kNow, "n2", "db");
  EXPECT_GT(version_of("db"), before);
  EXPECT_THAT(index.view("db")->instances, IsEmpty());
  EXPECT_EQ(index.view("nothing"), nullptr);
}

TEST_F(CatalogueIndex, the_case_of_letters_makes_no_other_service) {
  index.put(kNow, "n1", instance("WEB", "web2"));
  EXPECT_EQ(index.view("Web")->instances.size(), 3u);
  EXPECT_EQ(index.view("web"), index.view("WEB"));
  EXPECT_EQ(index.list().services.size(), 2u);
  index.put(kNow, "n1", instance("Web", "web"));
  EXPECT_EQ(index.view("web")->instances.size(), 3u);
}

TEST_F(CatalogueIndex, an_id_can_move_to_another_service) {
  index.put(kNow, "n2", instance("cache", "db"));
  EXPECT_THAT(index.view("db")->instances, IsEmpty());
  EXPECT_EQ(index.view("cache")->instances.size(), 1u);
  index.forget(kNow, "n2");
  EXPECT_THAT(index.view("cache")->instances, IsEmpty());
  EXPECT_FALSE(index.find("n2", "db"));
}

TEST_F(CatalogueIndex, services_that_are_gone_are_forgotten_one_day) {
  for (std::size_t i = 0; i < kEmptyServicesMax + 10; ++i) {
    index.put(kNow, "n1", instance("s" + std::to_string(i), "x"));
    index.remove(kNow, "n1", "x");
  }
  EXPECT_EQ(index.view("s0"), nullptr);
  EXPECT_NE(index.view("s" + std::to_string(kEmptyServicesMax)), nullptr);
  EXPECT_EQ(index.view("web")->instances.size(), 2u);
}

TEST_F(CatalogueIndex, an_instance_with_another_name_is_as_old_as_before) {
  const std::uint64_t created = index.instances_of("n1").at(0).created;
  index.put(kNow, "n1", instance("shop", "web"));
  EXPECT_EQ(index.instances_of("n1").at(0).created, created);
}

TEST_F(CatalogueIndex, instances_that_share_a_template_keep_their_own_fields) {
  base::Rng rng(1);
  std::map<std::string, ServiceInstance> latest;
  for (int change = 0; change < 500; ++change) {
    const std::string member = "m" + std::to_string(rng.bounded(50));
    ServiceInstance& api = latest[member] =
        instance("api", "api", rng.chance(0.5) ? Health::passing : Health::warning);
    api.address = rng.chance(0.5) ? member + ".example" : "";
    api.port = static_cast<std::uint16_t>(rng.bounded(3));
    api.tags = {"v" + std::to_string(rng.bounded(20))};
    index.put(kNow, member, api);
    ASSERT_EQ(index.view("api")->instances.size(), latest.size());
    for (const FoundInstance& found : index.view("api")->instances)
      ASSERT_TRUE(static_cast<const ServiceInstance&>(found) == latest.at(found.member)) << found.member;
  }
}

}  // namespace
}  // namespace hearsay::catalogue
