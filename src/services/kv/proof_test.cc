// The proofs of entries: what they cover, and whose count.
#include "services/kv/proof.h"

#include <gtest/gtest.h>

#include <functional>

#include "services/kv/authors.h"
#include "support/records_fixture.h"

namespace hearsay::kv_proof_test {

using namespace services::kv;
using trust::Right;
using wire::KvRecord;

struct KvProofs : records_test::TrustRecords {
  // Every third entry is a deletion, and every third one expires.
  void sign(std::size_t count, bool is_partial = false) {
    keys.clear();
    write.clear();
    for (std::size_t i = 0; i < count; ++i) keys.push_back("key" + std::to_string(i));
    for (std::size_t i = 0; i < count; ++i) {
      write.push_back({keys[i], i % 3 == 2 ? "" : "value", i % 3 == 2, count > 1, i % 3 == 1 ? 99u : 0u, "n1", 7,
                       50, is_partial});
    }
    const WriteToSign unsigned_write(crypto, write, 40);
    signed_text = unsigned_write.text();
    proofs = unsigned_write.proofs(Bytes(wire::kProofBytes, 1));
    for (std::size_t i = 0; i < count; ++i) write[i].proof = proofs[i];
  }
  bool fits(const KvRecord& record) const {
    const auto proof = wire::decode_kv_proof(record.proof);
    return proof && signed_text_of(crypto, record, *proof) == signed_text;
  }

  std::vector<std::string> keys, proofs;
  std::vector<KvRecord> write;
  Bytes signed_text;
};

TEST_F(KvProofs, each_entry_of_a_write_is_proven_alone) {
  for (const std::size_t count : {1u, 2u, 3u, 4u, 5u, 6u, 7u, 8u, 9u, 33u, 1023u, 2048u}) {
    sign(count);
    for (const KvRecord& record : write) ASSERT_TRUE(fits(record)) << count << " " << record.key;
    EXPECT_EQ(before_if_whole(write), 40u);
    if (count > 1) {
      EXPECT_EQ(before_if_whole(Records(write).subspan(1)), std::nullopt);
    }
  }
}

TEST_F(KvProofs, no_field_of_an_entry_can_be_changed) {
  sign(5);
  const std::vector<std::function<void(KvRecord&)>> changes{[](KvRecord& record) { record.key = "other"; },
                                                            [](KvRecord& record) { record.value = "other"; },
                                                            [](KvRecord& record) { record.deleted = true; },
                                                            [](KvRecord& record) { record.together = false; },
                                                            [](KvRecord& record) { record.ends_ms = 98; },
                                                            [](KvRecord& record) { record.writer = "n2"; },
                                                            [](KvRecord& record) { ++record.life; },
                                                            [](KvRecord& record) { ++record.time; },
                                                            [&](KvRecord& record) { record.proof = proofs[3]; }};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    KvRecord record = write[0];
    changes[i](record);
    EXPECT_FALSE(fits(record)) << i;
  }
}

TEST_F(KvProofs, no_bit_of_a_proof_can_be_changed) {
  sign(5);
  constexpr std::size_t kSignerEnds = 1 + wire::kProofBytes;  // the signature is verified by the caller
  for (std::size_t at = kSignerEnds; at < proofs[1].size(); ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      std::string proof = proofs[1];
      proof[at] = static_cast<char>(proof[at] ^ 1 << bit);
      KvRecord record = write[1];
      record.proof = proof;
      ASSERT_FALSE(fits(record)) << at << " " << bit;
    }
  }
  for (std::size_t size = 0; size < proofs[1].size(); ++size) {
    KvRecord record = write[1];
    record.proof = record.proof.substr(0, size);
    ASSERT_FALSE(fits(record)) << size;
  }
}

TEST_F(KvProofs, the_proof_of_a_value_also_proves_its_expiry) {
  sign(3);
  KvRecord expired = write[1];
  expired.deleted = true;
  expired.value = {};
  expired.ends_ms = 0;
  EXPECT_TRUE(fits(expired));
}

TEST_F(KvProofs, a_signed_part_does_not_pass_for_the_whole_write) {
  sign(2, true);
  EXPECT_TRUE(fits(write[0]) && fits(write[1]));
  EXPECT_EQ(before_if_whole(write), std::nullopt);
}

TEST(KvProofRules, each_refusal_has_its_reason) {
  const std::pair<ProofFacts, std::optional<ProofRefusal>> table[] = {
      {{.right = Right::present, .signer_is_writer = true}, std::nullopt},
      {{.right = Right::present, .signer_is_writer = true, .signer_is_sender = true}, std::nullopt},
      {{.right = Right::present, .is_countersigned = true}, std::nullopt},
      {{.right = Right::former, .signer_is_writer = true}, std::nullopt},
      {{.right = Right::former, .is_countersigned = true}, std::nullopt},
      {{.right = Right::present}, ProofRefusal::wrong_name},
      {{.right = Right::none, .signer_is_writer = true}, ProofRefusal::not_permitted},
      {{.right = Right::none, .is_countersigned = true}, ProofRefusal::not_permitted},
      {{.right = Right::former, .signer_is_writer = true, .signer_is_sender = true}, ProofRefusal::lacks_witness},
      {{.right = Right::former, .is_countersigned = true, .signer_is_sender = true}, ProofRefusal::lacks_witness},
      {{.right = Right::present, .signer_is_writer = true, .has_expired_early = true},
       ProofRefusal::has_expired_early}};
  for (std::size_t row = 0; row < std::size(table); ++row)
    EXPECT_EQ(refusal_of(table[row].first), table[row].second) << row;
}

}  // namespace hearsay::kv_proof_test
