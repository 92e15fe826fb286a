#include "membership/engine/streams.h"

#include "support/component_fixture.h"
#include "support/openssl_aead.h"

namespace hearsay::engine {
namespace {

using std::chrono::seconds;

class StreamsTest : public tests::ComponentFixture {
 protected:
  std::optional<Streams::Event> input(const StreamInput& stream_input) {
    actions.clear();
    return streams.on_input(now(), stream_input, actions);
  }
  void accept(std::uint64_t stream, const Address& from = tests::ip(9)) {
    input(StreamOpened{StreamId{stream}, from, true});
  }
  std::optional<Streams::Event> data(std::uint64_t stream, ByteView bytes) {
    return input(StreamData{StreamId{stream}, bytes});
  }
  // The actions of the last input: "write 5 close 5 abort 7".
  std::string done() const {
    std::string line;
    for (const Action& action : actions) {
      if (const auto* write = std::get_if<WriteStream>(&action)) line += "write " + number(write->stream);
      if (const auto* close = std::get_if<CloseStream>(&action))
        line += (close->abort ? "abort " : "close ") + number(close->stream);
    }
    return line;
  }
  static std::string number(StreamId stream) { return std::to_string(stream.value) + " "; }
  Bytes frame(const wire::Envelope& with, bool to_acceptor = true) const {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer, wire::Ping{{7}, "self", {}, 0, "n2"});
    Bytes sealed;
    wire::SealScratch scratch;
    EXPECT_TRUE(wire::seal_stream(with, message, to_acceptor, scratch, sealed));
    return sealed;
  }

  tests::OpensslAead aead;
  tests::CountingNonces nonces;
  wire::Envelope envelope;
  base::Interner interner;
  Streams streams{config, *table, envelope, counters};
  std::vector<Action> actions;
};

TEST_F(StreamsTest, a_message_in_pieces_is_handed_over_once) {
  const Bytes bytes = frame(envelope);
  accept(1);
  for (std::size_t i = 0; i + 1 < bytes.size(); ++i) EXPECT_FALSE(data(1, ByteView(bytes).subspan(i, 1)));
  const auto event = data(1, ByteView(bytes).last(1));
  ASSERT_TRUE(event);
  EXPECT_FALSE(event->ended);
  EXPECT_EQ(event->peer, tests::ip(9));
  EXPECT_EQ(wire::describe_message(event->message), "ping self seq=7 from=n2");
  EXPECT_FALSE(data(1, bytes)) << "one request per stream";
}

TEST_F(StreamsTest, a_stream_that_only_connects_is_closed_without_a_byte) {
  streams.connect(StreamId{2}, tests::ip(9), steady + seconds(1), 1);
  const auto event = input(StreamOpened{StreamId{2}, tests::ip(9), false});
  EXPECT_EQ(done(), "close 2 ");
  ASSERT_TRUE(event);
  EXPECT_TRUE(event->ended && event->only_connects);
  EXPECT_EQ(streams.size(), 0u);
}

TEST_F(StreamsTest, too_many_inbound_streams_lose_the_one_that_was_silent_for_longest) {
  config.limits.streams_max = 3;
  for (const std::uint64_t i : {1u, 3u, 5u}) accept(i, tests::ip(static_cast<std::uint8_t>(100 + i)));
  EXPECT_EQ(done(), "");
  data(1, as_bytes("\x06"));
  steady += seconds(1);
  data(5, as_bytes("\x06"));
  accept(7, tests::ip(107));
  EXPECT_EQ(done(), "abort 3 ") << "it has said nothing at all";
  accept(9, tests::ip(109));
  EXPECT_EQ(done(), "abort 7 ") << "nor has this one";
  data(9, as_bytes("\x06"));
  accept(11, tests::ip(111));
  EXPECT_EQ(done(), "abort 1 ");
  EXPECT_EQ(counters[Count::dropped_stream_limit], 3u);
  EXPECT_EQ(streams.size(), 3u);
  EXPECT_TRUE(streams.finish({5}));
  accept(13, tests::ip(113));
  EXPECT_EQ(done(), "");
}

TEST_F(StreamsTest, a_member_that_holds_the_most_streams_gives_way) {
  config.limits.streams_max = 4;
  accept(1, tests::ip(8));
  for (const std::uint64_t i : {3u, 5u, 7u}) {
    accept(i, tests::ip(9, static_cast<std::uint16_t>(50'000 + i)));
    data(i, as_bytes("\x06"));
  }
  accept(9, tests::ip(9, 50'009));
  EXPECT_EQ(done(), "abort 3 ") << "to itself";
  data(9, as_bytes("\x06"));
  accept(11, tests::ip(7));
  EXPECT_EQ(done(), "abort 5 ") << "though others say less";
}

TEST_F(StreamsTest, strangers_of_one_ipv6_network_count_as_one) {
  config.limits.streams_max = 3;
  accept(1, *parse_address("[2001:db8:0:1::1]"));
  accept(3, *parse_address("[2001:db8:0:2::1]"));
  accept(5, *parse_address("[2001:db8:0:2::2]"));
  accept(7, *parse_address("[2001:db8:0:3::1]"));
  EXPECT_EQ(done(), "abort 3 ");
}

TEST_F(StreamsTest, strangers_take_no_place_of_a_member) {
  config.limits.streams_max = 2;
  add(2);
  add(3);
  accept(1, tests::ip(2));
  accept(3, tests::ip(100));
  data(3, as_bytes("\x06"));
  accept(5, tests::ip(101));
  EXPECT_EQ(done(), "abort 3 ") << "though the member says less";
  accept(7, tests::ip(3));
  EXPECT_EQ(done(), "abort 5 ");
  accept(9, tests::ip(102));
  EXPECT_EQ(done(), "abort 9 ") << "members have them all";
}

TEST_F(StreamsTest, all_streams_together_hold_a_bounded_number_of_bytes) {
  config.limits.stream_bytes_max = 1000;
  envelope.stream_bytes_max = 1000;
  Bytes request;
  base::ByteWriter writer(request);
  wire::encode(writer, wire::PushPullHeader{1000, 0, false});
  request.resize(request.size() + 700, 0xc0);  // a table without an end
  for (std::uint64_t i = 1; i < 12; i += 2) {
    accept(i);
    data(i, ByteView(request).first(i == 1 ? 10 : 700));
  }
  EXPECT_EQ(done(), "");
  accept(13);
  data(13, ByteView(request).first(650));
  EXPECT_EQ(done(), "abort 3 ") << "a small one is no help";
  EXPECT_EQ(counters[Count::dropped_stream_size], 1u);
  EXPECT_TRUE(streams.finish({5}));
  accept(15);
  data(15, ByteView(request).first(650));
  EXPECT_EQ(done(), "") << "what is finished does not count";
}

TEST_F(StreamsTest, many_that_hold_a_little_do_not_drive_out_a_large_table) {
  config.limits.stream_bytes_max = 1000;
  envelope.stream_bytes_max = 1000;
  Bytes request;
  base::ByteWriter writer(request);
  wire::encode(writer, wire::PushPullHeader{1000, 0, false});
  request.resize(request.size() + 900, 0xc0);
  accept(1, tests::ip(100));
  data(1, ByteView(request).first(500));
  for (std::uint64_t i = 3; i < 43; i += 2) {
    accept(i, tests::ip(static_cast<std::uint8_t>(100 + i)));
    data(i, ByteView(request).first(170));
  }
  steady += seconds(1);
  data(1, ByteView(request).subspan(500, 400));
  EXPECT_EQ(done(), "abort 3 abort 5 ") << "they have been silent for longest";
  EXPECT_TRUE(streams.knows({1}));
}

TEST_F(StreamsTest, our_own_streams_do_not_count_against_the_inbound_ones) {
  config.limits.streams_max = 1;
  for (std::uint64_t i = 2; i < 20; i += 2) streams.open({i}, tests::ip(2), steady + seconds(10), {});
  accept(1);
  EXPECT_EQ(done(), "");
}

TEST_F(StreamsTest, a_silent_inbound_stream_is_closed_at_its_deadline) {
  accept(1);
  EXPECT_EQ(streams.next_deadline(), steady + seconds(10));
  steady += seconds(10);
  EXPECT_FALSE(streams.take_expired(now(), actions)) << "nobody waits for it";
  EXPECT_EQ(done(), "abort 1 ");
  EXPECT_EQ(streams.size(), 0u);
}

TEST_F(StreamsTest, a_request_is_written_when_its_stream_is_open) {
  const Bytes request = frame(envelope);
  streams.open({2}, tests::ip(2), steady + seconds(10), request);
  input(StreamOpened{{2}, tests::ip(2), false});
  ASSERT_EQ(actions.size(), 1u);
  EXPECT_EQ(to_bytes(std::get<WriteStream>(actions[0]).bytes), request);
}

TEST_F(StreamsTest, a_request_without_an_answer_ends_with_the_reason) {
  streams.open({2}, tests::ip(2), steady + seconds(1), {});
  streams.open({4}, tests::ip(2), steady + seconds(1), {});
  streams.open({6}, tests::ip(2), steady + seconds(1), {});
  const auto failed = input(StreamFailed{{2}, "connection refused"});
  ASSERT_TRUE(failed);
  EXPECT_TRUE(failed->ended);
  EXPECT_EQ(failed->why, "connection refused");
  const auto closed = input(StreamClosed{{4}, ""});
  ASSERT_TRUE(closed);
  EXPECT_EQ(closed->why, "the peer closed the stream without an answer");
  steady += seconds(1);
  const auto expired = streams.take_expired(now(), actions);
  ASSERT_TRUE(expired);
  EXPECT_EQ(expired->stream, StreamId{6});
  EXPECT_EQ(expired->why, "no connection in time");
  EXPECT_EQ(done(), "close 6 ") << "a reset would be an error in the log of whoever answers just now";
  EXPECT_EQ(counters[Count::stream_failures], 3u);
  EXPECT_EQ(streams.size(), 0u);
}

TEST_F(StreamsTest, an_answer_that_has_begun_has_until_the_deadline) {
  const Bytes answer = frame(envelope);
  for (const std::uint64_t stream : {2u, 4u})
    streams.open({stream}, tests::ip(2), steady + seconds(10), {}, component::kNode, steady + seconds(3));
  EXPECT_FALSE(data(2, ByteView(answer).first(1)));
  steady += seconds(3);
  const auto expired = streams.take_expired(now(), actions);
  ASSERT_TRUE(expired);
  EXPECT_EQ(expired->stream, StreamId{4}) << "it was silent";
  EXPECT_EQ(streams.next_deadline(), steady + seconds(7));
  EXPECT_TRUE(data(2, ByteView(answer).subspan(1)));
}

TEST_F(StreamsTest, an_answer_that_cannot_be_read_ends_the_request) {
  streams.open({2}, tests::ip(2), steady + seconds(1), {});
  const auto event = data(2, as_bytes("\x7fnonsense"));
  ASSERT_TRUE(event);
  EXPECT_TRUE(event->ended);
  EXPECT_TRUE(event->why.starts_with("its answer cannot be read"));
  EXPECT_EQ(done(), "abort 2 ");
}

TEST_F(StreamsTest, inputs_about_streams_that_are_gone_are_ignored) {
  EXPECT_FALSE(data(1, as_bytes("x")));
  EXPECT_FALSE(input(StreamClosed{{1}, ""}));
  EXPECT_FALSE(input(StreamFailed{{2}, ""}));
  EXPECT_FALSE(input(StreamWritable{{1}}));
  EXPECT_EQ(done(), "");
  input(StreamOpened{{2}, tests::ip(2), false});
  EXPECT_EQ(done(), "abort 2 ") << "it was given up while it was being dialled";
}

TEST_F(StreamsTest, an_encrypted_node_tells_why_it_does_not_serve) {
  wire::Envelope plain;
  wire::Envelope other;
  other.aead = envelope.aead = &aead;
  other.nonces = envelope.nonces = &nonces;
  other.keyring.add(tests::counting_key(16, 0x40));
  envelope.keyring.add(tests::counting_key(16));
  std::uint64_t stream = 1;
  for (const auto& [bytes, why] : {std::pair{frame(plain), "this cluster is encrypted and your message is not"},
                                   std::pair{frame(other),
                                             "your message is encrypted with a key that this node "
                                             "does not have"}}) {
    accept(stream);
    EXPECT_FALSE(data(stream, bytes));
    EXPECT_EQ(done(), "write " + std::to_string(stream) + " close " + std::to_string(stream) + " ");
    const Bytes reply = to_bytes(std::get<WriteStream>(actions[0]).bytes);
    wire::StreamOpener opener(false);
    const auto message = opener.feed(envelope, reply);
    ASSERT_TRUE(message);
    const auto decoded = wire::decode_stream_message(*message, 10, 1000);
    ASSERT_TRUE(decoded && *decoded);
    EXPECT_EQ(std::get<wire::ErrorReply>(**decoded).error, why);
    stream += 2;
  }
  EXPECT_EQ(counters[Count::dropped_plaintext], 1u);
  EXPECT_EQ(counters[Count::dropped_sealed], 1u);
}

TEST_F(StreamsTest, strangers_to_our_label_get_no_answer) {
  wire::Envelope other;
  other.label = "other";
  envelope.label = "ours";
  accept(1);
  EXPECT_FALSE(data(1, frame(other)));
  EXPECT_EQ(done(), "abort 1 ");
  accept(3);
  EXPECT_FALSE(data(3, frame(envelope, false)));
  EXPECT_EQ(done(), "abort 3 ");
  EXPECT_EQ(counters[Count::dropped_label], 2u);
  accept(5);
  EXPECT_TRUE(data(5, frame(envelope)));
}

TEST_F(StreamsTest, a_stream_that_grows_too_large_is_dropped) {
  envelope.stream_bytes_max = 1000;
  accept(1);
  Bytes header;
  base::ByteWriter writer(header);
  wire::encode(writer, wire::PushPullHeader{100, 0, false});
  EXPECT_FALSE(data(1, header));
  const Bytes junk(100, 0xc0);
  for (int i = 0; i < 20 && streams.knows({1}); ++i) EXPECT_FALSE(data(1, junk));
  EXPECT_FALSE(streams.knows({1}));
}

TEST_F(StreamsTest, a_pause_of_ours_extends_every_deadline) {
  accept(1);
  streams.open({2}, tests::ip(2), steady + seconds(3), {});
  streams.on_pause(steady + seconds(5), seconds(5));
  EXPECT_EQ(streams.next_deadline(), steady + seconds(8));
}

TEST_F(StreamsTest, a_stream_that_was_opened_after_a_long_pause_still_times_out) {
  streams.open({2}, tests::ip(2), steady + seconds(3), {});
  streams.on_pause(steady, seconds(3600));
  EXPECT_EQ(streams.next_deadline(), steady + config.swim.stream_timeout);
}

TEST_F(StreamsTest, a_kept_stream_takes_no_place_and_has_no_deadline) {
  config.limits.streams_max = 1;
  accept(1, tests::ip(2));
  ASSERT_TRUE(data(1, frame(envelope)));
  streams.keep({1});
  EXPECT_EQ(streams.next_deadline(), kNever);
  streams.on_pause(steady + seconds(5), seconds(5));
  EXPECT_EQ(streams.next_deadline(), kNever);
  accept(3);
  EXPECT_EQ(done(), "") << "there is room for another";
  accept(5);
  EXPECT_EQ(done(), "abort 3 ") << "a kept one does not give way";
  EXPECT_TRUE(streams.finish({1}));
  EXPECT_EQ(streams.size(), 1u);
}

TEST_F(StreamsTest, a_peer_that_keeps_a_stream_to_us_must_not_send) {
  accept(1, tests::ip(2));
  ASSERT_TRUE(data(1, frame(envelope)));
  streams.keep({1});
  const auto event = data(1, as_bytes("x"));
  ASSERT_TRUE(event);
  EXPECT_TRUE(event->ended);
  EXPECT_EQ(done(), "abort 1 ");
  EXPECT_EQ(streams.size(), 0u);
}

TEST_F(StreamsTest, the_end_of_a_kept_stream_is_told_and_no_failure) {
  accept(1, tests::ip(2));
  streams.keep({1});
  streams.open({2}, tests::ip(2), steady + seconds(1), {});
  streams.keep({2});
  steady += seconds(100);
  EXPECT_FALSE(streams.take_expired(now(), actions));
  for (const std::uint64_t stream : {1u, 2u}) {
    const auto event = input(StreamClosed{{stream}, ""});
    ASSERT_TRUE(event) << stream;
    EXPECT_TRUE(event->ended);
    EXPECT_EQ(event->how, component::StreamEnd::closed);
  }
  EXPECT_EQ(counters[Count::stream_failures], 0u);
}

TEST_F(StreamsTest, on_a_kept_stream_of_ours_the_peer_may_speak_again) {
  streams.open({2}, tests::ip(2), steady + seconds(1), {});
  ASSERT_TRUE(data(2, frame(envelope, false)));
  EXPECT_FALSE(data(2, frame(envelope, false))) << "one answer";
  streams.keep({2});
  const auto event = data(2, frame(envelope, false));
  ASSERT_TRUE(event);
  EXPECT_FALSE(event->ended);
  EXPECT_EQ(wire::describe_message(event->message), "ping self seq=7 from=n2");
}

TEST_F(StreamsTest, on_a_kept_stream_of_ours_nobody_talks_for_long) {
  streams.open({2}, tests::ip(2), steady + seconds(1), {});
  streams.keep({2});
  Bytes talk;
  base::ByteWriter writer(talk);
  wire::encode(writer, wire::PushPullHeader{100'000, 0, false});
  talk.resize(4000, 0xc0);
  EXPECT_FALSE(data(2, talk));
  EXPECT_EQ(done(), "");
  const auto event = data(2, Bytes(200, 0xc0));
  ASSERT_TRUE(event);
  EXPECT_TRUE(event->ended);
  EXPECT_EQ(done(), "abort 2 ");
}

TEST_F(StreamsTest, how_a_stream_ended_tells_which_side_failed) {
  using component::StreamEnd;
  std::uint64_t stream = 0;
  for (const auto& [error, how] :
       {std::pair{NetFault::refused, StreamEnd::refused}, std::pair{NetFault::unreachable, StreamEnd::unreachable},
        std::pair{NetFault::own, StreamEnd::own}}) {
    streams.open({stream += 2}, tests::ip(2), steady + seconds(1), {});
    const auto event = input(StreamFailed{{stream}, "", error});
    ASSERT_TRUE(event);
    EXPECT_EQ(event->how, how);
  }
  streams.open({20}, tests::ip(2), steady + seconds(1), {});
  streams.open({22}, tests::ip(2), steady + seconds(1), {});
  input(StreamOpened{{22}, tests::ip(2), false});
  steady += seconds(1);
  EXPECT_EQ(streams.take_expired(now(), actions)->how, StreamEnd::unreachable) << "nobody took the connection";
  EXPECT_EQ(streams.take_expired(now(), actions)->how, StreamEnd::hangs);
}

}  // namespace
}  // namespace hearsay::engine
