// What a node tells its disk, and what it makes of the disk's answers.
#include "services/kv/service.h"
#include "support/component_fixture.h"

namespace hearsay::services::kv {
namespace {

class KvDisk : public tests::ComponentFixture {
 protected:
  KvDisk() {
    config.kv.keep = true;
    rebuild();
    restart();
  }
  void restart() { kv_ = std::make_unique<Kv>(config, base::Rng(1)); }
  template <class T>
  void tell(const T& command) {
    auto now_context = context();
    kv_->on_command(now_context, CommandId{1}, command);
  }
  void put(const std::string& key) { tell(WriteKv{{{key, "value", {}, {}}}}); }
  // What it wants to be kept now.
  std::shared_ptr<const KvToKeep> group() {
    std::shared_ptr<const KvToKeep> what;
    for (const auto& item : out->items()) {
      if (const auto* save = std::get_if<SaveKv>(&item)) what = save->what;
    }
    out->clear();
    return what;
  }
  // All of this node's writes up to the last one are one number, however many there were.
  void expect_no_gap() {
    pass(*kv_, std::chrono::seconds(20));
    const auto what = group();
    ASSERT_TRUE(what && what->known.size() == 1);
    EXPECT_TRUE(what->known[0].later.empty());
  }
  std::unique_ptr<Kv> kv_;
};

TEST_F(KvDisk, a_write_that_it_refused_leaves_no_gap) {
  put("a");
  tell(KvKept{group()->number, "it is full"});
  EXPECT_GT(kv_->next_deadline(), now().steady) << "it is not tried again and again at once";
  put("b");
  tell(KvKept{group()->number});
  expect_no_gap();
}

TEST_F(KvDisk, a_driver_that_knows_only_notices_hears_what_it_is_to_keep) {
  put("a");
  const auto& items = out->items();
  const auto save =
      std::ranges::find_if(items, [](const auto& item) { return std::holds_alternative<SaveKv>(item); });
  ASSERT_NE(save, items.end());
  struct Driver {
    void operator()(const Notify& notify) { heard = notify.notice.as<KeepKv>(); }
    void operator()(const SendDatagram&) {}
    void operator()(const OpenStream&) {}
    void operator()(const WriteStream&) {}
    void operator()(const CloseStream&) {}
    void operator()(const ResolveName&) {}
    void operator()(const SaveKeys&) {}
    const KeepKv* heard = nullptr;
  } driver;
  const Action action = std::get<SaveKv>(*save);
  std::visit(driver, action);
  ASSERT_NE(driver.heard, nullptr);
  EXPECT_EQ(driver.heard->what, std::get<SaveKv>(*save).what);
}

TEST_F(KvDisk, a_write_that_it_had_when_the_node_ended_leaves_no_gap) {
  put("a");
  const auto kept = group();
  restart();
  tell(RestoreKv{kept});
  put("b");
  tell(KvKept{group()->number});
  expect_no_gap();
}

TEST_F(KvDisk, a_condition_is_judged_when_all_of_the_group_before_it_is_there) {
  put("first");
  put("a");
  put("b");
  tell(KvKept{group()->number});
  tell(WriteKv{{{"b", "other", {}, ""}}});  // only if there is no such key
  const auto both = group();
  ASSERT_TRUE(both);
  EXPECT_EQ(both->entries.size(), 2u);
  tell(KvKept{both->number});
  const auto next = group();
  EXPECT_TRUE(!next || next->entries.empty()) << "b is there by then";
}

TEST_F(KvDisk, a_deletion_of_what_was_never_here_is_kept_at_once) {
  add(2);
  wire::KvAsk ask;
  ask.sender = "n2";
  const auto time = static_cast<std::uint64_t>(now().wall.time_since_epoch() / std::chrono::milliseconds(1)) << 16;
  ask.records = {{"a", "", true, false, 0, "n2", 7, time}};
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, ask);
  auto now_context = context();
  kv_->on_message(now_context, on_stream(tests::ip(2), 5), wire::HearsayType::kv_ask, ByteView(message).subspan(3));
  const auto kept = group();
  ASSERT_TRUE(kept);
  EXPECT_EQ(kept->entries.size(), 1u);
  EXPECT_GT(kv_->next_deadline(), now().steady) << "a deadline that has passed looks like a pause of the process";
}

TEST_F(KvDisk, a_write_is_later_than_what_somebody_who_compared_has_brought) {
  add(2);
  const std::uint64_t ahead =
      static_cast<std::uint64_t>(now().wall.time_since_epoch() / std::chrono::hours(1) + 11) * 3'600'000 << 16;
  wire::KvAsk ask;
  ask.sender = "n2";
  ask.records = {{"a", "theirs", false, false, 0, "n2", 7, ahead}};
  Bytes message;
  base::ByteWriter writer(message);
  encode(writer, ask);
  auto now_context = context();
  kv_->on_message(now_context, on_stream(tests::ip(2), 5), wire::HearsayType::kv_ask, ByteView(message).subspan(3));
  tell(KvKept{group()->number});
  put("a");
  const auto kept = group();
  EXPECT_GT(kept->entries.at(0).version.time, ahead);
}

}  // namespace
}  // namespace hearsay::services::kv
