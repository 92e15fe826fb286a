#include "membership/crash/tcp_probes.h"

#include "support/component_fixture.h"

namespace hearsay::crash {
namespace {

using component::StreamEnd;
using std::chrono::milliseconds;
using std::chrono::seconds;
using wire::Finding;

class TcpProbesTest : public tests::ComponentFixture {
 protected:
  TcpProbesTest() {
    for (std::uint8_t last = 2; last <= 5; ++last) add(last);
  }
  std::optional<Finding> ask(const std::string& subject, Duration patience = seconds(2), std::uint32_t number = 1) {
    auto now_context = context();
    return tcp_probes.ask(now_context, id(subject), patience, {id("n5"), number});
  }
  // How many connections began since the last call, the latest on `stream`.
  int dialled() {
    auto now_context = context();
    ended = steady >= tcp_probes.next_deadline() ? tcp_probes.on_time(now_context) : nullptr;
    int count = 0;
    for (const auto& item : out->items()) {
      const auto& request = std::get<component::Outbox::Request>(item);
      stream = request.stream;
      EXPECT_GT(request.deadline, steady);
      ++count;
    }
    out->clear();
    return count;
  }
  const TcpProbes::TcpProbe* end(StreamEnd how) { return tcp_probes.on_stream_end(context(), stream, how); }

  TcpProbes tcp_probes;
  StreamId stream;
  const TcpProbes::TcpProbe* ended = nullptr;  // by the last call
};

TEST_F(TcpProbesTest, the_kernel_and_the_process_tell_what_is_there) {
  const std::pair<StreamEnd, Finding> kTable[] = {{StreamEnd::refused, Finding::refused},
                                                  {StreamEnd::closed, Finding::accepts},
                                                  {StreamEnd::hangs, Finding::accepts}};
  for (const auto& [how, finding] : kTable) {
    EXPECT_FALSE(ask("n2"));
    EXPECT_EQ(sent(), std::vector<std::string>{"request 10.0.0.2:7946 hail n2 from=self"});
    stream.value += 2;
    const auto* tcp_probe = end(how);
    ASSERT_NE(tcp_probe, nullptr);
    EXPECT_EQ(tcp_probe->finding, finding);
    steady += seconds(1);
  }
  EXPECT_FALSE(ask("n2"));
  EXPECT_EQ(dialled(), 1);
  const auto* tcp_probe = tcp_probes.on_answer(context(), stream);
  ASSERT_NE(tcp_probe, nullptr);
  EXPECT_EQ(tcp_probe->finding, Finding::answers);
  EXPECT_EQ(tcp_probes.on_answer(context(), stream), nullptr) << "it is over";
}

TEST_F(TcpProbesTest, silence_is_a_finding_when_the_patience_is_over_and_not_before) {
  for (const Duration patience : {milliseconds(500), milliseconds(1700), milliseconds(2000)}) {
    for (const bool told_at_once : {true, false}) {  // a router reports that there is no route, or nothing comes
      steady += seconds(10);
      EXPECT_FALSE(ask("n2", patience));
      const Time began = steady;
      const TcpProbes::TcpProbe* tcp_probe = nullptr;
      while (tcp_probe == nullptr) {
        for (const auto& item : out->items()) {
          const auto& request = std::get<component::Outbox::Request>(item);
          EXPECT_GE(request.deadline - steady, config.swim.probe_timeout) << "a healthy one has time to answer";
          stream = request.stream;
          if (!told_at_once) steady = request.deadline;
        }
        out->clear();
        tcp_probe = end(StreamEnd::unreachable);
        if (tcp_probe != nullptr) break;
        steady = tcp_probes.next_deadline();
        ASSERT_LE(steady - began, patience);
        auto now_context = context();
        tcp_probe = tcp_probes.on_time(now_context);
      }
      EXPECT_EQ(tcp_probe->finding, Finding::silent);
      EXPECT_EQ(steady - began, patience);
    }
  }
}

TEST_F(TcpProbesTest, a_member_that_has_spoken_meanwhile_is_there_however_many_packets_were_lost) {
  EXPECT_FALSE(ask("n2", config.swim.probe_timeout));
  EXPECT_EQ(dialled(), 1);
  steady += config.swim.probe_timeout;
  table->heard_from(id("n2"), steady);
  const auto* tcp_probe = end(StreamEnd::unreachable);
  ASSERT_NE(tcp_probe, nullptr);
  EXPECT_EQ(tcp_probe->finding, Finding::answers);
}

TEST_F(TcpProbesTest, one_visit_serves_all_who_ask_and_a_fresh_finding_those_who_come_late) {
  EXPECT_FALSE(ask("n2", seconds(2), 1));
  EXPECT_FALSE(ask("n2", seconds(2), 2));
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(end(StreamEnd::refused)->askers.size(), 2u);
  steady += milliseconds(200);
  EXPECT_EQ(ask("n2"), Finding::refused);
  steady += milliseconds(1);
  EXPECT_FALSE(ask("n2")) << "it may be there again";
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(counters[Count::visits], 2u);
}

TEST_F(TcpProbesTest, a_short_silence_does_not_answer_who_wants_to_know_of_a_long_one) {
  EXPECT_FALSE(ask("n2", config.swim.probe_timeout));
  EXPECT_EQ(dialled(), 1);
  steady += config.swim.probe_timeout;
  ASSERT_NE(end(StreamEnd::unreachable), nullptr);
  EXPECT_FALSE(ask("n2", seconds(10)));
  EXPECT_EQ(dialled(), 1);
  steady += config.swim.probe_timeout;
  EXPECT_EQ(end(StreamEnd::unreachable), nullptr) << "there is time left";

  EXPECT_FALSE(ask("n3", config.swim.probe_timeout));
  EXPECT_EQ(dialled(), 2);  // and n2 again
  EXPECT_FALSE(ask("n3", seconds(10))) << "while the short visit is on its way";
  steady += config.swim.probe_timeout;
  EXPECT_EQ(end(StreamEnd::unreachable), nullptr);
}

TEST_F(TcpProbesTest, a_member_that_comes_late_to_it_looks_once_more) {
  EXPECT_FALSE(ask("n2"));
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(end(StreamEnd::unreachable), nullptr);
  steady += seconds(60);
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(ended, nullptr) << "it is given time";
  steady += config.swim.probe_timeout;
  ASSERT_NE(end(StreamEnd::unreachable), nullptr);
}

TEST_F(TcpProbesTest, a_lack_of_our_own_is_no_finding) {
  EXPECT_FALSE(ask("n2"));
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(end(StreamEnd::own), nullptr);
  EXPECT_EQ(tcp_probes.next_deadline(), kNever);
  EXPECT_FALSE(ask("n2"));
  EXPECT_EQ(dialled(), 1);
}

TEST_F(TcpProbesTest, so_many_at_once_and_so_many_who_ask) {
  for (std::uint32_t i = 1; i <= kAskersMax + 3; ++i) EXPECT_FALSE(ask("n2", seconds(2), i));
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(counters[Count::dropped_visits], 3u);
  EXPECT_EQ(end(StreamEnd::refused)->askers.size(), kAskersMax);
  const auto ask_about_all = [&](std::uint32_t number) {
    for (std::uint8_t last = 6; last < 6 + kTcpProbesMax + 5; ++last) {
      add(last);
      EXPECT_FALSE(ask("n" + std::to_string(last), seconds(2), number));
    }
  };
  ask_about_all(1);
  EXPECT_EQ(dialled(), static_cast<int>(kTcpProbesMax / 2) - 1) << "the finding about n2 is kept as well";
  ask_about_all(0);
  EXPECT_EQ(dialled(), static_cast<int>(kTcpProbesMax / 2)) << "our own have the other half";
}

TEST_F(TcpProbesTest, others_may_ask_for_so_many_in_a_second) {
  const auto visits_of_a_second = [&] {
    int count = 0;
    for (unsigned i = 0; i < 2 * kTcpProbesForOthers; ++i) {
      EXPECT_FALSE(ask("n2"));
      if (dialled() == 0) continue;
      ++count;
      end(StreamEnd::own);
    }
    return count;
  };
  EXPECT_EQ(visits_of_a_second(), static_cast<int>(kTcpProbesForOthers));
  EXPECT_FALSE(ask("n2", seconds(2), 0));
  EXPECT_EQ(dialled(), 1) << "we ask for ourselves";
  end(StreamEnd::own);
  steady += seconds(1);
  EXPECT_EQ(visits_of_a_second(), static_cast<int>(kTcpProbesForOthers));
}

TEST_F(TcpProbesTest, a_member_that_is_forgotten_is_visited_no_more) {
  EXPECT_FALSE(ask("n2"));
  EXPECT_EQ(dialled(), 1);
  EXPECT_EQ(end(StreamEnd::unreachable), nullptr);
  submit(table::ForgetClaim{"n2"});
  steady = tcp_probes.next_deadline();
  EXPECT_EQ(dialled(), 0);
  EXPECT_EQ(tcp_probes.next_deadline(), kNever);
}

}  // namespace
}  // namespace hearsay::crash
