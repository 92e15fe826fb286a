#include "hearsay/c.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "runtime/c/options.h"
#include "runtime/c/queue.h"

namespace hearsay::c {
namespace {

using testing::HasSubstr;

template <class T>
std::shared_ptr<const T> owned(const T* result) {
  return {result, hearsay_free};
}

bool is_readable(int fd, int within_ms = 0) {
  pollfd wanted{fd, POLLIN, 0};
  return ::poll(&wanted, 1, within_ms) == 1;
}

hearsay_options on_loopback(const char* name) {
  hearsay_options options{};
  options.name = name;
  options.bind = "127.0.0.1:0";
  options.profile = "local";
  return options;
}

std::shared_ptr<const hearsay_notice> next_of(hearsay_watch* watch) {
  const hearsay_notice* notice = nullptr;
  EXPECT_TRUE(is_readable(hearsay_watch_fd(watch), 30'000));
  EXPECT_EQ(hearsay_watch_next(watch, &notice), HEARSAY_OK);
  return owned(notice);
}

class CInterface : public testing::Test {
 protected:
  void SetUp() override {
    const hearsay_options options = on_loopback("ada");
    ASSERT_EQ(hearsay_start(&options, &ada), HEARSAY_OK) << hearsay_last_error();
  }
  void TearDown() override { hearsay_close(ada); }

  hearsay_host* ada = nullptr;
};

TEST(CSettings, a_setting_that_would_not_do_what_it_says_is_refused) {
  const hearsay_options options = on_loopback("bob");
  for (const auto& [pair, cause] : {std::pair{"lable=blue", "did you mean label?"},
                                    {"dns=127.0.0.1", "no such setting"},
                                    {"label", "has no value"},
                                    {"profile=wan", "given twice"},
                                    {"swim.probe_interval=2", "say the unit"},
                                    {"swim.gossip_fanout=99", "choose 0 to 64"},
                                    {"tags=a=1,b=2", "one entry"},
                                    {"zones.gateway=no", "without a zone"}}) {
    const char* const pairs[] = {pair, nullptr};
    hearsay_host* host = nullptr;
    EXPECT_EQ(hearsay_start_with(&options, pairs, &host), HEARSAY_INVALID_CONFIG) << pair;
    EXPECT_THAT(hearsay_last_error(), HasSubstr(cause));
  }
}

TEST(CSettings, seeds_are_split_and_none_that_a_release_accepted_is_refused) {
  hearsay_options options = on_loopback("bob");
  const char* const seeds[] = {"a, b", "http://c:7946", nullptr};
  options.seeds = seeds;
  std::vector<std::string> warnings;
  EXPECT_THAT(options_of(options, nullptr, warnings).seeds, testing::ElementsAre("a", "b", "http://c:7946"));
}

TEST_F(CInterface, a_write_with_one_outdated_version_changes_nothing) {
  const hearsay_kv_change changes[] = {{"a", "1", 1, 0, nullptr, nullptr}, {"b", "2", 1, 0, "", nullptr}};
  const hearsay_kv_value* written = nullptr;
  ASSERT_EQ(hearsay_kv_write(ada, changes, 2, &written), HEARSAY_OK);
  EXPECT_EQ(hearsay_kv_write(ada, changes, 2, nullptr), HEARSAY_WRONG_STATE);
  const hearsay_kv_values* values = nullptr;
  ASSERT_EQ(hearsay_kv_versions(ada, "a", &values), HEARSAY_OK);
  ASSERT_EQ(values->count, 1u);
  EXPECT_STREQ(owned(values)->items[0].version, owned(written)->version);
}

TEST(CElections, a_voter_keeps_its_vote_across_a_restart) {
  const std::string folder = testing::TempDir() + "hearsay_c_votes_" + std::to_string(::getpid());
  hearsay_options options = on_loopback("bob");
  options.data_dir = folder.c_str();
  const char* const voters[] = {"bob", nullptr};
  const hearsay_election election{"jobs", voters, "here:1", 1000, 0};
  std::uint64_t epoch = 0;
  for (int run = 0; run < 2; ++run) {
    hearsay_host* host = nullptr;
    hearsay_watch* watch = nullptr;
    const hearsay_leader* leader = nullptr;
    ASSERT_EQ(hearsay_start(&options, &host), HEARSAY_OK) << hearsay_last_error();
    ASSERT_EQ(hearsay_watch_open(host, HEARSAY_LEADER, nullptr, &watch), HEARSAY_OK);
    ASSERT_EQ(hearsay_join_election(host, &election), HEARSAY_OK) << hearsay_last_error();
    while (hearsay_read_leader(host, "jobs", &leader) != HEARSAY_OK) ASSERT_TRUE(next_of(watch));
    EXPECT_GT(leader->epoch, epoch);
    epoch = owned(leader)->epoch;
    hearsay_close(host);
    hearsay_watch_close(watch);
    EXPECT_TRUE(std::filesystem::exists(folder + "/vote-jobs.json"));
  }
  std::filesystem::remove_all(folder);
}

TEST_F(CInterface, a_null_pointer_is_an_error_that_names_the_parameter) {
  const hearsay_members nothing{};
  const hearsay_members* members = &nothing;
  EXPECT_EQ(hearsay_list_members(nullptr, &members), HEARSAY_INVALID_ARGUMENT);
  EXPECT_THAT(hearsay_last_error(), HasSubstr("host is NULL"));
  EXPECT_EQ(members, nullptr);
  EXPECT_EQ(hearsay_list_members(ada, nullptr), HEARSAY_INVALID_ARGUMENT);
  EXPECT_EQ(hearsay_kv_put(ada, "key", nullptr, 1, 0), HEARSAY_INVALID_ARGUMENT);
  EXPECT_THAT(hearsay_last_error(), HasSubstr("value is NULL"));
  EXPECT_EQ(hearsay_fire_event(ada, nullptr, nullptr, 0), HEARSAY_INVALID_ARGUMENT);
  EXPECT_EQ(hearsay_watch_fd(nullptr), -1);
}

TEST_F(CInterface, wrong_options_are_named) {
  const auto refusal = [](auto hearsay_options::* option, auto value) {
    hearsay_options options = on_loopback("bob");
    options.*option = value;
    hearsay_host* host = nullptr;
    EXPECT_NE(hearsay_start(&options, &host), HEARSAY_OK);
    hearsay_close(host);
    return std::string(hearsay_last_error());
  };
  const char* const junk[] = {"junk!", nullptr};
  EXPECT_THAT(refusal(&hearsay_options::name, nullptr), HasSubstr("name is NULL"));
  EXPECT_THAT(refusal(&hearsay_options::advertise, "junk!"), HasSubstr("advertise: "));
  EXPECT_THAT(refusal(&hearsay_options::profile, "junk!"), HasSubstr(R"("local", "lan", "wan")"));
  EXPECT_THAT(refusal(&hearsay_options::tags, junk), HasSubstr("key=value"));
  EXPECT_THAT(refusal(&hearsay_options::keys, junk), HasSubstr("base64"));
  EXPECT_THAT(refusal(&hearsay_options::zone, "junk!"), HasSubstr("zone"));
}

TEST_F(CInterface, numbers_out_of_range_are_refused) {
  EXPECT_EQ(hearsay_publish(ada, "key", "1", 1, UINT64_MAX), HEARSAY_INVALID_ARGUMENT);
  EXPECT_EQ(hearsay_kv_put(ada, "key", "1", 1, UINT64_MAX), HEARSAY_INVALID_ARGUMENT);
  hearsay_watch* watch = nullptr;
  EXPECT_EQ(hearsay_watch_open(ada, 0, nullptr, &watch), HEARSAY_INVALID_ARGUMENT);
  EXPECT_EQ(hearsay_watch_open(ada, 1u << 20, nullptr, &watch), HEARSAY_INVALID_ARGUMENT);
  const hearsay_ring_options options{17, 0, 0, nullptr};
  hearsay_ring* ring = nullptr;
  EXPECT_NE(hearsay_ring_open(ada, &options, &ring), HEARSAY_OK);
  EXPECT_THAT(hearsay_last_error(), HasSubstr("replicas"));
}

TEST_F(CInterface, a_list_of_keys_is_whole_beyond_one_page) {
  const std::string value(std::size_t{1} << 20, 'x');
  for (const char* key : {"a", "b", "c", "d", "e", "f"})
    ASSERT_EQ(hearsay_kv_put(ada, key, value.data(), value.size(), 0), HEARSAY_OK);
  const hearsay_entries* entries = nullptr;
  ASSERT_EQ(hearsay_kv_list(ada, nullptr, &entries), HEARSAY_OK);
  const auto held = owned(entries);
  ASSERT_EQ(entries->count, 6U);
  EXPECT_EQ(entries->items[5].value, value);
}

TEST_F(CInterface, a_ring_has_the_member_of_which_a_watch_has_told) {
  const char* const workers[] = {"role=worker", nullptr};
  const hearsay_ring_options only_workers{0, 0, 0, workers};
  hearsay_ring* ring = nullptr;
  hearsay_watch* watch = nullptr;
  ASSERT_EQ(hearsay_ring_open(ada, &only_workers, &ring), HEARSAY_OK);
  ASSERT_EQ(hearsay_watch_open(ada, HEARSAY_MEMBER, nullptr, &watch), HEARSAY_OK);
  const hearsay_members* members = nullptr;
  ASSERT_EQ(hearsay_ring_owners(ring, "key", 3, &members), HEARSAY_OK);
  EXPECT_EQ(owned(members)->count, 0U);

  ASSERT_EQ(hearsay_list_members(ada, &members), HEARSAY_OK);
  const auto listed = owned(members);
  const char* const seeds[] = {listed->items[0].address, nullptr};
  hearsay_options options = on_loopback("bob");
  options.seeds = seeds;
  options.tags = workers;
  hearsay_host* bob = nullptr;
  ASSERT_EQ(hearsay_start(&options, &bob), HEARSAY_OK);
  auto notice = next_of(watch);
  while (notice != nullptr && notice->member->is_self != 0) notice = next_of(watch);
  ASSERT_NE(notice, nullptr);
  EXPECT_STREQ(notice->what, "joined");
  EXPECT_STREQ(notice->member->tags.items[0].value, "worker");
  ASSERT_EQ(hearsay_ring_owners(ring, "key", 3, &members), HEARSAY_OK);
  const auto owners = owned(members);
  ASSERT_EQ(owners->count, 1U);
  EXPECT_STREQ(owners->items[0].name, "bob");
  hearsay_close(bob);
  hearsay_watch_close(watch);
  hearsay_ring_close(ring);
}

TEST_F(CInterface, watches_rings_and_results_may_outlive_the_handle_of_their_host) {
  hearsay_ring* ring = nullptr;
  hearsay_watch* watch = nullptr;
  ASSERT_EQ(hearsay_ring_open(ada, nullptr, &ring), HEARSAY_OK);
  ASSERT_EQ(hearsay_watch_open(ada, HEARSAY_EVENT | HEARSAY_KV, nullptr, &watch), HEARSAY_OK);
  ASSERT_EQ(hearsay_fire_event(ada, "deploy", "v\0007", 3), HEARSAY_OK);
  hearsay_close(std::exchange(ada, nullptr));
  const auto notice = next_of(watch);
  hearsay_watch_close(watch);
  const hearsay_members* owners = nullptr;
  ASSERT_EQ(hearsay_ring_owners(ring, nullptr, 0, &owners), HEARSAY_OK);
  hearsay_ring_close(ring);
  EXPECT_STREQ(owned(owners)->items[0].name, "ada");
  ASSERT_NE(notice, nullptr);
  EXPECT_EQ(std::string(notice->value, notice->value_bytes), std::string("v\0007", 3));
}

TEST_F(CInterface, a_short_job_reads_at_once_and_its_last_event_arrives) {
  ASSERT_EQ(hearsay_kv_put(ada, "limit", "250", 3, 0), HEARSAY_OK);
  hearsay_watch* watch = nullptr;
  ASSERT_EQ(hearsay_watch_open(ada, HEARSAY_EVENT, nullptr, &watch), HEARSAY_OK);
  const hearsay_members* members = nullptr;
  ASSERT_EQ(hearsay_list_members(ada, &members), HEARSAY_OK);
  const std::string address = owned(members)->items[0].address;
  const char* const seeds[] = {address.c_str(), nullptr};

  const hearsay_options options = on_loopback("job");
  hearsay_host* job = nullptr;
  ASSERT_EQ(hearsay_start(&options, &job), HEARSAY_OK);
  EXPECT_EQ(hearsay_join(job, seeds), HEARSAY_OK);
  EXPECT_EQ(hearsay_wait_until_ready(job, 0), HEARSAY_OK);
  const hearsay_entries* entries = nullptr;
  EXPECT_EQ(hearsay_kv_list(job, "", &entries), HEARSAY_OK);
  EXPECT_EQ(owned(entries)->count, 1u);
  EXPECT_EQ(hearsay_fire_event(job, "done", "", 0), HEARSAY_OK);
  hearsay_close(job);
  EXPECT_NE(next_of(watch), nullptr);
  hearsay_watch_close(watch);
}

TEST_F(CInterface, a_watch_that_the_host_refuses_is_an_error) {
  ASSERT_EQ(hearsay_leave(ada), HEARSAY_OK) << hearsay_last_error();
  hearsay_watch* watch = nullptr;
  EXPECT_EQ(hearsay_watch_open(ada, HEARSAY_KV, nullptr, &watch), HEARSAY_WRONG_STATE);
  EXPECT_EQ(watch, nullptr);
}

TEST_F(CInterface, the_first_watch_of_the_log_gets_the_lines_of_the_start) {
  ASSERT_EQ(hearsay_set_tag(ada, "started", "yes"), HEARSAY_OK);
  hearsay_watch* watch = nullptr;
  ASSERT_EQ(hearsay_watch_open(ada, HEARSAY_LOG, nullptr, &watch), HEARSAY_OK);
  const auto notice = next_of(watch);
  hearsay_watch_close(watch);
  ASSERT_NE(notice, nullptr);
  EXPECT_STREQ(notice->what, "info");
  EXPECT_THAT(notice->value, HasSubstr("listening on"));
}

TEST(CQueue, its_descriptor_is_readable_exactly_while_notices_wait) {
  Queue queue;
  EXPECT_FALSE(is_readable(queue.fd()));
  queue.put(HEARSAY_EVENT, "", "first", "");
  queue.put(HEARSAY_EVENT, "", "second", "");
  EXPECT_STREQ(owned(queue.take())->name, "first");
  EXPECT_TRUE(is_readable(queue.fd()));
  EXPECT_STREQ(owned(queue.take())->name, "second");
  EXPECT_FALSE(is_readable(queue.fd()));
  EXPECT_EQ(queue.take(), nullptr);
}

TEST(CQueue, one_notice_stands_for_all_that_were_too_many_or_too_large) {
  for (const auto& [value, fit] : {std::pair{std::string(), kWaitingNoticesMax},
                                   std::pair{std::string(kWaitingNoticeBytesMax / 4, 'x'), std::size_t{4}}}) {
    Queue queue;
    for (std::size_t i = 0; i < fit + 3; ++i) queue.put(HEARSAY_EVENT, "", "early", value);
    for (std::size_t i = 0; i < fit; ++i) ASSERT_EQ(owned(queue.take())->kind, HEARSAY_EVENT);
    queue.put(HEARSAY_EVENT, "", "late", "");
    EXPECT_EQ(owned(queue.take())->kind, HEARSAY_MISSED);
    EXPECT_STREQ(owned(queue.take())->name, "late");
  }
}

}  // namespace
}  // namespace hearsay::c
