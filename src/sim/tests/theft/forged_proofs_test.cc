// What a limited member can make of the proofs that it holds, when it lies in a comparison.
#include <gtest/gtest.h>

#include <deque>

#include "services/kv/authors.h"
#include "services/kv/proof.h"
#include "sim/forgery/thief.h"
#include "sim/tests/theft/identity_cluster.h"
#include "support/component_fixture.h"

namespace hearsay::forged_proofs_test {

using namespace std::chrono_literals;
using namespace services::kv;
using sim::Place;
using Write = std::vector<wire::KvRecord>;

constexpr Place kHonest = 0, kLiar = 1;
constexpr std::uint64_t kNowMs = 1'000'000;

struct Surroundings : tests::ComponentFixture {
  using ComponentFixture::context;
  void TestBody() override {}
};

// n0 may write every key, and n1 only "own". A third party with n0's records gets messages from n1.
class ForgedProofs : public sim::IdentityCluster {
 protected:
  void SetUp() override {
    found();
    add(ask(kHonest, Invite{"n1", {"own", {"kv:own"}}}).text);
    cluster.run_for(10s);
    for (const Place place : {kHonest, kLiar}) members.emplace_back(crypto, aead, nonces, *files[place]);
  }

  Write signed_by(Place signer, const std::vector<std::string_view>& keys, std::uint64_t counter = 0,
                  std::uint64_t ends_ms = 0, bool is_countersigned = false) {
    Write write;
    for (const std::string_view key : keys)
      write.push_back({key, "value", false, keys.size() > 1, ends_ms, "n0", 1, (kNowMs << 16) + counter});
    proofs.push_back(WriteToSign(crypto, write, 0, is_countersigned).sign(members[signer].keys));
    for (std::size_t i = 0; i < write.size(); ++i) write[i].proof = proofs.back()[i];
    return write;
  }
  // Returns the number of entries that are accepted.
  std::size_t offer(Write records) {
    component::Context context = surroundings.context();
    context.keys = &members[kHonest].keys;
    component::Origin origin;
    origin.sender = context.keys->records.certificate(members[kLiar].keys.own_id());
    sift(context, origin, store, kNowMs, records);
    std::vector<std::string> changed;
    take_all(store, records, kNowMs, UINT64_MAX, changed);
    return records.size();
  }

  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  std::deque<sim::Thief> members;
  std::deque<std::vector<std::string>> proofs;
  Surroundings surroundings;
  Store store{KvConfig{}};
};

TEST_P(ForgedProofs, it_cannot_change_a_write_or_sign_for_another) {
  Write changed = signed_by(kHonest, {"a", "b"});
  changed[1].value = "forged";
  EXPECT_EQ(offer(changed), 0u);
  Write bare = signed_by(kHonest, {"a"});
  bare[0].proof = {};
  EXPECT_EQ(offer(bare), 0u);
  EXPECT_EQ(offer(signed_by(kLiar, {"own"})), 0u);
  EXPECT_EQ(offer(signed_by(kLiar, {"own"}, 0, 0, true)), 0u);
  EXPECT_EQ(offer(signed_by(kHonest, {"a", "b"})), 2u);
}

TEST_P(ForgedProofs, it_cannot_end_a_value_before_its_time) {
  Write early = signed_by(kHonest, {"a"}, 0, kNowMs + 60'000);
  Write due = signed_by(kHonest, {"b"}, 1, kNowMs);
  early[0].deleted = due[0].deleted = true;
  EXPECT_EQ(offer(early), 0u);
  EXPECT_EQ(offer(due), 1u);
}

TEST_P(ForgedProofs, an_entry_that_it_keeps_back_never_counts_as_deleted) {
  const Write both = signed_by(kHonest, {"a", "b"});
  ASSERT_EQ(offer({both[0]}), 1u);
  Write later{both[0]};
  later[0].together = false;
  ++later[0].time;
  later[0].writer = "n2";
  std::vector<std::string> changed;
  ASSERT_EQ(store.take(later, {}, kNowMs, changed), Store::Taken::news);
  ASSERT_EQ(offer({both[0]}), 1u);
  EXPECT_FALSE(store.knows("n0", 1, both[0].time));
  offer(both);
  EXPECT_NE(store.find("b"), nullptr);
}

TEST_P(ForgedProofs, one_message_takes_a_bounded_number_of_verifications) {
  Write many;
  for (std::uint64_t counter = 0; counter < 2000; ++counter) many.push_back(signed_by(kHonest, {"a"}, counter)[0]);
  crypto.verified = 0;
  EXPECT_EQ(offer(many), 512u);
  EXPECT_EQ(crypto.verified, 512u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, ForgedProofs, testing::Values(1));

}  // namespace hearsay::forged_proofs_test
