// Signs and exchanges the records of identities, without any node.
#pragma once

#include <gtest/gtest.h>

#include "base/base64.h"
#include "membership/trust/changes.h"
#include "sim/driver/toy_identity.h"

namespace hearsay::records_test {

using namespace trust;
using trust::Refusal;
using Kind = Record::Kind;

// A key is named by a number. 1 is the first owner, and 2 and 3 are admitters.
struct TrustRecords : testing::Test {
  using Key = unsigned;

  IdentityKey secret(Key key) const {
    return {static_cast<std::uint8_t>(key), static_cast<std::uint8_t>(key >> 8)};
  }
  IdentityKey signing(Key key) const { return crypto.signing_key(secret(key)); }
  KeyId id(Key key) const { return wire::key_id(signing(key)); }
  std::string text(Key key) const { return base::to_base64(signing(key)); }
  static std::string name(Key key) { return "m" + std::to_string(key); }

  Records empty() const {
    Bytes root = to_bytes(signing(2));
    base::ByteWriter(root).raw(signing(1));
    return Records(crypto, root);
  }
  Records founded() {
    Records records = empty();
    issue(records, 1, {.subject = {signing(2)}, .name = name(2), .admits = true});
    issue(records, 2, {.kind = Kind::requirement});
    issue(records, 2,
          {.kind = Kind::invitation,
           .subject = {signing(kInvitation)},
           .name = "*",
           .number = ++number,
           .terms = {1000}});
    admit(records, 2, 3);
    issue(records, 1, record_for(records, Certify{name(3), {}, true, {text(1)}}).value());
    for (const Key member : {10u, 11u}) admit(records, 2, member);
    return records;
  }
  Records copy_of(const Records& other) const {
    Records records = empty();
    records.load(other.all_passed_on());
    return records;
  }

  Bytes signed_bytes(const Records& records, Key issuer, Record record) const {
    record.issuer = signing(issuer);
    Bytes bytes = wire::unsigned_bytes(record);
    const Signature signature = crypto.sign(secret(issuer), text_for(Purpose::record, records.cluster(), bytes));
    base::ByteWriter(bytes).raw(signature);
    return bytes;
  }
  Bytes issue(Records& records, Key issuer, const Record& record) const {
    const Bytes bytes = signed_bytes(records, issuer, record);
    const auto added = records.add(bytes, Source::stranger);
    EXPECT_TRUE(added) << name_of(added.error());
    return bytes;
  }
  Bytes admit(Records& records, Key admitter, Key member) {
    return issue(
        records, admitter,
        {.subject = {signing(member)}, .name = name(member), .invitation = id(kInvitation), .number = ++number});
  }
  Bytes revoke(Records& records, Key issuer, Key member, bool is_stolen = false) const {
    return issue(records, issuer, record_for(records, Revoke{name(member), {}, is_stolen}).value());
  }
  Bytes give_role(Records& records, Key issuer, Key member, std::vector<std::string> write) const {
    return issue(records, issuer, record_for(records, Certify{name(member), {"role", std::move(write)}}).value());
  }
  void change_owner(Records& records, Key issuer, ChangeOwner::Action action, Key owner) const {
    issue(records, issuer, record_for(records, ChangeOwner{action, text(owner), {text(issuer)}}).value());
  }
  void retire(Records& records, Key issuer, const std::set<KeyId>& subjects) const {
    for (const Record& retirement : retirements_for(records, subjects)) issue(records, issuer, retirement);
    records.drop_obsolete(0);
  }
  static void pull(Records& into, const Records& from) {
    for (const ByteView record : from.since(into.some_digests())) into.add(record, Source::member);
    if (into.has_obsolete()) into.drop_obsolete(0);
  }
  static void meet(Records& first, Records& second) {
    pull(first, second);
    pull(second, first);
    EXPECT_EQ(first.digest(), second.digest());
  }
  bool is_valid(const Records& records, Key member) const { return records.certificate(id(member)) != nullptr; }
  static std::string summary(const Records& records) {
    std::string text;
    for (const auto& [key, holder] : records.holders()) {
      if (!holder.is_valid()) continue;
      text += " " + holder.certificate.name + (holder.certificate.admits ? "!" : "");
      for (const std::string& permission : holder.certificate.role.write) text += "," + permission;
    }
    return text;
  }

  static constexpr Key kInvitation = 9;
  sim::ToyIdentity crypto;
  std::uint64_t number = 0;
  Records here = founded();
  Records there = copy_of(here);
};

}  // namespace hearsay::records_test
