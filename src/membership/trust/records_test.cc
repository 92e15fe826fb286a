#include "membership/trust/records.h"

#include "support/records_fixture.h"

namespace hearsay::records_test {

TEST_F(TrustRecords, forgeries_are_refused_with_their_reasons) {
  const auto refusal = [&](const Bytes& bytes) { return here.add(bytes, Source::member).error(); };
  const Record newcomer{.subject = {signing(12)}, .name = "new"};
  Bytes damaged = signed_bytes(here, 2, newcomer);
  damaged.back() ^= 1;
  EXPECT_EQ(refusal(damaged), Refusal::bad_signature);
  EXPECT_EQ(refusal(signed_bytes(here, 10, newcomer)), Refusal::unknown_issuer);
  EXPECT_EQ(refusal(signed_bytes(here, 2, {.kind = Kind::owner_added, .subject = {signing(12)}})),
            Refusal::needs_owner);
  EXPECT_EQ(refusal(signed_bytes(here, 2, {.kind = Kind::revocation, .subject = {signing(1)}})),
            Refusal::subject_is_owner);
  Record twin{.subject = {signing(10)}, .name = "twin"};
  twin.subject.signing.back() ^= 1;
  EXPECT_EQ(refusal(signed_bytes(here, 2, twin)), Refusal::id_is_taken);
  EXPECT_EQ(refusal(here.log().begin()->second.bytes), Refusal::known);
  EXPECT_EQ(refusal(Bytes(100, 9)), Refusal::malformed);
  EXPECT_EQ(here.digest(), there.digest());
}

TEST_F(TrustRecords, what_an_admitter_has_restricted_outlasts_its_revocation_elsewhere) {
  revoke(here, 2, 10);
  give_role(here, 2, 11, {"kv:a"});
  admit(here, 2, 12);
  revoke(there, 3, 2);
  meet(here, there);
  for (const Records* records : {&here, &there}) EXPECT_EQ(summary(*records), " m11,kv:a m3!,*");
  EXPECT_EQ(summary(copy_of(there)), summary(there));
}

TEST_F(TrustRecords, a_revoked_admitter_needs_a_witness_and_a_stolen_one_has_none) {
  const Bytes late = revoke(here, 2, 10);
  revoke(there, 3, 2);
  EXPECT_EQ(there.add(late, Source::stranger).error(), Refusal::issuer_revoked);
  revoke(there, 3, 2, true);
  EXPECT_EQ(there.add(late, Source::member).error(), Refusal::issuer_stolen);
  meet(here, there);
  EXPECT_TRUE(is_valid(there, 10));
  EXPECT_FALSE(is_valid(here, 10)) << "a member never takes back a revocation that it has applied";
}

TEST_F(TrustRecords, a_cancelled_invitation_admits_nobody_whom_its_canceller_did_not_know) {
  issue(here, 2, cancellation_for(here, here.invitation(id(kInvitation))->record));
  admit(there, 3, 12);
  meet(here, there);
  EXPECT_FALSE(is_valid(there, 12));
  EXPECT_TRUE(is_valid(there, 11));
}

TEST_F(TrustRecords, an_owner_is_replaced) {
  change_owner(here, 1, ChangeOwner::Action::add, 5);
  change_owner(here, 5, ChangeOwner::Action::remove, 1);
  issue(here, 5, record_for(here, Certify{name(10), {}, true, {text(5)}}).value());
  // Meanwhile, its thief.
  change_owner(there, 1, ChangeOwner::Action::add, 6);
  issue(there, 6, record_for(there, Certify{name(11), {}, true, {text(6)}}).value());
  meet(here, there);
  EXPECT_EQ(there.owners(), std::vector{signing(5)});
  EXPECT_EQ(summary(there), " m11,* m10!,* m3!,* m2!,*");

  Records stranger = empty();
  for (const ByteView record : here.with_proofs(*here.holder(id(10))->best, 64))
    stranger.add(record, Source::stranger);
  EXPECT_TRUE(stranger.certificate(id(10))->admits);
}

TEST_F(TrustRecords, a_retired_member_does_not_return_when_its_revocation_is_dropped) {
  const Bytes certificate = admit(here, 2, 12);
  meet(here, there);
  const Bytes wider = give_role(there, 3, 12, {"*"});
  revoke(here, 2, 12);
  retire(here, 2, {id(12)});
  EXPECT_EQ(here.holder(id(12)), nullptr);
  EXPECT_TRUE(here.revocations_of(id(12)).empty());
  EXPECT_EQ(here.add(certificate, Source::member).error(), Refusal::retired);
  EXPECT_EQ(here.add(wider, Source::member).error(), Refusal::lacks_basis);
  meet(here, there);
  EXPECT_EQ(there.holder(id(12)), nullptr);
  EXPECT_EQ(there.uses_of(id(kInvitation)), 4u);
}

TEST_F(TrustRecords, concurrent_retirements_add_up) {
  retire(here, 2, {id(10)});
  retire(there, 3, {id(11)});
  meet(here, there);
  EXPECT_EQ(summary(here), " m3!,* m2!,*");
  EXPECT_EQ(summary(there), summary(here));
}

TEST_F(TrustRecords, thousands_of_members_leave_nothing_behind) {
  std::set<KeyId> gone;
  const std::size_t bytes = here.bytes();
  for (Key member = 100; member < 3100; ++member) {
    admit(here, 2 + member % 2, member);
    gone.insert(id(member));
    if (gone.size() == 500) retire(here, 2, std::exchange(gone, {}));
    here.clear_changes();
  }
  EXPECT_LT(here.bytes(), bytes + 1000);
  EXPECT_EQ(here.uses_of(id(kInvitation)), 3003u);
  meet(here, there);
  EXPECT_EQ(there.uses_of(id(kInvitation)), 3003u);
}

TEST_F(TrustRecords, the_old_release_gets_only_what_it_can_read) {
  change_owner(here, 1, ChangeOwner::Action::add, 5);
  revoke(here, 5, 10);
  const Bytes readable = revoke(here, 2, 11);
  const auto records = here.since({});
  EXPECT_EQ(records.size(), here.log().size() - 3);
  EXPECT_TRUE(same_bytes(records.back(), readable));
}

// Three members change the records at random, and meet now and then.
TEST_F(TrustRecords, all_histories_converge_and_no_revocation_is_undone) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    Records views[] = {copy_of(here), copy_of(here), copy_of(here)};
    std::set<Key> revoked;
    Key next = 12;
    for (int step = 0; step < 25; ++step) {
      const std::size_t place = rng.bounded(3);
      Records& view = views[place];
      const Key issuer = 1 + static_cast<Key>(place);  // each signs in one place only
      const Key member =
          rng.chance(0.1) ? 2 + static_cast<Key>(rng.bounded(2)) : 10 + static_cast<Key>(rng.bounded(next - 10));
      const Record* own = view.certificate(id(issuer));
      const bool can_sign = issuer == 1 || (own != nullptr && own->admits);
      const double draw = rng.unit();
      if (!can_sign || draw < 0.3) {
        pull(view, views[rng.bounded(3)]);
      } else if (draw < 0.5) {
        if (issuer != 1 && view.revocations_of(id(kInvitation)).empty()) admit(view, issuer, next++);
      } else if (draw < 0.53) {
        view.add(signed_bytes(view, issuer, cancellation_for(view, view.invitation(id(kInvitation))->record)),
                 Source::stranger);
      } else if (member == issuer || !is_valid(view, member)) {
        continue;
      } else if (draw < 0.68) {
        revoke(view, issuer, member);
        revoked.insert(member);
      } else if (member >= 10 && draw < 0.9) {
        give_role(view, issuer, member, {rng.chance(0.5) ? "kv:*" : "kv:a", rng.chance(0.5) ? "agent" : "event:a"});
      } else if (member >= 10) {
        retire(view, issuer, {id(member)});
        revoked.insert(member);
      }
    }
    for (int round = 0; round < 3; ++round) {
      for (std::size_t place = 0; place < 3; ++place) pull(views[place], views[(place + 1) % 3]);
    }
    for (const Records& view : views) {
      ASSERT_EQ(view.digest(), views[0].digest());
      ASSERT_EQ(summary(view), summary(views[0]));
      ASSERT_EQ(summary(copy_of(view)), summary(view));
      for (const Key member : revoked) ASSERT_FALSE(is_valid(view, member)) << member;
    }
  }
}

}  // namespace hearsay::records_test
