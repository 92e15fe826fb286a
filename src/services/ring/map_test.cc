#include <gmock/gmock.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <tuple>

#include "hearsay/ring.h"
#include "services/ring/tokens.h"
#include "support/ring.h"

namespace hearsay {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Member member(std::string name, Tags tags = {}, Status status = Status::alive) {
  Member made;
  made.name = std::move(name);
  made.tags = std::move(tags);
  made.status = status;
  return made;
}

std::vector<Member> members(int count) {
  std::vector<Member> made;
  for (int i = 1; i <= count; ++i) made.push_back(member("n" + std::to_string(i)));
  return made;
}

std::vector<std::string> names(const std::vector<std::shared_ptr<const Member>>& owners) {
  std::vector<std::string> names;
  for (const auto& owner : owners) names.push_back(owner->name);
  return names;
}

std::string owner_name(const RingMap& map, std::string_view key) {
  const auto owner = map.owner(key);
  return owner == nullptr ? "nobody" : owner->name;
}

double part_of(const std::vector<MovedRange>& ranges) {
  double part = 0;
  for (const MovedRange& range : ranges) part += (static_cast<double>(range.last - range.first) + 1) / 0x1p32;
  return part;
}

// Clients in other languages rely on these (docs/ring.md has one, which computes them too).
TEST(RingHash, is_the_same_for_ever) {
  EXPECT_EQ(ring_hash(""), 544247584u);
  EXPECT_EQ(ring_hash("a"), 2950673963u);
  EXPECT_EQ(ring_hash("user:42"), 322826553u);
  EXPECT_EQ(ring_hash("12345678"), 3718557274u);
  EXPECT_EQ(ring_hash("a key of more than sixteen bytes"), 3815391164u);
  EXPECT_EQ(ring_hash("\xc3\xa4"), 1783135642u);
  const ring::Tokens tokens({{"n1", 3, {}}}, 0);
  EXPECT_THAT((std::vector{tokens.last(0), tokens.last(1), tokens.last(2)}),
              ElementsAre(1143954252u, 1889066270u, 2892203233u));
}

TEST(RingMap, a_known_ring_has_its_known_owners) {
  const RingMap map(members(3));
  EXPECT_EQ(owner_name(map, "user:42"), "n2");
  EXPECT_EQ(owner_name(map, "a"), "n1");
  EXPECT_EQ(owner_name(map, "d"), "n1");
}

// ---- the rule, written down once more without any haste ----

struct Place {
  std::string zone, rack;
};

std::vector<std::string> expected(const std::vector<Member>& all, std::uint32_t hash, const RingOptions& options) {
  std::vector<std::pair<std::uint32_t, std::string>> ring;
  std::map<std::string, Place> places;
  for (const Member& member : all) {
    if (member.status == Status::left || member.status == Status::leaving || member.status == Status::failed)
      continue;
    const auto tag = [&](const char* key) {
      return member.tags.contains(key) ? member.tags.at(key) : std::string();
    };
    const std::string weight = tag("ring.weight");
    const auto count =
        weight.empty() ? options.tokens : options.tokens * static_cast<std::uint32_t>(std::stoi(weight));
    if (count == 0) continue;
    places[member.name] = {tag("zone"), tag("rack")};
    const ring::Tokens tokens({{member.name, count, {}}}, 0);
    for (std::size_t i = 0; i < count; ++i) ring.emplace_back(tokens.last(i), member.name);
  }
  std::ranges::sort(ring);
  if (options.slots > 0) hash &= ~(0xffffffffu / options.slots);
  std::rotate(ring.begin(), std::ranges::lower_bound(ring, std::pair(hash, std::string())), ring.end());
  std::vector<std::string> owners;
  while (owners.size() < std::min<std::size_t>(options.replicas, places.size())) {
    std::tuple<long, long, std::size_t> best{99, 99, 0};
    for (std::size_t i = 0; i < ring.size(); ++i) {
      const std::string& name = ring[i].second;
      if (std::ranges::contains(owners, name)) continue;
      const Place& at = places[name];
      const auto in_zone = std::ranges::count_if(owners, [&](auto& o) { return places[o].zone == at.zone; });
      const auto in_rack = std::ranges::count_if(
          owners, [&](auto& o) { return places[o].zone == at.zone && places[o].rack == at.rack; });
      best = std::min(best, std::tuple<long, long, std::size_t>(in_zone, in_rack, i));
    }
    owners.push_back(ring[std::get<2>(best)].second);
  }
  return owners;
}

std::vector<Member> some_members() {
  const auto count = *rc::gen::inRange(0, 12);
  std::vector<Member> all;
  for (int i = 0; i < count; ++i) {
    Tags tags;
    if (*rc::gen::inRange(0, 4) > 0) tags["zone"] = "z" + std::to_string(*rc::gen::inRange(0, 3));
    if (*rc::gen::inRange(0, 4) > 0) tags["rack"] = "r" + std::to_string(*rc::gen::inRange(0, 3));
    if (*rc::gen::inRange(0, 3) == 0) tags["ring.weight"] = std::to_string(*rc::gen::inRange(0, 3));
    const auto status = *rc::gen::element(Status::alive, Status::alive, Status::alive, Status::suspect,
                                          Status::leaving, Status::left, Status::failed);
    all.push_back(member("n" + std::to_string(i), tags, status));
  }
  return all;
}

RingOptions some_options() {
  RingOptions options;
  options.replicas = static_cast<std::uint32_t>(*rc::gen::inRange(1, 6));
  options.tokens = static_cast<std::uint32_t>(*rc::gen::inRange(1, 9));
  options.slots = *rc::gen::element(0u, 2u, 16u, 16384u);
  return options;
}

RC_GTEST_PROP(RingMap, owners_are_those_of_the_plain_rule, ()) {
  const auto all = some_members();
  const auto options = some_options();
  const RingMap map(all, options);
  for (int i = 0; i < 20; ++i) {
    const std::string key = "key " + std::to_string(i);
    RC_ASSERT(names(map.owners(key)) == expected(all, ring_hash(key), options));
  }
}

RC_GTEST_PROP(RingMap, a_member_that_knows_the_same_computes_the_same, ()) {
  auto all = some_members();
  const auto options = some_options();
  const RingMap map(all, options);
  std::ranges::reverse(all);
  std::rotate(all.begin(), all.begin() + std::ssize(all) / 3, all.end());
  RC_ASSERT(owners_of(map) == owners_of(RingMap(all, options)));
}

RC_GTEST_PROP(RingMap, what_moved_leads_from_the_old_ring_to_the_new_one, ()) {
  const auto options = some_options();
  const RingMap before(some_members(), options);
  const RingMap after(MemberList(std::make_shared<const std::vector<Member>>(some_members())), options, before);
  HeardRing heard;
  heard.hear(moved({}, before));
  heard.hear(moved(before, after));
  RC_ASSERT(heard.owners() == owners_of(after));
  RC_ASSERT(moved(after, after).empty());
}

// ---- failures ----

TEST(RingMap, in_place_of_a_failed_member_answers_who_would_own_the_key_without_it) {
  auto all = members(5);
  const RingOptions options{.replicas = 2};
  const RingMap healthy(all, options);
  all[2].status = Status::failed;
  const RingMap after_crash(all, options);
  all.erase(all.begin() + 2);
  const RingMap without(all, options);
  EXPECT_EQ(owners_of(after_crash), owners_of(without));
  EXPECT_EQ(owners_of(after_crash.home()), owners_of(healthy)) << "it keeps what is its own";
  for (const MovedRange& range : moved(healthy, after_crash)) {
    EXPECT_THAT(range.from, testing::Contains("n3"));
    EXPECT_THAT(range.to, testing::Not(testing::Contains("n3")));
  }
  EXPECT_THAT(moved(healthy.home(), after_crash.home()), IsEmpty());
}

TEST(RingMap, a_suspect_answers_and_a_leaving_member_owns_nothing_any_more) {
  auto all = members(3);
  const RingMap healthy(all);
  all[0].status = Status::suspect;
  EXPECT_TRUE(RingMap(all).same_owners(healthy));
  all[0].status = Status::leaving;
  const RingMap leaving(all);
  EXPECT_EQ(leaving.shares().size(), 2u);
  all[0].is_self = true;
  EXPECT_TRUE(RingMap(all).same_owners(healthy)) << "for itself it is there until the others know";
  all[0].status = Status::left;
  EXPECT_THAT(moved(leaving, RingMap(all)), IsEmpty());
}

// ---- balance and movement, against the theory: the shares' deviation is 1/sqrt(tokens) ----

TEST(RingMap, shares_differ_no_more_than_the_number_of_tokens_explains) {
  for (const std::uint32_t tokens : {16u, 256u}) {
    const int count = 100;
    const RingMap map(members(count), {.tokens = tokens});
    double squares = 0;
    double most = 0;
    double sum = 0;
    for (const RingShare& share : map.shares()) {
      EXPECT_NEAR(share.due, 0.01, 1e-12);
      squares += std::pow(share.owns * count - 1, 2);
      most = std::max(most, share.owns * count);
      sum += share.owns;
    }
    const double theory = 1 / std::sqrt(tokens);
    EXPECT_NEAR(sum, 1, 1e-9);
    // 100 members tell the deviation to within 7 %: four times that.
    EXPECT_NEAR(std::sqrt(squares / count), theory, 0.28 * theory);
    EXPECT_LT(most, 1 + 5 * theory);
  }
}

TEST(RingMap, a_newcomer_takes_its_share_from_all_and_nothing_else_moves) {
  for (const std::uint32_t slots : {0u, 16384u}) {
    const RingMap before(members(20), {.slots = slots});
    const RingMap after(members(21), {.slots = slots});
    const auto ranges = moved(before, after);
    std::set<std::string> givers;
    for (const MovedRange& range : ranges) {
      EXPECT_THAT(range.to, ElementsAre("n21"));
      givers.insert(range.from.at(0));
    }
    EXPECT_EQ(givers.size(), 20u);
    EXPECT_NEAR(part_of(ranges), 1.0 / 21, 4.0 / 21 / 16);
  }
}

TEST(RingMap, weights_are_kept) {
  std::vector<Member> all = members(30);
  for (std::size_t i = 0; i < 10; ++i) all[i].tags["ring.weight"] = "3";
  double heavy = 0;
  for (const RingShare& share : RingMap(all).shares()) heavy += share.weight > 1 ? share.owns : 0;
  EXPECT_NEAR(heavy, 30.0 / 50, 0.03);
}

// ---- zones, racks, slots ----

TEST(RingMap, copies_are_spread_evenly_over_zones_and_in_them_over_racks) {
  std::vector<Member> all;
  for (int i = 0; i < 24; ++i) {
    all.push_back(member("n" + std::to_string(i),
                         {{"dc", "z" + std::to_string(i % 3)}, {"rack", "r" + std::to_string(i / 3 % 2)}}));
  }
  RingOptions options{.replicas = 5};
  options.zone_tag = "dc";
  const RingMap map(all, options);
  for (int key = 0; key < 200; ++key) {
    std::map<std::string, int> zones;
    std::set<std::pair<std::string, std::string>> racks;
    for (const auto& owner : map.owners(std::to_string(key))) {
      ++zones[owner->tags.at("dc")];
      racks.emplace(owner->tags.at("dc"), owner->tags.at("rack"));
    }
    EXPECT_EQ(zones.size(), 3u);
    EXPECT_TRUE(std::ranges::all_of(zones, [](const auto& zone) { return zone.second <= 2; }));
    EXPECT_EQ(racks.size(), 5u);
  }
}

TEST(RingMap, the_copy_of_a_small_zone_is_found_however_far_away_it_is) {
  std::vector<Member> all = members(60);
  for (std::size_t i = 0; i < all.size(); ++i) all[i].tags["zone"] = i == 7 ? "small" : i % 2 == 0 ? "a" : "b";
  all[8].tags["rack"] = "odd";
  const RingOptions options{.replicas = 5, .tokens = 16};
  const RingMap map(all, options);
  for (int i = 0; i < 60; ++i) {
    const std::string key = "key " + std::to_string(i);
    EXPECT_EQ(names(map.owners(key)), expected(all, ring_hash(key), options));
  }
}

TEST(RingMap, most_members_may_be_down) {
  std::vector<Member> all = members(200);
  for (std::size_t i = 0; i < all.size(); ++i) all[i].tags["zone"] = i % 2 == 0 ? "a" : "b";
  for (std::size_t i = 3; i < all.size(); ++i) all[i].status = Status::failed;
  for (const std::uint32_t replicas : {1u, 2u, 3u}) {
    const RingMap map(all, {.replicas = replicas, .tokens = 8});
    for (int i = 0; i < 50; ++i) EXPECT_EQ(map.owners(std::to_string(i)).size(), replicas);
  }
}

TEST(RingMap, a_slot_moves_as_a_whole) {
  const RingMap map(members(7), {.replicas = 2, .slots = 64});
  for (const MovedRange& range : moved({}, map)) {
    EXPECT_EQ(range.first % (1u << 26), 0u);
    EXPECT_EQ(range.last % (1u << 26), (1u << 26) - 1);
  }
  EXPECT_EQ(slot_of(0, 64), 0u);
  EXPECT_EQ(slot_of(0xffffffff, 64), 63u);
  EXPECT_EQ(slot_of(0x80000000, 2), 1u);
}

// ---- what comes from people ----

TEST(RingMap, without_owners_there_is_an_answer_too) {
  EXPECT_EQ(RingMap().owner("k"), nullptr);
  EXPECT_THAT(RingMap().owners("k"), IsEmpty());
  EXPECT_THAT(RingMap().home().shares(), IsEmpty());
  const RingMap idle(std::vector{member("n1", {{"ring.weight", "0"}})});
  EXPECT_EQ(idle.owner("k"), nullptr);
  ASSERT_EQ(idle.shares().size(), 1u);
  EXPECT_EQ(idle.shares()[0].owns, 0);
  const RingMap down(std::vector{member("n1", {}, Status::failed)});
  EXPECT_EQ(down.owner("k"), nullptr);
  EXPECT_EQ(owner_name(down.home(), "k"), "n1");
}

TEST(RingMap, where_there_are_fewer_members_than_copies_each_has_one) {
  EXPECT_THAT(names(RingMap(members(2), {.replicas = 3}).owners("k")), testing::UnorderedElementsAre("n1", "n2"));
}

TEST(RingMap, a_tag_that_cannot_be_read_changes_nothing_and_is_told) {
  const RingMap plain(members(3));
  for (const char* weight : {"", "-1", "much", "1e3", "0.001", "101", "nan"}) {
    auto all = members(3);
    all[1].tags["ring.weight"] = weight;
    const RingMap map(all);
    EXPECT_TRUE(map.same_owners(plain)) << weight;
    EXPECT_THAT(map.shares()[1].note, HasSubstr("ring.weight"));
    EXPECT_EQ(map.shares()[0].note, "");
  }
  for (const char* tokens : {"", "1,2,x", "4294967296", "5,5"}) {
    auto all = members(3);
    all[1].tags["ring.tokens"] = tokens;
    const RingMap map(all);
    EXPECT_TRUE(map.same_owners(plain)) << tokens;
    EXPECT_THAT(map.shares()[1].note, HasSubstr("ring.tokens"));
  }
}

TEST(RingMap, a_member_may_choose_its_places_and_move) {
  const std::uint32_t key = ring_hash("k");
  auto all = members(3);
  all[0].tags["ring.tokens"] = std::to_string(key);
  const RingMap here(all);
  EXPECT_EQ(owner_name(here, "k"), "n1");
  all[0].tags["ring.tokens"] = std::to_string(key - 1);
  const RingMap moved_on(all);
  EXPECT_NE(owner_name(moved_on, "k"), "n1");
  const auto ranges = moved(here, moved_on);
  ASSERT_EQ(ranges.size(), 1u);
  EXPECT_EQ(ranges[0].first, key);
  EXPECT_EQ(ranges[0].last, key);
}

TEST(RingMap, only_members_with_the_wanted_tags_take_part) {
  auto all = members(4);
  all[1].tags["role"] = "cache-a";
  all[2].tags["role"] = "cache-b";
  const RingMap map(all, {.tags = {{"role", "cache*"}}});
  EXPECT_EQ(map.shares().size(), 2u);
}

TEST(RingOptions, errors_have_a_cause_and_a_cure) {
  EXPECT_FALSE(fault_of(RingOptions{}));
  for (const RingOptions& bad : {RingOptions{.replicas = 0}, RingOptions{.replicas = 17}, RingOptions{.tokens = 0},
                                 RingOptions{.tokens = 5000}, RingOptions{.slots = 1}, RingOptions{.slots = 1000},
                                 RingOptions{.slots = 131072}}) {
    const auto error = fault_of(bad);
    ASSERT_TRUE(error);
    EXPECT_THAT(error->cause, HasSubstr("cannot be had"));
    EXPECT_THAT(error->cure, HasSubstr("choose"));
    EXPECT_THROW(RingMap(members(1), bad), NoValue);
  }
}

TEST(RingTokens, too_many_are_halved_for_everybody) {
  const auto half = static_cast<std::uint32_t>(ring::Tokens::kMax / 2);
  const ring::Tokens tokens({{"a", half, {}}, {"b", half + 2, {}}, {"c", 1, {}}}, 0);
  EXPECT_EQ(tokens.size(), half + 2u);
}

}  // namespace
}  // namespace hearsay
