#include "wire/crash.h"

#include <gtest/gtest.h>

#include "support/encoded.h"
#include "wire/memberlist.h"

namespace hearsay::wire {
namespace {

using tests::encoded;

// Without kHearsayUserType and HearsayType.
template <class Message>
Bytes in_datagram(const Message& message, HearsayType type) {
  const Bytes bytes = encoded(message);
  EXPECT_EQ(bytes[1], kHearsayUserType);
  EXPECT_EQ(bytes[2], static_cast<std::uint8_t>(type));
  return Bytes(bytes.begin() + 3, bytes.end());
}
template <class Message>
Bytes in_stream(const Message& message, HearsayType type) {
  const Bytes bytes = encoded(message);
  const auto decoded = decode_stream_message(bytes, 10, 1000);
  EXPECT_TRUE(decoded && *decoded);
  const ByteView payload = std::get<User>(**decoded).payload;
  EXPECT_TRUE(is_of_lifeline(payload));
  EXPECT_EQ(payload[1], static_cast<std::uint8_t>(type));
  return to_bytes(payload.subspan(2));
}

template <class Decode>
void every_truncation_is_refused(const Bytes& body, Decode decode) {
  for (std::size_t size = 0; size < body.size(); ++size) {
    const Bytes cut(body.begin(), body.begin() + static_cast<std::ptrdiff_t>(size));
    EXPECT_FALSE(decode(cut)) << size << " of " << body.size();
  }
  Bytes longer = body;
  longer.push_back(7);
  EXPECT_TRUE(decode(longer)) << "later versions may append";
}

TEST(CrashWire, hails_read_back) {
  const Bytes body = in_stream(Hail{"n1", "n2", true}, HearsayType::hail);
  const auto back = decode_hail(body);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->sender, "n1");
  EXPECT_EQ(back->node, "n2");
  EXPECT_TRUE(back->stays);
  EXPECT_FALSE(decode_hail(in_stream(Hail{"n1", "n2", false}, HearsayType::hail))->stays);
  every_truncation_is_refused(body, decode_hail);
}

TEST(CrashWire, their_answers_read_back_with_addresses_of_both_families) {
  const Address four = *parse_address("10.0.0.7", 7946);
  const Address six = *parse_address("[2001:db8::7]", 7947);
  const Bytes body = in_stream(HailAnswer{"n2", true, four, six, 1'700'000'000'123}, HearsayType::hail_answer);
  const auto back = decode_hail_answer(body);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->sender, "n2");
  EXPECT_TRUE(back->stays);
  EXPECT_EQ(back->caller, four);
  EXPECT_EQ(back->reached, six);
  EXPECT_EQ(back->began, 1'700'000'000'123u);
  every_truncation_is_refused(body, decode_hail_answer);
  const auto unknown = decode_hail_answer(in_stream(HailAnswer{"n2", false, four, {}}, HearsayType::hail_answer));
  ASSERT_TRUE(unknown);
  EXPECT_FALSE(unknown->reached.valid());
}

TEST(CrashWire, a_farewell_says_whether_its_sender_returns) {
  for (const bool returns : {false, true}) {
    const Bytes body = in_stream(Farewell{returns}, HearsayType::farewell);
    ASSERT_TRUE(decode_farewell(body));
    EXPECT_EQ(decode_farewell(body)->returns, returns);
    every_truncation_is_refused(body, decode_farewell);
  }
}

TEST(CrashWire, witnesses_are_called_and_answer) {
  const Bytes call = in_datagram(TcpProbeRequest{77, "n1", "n9", 2500}, HearsayType::tcp_probe_request);
  const auto asked = decode_tcp_probe_request(call);
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->number, 77u);
  EXPECT_EQ(asked->sender, "n1");
  EXPECT_EQ(asked->subject, "n9");
  EXPECT_EQ(asked->patience_ms, 2500u);
  every_truncation_is_refused(call, decode_tcp_probe_request);
  for (const Finding finding : {Finding::refused, Finding::silent, Finding::accepts, Finding::answers}) {
    const Bytes answer = in_datagram(TcpProbeAnswer{77, "n2", finding}, HearsayType::tcp_probe_answer);
    const auto told = decode_tcp_probe_answer(answer);
    ASSERT_TRUE(told);
    EXPECT_EQ(told->number, 77u);
    EXPECT_EQ(told->sender, "n2");
    EXPECT_EQ(told->finding, finding);
    every_truncation_is_refused(answer, decode_tcp_probe_answer);
  }
}

TEST(CrashWire, new_lives_read_back) {
  const Bytes body = in_datagram(NewLife{"n1", "n9", 1'700'000'000'123}, HearsayType::new_life);
  const auto back = decode_new_life(body);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->prober, "n1");
  EXPECT_EQ(back->subject, "n9");
  EXPECT_EQ(back->began, 1'700'000'000'123u);
  every_truncation_is_refused(body, decode_new_life);
}

TEST(CrashWire, doubts_read_back) {
  const Bytes body = in_datagram(Doubt{"n1", "n9", {7}}, HearsayType::doubt);
  const auto back = decode_doubt(body);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->prober, "n1");
  EXPECT_EQ(back->subject, "n9");
  EXPECT_EQ(back->incarnation.value, 7u);
  EXPECT_FALSE(back->restarts);
  EXPECT_TRUE(decode_doubt(in_datagram(Doubt{"n1", "n9", {7}, true}, HearsayType::doubt))->restarts);
  every_truncation_is_refused(body, decode_doubt);
}

TEST(CrashWire, excuses_read_back) {
  const Bytes body = in_datagram(Excuse{"n1", "n9", {0x01020304}, true}, HearsayType::excuse);
  const auto back = decode_excuse(body);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->prober, "n1");
  EXPECT_EQ(back->subject, "n9");
  EXPECT_EQ(back->incarnation, Incarnation{0x01020304});
  EXPECT_TRUE(back->restarts);
  every_truncation_is_refused(body, decode_excuse);
}

TEST(CrashWire, refused_ports_follow_an_unchanged_excuse) {
  const std::vector<std::uint16_t> ports{80, 65535};
  const Bytes plain = in_datagram(Excuse{"n1", "n9", {7}, true}, HearsayType::excuse);
  const Bytes body = in_datagram(Excuse{"n1", "n9", {7}, true, ports}, HearsayType::excuse);
  EXPECT_EQ(to_bytes(ByteView(body).first(plain.size())), plain);
  EXPECT_EQ(decode_excuse(body)->refused_ports, ports);
  EXPECT_TRUE(decode_excuse(ByteView(body).first(body.size() - 1))->refused_ports.empty());
}

TEST(CrashWire, what_no_node_writes_is_malformed) {
  const auto is_malformed = [](const auto& decoded) {
    return !decoded && decoded.error() == DecodeError::malformed;
  };
  EXPECT_TRUE(is_malformed(decode_hail(in_stream(Hail{"", "n2", true}, HearsayType::hail))));
  EXPECT_TRUE(is_malformed(decode_hail(in_stream(Hail{"n1", "", true}, HearsayType::hail))));
  EXPECT_TRUE(is_malformed(decode_hail(in_stream(Hail{std::string(129, 'n'), "n2", true}, HearsayType::hail))));
  Bytes answer = in_datagram(TcpProbeAnswer{77, "n2", Finding::answers}, HearsayType::tcp_probe_answer);
  ++answer.back();
  EXPECT_TRUE(is_malformed(decode_tcp_probe_answer(answer))) << "a finding that there is not";
  EXPECT_TRUE(is_malformed(
      decode_tcp_probe_request(in_datagram(TcpProbeRequest{0, "n1", "n9", 1}, HearsayType::tcp_probe_request))))
      << "0 stands for the node itself";
  const Bytes odd_address{1, 2, 'n', '2', 5, 1, 2, 3, 4, 5, 0, 1, 0, 0, 0};
  EXPECT_TRUE(is_malformed(decode_hail_answer(odd_address)));
}

TEST(CrashWire, only_what_belongs_to_a_lifeline_is_taken_for_it) {
  const auto is = [](HearsayType type) {
    return is_of_lifeline(Bytes{kHearsayUserType, static_cast<std::uint8_t>(type)});
  };
  EXPECT_TRUE(is(HearsayType::hail) && is(HearsayType::hail_answer) && is(HearsayType::farewell));
  EXPECT_FALSE(is(HearsayType::cluster) || is(HearsayType::tcp_probe_request) || is(HearsayType::join_request));
  EXPECT_FALSE(is_of_lifeline(Bytes{kHearsayUserType}));
  EXPECT_FALSE(is_of_lifeline(Bytes{8, static_cast<std::uint8_t>(HearsayType::hail)}));
}

}  // namespace
}  // namespace hearsay::wire
