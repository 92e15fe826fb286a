// A member answers "do you have this write?" as soon as it has it, in whichever order the messages come.
#include <algorithm>
#include <array>

#include "services/kv/service.h"
#include "support/component_fixture.h"

namespace hearsay::services::kv {
namespace {

class KvHolders : public tests::ComponentFixture, public ServiceRegistry {
 protected:
  enum class Input : std::uint8_t { query, comparison, rumor };

  // How often a new node answers the query.
  int answers_after(const std::array<Input, 3>& inputs, bool disk_answers = false) {
    rebuild();
    add(2);
    answers_ = 0;
    Kv node(config, base::Rng(1));
    node.meet(*this);
    const auto milliseconds = now().wall.time_since_epoch() / std::chrono::milliseconds(1);
    const wire::KvRecord record{"a", "1", false, false, 0, "n2", 7, static_cast<std::uint64_t>(milliseconds) << 16};
    for (const Input input : inputs) give(node, input, record);
    if (disk_answers) {
      auto now_context = context();
      node.on_command(now_context, CommandId{}, KvKept{1});
    }
    return answers_;
  }

 private:
  void give(Kv& node, Input input, const wire::KvRecord& record) {
    auto now_context = context();
    Bytes bytes;
    base::ByteWriter writer(bytes);
    if (input == Input::query) {
      writer.u32(record.life);
      writer.u64(record.time);
      writer.raw(record.writer);
      if (node.on_own_query(now_context, "n2", 1, "_hearsay_kv_have", bytes) == Reply::yes) ++answers_;
    } else if (input == Input::comparison) {
      wire::KvAsk ask;
      ask.sender = "n2";
      ask.records = {record};
      encode(writer, ask);
      node.on_message(now_context, on_stream(tests::ip(2), 5), wire::HearsayType::kv_ask,
                      ByteView(bytes).subspan(3));
    } else {
      encode(writer, wire::KvNews{0, {record}});
      node.on_message(now_context, from(tests::ip(2)), wire::HearsayType::kv_news, ByteView(bytes).subspan(3));
    }
  }

  void on_command(component::Context&, const Ask&) override { ++answers_; }
  Reply on_own_query(component::Context&, std::string_view, std::uint64_t, std::string_view, ByteView) override {
    return Reply::none;
  }
  std::any read(const std::any&, Time) const override { return {}; }

  int answers_ = 0;
};

TEST_F(KvHolders, the_query_is_answered_once_in_every_order_of_query_comparison_and_rumor) {
  std::array inputs{Input::query, Input::comparison, Input::rumor};
  do {
    EXPECT_EQ(answers_after(inputs), 1) << testing::PrintToString(inputs);
  } while (std::ranges::next_permutation(inputs).found);
}

TEST_F(KvHolders, a_member_with_a_disk_answers_when_the_write_is_there) {
  config.kv.keep = true;
  std::array inputs{Input::query, Input::comparison, Input::rumor};
  do {
    EXPECT_EQ(answers_after(inputs), 0) << testing::PrintToString(inputs);
    EXPECT_EQ(answers_after(inputs, true), 1) << testing::PrintToString(inputs);
  } while (std::ranges::next_permutation(inputs).found);
}

}  // namespace
}  // namespace hearsay::services::kv
