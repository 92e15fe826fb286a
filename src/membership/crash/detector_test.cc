#include "membership/crash/detector.h"

#include "support/component_fixture.h"
#include "support/link.h"

namespace hearsay::crash {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A single detector with a lifeline to each of n2 to n4.
class DetectorTest : public tests::ComponentFixture {
 protected:
  DetectorTest() {
    for (std::uint8_t last = 2; last <= 4; ++last) {
      add(last);
      table->heard_extension(id("n" + std::to_string(last)), true, true);
    }
    auto now_context = context();
    tested.start(now_context);
    steady += seconds(1);
    tick();
  }
  // Runs what is due, and offers the outcomes.
  void tick() {
    auto now_context = context();
    if (steady >= tested.next_deadline()) tested.on_time(now_context);
    offer();
    for (const auto& item : out->items()) {
      if (const auto* request = std::get_if<component::Outbox::Request>(&item))
        dialled[request->to] = request->stream;
    }
    out->clear();
  }
  void offer() {
    auto now_context = context();
    drain([&](const component::Outcome& outcome) { tested.on_outcome(now_context, outcome); });
  }
  bool answer(std::uint8_t last) {
    auto now_context = context();
    const wire::HailAnswer kept{"n2", true, tests::ip(1), tests::ip(last)};
    return tested.on_message(now_context, on_stream(tests::ip(last), dialled.at(tests::ip(last)).value), kept);
  }
  void end(std::uint8_t last, component::StreamEnd how) {
    auto now_context = context();
    tested.on_stream_end(now_context, dialled.at(tests::ip(last)), how);
    offer();
  }

  Detector tested{base::Rng(1)};
  std::map<Address, StreamId> dialled;  // in the last tick
};

TEST_F(DetectorTest, a_member_that_was_forgotten_while_it_was_dialled_is_nobody) {
  ASSERT_EQ(dialled.size(), 3u);
  ASSERT_TRUE(answer(2));
  end(2, component::StreamEnd::closed);
  tick();
  end(2, component::StreamEnd::refused);
  steady += milliseconds(250);
  tick();
  auto now_context = context();
  ASSERT_TRUE(now_context.submit({table::ForgetClaim{"n2"}, {}}).accepted());
  offer();
  end(2, component::StreamEnd::refused);  // arrives before the time
  tick();
  EXPECT_EQ(counters[Count::witnesses_called], 0u);
}

TEST_F(DetectorTest, a_line_that_ends_after_the_news_of_a_farewell_shows_no_crash) {
  ASSERT_TRUE(answer(2));
  table::Claim farewell{table::ExcuseClaim{"n2", {table->row(id("n2")).incarnation}}, {}};
  farewell.evidence.source = Evidence::Source::restarts;
  auto now_context = context();
  ASSERT_TRUE(now_context.submit(std::move(farewell)).accepted());
  offer();
  end(2, component::StreamEnd::closed);
  for (int attempt = 0; attempt < 3; ++attempt) {
    steady += seconds(2);
    tick();
    end(2, component::StreamEnd::refused);
  }
  EXPECT_EQ(counters[Count::witnesses_called], 0u);
}

TEST_F(DetectorTest, a_probe_that_ends_after_the_refutation_finds_nothing) {
  ASSERT_TRUE(answer(2));
  for (const auto how : {component::StreamEnd::hangs, component::StreamEnd::refused}) {
    const std::uint32_t incarnation = table->row(id("n2")).incarnation;
    auto now_context = context();
    now_context.submit({table::SuspectClaim{"n2", {incarnation}, "n3"}, {}});
    offer();
    tick();
    now_context.submit({alive("n2", incarnation + 1, 2), {}});
    offer();
    end(2, how);
    EXPECT_FALSE(table->is_excused(steady, id("n2")));
    EXPECT_FALSE(table->row(id("n2")).refuses);
  }
  EXPECT_EQ(counters[Count::visits], 2u);
  EXPECT_EQ(counters[Count::witnesses_called], 0u);
}

TEST(Excuses, a_member_that_runs_refutes_an_excuse) {
  tests::Link link;
  for (std::uint8_t last = 1; last <= 3; ++last) link.join(link.add(Config::of(Profile::local), last), 1);
  link.pass(seconds(10));
  const Member before = link.node(1).info().self;
  Bytes excuse;
  base::ByteWriter writer(excuse);
  wire::encode(writer, wire::Excuse{"n3", "n2", before.incarnation, false});
  link.feed(0, [&](Node& node) { node.on_datagram(link.now(), tests::ip(3), excuse); });
  link.pass(seconds(1));
  for (const Member& member : link.node(2).members()) {
    if (member.name != "n2") continue;
    EXPECT_GT(member.incarnation, before.incarnation);
  }
}

bool refutes_a_doubt(const Config& config, bool restarts) {
  tests::Link link;
  for (std::uint8_t last = 1; last <= 3; ++last) link.join(link.add(config, last), 1);
  link.pass(seconds(10));
  const Member before = link.node(1).info().self;
  Bytes doubt;
  base::ByteWriter writer(doubt);
  wire::encode(writer, wire::Doubt{"n3", "n2", before.incarnation, restarts});
  link.feed(1, [&](Node& node) { node.on_datagram(link.now(), tests::ip(3), doubt); });
  link.pass(seconds(1));
  return link.node(2).member("n2")->incarnation > before.incarnation;
}

TEST(Doubts, a_member_of_a_zone_that_runs_refutes_a_doubt) {
  Config zoned = Config::of(Profile::local);
  zoned.zone = "a";
  EXPECT_TRUE(refutes_a_doubt(zoned, false));
}

TEST(Doubts, a_member_that_runs_refutes_that_it_is_overdue_from_a_restart) {
  EXPECT_TRUE(refutes_a_doubt(Config::of(Profile::local), true));
}

TEST(Doubts, with_heartbeats_a_member_that_has_restarted_tells_whoever_still_waits_for_it) {
  tests::Link link;
  Config config;
  config.family = Family::heartbeat;
  for (std::uint8_t last = 1; last <= 3; ++last) link.join(link.add(config, last), 1);
  link.pass(seconds(10));
  link.kill(1);
  config.first_incarnation = Incarnation{17};
  link.revive(1, config);
  link.join(1, 1);
  link.pass(milliseconds(10));
  const Incarnation former = link.node(2).member("n2")->incarnation;
  ASSERT_LT(former, config.first_incarnation);
  Bytes doubt;
  base::ByteWriter writer(doubt);
  wire::encode(writer, wire::Doubt{"n3", "n2", former, true});
  link.feed(1, [&](Node& node) { node.on_datagram(link.now(), tests::ip(3), doubt); });
  link.pass(milliseconds(10));
  EXPECT_EQ(link.node(2).member("n2")->incarnation, config.first_incarnation);
}

TEST_F(DetectorTest, a_member_that_is_refused_calls_witnesses) {
  ASSERT_TRUE(answer(2));
  steady += kOpenAtLeast;
  end(2, component::StreamEnd::closed);
  tick();
  end(2, component::StreamEnd::refused);
  EXPECT_EQ(counters[Count::witnesses_called], 0u);
  steady += milliseconds(250);
  tick();
  end(2, component::StreamEnd::refused);
  EXPECT_EQ(counters[Count::witnesses_called], 3u) << "the other two, and n2 itself";
}

TEST_F(DetectorTest, a_witness_looks_for_itself_and_tells_what_it_found) {
  auto now_context = context();
  tested.on_message(now_context, id("n3"), wire::TcpProbeRequest{7, "n3", "self", 500});
  tested.on_message(now_context, id("n3"), wire::TcpProbeRequest{7, "n3", "nobody", 500});
  EXPECT_EQ(sent(), std::vector<std::string>{"10.0.0.3:7946 witness-answer self number=7 answers crc"});
  tested.on_message(now_context, id("n3"), wire::TcpProbeRequest{8, "n3", "n2", 500});
  tick();
  tested.on_stream_end(now_context, dialled.at(tests::ip(2)), component::StreamEnd::refused);
  EXPECT_EQ(sent(), std::vector<std::string>{"10.0.0.3:7946 witness-answer self number=8 refused crc"});
}

TEST_F(DetectorTest, nobody_reaches_through_us_what_only_this_machine_may) {
  const std::uint8_t loopback[] = {127, 0, 0, 1};
  auto inner = alive("inner", 1, 9);
  inner.addr = loopback;
  submit(inner);
  const auto visits = [&] {
    auto now_context = context();
    tested.on_message(now_context, id("n3"), wire::TcpProbeRequest{8, "n3", "inner", 500});
    return sent().size();
  };
  EXPECT_EQ(visits(), 0u);
  config.advertise = Address::from_ip(loopback, 7946);
  EXPECT_EQ(visits(), 1u) << "the whole cluster lives here";
}

TEST_F(DetectorTest, a_firewall_that_refuses_does_not_end_an_open_line) {
  ASSERT_TRUE(answer(2));
  auto now_context = context();
  tested.on_message(now_context, id("n3"), wire::TcpProbeRequest{8, "n3", "n2", 500});
  tick();
  tested.on_stream_end(now_context, dialled.at(tests::ip(2)), component::StreamEnd::refused);
  EXPECT_EQ(sent(), std::vector<std::string>{"10.0.0.3:7946 witness-answer self number=8 silent crc"});
}

TEST_F(DetectorTest, a_member_that_is_back_is_excused_no_more) {
  ASSERT_TRUE(answer(2));
  auto now_context = context();
  const StreamId line = dialled.at(tests::ip(2));
  tested.on_message(now_context, on_stream(tests::ip(2), line.value), wire::Farewell{true});
  EXPECT_TRUE(table->is_excused(steady, id("n2")));
  steady += milliseconds(250);
  tick();
  ASSERT_NE(dialled.at(tests::ip(2)), line);
  ASSERT_TRUE(answer(2));
  EXPECT_FALSE(table->is_excused(steady, id("n2"))) << "it would hide how its next life ends";
}

TEST_F(DetectorTest, a_member_is_told_of_its_excuse_because_the_farewell_may_be_that_of_an_earlier_run) {
  ASSERT_TRUE(answer(2));
  const auto excuses_in_next_interval = [&] {
    steady += config.swim.probe_interval;
    auto now_context = context();
    tested.on_time(now_context);
    return std::ranges::count_if(sent(),
                                 [](const std::string& line) { return line.starts_with("10.0.0.2:7946 excuse"); });
  };
  auto now_context = context();
  tested.on_message(now_context, on_stream(tests::ip(2), dialled.at(tests::ip(2)).value), wire::Farewell{true});
  EXPECT_EQ(excuses_in_next_interval(), 1);
  EXPECT_EQ(excuses_in_next_interval(), 1) << "the first may be lost";
  auto later_context = context();
  later_context.submit({alive("n2", table->row(id("n2")).incarnation + 1, 2), {}});
  EXPECT_EQ(excuses_in_next_interval(), 0) << "it has refuted";
}

// Real nodes, with both protocols.
class CrashTest : public testing::TestWithParam<Family> {
 protected:
  void cluster(std::uint8_t nodes) {
    config.family = GetParam();
    for (std::uint8_t i = 0; i < nodes; ++i) {
      link.add(config, static_cast<std::uint8_t>(i + 2));
      if (i > 0) link.join(i, 2);
    }
    link.pass(seconds(20));
  }
  std::vector<MemberChange> changes(std::size_t number, MemberChange::What what) {
    std::vector<MemberChange> all;
    for (const Notice& notice : link.notices(number)) {
      const auto* change = std::get_if<MemberChange>(&notice.body);
      if (change != nullptr && change->what == what) all.push_back(*change);
    }
    return all;
  }
  void expect_no_verdict(std::size_t nodes) {
    for (std::size_t i = 0; i < nodes; ++i) {
      EXPECT_TRUE(changes(i, MemberChange::What::failed).empty()) << i;
      EXPECT_EQ(link.node(i).info().counters[Count::crashes_found], 0u) << i;
      EXPECT_FALSE(link.node(i).info().defunct) << i;
    }
  }

  tests::Link link;
  Config config;
};
INSTANTIATE_TEST_SUITE_P(Families, CrashTest, testing::Values(Family::swim, Family::heartbeat),
                         [](const auto& family) { return std::string(name_of(family.param)); });

TEST_P(CrashTest, a_crash_is_known_to_all_in_a_moment_and_why) {
  cluster(5);
  EXPECT_EQ(link.node(0).info().lifelines, kWatchers);
  EXPECT_EQ(link.node(0).info().watchers, kWatchers);
  link.kill(4);
  link.pass(milliseconds(500));
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(link.status(i, "n6"), "failed") << i;
  std::size_t found = 0;
  for (std::size_t i = 0; i < 4; ++i) found += link.node(i).info().counters[Count::crashes_found];
  EXPECT_GE(found, 1u);
}

TEST_P(CrashTest, without_the_detector_there_are_no_lines_and_silence_decides) {
  config.crash.watch = false;
  cluster(5);
  EXPECT_EQ(link.node(0).info().lifelines, 0u);
  link.kill(4);
  link.pass(milliseconds(500));
  expect_no_verdict(4);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n6"), "failed");
}

TEST_P(CrashTest, a_connection_that_somebody_resets_is_no_crash) {
  cluster(5);
  for (int i = 0; i < 20; ++i) {
    link.reset_streams(4);
    link.pass(milliseconds(300));
  }
  expect_no_verdict(5);
  link.pass(seconds(5));
  EXPECT_EQ(link.node(4).info().watchers, kWatchers) << "it is watched as before";
}

TEST_P(CrashTest, forged_refusals_are_no_crash) {
  cluster(5);
  for (int i = 0; i < 50; ++i) {
    for (std::size_t node = 0; node < 4; ++node)
      link.feed(node, [&](Node& fed) { fed.on_send_failed(link.now(), tests::ip(6), NetFault::refused); });
    link.pass(milliseconds(100));
  }
  expect_no_verdict(5);
  EXPECT_EQ(link.status(0, "n6"), "alive");
}

TEST_P(CrashTest, one_of_two_cannot_tell_and_leaves_it_to_the_family) {
  cluster(2);
  link.kill(1);
  link.pass(seconds(2));
  expect_no_verdict(1);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n3"), "failed");
  EXPECT_EQ(link.node(0).info().counters[Count::crashes_found], 0u);
}

TEST_P(CrashTest, a_restart_that_nobody_took_for_a_crash_is_told_to_all_once) {
  cluster(7);
  for (unsigned times = 1; times <= 2; ++times) {
    link.kill(6);
    link.pass(milliseconds(100));
    link.revive(6, config);
    link.join(6, 2);
    link.pass(seconds(5));
    for (std::size_t i = 0; i < 6; ++i) EXPECT_EQ(changes(i, MemberChange::What::restarted).size(), times) << i;
  }
  expect_no_verdict(7);
  const MemberChange told = changes(0, MemberChange::What::restarted).front();
  EXPECT_EQ(told.member.name, "n8");
  EXPECT_EQ(told.member.status, Status::alive);
  EXPECT_TRUE(changes(6, MemberChange::What::restarted).empty()) << "it knows itself";
  for (int i = 0; i < 5; ++i) {
    link.reset_streams(5);
    link.pass(seconds(1));
  }
  EXPECT_EQ(changes(0, MemberChange::What::restarted).size(), 2u) << "a connection that was reset is no restart";
}

TEST_P(CrashTest, a_member_that_said_goodbye_may_take_its_time_to_end_and_to_return) {
  cluster(5);
  link.command(4, Goodbye{CommandId{7}});
  link.pass(seconds(1));  // it still has something to finish
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(changes(i, MemberChange::What::excused).size(), 1u) << i;
  link.kill(4);
  link.pass(config.crash.pause_max - seconds(2));
  expect_no_verdict(4);
  link.pass(seconds(60));
  EXPECT_EQ(link.status(0, "n6"), "failed") << "it never came";
}

TEST_P(CrashTest, a_member_that_ends_before_anybody_watches_it_is_not_taken_for_crashed) {
  // It learns from its first probe who runs hearsay.
  config.swim.probe_interval = milliseconds(50);
  config.swim.probe_timeout = milliseconds(20);
  cluster(5);
  link.command(4, Goodbye{CommandId{7}});
  link.kill(4);
  link.pass(seconds(1));
  Config next_run = config;
  next_run.first_incarnation = Incarnation{17};
  link.revive(4, next_run);
  link.join(4, 2);
  link.pass(milliseconds(100));
  ASSERT_EQ(link.node(4).info().watchers, 0u);
  link.command(4, Goodbye{CommandId{7}});
  link.kill(4);
  link.pass(config.crash.pause_max - seconds(2));
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(changes(i, MemberChange::What::excused).size(), 2u) << i;
  expect_no_verdict(4);
}

// Most members that a job knows have ended, and the watchers of a job are jobs that fail in their turn.
TEST_P(CrashTest, none_of_many_short_jobs_is_taken_for_crashed) {
  config.swim.probe_interval = milliseconds(50);
  config.swim.probe_timeout = milliseconds(20);
  config.crash.pause_max = seconds(10);
  cluster(3);
  std::map<std::string, Time> ended;
  for (std::uint8_t last = 10; last < 50; ++last) {
    const std::size_t job = link.add(config, last);
    link.join(job, 2);
    link.pass(milliseconds(400));
    link.command(job, Goodbye{CommandId{7}});
    link.kill(job);
    ended["n" + std::to_string(last)] = link.steady;
  }
  link.pass(seconds(60));
  std::size_t failed = 0;
  for (const Notice& notice : link.notices(0)) {
    const auto* change = notice.as<MemberChange>();
    if (change == nullptr || change->what != MemberChange::What::failed) continue;
    ++failed;
    ASSERT_TRUE(ended.contains(change->member.name)) << describe(notice);
    EXPECT_GE(notice.at.steady - ended.at(change->member.name), config.crash.pause_max) << describe(notice);
  }
  EXPECT_EQ(failed, ended.size());
}

TEST_P(CrashTest, a_member_that_said_goodbye_and_stays_is_watched_again) {
  cluster(5);
  link.command(4, Goodbye{CommandId{7}});
  link.pass(seconds(1));
  EXPECT_EQ(link.node(4).info().watchers, 0u);
  link.pass(config.crash.pause_max + seconds(120));
  EXPECT_EQ(link.node(4).info().watchers, kWatchers);
}

TEST_P(CrashTest, a_machine_may_be_silent_for_as_long_as_is_set) {
  config.crash.silence_max = seconds(8);
  config.swim.suspicion_mult = 30;
  config.heartbeat.detector = DetectorKind::timeout;
  cluster(4);
  const Time cut = link.steady;
  link.silence(3);
  while (link.status(0, "n5") != "failed" && link.steady - cut < seconds(30)) link.pass(milliseconds(100));
  EXPECT_GE(link.steady - cut, config.crash.silence_max);
  EXPECT_GE(link.node(0).info().counters[Count::crashes_found] +
                link.node(1).info().counters[Count::crashes_found] +
                link.node(2).info().counters[Count::crashes_found],
            1u)
      << "the family would have taken longer";
}

// Anybody may have recorded the news of its death.
TEST_P(CrashTest, a_member_that_was_called_dead_and_lives_is_safe_from_old_news) {
  cluster(5);
  const auto incarnation = [&] { return link.node(4).info().self.incarnation; };
  const auto say_dead = [&](Incarnation of) {
    Bytes dead;
    base::ByteWriter writer(dead);
    encode(writer, wire::Dead{of, "n6", "n3"});
    link.feed(0, [&](Node& node) { node.on_datagram(link.now(), tests::ip(3), dead); });
  };
  const Incarnation before = incarnation();
  say_dead(before);
  link.pass(seconds(60));
  EXPECT_GT(incarnation(), before);
  say_dead(before);
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(link.status(i, "n6"), "alive") << i;
}

TEST_P(CrashTest, strangers_are_neither_answered_nor_served) {
  cluster(3);
  const Address stranger = tests::ip(99);
  Node& node = link.node(0);
  Bytes hail;
  base::ByteWriter hail_writer(hail);
  encode(hail_writer, wire::Hail{"n3", "n2", true});
  node.on_stream(link.now(), StreamOpened{{777}, stranger, true});
  node.on_stream(link.now(), StreamData{{777}, hail});
  for (const Action& action : node.actions()) EXPECT_FALSE(std::holds_alternative<WriteStream>(action));
  EXPECT_EQ(node.info().watchers, 2u) << "those that it had";
  Bytes call;
  base::ByteWriter call_writer(call);
  encode(call_writer, wire::TcpProbeRequest{5, "n3", "n4", 1000});
  node.on_datagram(link.now(), stranger, call);
  for (const Action& action : node.actions()) EXPECT_FALSE(std::holds_alternative<OpenStream>(action));
  EXPECT_EQ(node.info().counters[Count::visits], 0u);
}

// Without an error, the caller would wait forever.
TEST_P(CrashTest, a_farewell_is_no_answer_to_a_join) {
  cluster(1);
  Node& node = link.node(0);
  Bytes farewell;
  base::ByteWriter writer(farewell);
  encode(writer, wire::Farewell{true});
  node.on_command(link.now(), Join{CommandId{5}, {"10.0.0.9"}});
  std::optional<CommandDone> done;
  for (int i = 0; i < 300 && !done; ++i) {
    std::vector<StreamId> opened;
    for (const Action& action : node.actions()) {
      if (const auto* open = std::get_if<OpenStream>(&action)) opened.push_back(open->stream);
      const auto* notify = std::get_if<Notify>(&action);
      if (notify == nullptr) continue;
      if (const auto* end = std::get_if<CommandDone>(&notify->notice.body)) done = *end;
    }
    if (done) break;
    if (!opened.empty()) {
      node.on_stream(link.now(), StreamOpened{opened[0], tests::ip(9), false});
      node.on_stream(link.now(), StreamData{opened[0], farewell});
      continue;
    }
    link.steady = node.next_deadline();
    node.on_time(link.now());
  }
  ASSERT_TRUE(done);
  EXPECT_TRUE(done->error);
}

}  // namespace
}  // namespace hearsay::crash
