#include "hearsay/host.h"

#include <gmock/gmock.h>
#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <deque>
#include <future>
#include <mutex>
#include <numeric>
#include <thread>

#include "hearsay/kv.h"
#include "hearsay/state.h"
#include "runtime/host/on_loop.h"
#include "runtime/net/loop_test.h"
#include "runtime/net/socket.h"

namespace hearsay {
namespace {

using net::kPatience;
using std::chrono::milliseconds;
using ::testing::HasSubstr;

Address address(std::string_view text) { return parse_address(text, 0).value(); }

// Fast enough for tests, with timeouts that a busy machine can meet.
HostOptions quick(const std::string& name, std::string_view bind = "127.0.0.1:0") {
  HostOptions options;
  options.config = Config::of(Profile::local);
  options.config.name = name;
  options.config.swim.gossip_interval = milliseconds(20);
  options.config.serf.leave_propagate_delay = milliseconds(100);
  options.bind = address(bind);
  return options;
}

std::unique_ptr<Host> started(HostOptions options) {
  auto host = Host::start(std::move(options));
  if (!host) throw std::runtime_error(host.error().cause);
  return std::move(*host);
}

::testing::AssertionResult eventually(const std::function<bool()>& done) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!done()) {
    if (std::chrono::steady_clock::now() > end) return ::testing::AssertionFailure() << "did not happen";
    std::this_thread::sleep_for(milliseconds(5));
  }
  return ::testing::AssertionSuccess();
}

bool sees(const Host& host, std::string_view name, Status status) {
  for (const auto& member : host.members()) {
    if (member.name == name && member.status == status) return true;
  }
  return false;
}

Result<std::uint32_t> await(const std::function<void(Host::Done)>& begin) {
  const auto promise = std::make_shared<std::promise<Result<std::uint32_t>>>();
  auto future = promise->get_future();
  begin([promise](Result<std::uint32_t> done) { promise->set_value(std::move(done)); });
  if (future.wait_for(kPatience) != std::future_status::ready) return fail(Errc::timed_out, "never done");
  return future.get();
}

Result<std::uint32_t> join(Host& host, const std::string& peer) { return host.join({peer}, kPatience); }

void expect_meeting_and_leaving(HostOptions first, HostOptions second) {
  const auto a = started(std::move(first)), b = started(std::move(second));
  const auto joined = join(*b, to_string(a->advertised()));
  ASSERT_TRUE(joined) << joined.error().cause;
  EXPECT_EQ(*joined, 1u);
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::alive) && sees(*b, "a", Status::alive); }));
  const auto left = b->leave(kPatience);
  ASSERT_TRUE(left) << left.error().cause;
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::left); }));
}

TEST(host, two_hosts_meet_and_a_leave_is_seen) { expect_meeting_and_leaving(quick("a"), quick("b")); }

TEST(host, a_host_that_ends_while_it_leaves_does_not_say_that_it_returns) {
  const auto a = started(quick("a"));
  auto b = started(quick("b"));
  ASSERT_TRUE(join(*b, to_string(a->advertised())));
  ASSERT_TRUE(eventually([&] { return a->info().watchers > 0 && sees(*a, "b", Status::alive); }));
  b->leave([](const auto&) {});
  b.reset();
  EXPECT_TRUE(eventually([&] { return !sees(*a, "b", Status::alive) && !sees(*a, "b", Status::leaving); }));
  EXPECT_FALSE(a->member("b")->excuse);
}

TEST(host, two_hosts_meet_over_ipv6) { expect_meeting_and_leaving(quick("a", "[::1]:0"), quick("b", "[::1]:0")); }

TEST(host, two_hosts_meet_encrypted_and_a_stranger_stays_outside) {
  Bytes key(32);
  std::iota(key.begin(), key.end(), std::uint8_t{1});
  HostOptions a = quick("a"), b = quick("b");
  a.config.crypto.keys = {key};
  b.config.crypto.keys = {key};
  expect_meeting_and_leaving(a, b);

  a.config.swim.stream_timeout = milliseconds(500);
  const auto inside = started(std::move(a));
  HostOptions c = quick("c");
  c.config.swim.stream_timeout = milliseconds(500);
  const auto stranger = started(std::move(c));
  EXPECT_FALSE(join(*stranger, to_string(inside->advertised())));
  EXPECT_FALSE(sees(*inside, "c", Status::alive));
}

TEST(host, a_peer_is_found_by_name) {
  const auto a = started(quick("a")), b = started(quick("b"));
  const auto joined = join(*b, "localhost:" + std::to_string(a->bound().port));
  ASSERT_TRUE(joined) << joined.error().cause;
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::alive); }));
}

TEST(host, a_name_that_nobody_knows_and_a_port_that_nobody_has_fail_the_join) {
  const auto a = started(quick("a"));
  EXPECT_FALSE(join(*a, "not..a..name:7946"));
  auto b = started(quick("b"));
  const std::string gone = to_string(b->advertised());
  b.reset();
  EXPECT_FALSE(join(*a, gone));
}

TEST(host, a_host_that_stops_without_leaving_is_found_failed) {
  HostOptions options = quick("a");
  options.config.swim.probe_interval = milliseconds(200);
  options.config.swim.probe_timeout = milliseconds(100);
  const auto a = started(std::move(options));
  auto b = started(quick("b"));
  ASSERT_TRUE(join(*b, to_string(a->advertised())));
  ASSERT_TRUE(eventually([&] { return sees(*a, "b", Status::alive); }));
  b.reset();
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::failed); }));
}

TEST(host, tags_reach_the_others) {
  const auto a = started(quick("a")), b = started(quick("b"));
  ASSERT_TRUE(join(*b, to_string(a->advertised())));
  ASSERT_TRUE(await([&](Host::Done done) { b->set_tags({{"role", "web"}}, std::move(done)); }));
  EXPECT_TRUE(eventually([&] {
    for (const auto& member : a->members()) {
      if (member.name == "b" && member.tags == Tags{{"role", "web"}}) return true;
    }
    return false;
  }));
  EXPECT_FALSE(await([&](Host::Done done) { b->set_tags({{"x", std::string(600, 'x')}}, std::move(done)); }));
}

TEST(host, some_tags_are_changed_and_the_others_stay) {
  const auto a = started(quick("a"));
  a->set_tags({{"role", "web"}, {"zone", "a"}, {"old", "1"}});
  ASSERT_TRUE(await([&](Host::Done done) {
    a->change_tags({{"role", "db"}, {"new", "1"}}, {"old", "unknown"}, std::move(done));
  }));
  const Tags changed{{"role", "db"}, {"zone", "a"}, {"new", "1"}};
  EXPECT_EQ(a->info().self.tags, changed);
  const auto refused =
      await([&](Host::Done done) { a->change_tags({{"x", std::string(600, 'x')}}, {"zone"}, std::move(done)); });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::too_large);
  EXPECT_EQ(a->info().self.tags, changed) << "all or nothing";
}

TEST(host, a_taken_port_names_cause_and_cure) {
  const auto a = started(quick("a"));
  HostOptions again = quick("b");
  again.bind = a->bound();
  const auto b = Host::start(std::move(again));
  ASSERT_FALSE(b);
  EXPECT_EQ(b.error().code, Errc::io);
  EXPECT_THAT(b.error().cause, HasSubstr(std::to_string(a->bound().port)));
  EXPECT_NE(b.error().cure, "");
}

TEST(host, an_address_to_advertise_that_cannot_be_dialled_is_refused) {
  HostOptions six = quick("a");
  six.config.advertise = address("[2001:db8::1]:7946");
  const auto wrong_family = Host::start(std::move(six));
  ASSERT_FALSE(wrong_family);
  EXPECT_EQ(wrong_family.error().code, Errc::invalid_config);
  EXPECT_NE(wrong_family.error().cure, "");

  HostOptions all = quick("a");
  all.config.advertise = address("0.0.0.0:7946");
  const auto unspecified = Host::start(std::move(all));
  ASSERT_FALSE(unspecified);
  EXPECT_EQ(unspecified.error().code, Errc::invalid_config);
}

TEST(host, the_configuration_is_checked_before_anything_runs) {
  const auto nameless = Host::start(quick(""));
  ASSERT_FALSE(nameless);
  EXPECT_EQ(nameless.error().code, Errc::invalid_config);
  EXPECT_THAT(nameless.error().cause, HasSubstr("name"));
}

TEST(host, the_advertised_address_has_the_port_that_was_chosen) {
  HostOptions options = quick("a", "0.0.0.0:0");
  options.config.advertise = address("127.0.0.77");
  const auto a = started(std::move(options));
  EXPECT_NE(a->bound().port, 0);
  EXPECT_EQ(to_string(a->advertised()), "127.0.0.77:" + std::to_string(a->bound().port));
}

TEST(host, bound_to_all_addresses_it_answers_from_the_one_that_was_asked) {
  for (const std::string_view bind : {"0.0.0.0:0", "[::]:0"}) {
    HostOptions options = quick("a", bind);
    options.config.advertise = address("127.0.0.77");
    const auto a = started(std::move(options));
    const net::Fd peer(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const auto to = net::to_system(a->advertised(), {});
    // A connected socket only receives from the address that it asked. By default, the system would answer from
    // 127.0.0.1.
    ASSERT_EQ(::connect(peer.get(), to.get(), to.bytes), 0);
    const std::string_view ping(
        "\0\x82\xa5SeqNo\x07\xa4Node\xa1"
        "a",
        16);
    ASSERT_EQ(::send(peer.get(), ping.data(), ping.size(), 0), static_cast<ssize_t>(ping.size()));
    pollfd heard{peer.get(), POLLIN, 0};
    EXPECT_EQ(::poll(&heard, 1, 10'000), 1) << bind;
  }
}

TEST(host, it_tells_who_it_is_and_what_happened) {
  const auto a = started(quick("a")), b = started(quick("b"));
  std::promise<void> heard;
  bool once = false;
  a->on_notice([&](const Notice& notice) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change == nullptr || change->member.name != "b" || std::exchange(once, true)) return;
    EXPECT_EQ(change->what, MemberChange::What::joined);
    heard.set_value();
  });
  ASSERT_TRUE(join(*b, to_string(a->advertised())));
  ASSERT_EQ(heard.get_future().wait_for(kPatience), std::future_status::ready);
  const NodeInfo info = a->info();
  EXPECT_EQ(info.self.name, "a");
  EXPECT_EQ(info.self.address, a->advertised());
  EXPECT_FALSE(a->history().empty());
  EXPECT_EQ(a->socket_counters().datagrams_truncated, 0u);
}

TEST(host, a_snapshot_is_shared_until_something_changes) {
  const auto a = started(quick("a"));
  const auto before = a->members();
  ASSERT_EQ(before.size(), 1u);
  EXPECT_TRUE(a->members().same_as(before));
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "v"}}, std::move(done)); }));
  EXPECT_FALSE(a->members().same_as(before)) << "the command is done";
  EXPECT_TRUE(before[0].tags.empty()) << "a snapshot changed under its reader";
}

TEST(host, many_threads_may_ask_at_once) {
  const auto a = started(quick("a")), b = started(quick("b"));
  std::atomic<bool> stop = false;
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back([&, i] {
      for (int round = 0; !stop; ++round) {
        EXPECT_FALSE(a->members().empty());
        EXPECT_EQ(a->info().self.name, "a");
        a->set_tags({{"round", std::to_string(round * 3 + i)}});
      }
    });
  }
  EXPECT_TRUE(join(*b, to_string(a->advertised())));
  EXPECT_TRUE(eventually([&] { return sees(*b, "a", Status::alive) && sees(*a, "b", Status::alive); }));
  stop = true;
  for (auto& reader : readers) reader.join();
}

TEST(host, an_error_of_the_node_is_reported_and_survived) {
  std::vector<std::string> errors;
  std::promise<void> said;
  HostOptions options = quick("a");
  options.log = [&](LogLevel level, std::string_view line) {
    if (level == LogLevel::error) errors.emplace_back(line);
  };
  options.notices = [&](const Notice& notice) {
    if (std::holds_alternative<Defunct>(notice.body)) said.set_value();
  };
  auto a = started(std::move(options));
  ::testing::internal::CaptureStderr();  // base/check also writes it to stderr
  a->post([](Node& node, Now now) { node.on_time({now.steady - std::chrono::hours(1), now.wall}); });
  ASSERT_EQ(said.get_future().wait_for(kPatience), std::future_status::ready);
  const auto joined = join(*a, "127.0.0.1:1");
  ::testing::internal::GetCapturedStderr();
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error().code, Errc::defunct);
  EXPECT_TRUE(a->info().defunct);
  a.reset();
  EXPECT_EQ(errors.size(), 1u);
}

TEST(host, functions_of_commands_that_have_not_ended_go_with_the_host) {
  auto a = started(quick("a"));
  const auto held = std::make_shared<int>();
  bool called = false;
  // Unlike a join, which may fail at once, a watch never ends by itself.
  a->ask(WatchKv{}, [&called, held](const auto&) { called = true; });
  a.reset();
  EXPECT_FALSE(called);
  EXPECT_EQ(held.use_count(), 1);
}

TEST(host, a_host_that_its_farewell_would_destroy_may_be_gone_before) {
  // Unlike reset(), the destructor of unique_ptr keeps the pointer in place while it destroys the object.
  const auto held = std::make_shared<int>();
  {
    auto a = started(quick("a"));
    a->leave([&a, held](const auto&) { a.reset(); });
  }
  EXPECT_TRUE(eventually([&] { return held.use_count() == 1; }));
}

TEST(host, it_may_be_destroyed_in_its_own_callback) {
  auto a = started(quick("a"));
  std::promise<void> gone;
  a->set_tags({{"k", "v"}}, [&](const auto&) {
    a.reset();
    gone.set_value();
  });
  EXPECT_EQ(gone.get_future().wait_for(kPatience), std::future_status::ready);
}

TEST(host, a_notice_is_in_what_its_hearer_then_sees) {
  auto a = started(quick("a"));
  std::atomic<int> errors = 0, heard = 0;
  a->on_notice([&](const Notice& notice) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change == nullptr || change->what != MemberChange::What::joined) return;
    if (!sees(*a, change->member.name, Status::alive)) ++errors;
    ++heard;
  });
  std::vector<std::unique_ptr<Host>> others;
  for (const char* name : {"b", "c", "d", "e"}) {
    others.push_back(started(quick(name)));
    ASSERT_TRUE(join(*others.back(), to_string(a->advertised())));
  }
  EXPECT_TRUE(eventually([&] { return heard == 4; }));
  EXPECT_EQ(errors, 0);
  a.reset();
}

TEST(host, seeds_are_tried_until_one_is_there) {
  HostOptions early = quick("early");
  {
    const auto free = started(quick("free"));  // finds an unused address
    early.seeds = {to_string(free->advertised())};
  }
  HostOptions late = quick("late", early.seeds[0]);
  const auto a = started(std::move(early));
  std::this_thread::sleep_for(milliseconds(100));
  EXPECT_EQ(a->members().size(), 1u);
  const auto b = started(std::move(late));
  EXPECT_TRUE(eventually([&] { return sees(*a, "late", Status::alive) && sees(*b, "early", Status::alive); }));
}

TEST(host, a_list_of_seeds_may_name_the_host_itself) {
  HostOptions first = quick("a", "127.0.0.1:0");
  const auto a = started(std::move(first));
  HostOptions second = quick("b");
  second.seeds = {to_string(a->advertised())};
  const auto b = started(std::move(second));
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::alive); }));
}

TEST(host, a_node_that_ends_without_leaving_is_told_what_the_others_think) {
  std::vector<std::string> warnings;
  const auto warns = [&](HostOptions options) {
    options.log = [&](LogLevel level, std::string_view line) {
      if (level == LogLevel::warning) warnings.emplace_back(line);
    };
    return started(std::move(options));
  };
  const auto a = started(quick("a"));
  auto rude = warns(quick("rude"));
  ASSERT_TRUE(join(*rude, to_string(a->advertised())));
  rude.reset();
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_THAT(warnings[0], HasSubstr("will find \"rude\" failed"));
  auto polite = warns(quick("polite"));
  ASSERT_TRUE(join(*polite, to_string(a->advertised())));
  ASSERT_TRUE(polite->leave());
  polite.reset();
  EXPECT_EQ(warnings.size(), 1u);
}

TEST(host, a_removed_listener_hears_nothing_more) {
  const auto a = started(quick("a"));
  std::atomic<int> heard = 0;
  const auto remove = a->on_notice([&](const Notice&) { ++heard; });
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "1"}}, std::move(done)); }));
  const int before = heard;
  EXPECT_GT(before, 0);
  remove();
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "2"}}, std::move(done)); }));
  EXPECT_EQ(heard, before);
}

TEST(host, a_listener_listens_when_on_notice_returns) {
  const auto a = started(quick("a"));
  std::promise<void> release;
  std::atomic<bool> listens = false;
  std::atomic<int> heard = 0;
  a->post([&](Node&, Now) { release.get_future().wait(); });
  std::thread other([&] {
    a->on_notice([&](const Notice&) { ++heard; });
    listens = true;
  });
  std::this_thread::sleep_for(std::chrono::milliseconds(20));
  EXPECT_FALSE(listens) << "the host's thread could not know of it";
  release.set_value();
  other.join();
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "1"}}, std::move(done)); }));
  EXPECT_GT(heard, 0);
}

int round_of(const Member& member) {
  const auto round = member.tags.find("round");
  return round == member.tags.end() ? 0 : std::stoi(round->second);
}

TEST(host, a_subscription_begins_with_the_members_and_misses_no_change_and_tells_none_twice) {
  const auto a = started(quick("a"));
  std::atomic<bool> stop = false;
  std::thread writer([&] {
    for (int round = 1; !stop; ++round) {
      EXPECT_TRUE(
          await([&](Host::Done done) { a->set_tags({{"round", std::to_string(round)}}, std::move(done)); }));
    }
  });
  for (int i = 0; i < 50; ++i) {
    std::atomic<int> heard = 0;
    int last = 0;
    const auto end = a->subscribe([&](const MemberList& members, const MemberChange* change) {
      EXPECT_EQ(change == nullptr, heard == 0);
      const int round = round_of(change == nullptr ? members[0] : change->member);
      EXPECT_EQ(round, change == nullptr ? round : last + 1);
      EXPECT_GE(round_of(members[0]), round);
      last = round;
      ++heard;
    });
    EXPECT_TRUE(eventually([&] { return heard >= 3; }));
    end();
  }
  stop = true;
  writer.join();
}

TEST(host, a_subscription_in_the_middle_of_notices_begins_behind_them) {
  const auto a = started(quick("a"));
  std::atomic<int> begun = 0, changes = 0;
  std::function<void()> end;
  a->on<MemberChange>([&](const MemberChange&) {
    if (end) return;
    end = a->subscribe([&](const MemberList& members, const MemberChange* change) {
      ++(change == nullptr ? begun : changes);
      EXPECT_EQ(round_of(members[0]), 1);
    });
  });
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"round", "1"}}, std::move(done)); }));
  EXPECT_TRUE(eventually([&] { return begun == 1; }));
  end();
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"round", "2"}}, std::move(done)); }));
  EXPECT_EQ(changes, 0) << "the first one was in the members, the second came after the end";
}

TEST(host, the_end_of_a_command_goes_to_its_caller) {
  const auto a = started(quick("a"));
  std::atomic<int> ends = 0;
  a->on_notice([&](const Notice& notice) { ends += std::holds_alternative<CommandDone>(notice.body) ? 1 : 0; });
  a->set_tags({{"k", "1"}});
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "2"}}, std::move(done)); }));
  EXPECT_EQ(ends, 0);
}

TEST(host, a_callback_that_throws_is_named_and_holds_nobody_back) {
  std::vector<std::string> errors;
  HostOptions options = quick("a");
  options.log = [&](LogLevel level, std::string_view line) {
    if (level == LogLevel::error) errors.emplace_back(line);
  };
  options.notices = [](const Notice&) { throw std::runtime_error("no ring today"); };
  auto a = started(std::move(options));
  std::atomic<int> heard = 0;
  a->on_notice([&](const Notice&) { ++heard; });
  ASSERT_TRUE(await([&](Host::Done done) { a->set_tags({{"k", "1"}}, std::move(done)); }));
  EXPECT_GT(heard, 0);
  a->set_tags({{"k", "2"}}, [](const auto&) { throw 7; });
  EXPECT_TRUE(a->leave());
  a.reset();
  ASSERT_GE(errors.size(), 2u);
  EXPECT_THAT(errors[0], HasSubstr("no ring today"));
}

TEST(host, a_callback_on_its_own_thread_cannot_wait_for_itself) {
  auto a = started(quick("a"));
  std::promise<Errc> refused;
  a->set_tags({}, [&](const auto&) { refused.set_value(a->leave().error().code); });
  EXPECT_EQ(refused.get_future().get(), Errc::wrong_state);
}

TEST(host, an_endless_timeout_waits) {
  const auto a = started(quick("a")), b = started(quick("b"));
  EXPECT_TRUE(b->join({to_string(a->advertised())}, Duration::max()));
  b->why("a", nullptr);  // nothing happens
  EXPECT_TRUE(b->leave(Duration::max()));
}

TEST(host, after_leaving_neither_tags_nor_state_can_be_written) {
  const auto a = started(quick("a"));
  ASSERT_TRUE(a->leave());
  const auto tags = await([&](Host::Done done) { a->set_tags({{"k", "1"}}, std::move(done)); });
  ASSERT_FALSE(tags);
  EXPECT_EQ(tags.error().code, Errc::wrong_state);
  const auto state = a->ask(WriteState{{{"k", "1", {}, {}}}}, kPatience);
  ASSERT_FALSE(state);
  EXPECT_EQ(state.error().code, Errc::wrong_state);
}

TEST(host, services_are_asked_and_heard_by_their_types) {
  const auto a = started(quick("a"));
  std::promise<StateChanged> heard;
  const auto stop = a->on<StateChanged>([&](const StateChanged& changed) { heard.set_value(changed); });
  const auto written = a->ask(WriteState{{{"load", "0.7", {}, {}}}}, kPatience);
  ASSERT_TRUE(written) << describe(written.error());
  EXPECT_EQ(written->version, 1u);
  EXPECT_EQ(a->read(ReadState{"a"})->items.at(0).value, "0.7");
  EXPECT_EQ(a->read(ReadStates{}).size(), 1u);
  EXPECT_FALSE(a->read(ReadState{"nobody"}));
  EXPECT_EQ(heard.get_future().get().keys, std::vector<std::string>{"load"});
  stop();

  std::promise<Result<StateHolders>> end;
  const auto withdraw =
      a->ask(WatchState{0, {false, 2}}, [&](Result<StateHolders> result) { end.set_value(std::move(result)); });
  withdraw();
  const auto withdrawn = end.get_future().get();
  ASSERT_FALSE(withdrawn);
  EXPECT_EQ(withdrawn.error().code, Errc::wrong_state);
  withdraw();  // it has ended, so nothing happens

  std::promise<StateHolders> part;
  end = {};
  a->ask(
      WatchState{0, {false, 2}, std::chrono::milliseconds(20)},
      [&](Result<StateHolders> result) { end.set_value(std::move(result)); },
      [&](const StateHolders& holders) { part.set_value(holders); });
  EXPECT_EQ(part.get_future().get().held, 1u) << "what is known comes before the end";
  EXPECT_FALSE(end.get_future().get());
}

// ---- callbacks on an embedder's loop ----

// The simplest loop: a queue that the test runs.
class Loop {
 public:
  Deliver deliver() {
    return [this](std::function<void()> work) {
      const std::lock_guard lock(mutex_);
      waiting_.push_back(std::move(work));
    };
  }
  bool run_one() {
    std::function<void()> work;
    {
      const std::lock_guard lock(mutex_);
      if (waiting_.empty()) return false;
      work = std::move(waiting_.front());
      waiting_.pop_front();
    }
    work();
    return true;
  }
  ::testing::AssertionResult run_until(const std::function<bool()>& done) {
    return eventually([&] {
      while (!done() && run_one()) {
      }
      return done();
    });
  }

 private:
  std::mutex mutex_;
  std::deque<std::function<void()>> waiting_;
};

TEST(host, callbacks_run_on_the_loop_that_was_given_and_gossip_does_not_wait_for_it) {
  Loop loop;
  const auto here = std::this_thread::get_id();
  HostOptions options = quick("a");
  options.deliver = loop.deliver();
  int elsewhere = 0, heard = 0;
  options.notices = [&](const Notice&) { ++heard, elsewhere += std::this_thread::get_id() != here; };
  const auto a = started(std::move(options));
  const auto b = started(quick("b"));
  ASSERT_TRUE(join(*b, to_string(a->advertised())));  // while the loop does not run
  EXPECT_TRUE(eventually([&] { return sees(*a, "b", Status::alive); }));
  EXPECT_EQ(heard, 0);
  bool done = false;
  a->set_tags({{"k", "1"}}, [&](const auto&) { done = true, elsewhere += std::this_thread::get_id() != here; });
  EXPECT_TRUE(loop.run_until([&] { return done; }));
  EXPECT_GT(heard, 0);
  EXPECT_EQ(elsewhere, 0);
  EXPECT_TRUE(a->leave()) << "waits on the very thread that runs the loop";
}

TEST(host, a_subscription_begins_anew_when_the_loop_was_too_slow_for_it) {
  Loop loop;
  HostOptions options = quick("a");
  options.deliver = loop.deliver();
  const auto a = started(std::move(options));
  int begun = 0, last = 0;
  a->subscribe([&](const MemberList& members, const MemberChange* change) {
    begun += change == nullptr ? 1 : 0;
    last = round_of(members[0]);
  });
  constexpr int kRounds = 10'100;  // more notices than can wait for the loop
  for (int round = 1; round <= kRounds; ++round) a->set_tags({{"round", std::to_string(round)}});
  EXPECT_TRUE(eventually([&] { return a->info().self.tags["round"] == std::to_string(kRounds); }));
  EXPECT_EQ(begun, 0);
  EXPECT_TRUE(loop.run_until([&] { return begun == 2; }));
  EXPECT_EQ(last, kRounds);
}

TEST(host, with_the_host_its_callbacks_end_wherever_their_loop_is) {
  Loop loop;
  HostOptions options = quick("a");
  options.deliver = loop.deliver();
  int notices = 0;
  options.notices = [&](const Notice&) { ++notices; };
  auto a = started(std::move(options));
  int ends = 0;
  a->set_tags({{"k", "1"}}, [&](const auto&) { ++ends; });
  EXPECT_TRUE(eventually([&] { return a->info().self.tags.contains("k"); }));
  a.reset();
  while (loop.run_one()) {
  }
  EXPECT_EQ(notices, 0);
  EXPECT_EQ(ends, 0);
}

TEST(host, it_may_be_destroyed_by_a_callback_on_the_loop_of_its_embedder) {
  Loop loop;
  HostOptions options = quick("a");
  options.deliver = loop.deliver();
  auto a = started(std::move(options));
  a->set_tags({}, [&](const auto&) { a.reset(); });
  EXPECT_TRUE(loop.run_until([&] { return a == nullptr; }));
}

TEST(host, a_listener_on_the_loop_of_its_embedder_may_destroy_it_and_then_unsubscribe) {
  Loop loop;
  HostOptions options = quick("a");
  options.deliver = loop.deliver();
  auto a = started(std::move(options));
  std::function<void()> unsubscribe;
  unsubscribe = a->on_notice([&](const Notice&) {
    a.reset();
    unsubscribe();
  });
  a->set_tags({{"k", "v"}}, [](const auto&) {});
  EXPECT_TRUE(loop.run_until([&] { return a == nullptr; }));
}

TEST(host, without_descriptors_its_start_returns_an_error) {
  const auto host = [] {
    const net::NoDescriptors none;
    return Host::start(quick("a"));
  }();
  ASSERT_FALSE(host);
  EXPECT_NE(host.error().cure.find("ulimit -n"), std::string::npos);
}

// ---- on a Boost.Asio loop ----

std::unique_ptr<Host> started_on(boost::asio::io_context& loop, HostOptions options) {
  return host::OnLoop::start(loop, std::move(options)).value();
}

TEST(host, two_hosts_share_a_loop) {
  boost::asio::io_context loop;
  auto a = started_on(loop, quick("a")), b = started_on(loop, quick("b"));
  std::optional<Result<std::uint32_t>> joined;
  b->join({to_string(a->advertised())}, [&](Result<std::uint32_t> done) { joined = std::move(done); });
  ASSERT_TRUE(net::run_until(loop, [&] { return joined.has_value(); }));
  EXPECT_TRUE(*joined);
  boost::asio::post(loop, [&] {
    EXPECT_EQ(a->info().self.name, "a");  // must not wait for itself
    a.reset(), b.reset();
  });
  loop.restart();
  loop.run();  // ends if no handler waits any more
}

TEST(host, a_loop_that_never_runs_can_be_thrown_away) {
  boost::asio::io_context loop;
  HostOptions options = quick("a");
  bool heard = false;
  options.notices = [&](const Notice&) { heard = true; };
  auto a = started_on(loop, std::move(options));
  a->join({"127.0.0.1:1"}, [&](const auto&) { heard = true; });
  EXPECT_EQ(a->members().size(), 1u);
  a.reset();
  EXPECT_FALSE(heard);
}

}  // namespace
}  // namespace hearsay
