#include "membership/trust/rules.h"

#include <gtest/gtest.h>

#include <deque>

namespace hearsay::rules_test {

using namespace trust;
using trust::Refusal;
using Kind = Record::Kind;

const Record kFirstCertificate{};
const Record kOtherRole{.serial = 1};
const Record kAppointment{.admits = true, .serial = 1};
const Record kRevocation{.kind = Kind::revocation};
const Record kRequirement{.kind = Kind::requirement};
const Record kInvitation{.kind = Kind::invitation};
const Record kNewOwner{.kind = Kind::owner_added};

constexpr Circumstances kByAdmitter{Authority::admitter};
constexpr Circumstances kByOwner{Authority::owner};
constexpr Circumstances kByRevoked{.issuer = Authority::admitter, .is_kept = false};
constexpr Circumstances kByStolen{.issuer = Authority::admitter, .is_kept = false, .is_kept_after_theft = false};
constexpr Circumstances kByContested{Authority::admitter, Effect::restricts};

TEST(TrustRules, each_refusal_has_its_reason) {
  constexpr std::optional<Refusal> kAccepted;
  const struct {
    const Record& record;
    Circumstances circumstances;
    Effect effect;
    std::optional<Refusal> from_member;
    std::optional<Refusal> from_stranger;
  } kCases[] = {
      {kFirstCertificate, kByAdmitter, Effect::full, kAccepted, kAccepted},
      {kAppointment, kByOwner, Effect::full, kAccepted, kAccepted},
      {kAppointment, kByAdmitter, Effect::full, Refusal::needs_owner, Refusal::needs_owner},
      {kNewOwner, kByAdmitter, Effect::full, Refusal::needs_owner, Refusal::needs_owner},
      {kRevocation, {}, Effect::full, Refusal::unknown_issuer, Refusal::unknown_issuer},
      {kFirstCertificate, kByRevoked, Effect::none, Refusal::issuer_revoked, Refusal::issuer_revoked},
      {kRevocation, kByRevoked, Effect::restricts, kAccepted, Refusal::issuer_revoked},
      {kOtherRole, kByRevoked, Effect::restricts, kAccepted, Refusal::issuer_revoked},
      {kInvitation, kByRevoked, Effect::restricts, kAccepted, Refusal::issuer_revoked},
      {kRevocation, kByStolen, Effect::restricts_here, Refusal::issuer_stolen, Refusal::issuer_stolen},
      {kRequirement, kByStolen, Effect::full, kAccepted, kAccepted},
      {kFirstCertificate, kByContested, Effect::restricts, kAccepted, Refusal::issuer_revoked},
      {kFirstCertificate,
       {.issuer = Authority::admitter, .is_cancelled = true},
       Effect::none,
       Refusal::cancelled,
       Refusal::cancelled},
      {kFirstCertificate,
       {.issuer = Authority::admitter, .is_retired = true},
       Effect::none,
       Refusal::retired,
       Refusal::retired},
      {kOtherRole,
       {.issuer = Authority::owner, .lacks_basis = true},
       Effect::none,
       Refusal::lacks_basis,
       Refusal::lacks_basis},
  };
  for (const auto& row : kCases) {
    SCOPED_TRACE(&row - kCases);
    EXPECT_EQ(effect_of(row.record, row.circumstances), row.effect);
    EXPECT_EQ(refusal_of(row.record, row.circumstances, Source::member), row.from_member);
    EXPECT_EQ(refusal_of(row.record, row.circumstances, Source::stranger), row.from_stranger);
  }
}

// The certificates of one key. Each role is one letter for each permission.
struct Certificates : testing::Test {
  const Entry& add(std::string_view letters, std::uint64_t serial, const Entries& replaces,
                   Effect effect = Effect::full) {
    Record record{
        .role = {"role", {}}, .admits = letters == "*", .serial = serial, .number = serial == 0 ? 1u : 0u};
    for (const char letter : letters)
      record.role.write.push_back(letter == '*' ? "*" : std::string("kv:") + letter);
    for (const Entry* entry : replaces) record.replaces.push_back(entry->hash);
    all.push_back(&storage.emplace_back(Entry{record, {}, {static_cast<std::uint8_t>(all.size() + 1)}, effect}));
    return storage.back();
  }
  std::string allowed() const {
    std::string letters;
    for (const std::string& permission : common_role(current_certificates(all)).write) letters += permission.back();
    return letters;
  }
  std::deque<Entry> storage;
  Entries all;
};

TEST_F(Certificates, a_change_lifts_only_the_restrictions_that_its_issuer_knew) {
  const Entry& first = add("abc", 0, {});
  const Entry& narrow = add("a", 1, {&first});
  const Entry& unaware = add("abcd", 1, {&first});
  const Entry& still_unaware = add("abcde", 2, {&unaware});
  EXPECT_EQ(allowed(), "a");
  add("bd", 3, {&narrow, &still_unaware});
  EXPECT_EQ(allowed(), "bd");
}

TEST_F(Certificates, that_of_a_revoked_admitter_narrows_but_never_widens) {
  const Entry& first = add("ab", 0, {});
  const Entry& late = add("bc", 1, {&first}, Effect::restricts);
  EXPECT_EQ(allowed(), "b");
  add("cd", 2, {&late});
  EXPECT_EQ(allowed(), "cd");
}

TEST_F(Certificates, a_concurrent_narrowing_suspends_an_appointment) {
  const Entry& first = add("ab", 0, {});
  const Entry& appointment = add("*", 1, {&first});
  EXPECT_EQ(appointment_of(all), Effect::full);
  const Entry& narrow = add("a", 1, {&first});
  EXPECT_EQ(appointment_of(all), Effect::restricts);
  EXPECT_EQ(allowed(), "a");
  add("*", 2, {&appointment, &narrow});
  EXPECT_EQ(appointment_of(all), Effect::full);
}

TEST_F(Certificates, those_of_the_first_format_keep_their_meaning) {
  add("ab", 1, {});
  add("c", 2, {});
  EXPECT_EQ(common_role(current_certificates(all)).write, (std::vector<std::string>{"kv:c", "rollout:*", "agent"}));
  add("*", 2, {});
  add("a", 3, {});
  EXPECT_EQ(appointment_of(all), Effect::full);
  EXPECT_EQ(allowed(), "*");
}

}  // namespace hearsay::rules_test
