#include "services/services.h"

#include <set>

#include "hearsay/state.h"
#include "support/component_fixture.h"

namespace hearsay::services {
namespace {

struct Unheard {
  using Answer = int;
};

class ServicesTest : public tests::ComponentFixture {
 protected:
  ServicesTest() { add(2); }
  template <class T>
  std::string ask(std::uint64_t id, T command) {
    auto now_context = context();
    services.on_command(now_context, Ask(CommandId{id}, std::move(command)));
    return ended();
  }
  std::string ended() {
    std::string text;
    for (const auto& item : out->items()) {
      const auto* notice = std::get_if<Notice>(&item);
      if (notice != nullptr) text += describe(*notice) + "; ";
    }
    out->clear();
    return text;
  }
  Services services{config, base::Rng(1)};
};

TEST_F(ServicesTest, no_message_belongs_to_two_services) {
  std::set<std::size_t> types;
  for (const Entry& entry : all()) {
    const Messages& messages = entry.messages;
    if (messages.first == wire::HearsayType{}) continue;
    for (auto type = static_cast<std::size_t>(messages.first); type <= static_cast<std::size_t>(messages.last);
         ++type)
      EXPECT_TRUE(types.insert(type).second) << entry.name << " and another one: " << type;
  }
}

TEST_F(ServicesTest, no_command_belongs_to_two_services) {
  std::set<std::string> types;
  for (const Entry& entry : all()) {
    for (const Handler& handler : entry.handlers)
      EXPECT_TRUE(types.insert(handler.type->name()).second) << entry.name << " and another one";
  }
}

TEST_F(ServicesTest, a_command_that_no_service_takes_ends_with_an_error) {
  EXPECT_EQ(ask(7, Unheard{}), "command 7 failed wrong_state: no service of this node takes this command; ");
  EXPECT_FALSE(services.read(Unheard{}, steady).has_value());
}

TEST_F(ServicesTest, a_withdrawn_command_ends) {
  ask(1, WriteState{{{"dc", "eu", {}, {}}}});
  EXPECT_EQ(ask(7, WatchState{}), "");
  auto now_context = context();
  services.on_command(now_context, Withdraw{CommandId{8}, CommandId{7}});
  EXPECT_EQ(ended(), "command 7 failed wrong_state: it was withdrawn; command 8 done value=0; ");
  services.on_command(now_context, Withdraw{CommandId{9}, CommandId{7}});
  EXPECT_EQ(ended(), "command 9 failed not_found: no such command waits; ");
}

TEST_F(ServicesTest, an_answer_of_another_service_is_none) {
  Bytes deltas;
  base::ByteWriter writer(deltas);
  encode(writer, wire::StateDeltas{});
  const ByteView payload = ByteView(deltas).subspan(1);
  auto now_context = context();
  const component::Origin origin = on_stream(tests::ip(2), 4);
  EXPECT_TRUE(services.on_answer(now_context, 1, origin, payload) || counters[Count::dropped_unexpected] > 0);
  counters = {};
  EXPECT_FALSE(services.on_answer(now_context, 2, origin, payload));
  EXPECT_FALSE(services.on_answer(now_context, 1, origin, payload.first(1)));
  EXPECT_EQ(counters[Count::dropped_unexpected], 2u);
}

}  // namespace
}  // namespace hearsay::services
