// The service in whole nodes.
#include "hearsay/hand_over.h"
#include "hearsay/readiness.h"
#include "hearsay/rollouts.h"
#include "support/link.h"

namespace hearsay::services::rollout::test {

TEST(RolloutOnNewNode, does_not_call_a_prefix_empty_if_its_peer_has_gone_before_the_first_copy) {
  tests::Link link;
  link.add({}, 1);
  link.command(0, Ask(CommandId{}, WriteKv{{{"web/conf", "1"}}}));
  link.pass(std::chrono::seconds(30));
  Config config;
  config.contact.seeds = {"10.0.0.1"};
  link.add(config, 2);
  link.command(1, Ask(CommandId{}, AwaitReady{}));
  link.join(1, 1);
  while (link.node(1).read(ReadCopyState{}) == CopyState::no_peer) link.pass(std::chrono::milliseconds(1));
  link.cut(0);
  link.pass(std::chrono::seconds(60));
  link.command(1, Ask(CommandId{}, StepRollout{"web/", "1"}));
  link.command(1, Ask(CommandId{7}, ListRollouts{}));

  const auto is_answer = [](const Notice& notice) {
    return notice.as<CommandDone>() != nullptr && notice.as<CommandDone>()->id == CommandId{7};
  };
  const auto answer = std::ranges::find_if(link.notices(1), is_answer);
  ASSERT_NE(answer, link.notices(1).end());
  EXPECT_EQ(answer_in<ListRollouts>(answer->as<CommandDone>()->answer).at(0).line(),
            "blocked: n2 has not got the keys of its cluster yet");
}

TEST(RolloutOnEndingNode, refuses_the_heartbeats_of_a_trial_from_its_hand_over_on) {
  tests::Link link;
  link.add({}, 1);
  StepRollout step{.prefix = "web/", .stages = "1", .has_gone_back = false, .process = "sync"};
  RolloutTask task;
  std::uint64_t commands = 0;
  const auto send = [&] {
    const CommandId id{++commands};
    link.command(0, Ask(id, step));
    const auto is_answer = [id](const Notice& notice) {
      return notice.as<CommandDone>() != nullptr && notice.as<CommandDone>()->id == id;
    };
    const CommandDone answer = *std::ranges::find_if(link.notices(0), is_answer)->as<CommandDone>();
    if (!answer.error && !step.is_heartbeat) task = answer_in<StepRollout>(answer.answer);
    link.pass(std::chrono::seconds(1));
    return answer.error;
  };
  for (const char* value : {"1", "2"}) {
    link.command(0, Ask(CommandId{}, WriteKv{{{"web/conf", value}}}));
    for (int second = 0; second < 30 && !task.is_trial; ++second) {
      step.done = task.id;
      step.memory = task.memory;
      ASSERT_FALSE(send());
    }
  }
  ASSERT_TRUE(task.is_trial);
  step.is_heartbeat = true;
  step.done.clear();
  EXPECT_FALSE(send());
  link.command(0, Ask(CommandId{}, HandOverRollouts{}));
  EXPECT_EQ(send().value().code, Errc::unreachable);
}

}  // namespace hearsay::services::rollout::test
