#include "membership/trust/transport.h"

#include <gtest/gtest.h>

#include "membership/trust/keys.h"
#include "sim/driver/toy_identity.h"
#include "sim/driver/toy_seal.h"

namespace hearsay::transport_test {

using namespace std::chrono_literals;
using trust::Keys;
using wire::Binding;
using Kind = wire::Seal::Kind;
using Facts = trust::Transport::Facts;

// Stands for release 0.4.
struct WithoutSessions final : sim::ToyIdentity {
  bool has_sessions() const override { return false; }
};

class PairTransport : public testing::Test {
 protected:
  // One run of a member, with what it announces.
  struct Process {
    std::unique_ptr<Keys> keys;
    Bytes meta;

    trust::Transport* operator->() const { return &keys->transport; }
    wire::KeyId id() const { return keys->own_id(); }
    Facts facts() const { return {meta, true, true}; }
    void announce() { meta = keys->signed_meta({}, as_bytes("\xff\x80")); }
  };

  Process start(std::uint8_t number, const IdentityCrypto& its_crypto) {
    Process process{std::make_unique<Keys>(its_crypto, aead, nonces), {}};
    Keys& keys = *process.keys;
    keys.set_own({sim::kToyOwner, {}});
    Bytes root(sizeof(IdentityKey));
    base::ByteWriter(root).raw(keys.own().signing);
    keys.set_root(root);
    for (std::uint8_t member = 2; member <= 4; ++member)
      keys.issue({.subject = {crypto.signing_key({member}), crypto.exchange_key({member})},
                  .name = std::to_string(member)});
    keys.set_own({{number}, {number}});
    process.announce();
    return process;
  }
  Process start(std::uint8_t number) { return start(number, crypto); }

  static Bytes sealed(const Process& from, const Process& to, const Facts& facts) {
    Bytes frame;
    const wire::Seal seal = from->seal_for(to.id(), facts);
    EXPECT_TRUE(seal.is_for_pair() && from->seal(seal, as_bytes("text"), frame));
    return frame;
  }
  static Bytes sealed(const Process& from, const Process& to) { return sealed(from, to, to.facts()); }
  static std::string opened(const Process& by, ByteView frame, Binding binding = Binding::datagram) {
    Bytes plain;
    const auto sealer = by->open(frame, binding, plain);
    return sealer ? std::string(as_text(plain)) : wire::name_of(sealer.error());
  }
  static void refuse(const Process& by, const Process& to) { to->on_refusal(by->take_refusal().value()); }

  sim::ToyIdentity crypto;
  sim::ToyAead aead;
  sim::SeededNonces nonces{base::Rng(1)};
  Process a = start(2);
  Process b = start(3);
};

TEST_F(PairTransport, the_first_frame_needs_no_answer_and_its_session_serves_both) {
  const Bytes lost = sealed(a, b);
  const Bytes first = sealed(a, b);
  EXPECT_EQ(first.size(), 4 + wire::kPairSealBytesMax);
  EXPECT_EQ(opened(b, first), "text");
  EXPECT_EQ(opened(b, lost), "text");
  const Bytes answer = sealed(b, a);
  EXPECT_LT(answer.size(), first.size());
  EXPECT_EQ(opened(a, answer), "text");
  EXPECT_EQ(sealed(a, b).size(), answer.size());
}

TEST_F(PairTransport, a_frame_opens_once_at_its_receiver_and_for_its_purpose) {
  const Bytes frame = sealed(a, b);
  EXPECT_EQ(opened(a, frame), "not_opened");
  EXPECT_EQ(opened(start(4), frame), "not_opened");
  EXPECT_EQ(opened(b, frame, Binding::request), "not_opened");
  for (std::size_t place = 0; place < frame.size(); ++place) {
    Bytes changed = frame;
    changed[place] ^= 2;
    EXPECT_EQ(opened(b, changed), "not_opened") << place;
  }
  EXPECT_EQ(opened(b, frame), "text");
  EXPECT_EQ(opened(b, frame), "replayed");
}

TEST_F(PairTransport, a_session_that_was_pushed_out_does_not_begin_again) {
  const Bytes recorded = sealed(a, b);
  ASSERT_EQ(opened(b, recorded), "text");
  for (std::size_t run = 0; run < trust::Sessions::kSessionsMax; ++run)
    ASSERT_EQ(opened(b, sealed(start(2), b)), "text");
  EXPECT_EQ(opened(b, recorded), "not_opened");
}

TEST_F(PairTransport, neither_a_stolen_disk_nor_tomorrows_memory_opens_a_recording) {
  const Bytes there = sealed(a, b);
  const Bytes never_arrived = sealed(start(4), b);
  ASSERT_EQ(opened(b, there), "text");
  const Bytes back = sealed(b, a);
  EXPECT_EQ(opened(start(3), there), "not_opened");
  EXPECT_EQ(opened(start(2), back), "not_opened");
  for (Time now{}; now < Time(25h); now += 1min) {
    a->on_time(now);
    b->on_time(now);
  }
  EXPECT_EQ(opened(a, back), "not_opened");
  EXPECT_EQ(opened(b, there), "not_opened");
  EXPECT_EQ(opened(b, never_arrived), "not_opened");
}

TEST_F(PairTransport, nothing_is_lost_when_a_link_key_is_replaced) {
  a->on_time(Time(23h));
  EXPECT_TRUE(b->on_time(Time(24h)));
  EXPECT_EQ(opened(b, sealed(a, b)), "text");
  b.announce();
  EXPECT_EQ(opened(b, sealed(a, b)), "text");
}

TEST_F(PairTransport, after_a_restart_new_facts_or_a_refusal_bring_the_link_key) {
  ASSERT_EQ(opened(b, sealed(a, b)), "text");
  b = start(3);
  EXPECT_EQ(opened(b, sealed(a, b)), "text");
  const Process again = start(3);
  EXPECT_EQ(opened(again, sealed(a, b)), "not_opened");
  refuse(again, a);
  EXPECT_EQ(opened(again, sealed(a, b)), "text");
}

TEST_F(PairTransport, a_refusal_cannot_bring_a_forged_link_key) {
  const auto session = wire::decode_pair_frame(sealed(a, b))->head.session;
  Bytes forged = to_bytes(b->proven_link_key());
  forged[5] ^= 1;
  a->on_refusal({session, 0, forged});
  EXPECT_EQ(opened(b, sealed(a, b)), "text");
}

TEST_F(PairTransport, a_recorded_refusal_does_not_cut_off_a_member_that_has_gone_back) {
  const WithoutSessions old_crypto;
  const Process old = start(3, old_crypto);
  Bytes plain;
  const wire::Sealer sealer = b->open(sealed(a, old), Binding::datagram, plain).value();
  ASSERT_FALSE(b->accepts(sealer, a.facts(), Binding::datagram));
  const wire::SessionRefusal recorded = b->take_refusal().value();
  a->on_refusal(recorded);
  ASSERT_EQ(a->seal_for(old.id(), old.facts()).kind, Kind::session);

  a->sessions.start_over(old.id(), std::nullopt);
  a->on_refusal(recorded);
  EXPECT_EQ(opened(old, sealed(a, old)), "text");
}

TEST_F(PairTransport, a_resumed_snapshot_repeats_no_nonce_and_finds_its_way_back) {
  nonces = sim::SeededNonces(base::Rng(7));
  const Process original = start(2);
  const Bytes first = sealed(original, b);
  nonces = sim::SeededNonces(base::Rng(7));
  const Process resumed = start(2);
  ASSERT_EQ(sealed(resumed, b), first);
  const Bytes second = sealed(original, b);
  for (const Bytes& frame : {first, second, sealed(original, b)}) ASSERT_EQ(opened(b, frame), "text");

  const Bytes repeated = sealed(resumed, b);
  EXPECT_FALSE(same_bytes(wire::decode_pair_frame(repeated)->nonce, wire::decode_pair_frame(second)->nonce));
  EXPECT_EQ(opened(b, repeated), "replayed");
  refuse(b, resumed);
  EXPECT_EQ(opened(b, sealed(resumed, b)), "text");
}

TEST_F(PairTransport, forged_starts_cost_little_and_do_not_close_streams) {
  Bytes forged = sealed(a, b);
  forged.back() ^= 1;
  for (unsigned time = 0; time < trust::Sessions::kFailedStartsPerSecond; ++time) opened(b, forged);
  EXPECT_EQ(opened(b, sealed(a, b)), "not_opened");
  Bytes request;
  ASSERT_TRUE(a->seal({Kind::session, b.id(), 0, Binding::request}, as_bytes("text"), request));
  EXPECT_EQ(opened(b, request, Binding::request), "text");
  EXPECT_EQ(opened(b, sealed(a, b)), "text");
}

TEST_F(PairTransport, the_permanent_key_is_only_for_members_without_a_link_key) {
  const WithoutSessions old_crypto;
  const Process old = start(3, old_crypto);
  EXPECT_EQ(opened(old, sealed(a, old)), "text");
  const Bytes recorded = sealed(old, a);
  Bytes plain;
  const wire::Sealer sealer = a->open(recorded, Binding::datagram, plain).value();
  EXPECT_TRUE(a->accepts(sealer, old.facts(), Binding::datagram));

  // It is upgraded.
  EXPECT_FALSE(a->accepts(sealer, b.facts(), Binding::datagram));
  EXPECT_FALSE(a->accepts(sealer, b.facts(), Binding::request));
  EXPECT_FALSE(a->seal_after_hello(b.id(), b.facts(), {}).is_for_pair());
  // It stops, and may join with release 0.4 again.
  EXPECT_FALSE(a->accepts(sealer, {b.meta, true, false}, Binding::datagram));
  EXPECT_TRUE(a->accepts(sealer, {b.meta, true, false}, Binding::request));

  EXPECT_FALSE(start(2)->seal_for(b.id(), {}).is_for_pair()) << "only a hello can tell what an unknown peer runs";
  a->requires_sessions = true;
  EXPECT_EQ(opened(a, recorded), "not_opened");
  EXPECT_FALSE(a->seal_for(old.id(), old.facts()).is_for_pair());
  EXPECT_FALSE(a->seal_after_hello(old.id(), {}, {}).is_for_pair());
}

}  // namespace hearsay::transport_test
