// What a node tells its disk, and what it makes of the disk's answers.
#include "services/kv/service.h"
#include "services/kv/siblings.h"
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
  void restart() {
    steady += std::chrono::seconds(1);
    kv_ = std::make_unique<Kv>(config, base::Rng(1));
  }
  std::uint64_t time_now() const {
    return static_cast<std::uint64_t>(now().wall.time_since_epoch() / std::chrono::milliseconds(1)) << 16;
  }
  // n2 compares its entries with ours, and brings these.
  void bring(std::vector<wire::KvRecord> records) {
    wire::KvAsk ask;
    ask.sender = "n2";
    ask.records = std::move(records);
    Bytes message;
    base::ByteWriter writer(message);
    encode(writer, ask);
    auto now_context = context();
    kv_->on_message(now_context, on_stream(tests::ip(2), 5), wire::HearsayType::kv_ask,
                    ByteView(message).subspan(3));
  }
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
    ASSERT_TRUE(what && !what->known.empty());
    for (const KnownKv& known : what->known) EXPECT_TRUE(known.later.empty());
  }
  std::unique_ptr<Kv> kv_;
};

TEST_F(KvDisk, a_deletion_of_more_siblings_than_fit_into_a_write_is_refused) {
  config.kv.siblings = {"cart/"};
  restart();
  const auto kept = std::make_shared<KvToKeep>();
  WriteKv deletion;
  for (std::uint32_t number = 1; number <= 600; ++number) {
    const std::string key = "cart/" + std::to_string(number);
    deletion.changes.push_back({key});
    for (const char* writer : {"n2", "n3"}) {
      const KvVersion version{kTakenBack + number, writer, 1};
      kept->entries.push_back({sibling_key(key, version), "value", version});
    }
  }
  tell(RestoreKv{kept});
  out->clear();
  tell(deletion);
  const auto* end = std::get<Notice>(out->items().front()).as<CommandDone>();
  ASSERT_TRUE(end != nullptr && end->error);
  EXPECT_TRUE(end->error->cause.starts_with("it replaces 1200 siblings")) << end->error->cause;
}

TEST_F(KvDisk, a_new_writer_is_refused_while_too_many_have_values) {
  const auto kept = std::make_shared<KvToKeep>();
  for (std::uint32_t life = 1; life <= kKvWritersMax; ++life)
    kept->entries.push_back({"pods/" + std::to_string(life), "up", {kTakenBack + life, "pod", life}});
  tell(RestoreKv{kept});
  out->clear();
  put("a");
  const auto* end = std::get<Notice>(out->items().front()).as<CommandDone>();
  ASSERT_TRUE(end != nullptr && end->error);
  EXPECT_TRUE(end->error->cause.starts_with("the keys were written by 65536 runs")) << end->error->cause;
}

TEST_F(KvDisk, the_oldest_past_writers_are_deleted_from_it) {
  config.kv.past_writers_max = 8;
  const auto kept = std::make_shared<KvToKeep>();
  for (std::uint32_t life = 1; life <= 100; ++life) kept->known.push_back({"pod", life, life, {}});
  tell(RestoreKv{kept});
  put("a");
  const auto saved = group();
  for (const KnownKv& row : saved->known)
    EXPECT_EQ(row.is_empty(), row.writer == "pod" && row.life <= 93) << row.life;
  EXPECT_EQ(saved->known.size(), 101u);
}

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

TEST_F(KvDisk, writes_since_a_backup_are_accepted_after_it_was_restored) {
  add(2);
  put("a");
  const auto backup = group();
  const KvVersion first = backup->entries.at(0).version;
  restart();
  tell(RestoreKv{backup});
  put("c");
  tell(KvKept{group()->number});
  bring({{"b", "since", false, false, 0, first.writer, first.life, first.time + 1}});
  EXPECT_TRUE(kv_->read(ReadKv{"b"}, steady));
}

TEST_F(KvDisk, a_value_that_arrives_outdated_is_saved_at_once) {
  add(2);
  bring({{"a", "new", false, false, 0, "n2", 7, time_now()}});
  tell(KvKept{group()->number});
  bring({{"a", "old", false, false, 0, "n2", 7, time_now() - 5}});
  const auto kept = group();
  ASSERT_TRUE(kept);
  EXPECT_EQ(kept->former.at(0).what.value, "old");
}

TEST_F(KvDisk, the_rest_at_the_end_has_all_that_waits_and_the_group_that_may_still_fail) {
  add(2);
  EXPECT_EQ(kv_->read(ReadUnsavedKv{}, steady), nullptr);
  put("ours");
  tell(KvKept{group()->number});
  put("ours");
  bring({{"a", "1", false, false, 0, "n2", 7, time_now()}});
  bring({{"a", "2", false, false, 0, "n2", 7, time_now() + 1}});
  bring({{"ours", "theirs", false, false, 0, "n2", 7, time_now() + 1}});
  const auto rest = kv_->read(ReadUnsavedKv{}, steady);
  restart();
  tell(RestoreKv{rest});
  EXPECT_EQ(kv_->read(ReadKvHistory{"a"}, steady).size(), 2u);
  EXPECT_EQ(kv_->read(ReadKvHistory{"ours"}, steady).size(), 3u);
}

TEST_F(KvDisk, no_group_has_only_a_part_of_a_write) {
  add(2);
  std::vector<std::string> keys;
  for (std::size_t i = 0; i <= kGroupMax; ++i) keys.push_back("k" + std::to_string(i));
  std::vector<wire::KvRecord> records;
  for (std::size_t i = 0; i < keys.size(); ++i)
    records.push_back({keys[i], "v", false, true, 0, "n2", 7, time_now() + i / 3});
  bring(records);
  EXPECT_EQ(group()->entries.size() % 3, 0u);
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
  bring({{"a", "", true, false, 0, "n2", 7, time_now()}});
  const auto kept = group();
  ASSERT_TRUE(kept);
  EXPECT_EQ(kept->entries.size(), 1u);
  EXPECT_GT(kv_->next_deadline(), now().steady) << "a deadline that has passed looks like a pause of the process";
}

TEST_F(KvDisk, a_write_is_later_than_what_somebody_who_compared_has_brought) {
  add(2);
  const std::uint64_t ahead =
      static_cast<std::uint64_t>(now().wall.time_since_epoch() / std::chrono::hours(1) + 11) * 3'600'000 << 16;
  bring({{"a", "theirs", false, false, 0, "n2", 7, ahead}});
  tell(KvKept{group()->number});
  put("a");
  const auto kept = group();
  EXPECT_GT(kept->entries.at(0).version.time, ahead);
}

}  // namespace
}  // namespace hearsay::services::kv
