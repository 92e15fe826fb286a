#include "membership/join/join.h"

#include "support/component_fixture.h"

namespace hearsay::join {
namespace {

class Introduction : public component::Introduction {
 public:
  StreamId greet(component::Context& context, const Address& peer, std::string_view node) override {
    if (node.empty()) return {};
    return context.out.request(peer, context.after(context.config.swim.stream_timeout),
                               wire::Ping{SeqNo{0}, node, {}, 0, ""});
  }
  StreamId introduce(component::Context& context, const Address& peer, std::string_view /*node*/) override {
    return context.out.request(peer, context.after(context.config.swim.stream_timeout),
                               wire::Ping{SeqNo{7}, "", {}, 0, ""});
  }
};

class JoinTest : public tests::ComponentFixture {
 protected:
  void join(std::vector<std::string> peers, std::uint64_t number = 1, bool quiet = false) {
    auto now_context = context();
    const hearsay::Join command{CommandId{number}, std::move(peers)};
    if (tested.accepts(now_context, command)) tested.on_command(now_context, command, quiet);
  }
  bool answer(std::uint64_t stream) {
    auto now_context = context();
    return tested.on_answer(now_context, StreamId{stream});
  }
  void end(std::uint64_t stream, std::string_view why,
           component::RequestError error = component::RequestError::other) {
    auto now_context = context();
    tested.on_stream_end(now_context, StreamId{stream}, why, error);
  }
  void refuse(std::uint64_t stream, std::string_view why) {
    auto now_context = context();
    tested.on_refusal(now_context, StreamId{stream}, why);
  }
  void reply(std::uint64_t call, std::vector<Address> addresses, std::string why = {}) {
    auto now_context = context();
    tested.on_reply(now_context, CallId{call}, Resolved{std::move(addresses), std::move(why)});
  }

  Introduction introduction;
  Join tested{introduction};
};

TEST_F(JoinTest, each_address_is_asked_for_its_table) {
  join({"10.0.0.2", "10.0.0.3:8000", "[2001:db8::1]:9000"});
  EXPECT_EQ(sent(),
            (std::vector<std::string>{"request 10.0.0.2:7946 ping - seq=7", "request 10.0.0.3:8000 ping - seq=7",
                                      "request [2001:db8::1]:9000 ping - seq=7"}));
}

TEST_F(JoinTest, an_attempt_of_our_own_skips_a_peer_that_is_being_asked) {
  join({"10.0.0.2"});
  EXPECT_EQ(sent().size(), 1u);
  join({"10.0.0.2"}, 0, true);
  EXPECT_TRUE(sent().empty());
  join({"10.0.0.2"}, 2);
  EXPECT_EQ(sent().size(), 1u) << "the application may";
}

TEST_F(JoinTest, a_peer_that_answered_the_application_is_a_contact_for_ever) {
  config.contact.seeds = {"10.0.0.9"};
  join({"10.0.0.2", "10.0.0.3", "10.0.0.9"});
  answer(2);
  answer(6);
  end(4, "refused");
  ASSERT_EQ(tested.contacts(config), 2u);
  EXPECT_EQ(tested.contact(config, 0), "10.0.0.9");
  EXPECT_EQ(tested.contact(config, 1), "10.0.0.2");
  for (int i = 0; i < 40; ++i) {
    join({"10.0.1." + std::to_string(i)});
    answer(8 + 2 * static_cast<std::uint64_t>(i));
  }
  EXPECT_EQ(tested.contacts(config), 1 + kAskedForMax);
}

TEST_F(JoinTest, one_answer_is_enough_and_all_are_counted) {
  join({"10.0.0.2", "10.0.0.3", "10.0.0.4"});
  sent();
  EXPECT_TRUE(answer(2));
  EXPECT_FALSE(answer(2)) << "only once";
  end(4, "refused");
  EXPECT_TRUE(sent().empty());
  EXPECT_TRUE(answer(6));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 1 done value=2"});
}

TEST_F(JoinTest, when_nobody_answers_the_last_failure_is_told) {
  join({"10.0.0.2", "10.0.0.3"});
  sent();
  end(2, "connection refused");
  end(4, "no answer in time");
  EXPECT_EQ(sent(),
            std::vector<std::string>{"notify command 1 failed unreachable: no peer could be joined; the last "
                                     "one tried, 10.0.0.3:7946: no answer in time"});
}

TEST_F(JoinTest, a_lack_of_descriptors_is_not_blamed_on_the_peer) {
  join({"10.0.0.2"});
  end(2, "no socket: Too many open files", component::RequestError::own);
  const auto& done = std::get<CommandDone>(std::get<Notice>(out->items().back()).body);
  EXPECT_NE(done.error.value().cure.find("ulimit -n"), std::string::npos);
}

TEST_F(JoinTest, names_are_resolved_and_every_address_is_tried) {
  join({"seed.example:8000"});
  EXPECT_EQ(sent(), std::vector<std::string>{"resolve seed.example:8000"});
  reply(1, {tests::ip(2, 8000), tests::ip(3, 8000)});
  EXPECT_EQ(sent().size(), 2u);
  reply(1, {tests::ip(4)});
  EXPECT_TRUE(sent().empty()) << "a call is answered once";
  end(2, "refused");
  EXPECT_TRUE(answer(4));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 1 done value=1"});
}

TEST_F(JoinTest, a_refusal_tells_more_than_a_peer_that_is_not_there) {
  join({"10.0.0.2", "10.0.0.3"});
  sent();
  refuse(2, "name conflict; give this node another name");
  refuse(2, "again");
  end(4, "connection refused");
  EXPECT_EQ(sent(),
            std::vector<std::string>{"notify command 1 failed refused: no peer could be joined; 10.0.0.2:7946 "
                                     "refused: name conflict; give this node another name"});
  join({"10.0.0.2", "10.0.0.3"}, 2);
  sent();
  refuse(6, "no");
  EXPECT_TRUE(answer(8));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 2 done value=1"});
}

TEST_F(JoinTest, a_name_that_does_not_resolve_is_told) {
  join({"nowhere"});
  sent();
  reply(1, {}, "no such host");
  EXPECT_EQ(sent(),
            std::vector<std::string>{"notify command 1 failed unreachable: no peer could be joined; the last "
                                     "one tried, the name nowhere does not resolve: no such host"});
}

TEST_F(JoinTest, a_name_with_very_many_addresses_is_cut) {
  join({"crowd"});
  sent();
  std::vector<Address> crowd;
  for (std::uint8_t last = 2; last < 100; ++last) crowd.push_back(tests::ip(last));
  reply(1, crowd);
  EXPECT_EQ(sent().size(), kAddressesPerName);
}

TEST_F(JoinTest, of_a_name_with_very_many_addresses_the_next_join_asks_the_next_ones) {
  std::vector<Address> crowd;
  for (std::uint8_t last = 2; last < 2 + kAddressesPerName + 1; ++last) crowd.push_back(tests::ip(last));
  join({"crowd"});
  sent();
  reply(1, crowd);
  sent();
  join({"crowd"}, 2);
  sent();
  reply(2, crowd);
  EXPECT_EQ(sent()[0], "request 10.0.0.18:7946 ping - seq=7");
}

TEST_F(JoinTest, an_attempt_of_our_own_asks_one_missing_address_of_a_name) {
  add(2);
  join({"seed.example"}, 0, true);
  sent();
  reply(1, {tests::ip(1), tests::ip(2), tests::ip(3), tests::ip(4)});
  EXPECT_EQ(sent(), std::vector<std::string>{"request 10.0.0.3:7946 ping - seq=7"});
}

TEST_F(JoinTest, a_join_of_one_node_checks_its_name_before_it_tells_anything) {
  join({"prod2/10.0.0.2"});
  EXPECT_EQ(sent(), std::vector<std::string>{"request 10.0.0.2:7946 ping prod2 seq=0"});
  auto now_context = context();
  EXPECT_FALSE(tested.on_greeted(now_context, StreamId{4}));
  EXPECT_TRUE(tested.on_greeted(now_context, StreamId{2}));
  EXPECT_EQ(sent(), std::vector<std::string>{"request 10.0.0.2:7946 ping - seq=7"});
  EXPECT_TRUE(answer(4));
}

TEST_F(JoinTest, a_node_of_another_cluster_is_refused_with_both_names) {
  config.cluster = "prod";
  auto now_context = context();
  EXPECT_TRUE(tested.on_greeting(now_context, on_stream(tests::ip(2), 1), "prod"));
  EXPECT_TRUE(tested.on_greeting(now_context, on_stream(tests::ip(2), 1), ""));
  EXPECT_TRUE(sent().empty());
  EXPECT_FALSE(tested.on_greeting(now_context, on_stream(tests::ip(2), 1), "test"));
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_NE(lines[0].find("of the cluster \"prod\", not of \"test\""), std::string::npos) << lines[0];
}

TEST_F(JoinTest, joining_oneself_alone_fails_and_says_why) {
  join({"10.0.0.1"});
  EXPECT_EQ(
      sent(),
      std::vector<std::string>{
          "notify command 1 failed invalid_argument: nobody else to join: 10.0.0.1:7946 is this node itself"});
  join({"10.0.0.1", "10.0.0.2"}, 2);
  sent();
  EXPECT_TRUE(answer(2));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 2 done value=1"});
}

TEST_F(JoinTest, the_other_addresses_of_this_node_are_no_peers) {
  config.also_at = {parse_address("0.0.0.0").value(), tests::ip(7)};
  join({"10.0.0.7", "127.0.0.1", "127.0.0.9", "0.0.0.0"});
  EXPECT_EQ(sent(),
            std::vector<std::string>{
                "notify command 1 failed invalid_argument: nobody else to join: 0.0.0.0:7946 is this node itself"});
  join({"127.0.0.1:8000", "[::1]"}, 2);
  EXPECT_EQ(sent().size(), 2u) << "neither that port nor IPv6 is ours";
}

TEST_F(JoinTest, a_name_is_one_peer_however_many_answer) {
  join({"all.example", "10.0.0.9"});
  sent();
  reply(1, {tests::ip(1), tests::ip(2), tests::ip(3)});
  sent();
  end(2, "refused");
  EXPECT_TRUE(answer(4));
  EXPECT_TRUE(answer(6));
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 1 done value=1"});
}

TEST_F(JoinTest, a_member_that_has_only_itself_for_a_seed_seeks_nobody) {
  EXPECT_FALSE(tested.is_seeking(config, *table));
  config.contact.seeds = {"10.0.0.1", "ada/10.0.0.5"};
  EXPECT_FALSE(tested.is_seeking(config, *table)) << "itself, and a memory";
  config.contact.seeds = {"all.example"};
  EXPECT_TRUE(tested.is_seeking(config, *table)) << "who is that?";
  join({"all.example"}, 0, true);
  reply(1, {tests::ip(1)});
  EXPECT_FALSE(tested.is_seeking(config, *table));
  join({"all.example"}, 0, true);
  reply(2, {tests::ip(1), tests::ip(2)});
  EXPECT_TRUE(tested.is_seeking(config, *table));
  add(2);
  EXPECT_FALSE(tested.is_seeking(config, *table));
}

TEST_F(JoinTest, a_member_that_stays_alone_hears_why_and_ever_more_seldom) {
  std::vector<std::string> heard;
  for (int minute = 0; minute < 20; ++minute) {
    join({"10.0.0.2"}, 0, true);
    end(2 * static_cast<std::uint64_t>(minute) + 2, "refused");
    for (const auto& line : sent()) {
      if (line.starts_with("notify")) heard.push_back(std::to_string(minute) + " " + line);
    }
    steady += std::chrono::minutes(1);
  }
  ASSERT_EQ(heard.size(), 4u) << "after 1, 3, 7 and 15 minutes";
  EXPECT_TRUE(heard[1].starts_with("3 notify warning still alone: no peer could be joined")) << heard[1];
}

TEST_F(JoinTest, a_member_that_has_all_others_as_failed_hears_that_it_is_refused) {
  add(2);
  submit(table::DeadClaim{"n2", {1}, "self"});
  std::uint64_t stream = 0;
  const auto attempt = [&](const std::string& refusal) {
    join({"10.0.0.2"}, 0, true);
    stream += 2;
    refusal.empty() ? end(stream, "unreachable") : refuse(stream, refusal);
    steady += std::chrono::minutes(2);
    std::string heard;
    for (const auto& line : sent()) {
      if (line.starts_with("notify")) heard += line;
    }
    return heard;
  };
  for (int i = 0; i < 3; ++i) EXPECT_EQ(attempt(""), "") << "that others are down is known";
  for (int i = 0; i < 3; ++i) EXPECT_EQ(attempt("this is n9, not n2"), "") << "... and that one is gone";
  EXPECT_FALSE(tested.is_seeking(config, *table));
  EXPECT_EQ(attempt("name conflict"), "") << "once may be chance";
  EXPECT_TRUE(tested.is_seeking(config, *table));
  EXPECT_NE(attempt("name conflict").find("name conflict"), std::string::npos);
  attempt("");
  EXPECT_FALSE(tested.is_seeking(config, *table)) << "whoever refused us is gone";
  attempt("name conflict");
  join({"10.0.0.2"}, 0, true);
  answer(stream + 2);
  EXPECT_FALSE(tested.is_seeking(config, *table));
}

TEST_F(JoinTest, a_command_that_makes_no_sense_is_refused_and_changes_nothing) {
  join({});
  join(std::vector<std::string>(kJoinPeersMax + 1, "10.0.0.2"));
  join({"10.0.0.2", "10.0.0.3:port"});
  const auto lines = sent();
  ASSERT_EQ(lines.size(), 3u);
  for (const auto& line : lines) EXPECT_TRUE(line.starts_with("notify command 1 failed invalid_argument")) << line;
}

TEST_F(JoinTest, the_number_of_running_joins_is_bounded) {
  for (std::uint64_t number = 1; number <= kJoinsMax; ++number) join({"10.0.0.2"}, number);
  sent();
  join({"10.0.0.2"}, 100);
  EXPECT_EQ(sent(), std::vector<std::string>{"notify command 100 failed wrong_state: too many joins are running"});
  EXPECT_TRUE(answer(2));
  sent();
  join({"10.0.0.2"}, 101);
  EXPECT_EQ(sent().size(), 1u);
}

TEST_F(JoinTest, streams_of_others_are_left_alone) {
  EXPECT_FALSE(answer(2));
  end(2, "closed");
  EXPECT_TRUE(sent().empty());
}

TEST_F(JoinTest, a_join_of_our_own_doing_is_quiet) {
  join({"10.0.0.2"}, 0, true);
  sent();
  EXPECT_FALSE(answer(2)) << "and is not announced";
  join({"10.0.0.2"}, 0, true);
  sent();
  end(4, "refused");
  EXPECT_TRUE(sent().empty());
}

TEST_F(JoinTest, a_join_that_was_reset_is_tried_again_a_few_times) {
  for (const unsigned resets : {kJoinRetries, kJoinRetries + 1}) {
    join({"10.0.0.2"});
    const auto asked = [&] {
      const StreamId stream = std::get<component::Outbox::Request>(out->items().at(0)).stream;
      out->clear();
      return stream;
    };
    for (unsigned i = 0; i < resets; ++i) {
      auto now_context = context();
      tested.on_stream_end(now_context, asked(), "in any words", component::RequestError::reset);
      pass(tested, std::chrono::milliseconds(500));
    }
    if (resets == kJoinRetries) {
      EXPECT_TRUE(answer(asked().value));
    }
    const auto* done = std::get<Notice>(out->items().at(0)).as<CommandDone>();
    ASSERT_NE(done, nullptr);
    EXPECT_EQ(done->error.has_value(), resets > kJoinRetries);
    out->clear();
  }
}

}  // namespace
}  // namespace hearsay::join
