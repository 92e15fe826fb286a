// What the catalogue answers; the rest is tested in whole clusters (sim/testing/catalogue_test.cc).
#include "services/catalogue/catalogue.h"

#include <gmock/gmock.h>

#include "hearsay/coordinates.h"
#include "support/component_fixture.h"

namespace hearsay::services {
namespace {

// Every member publishes an instance of "web", and nobody has measured a distance.
class PublishedWeb final : public ServiceRegistry {
 public:
  void on_command(component::Context& /*context*/, const Ask& /*ask*/) override {}
  Reply on_own_query(component::Context& /*context*/, std::string_view /*asker*/, std::uint64_t /*ticket*/,
                     std::string_view /*name*/, ByteView /*payload*/) override {
    return Reply::none;
  }
  std::any read(const std::any& question, Time /*now*/) const override {
    const auto* state = std::any_cast<ReadState>(&question);
    if (state == nullptr) return ReadNearest::Answer{};
    NodeState web;
    web.member = state->member;
    web.generation = generation;
    web.items = {{"health:web", "passing", 1, {}, {}}, {"service:web", "service web", 1, {}, {}}};
    return std::optional(web);
  }

  std::uint32_t generation = 1;
};

class CatalogueTest : public tests::ComponentFixture {};

TEST_F(CatalogueTest, a_node_finds_its_own_instance_first_without_knowing_its_name) {
  config.name = "n3";
  Catalogue catalogue(config, base::Rng(1));
  PublishedWeb published;
  catalogue.meet(published);
  for (const std::uint8_t last : std::initializer_list<std::uint8_t>{2, 3, 4}) {
    add(last);
    auto now_context = context();
    catalogue.on_published(now_context, "n" + std::to_string(last), {"health:web", "service:web"});
  }
  const auto members = [&](const std::string& near) {
    std::string text;
    for (const auto& instance : catalogue.read(FindInstances{"web", Health::passing, {}, near}, steady))
      text += instance.member + " ";
    return text;
  };
  EXPECT_EQ(members(""), "n2 n3 n4 ");
  EXPECT_EQ(members("n4"), "n4 n2 n3 ");
  EXPECT_EQ(members("self"), "n3 n2 n4 ");
}

TEST_F(CatalogueTest, the_instances_of_a_former_owner_of_the_own_address_are_out) {
  Catalogue catalogue(config, base::Rng(1));
  PublishedWeb published;
  catalogue.meet(published);
  add(2);
  submit(alive("former", 1, 1));
  auto now_context = context();
  for (const char* member : {"n2", "former"}) catalogue.on_published(now_context, member, {"service:web"});
  const auto found = catalogue.read(FindInstances{"web", Health::passing}, steady);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].member, "n2");
}

TEST_F(CatalogueTest, the_instances_of_a_member_are_out_when_another_one_joins_at_its_address) {
  Catalogue catalogue(config, base::Rng(1));
  PublishedWeb published;
  catalogue.meet(published);
  add(2);
  auto now_context = context();
  catalogue.on_published(now_context, "n2", {"service:web"});
  ASSERT_EQ(catalogue.read(FindInstances{"web", Health::passing}, steady).size(), 1u);
  table::Claim join{alive("later", 1, 2), {}};
  join.evidence.source = Evidence::Source::push_pull;
  catalogue.on_outcome(now_context, table->apply(now(), join));
  EXPECT_EQ(catalogue.read(FindInstances{"web", Health::passing}, steady).size(), 0u);
}

// n2 has an instance.
class ServingMemberTest : public tests::ComponentFixture {
 protected:
  ServingMemberTest() {
    catalogue.meet(published);
    add(2);
    publish(1);
  }

  void publish(std::uint32_t generation) {
    published.generation = generation;
    auto now_context = context();
    catalogue.on_published(now_context, "n2", {"service:web"});
  }
  template <class Body>
  void tell(const Body& body, Evidence::Source source) {
    table::Claim claim{body, {}};
    claim.evidence.source = source;
    claim.evidence.heard_from = tests::ip(3);
    auto now_context = context();
    catalogue.on_outcome(now_context, table->apply(now(), claim));
  }
  bool is_handed_out() const { return !catalogue.read(FindInstances{"web", Health::passing}, steady).empty(); }

  Catalogue catalogue{config, base::Rng(1)};
  PublishedWeb published;
};

TEST_F(ServingMemberTest, an_instance_that_arrives_after_the_farewell_of_its_member_goes_out_too) {
  add(4);
  tell(table::ExcuseClaim{"n4", Incarnation{1}}, Evidence::Source::restarts);
  auto then = context();
  catalogue.on_published(then, "n4", {"service:web"});
  ASSERT_EQ(catalogue.read(FindInstances{"web", Health::passing}, steady).size(), 2u);
  steady += catalogue::kUncheckedMax;
  auto later = context();
  catalogue.on_time(later);
  EXPECT_EQ(catalogue.read(FindInstances{"web", Health::passing}, steady).size(), 1u);
}

TEST_F(ServingMemberTest, after_one_refusal_its_instance_stays_out_until_it_answers) {
  tell(table::DoubtClaim{"n2", Incarnation{1}}, Evidence::Source::refused);
  pass(catalogue, 3 * kDoubted);
  EXPECT_FALSE(is_handed_out());
  EXPECT_THAT(sent(), testing::Contains(testing::StartsWith("10.0.0.2:7946 doubt")));
  tell(alive("n2", 2, 2), Evidence::Source::gossip);
  EXPECT_TRUE(is_handed_out());
}

TEST_F(ServingMemberTest, values_that_come_while_it_is_suspected_after_its_return_are_no_sign_of_life) {
  tell(table::DeadClaim{"n2", Incarnation{1}, "n3"}, Evidence::Source::gossip);
  tell(alive("n2", 2, 2), Evidence::Source::gossip);
  tell(table::SuspectClaim{"n2", Incarnation{2}, "n3"}, Evidence::Source::gossip);
  publish(2);
  pass(catalogue, 3 * kDoubted);
  EXPECT_FALSE(is_handed_out());
  tell(alive("n2", 3, 2), Evidence::Source::gossip);
  EXPECT_TRUE(is_handed_out());
}

// It has said that it restarts.
class RestartingMemberTest : public ServingMemberTest {
 protected:
  RestartingMemberTest() { tell(table::ExcuseClaim{"n2", Incarnation{1}}, Evidence::Source::restarts); }
};

TEST_F(RestartingMemberTest, late_values_do_not_keep_its_instance_in) {
  pass(catalogue, catalogue::kUncheckedMax - std::chrono::seconds(1));
  publish(2);
  ASSERT_TRUE(is_handed_out());
  pass(catalogue, std::chrono::seconds(1));
  EXPECT_FALSE(is_handed_out());
}

TEST_F(RestartingMemberTest, new_values_bring_its_instance_back_only_with_a_sign_of_life) {
  pass(catalogue, catalogue::kUncheckedMax);
  publish(2);
  pass(catalogue, 2 * config.crash.pause_max);
  EXPECT_FALSE(is_handed_out());
  EXPECT_THAT(sent(), testing::Contains(testing::StartsWith("10.0.0.2:7946 doubt")));
  tell(alive("n2", 2, 2), Evidence::Source::gossip);
  EXPECT_TRUE(is_handed_out());
}

}  // namespace
}  // namespace hearsay::services
