// The shared configuration over HTTP.
#include "hearsay/kv.h"

#include <gtest/gtest.h>

#include <thread>

#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

// Imitates a node's store as far as the API needs it.
class KvApiTest : public ApiTest {
 protected:
  void SetUp() override {
    cluster_.asks = [this](const std::any& command, const auto& done, const auto& part) {
      return on_command(command, done, part);
    };
    cluster_.reads = [this](const std::any& question) -> std::any { return on_question(question); };
    ApiTest::SetUp();
  }

  std::function<void()> on_command(const std::any& command, const Services::AnyDone& done,
                                   const Services::AnyPart& part) {
    if (const auto* write = std::any_cast<WriteKv>(&command)) {
      write_ = *write;
      if (error_) return done(Failure(*error_)), [] {};
      const KvVersion version{++clock_ << 16, "n1"};
      KvUpdates news;
      for (const KvChange& change : write->changes) {
        news.updates.push_back({change.key, change.value, version});
        store_.erase(change.key);
        if (change.value) store_[change.key] = {change.key, *change.value, version, {}};
      }
      if (done) done(boxed(version));
      for (const auto& [number, watch] : std::map(watches_)) watch(news);
    } else if (const auto* find = std::any_cast<FindKvHolders>(&command)) {
      find_ = *find;
      done(boxed(end_));
    } else if (std::any_cast<CompareKv>(&command) != nullptr) {
      done(boxed(end_));
    } else if (std::any_cast<RepairKv>(&command) != nullptr) {
      done(boxed(KvRepair{"n2", 3, 2, 1, 6, 4000, 5, std::chrono::milliseconds(7)}));
    } else if (const auto* watch = std::any_cast<WatchKv>(&command)) {
      const int number = ++asked_;
      watches_[number] = part;
      if (watch->present) part(KvUpdates{{}, true, true});
      return [this, number] { watches_.erase(number); };
    }
    return [] {};
  }

  std::any on_question(const std::any& question) {
    if (const auto* read = std::any_cast<ReadKv>(&question)) {
      const auto found = store_.find(read->key);
      return found == store_.end() ? std::optional<KvEntry>() : std::optional(found->second);
    }
    std::vector<KvEntry> out;
    if (const auto* all = std::any_cast<ReadKvSiblings>(&question)) {
      EXPECT_TRUE(all->raw);
      if (store_.contains(all->key)) out = {store_.at(all->key), {all->key, "before", {1, "n2"}}};
    }
    if (const auto* list = std::any_cast<ListKv>(&question)) {
      for (const auto& [key, entry] : store_) {
        if (!key.starts_with(list->prefix) || key <= list->after || out.size() >= list->most) continue;
        out.push_back(entry);
        if (!list->values) out.back().value.clear();
      }
    }
    return out;
  }

  void put(const std::string& key, const std::string& value) {
    on_loop([&] {
      cluster_.ask(WriteKv{{{key, value, {}, {}}}});
      return true;
    });
  }
  std::string text_of_version(const std::string& key) {
    return on_loop([&] { return to_string(store_.at(key).version); });
  }
  static std::string header(const Answer& answer, std::string_view name) {
    for (const auto& [key, value] : answer.response.fields) {
      if (key == name) return value;
    }
    return "";
  }

  std::map<std::string, KvEntry> store_;
  std::map<int, Services::AnyPart> watches_;
  int asked_ = 0;
  std::uint64_t clock_ = 1'766'208'941'000;
  std::optional<WriteKv> write_;
  std::optional<FindKvHolders> find_;
  std::optional<Error> error_;
  QueryEnd end_;
};

TEST_F(KvApiTest, a_value_is_answered_as_it_is_stored_with_its_version) {
  EXPECT_EQ(ask("PUT", "/v1/kv/app/a%20b", "250\n").status, 200);
  const auto text = ask("GET", "/v1/kv/app/a%20b");
  EXPECT_EQ(text.response.body, "250\n");
  EXPECT_EQ(text.response.type, "text/plain; charset=utf-8");
  EXPECT_EQ(header(text, "etag"), "\"1766208941001.0@n1\"");
  EXPECT_EQ(header(text, "hearsay-writer"), "n1");
  EXPECT_EQ(header(text, "hearsay-written"), "2025-12-20T05:35:41.001Z");
  ask("PUT", "/v1/kv/bytes", "\xff");
  EXPECT_EQ(ask("GET", "/v1/kv/bytes").response.type, "application/octet-stream");
  EXPECT_EQ(ask("DELETE", "/v1/kv/bytes").status, 200);
  const auto none = ask("GET", "/v1/kv/bytes");
  EXPECT_EQ(none.status, 404);
  EXPECT_EQ(none.error("cause"), "there is no key \"bytes\"");
}

TEST_F(KvApiTest, a_write_may_wait_until_others_have_it) {
  end_.asked = 4;
  end_.needed = 4;
  end_.answered = 3;
  end_.silent = {"n9"};
  const auto put = ask("PUT", "/v1/kv/a?ttl=1h&wait=95%25&timeout=2s", "1");
  EXPECT_EQ(write_->changes.at(0).ttl, std::chrono::hours(1));
  EXPECT_EQ(find_->wanted, (Holders{true, 95}));
  EXPECT_EQ(find_->timeout, std::chrono::seconds(2));
  EXPECT_EQ(put.status, 200) << "it is written";
  EXPECT_EQ(put.body.at("wait").at("missing").at(0).as_string(), "n9");
  EXPECT_EQ(put.body.at("wait").at("error").at("cause").as_string(), "3 of 4 are known to have it, 4 were wanted");
  EXPECT_EQ(ask("GET", "/v1/kv-status?key=a").body.at("holders").at("held").as_int64(), 3);
  EXPECT_EQ(ask("GET", "/v1/kv-status").body.at("holders").at("members").as_int64(), 4);
  EXPECT_EQ(ask("GET", "/v1/kv-status?key=b").status, 404);
  const auto repair = ask("POST", "/v1/kv-repair", R"({"peer":"n2"})");
  EXPECT_EQ(repair.body.at("received").as_int64(), 3);
  EXPECT_EQ(repair.body.at("not_signed").as_int64(), 6);
  for (const char* target : {"/v1/kv/a?ttl=1x", "/v1/kv/a?wait=0", "/v1/kv/a?wait=all&timeout=1h",
                             "/v1/kv/a?timeout=1s", "/v1/kv/a?tt=1h"})
    EXPECT_EQ(ask("PUT", target, "2").status, 400) << target;
  EXPECT_EQ(store_["a"].value, "1");
}

TEST_F(KvApiTest, several_changes_go_in_one_write_and_conditions_name_versions_as_they_are_shown) {
  put("a", "1");
  const std::string version = text_of_version("a");
  const auto done = ask("POST", "/v1/kv",
                        R"({"changes":[{"key":"a","value":"2","if_version":")" + version +
                            R"("},{"key":"b","base64":"/w==","ttl_ms":60000},{"key":"c","delete":true}]})");
  EXPECT_EQ(done.status, 200);
  ASSERT_EQ(write_->changes.size(), 3u);
  EXPECT_EQ(write_->changes[0].if_version, version);
  EXPECT_EQ(write_->changes[1].value, "\xff");
  EXPECT_EQ(write_->changes[1].ttl, std::chrono::minutes(1));
  EXPECT_FALSE(write_->changes[2].value);
  write_.reset();
  for (const char* body : {"", "{}x", R"({"changes":[{"key":"a"}]})", R"({"changes":[{"key":"a","value":1}]})",
                           R"({"changes":[{"key":"a","value":"1","delete":true}]})", R"({"changes":{}})",
                           R"({"changes":[{"key":"a","payload":"1"}]})", R"({"changes":[],"timeout_ms":5})"})
    EXPECT_EQ(ask("POST", "/v1/kv", body).status, 400) << body;
  EXPECT_FALSE(write_);
}

TEST_F(KvApiTest, keys_are_listed_in_pages) {
  for (const char* key : {"app/a", "app/b", "app/c", "other"}) put(key, std::string("\xff", key[4] == 'b' ? 1 : 0));
  const auto first = ask("GET", "/v1/kv?prefix=app/&most=2").body;
  EXPECT_EQ(first.at("entries").as_array().size(), 2u);
  EXPECT_EQ(first.at("entries").at(1).at("base64").as_string(), "/w==");
  EXPECT_TRUE(first.at("more").as_bool());
  const auto rest = ask("GET", "/v1/kv?prefix=app/&most=2&after=app/b&values=false").body;
  EXPECT_EQ(rest.at("entries").at(0).at("key").as_string(), "app/c");
  EXPECT_FALSE(rest.at("entries").at(0).as_object().contains("value"));
  EXPECT_FALSE(rest.at("more").as_bool());
  EXPECT_EQ(ask("GET", "/v1/kv?most=0").status, 400);
}

TEST_F(KvApiTest, a_long_poll_is_answered_by_the_change_or_when_its_time_is_up) {
  put("a", "1");
  const std::string version = text_of_version("a");
  EXPECT_EQ(ask("GET", "/v1/kv/a?wait_change=").response.body, "1") << "it has another version than none";
  EXPECT_EQ(ask("GET", "/v1/kv/a?timeout=1ms&wait_change=" + version).response.body, "1") << "its time is up";
  std::thread later([&] {
    eventually([&] { return !watches_.empty(); });
    put("a", "2");
  });
  EXPECT_EQ(ask("GET", "/v1/kv/a?wait_change=" + version).response.body, "2");
  later.join();
  EXPECT_TRUE(on_loop([&] { return watches_.empty(); }));
}

TEST_F(KvApiTest, a_stream_begins_with_what_is_there_and_a_slow_reader_gets_the_latest_of_each_key) {
  put("app/a", "1");
  put("other", "1");
  std::vector<std::string> seen;
  bool slow = false;
  const auto ended = client().events(
      {"GET", "/v1/kv?watch=true&prefix=app/", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1, [] {},
      [&](const http::Client::Event& event) {
        const auto change = http::parse_json(event.data).value();
        if (event.name == "current") {
          seen.emplace_back("current");
          if (slow) return seen[seen.size() - 2] != "app/large deleted";
          slow = true;
          // The reader pauses, while a key changes more often than the socket buffers can hold.
          for (int i = 0; i < 100; ++i) put("app/large", std::string(200'000, static_cast<char>('a' + i % 26)));
          // In one write, because the stream may have caught up by now.
          const std::vector<KvChange> changes{{"app/a", "2"}, {"app/large"}};
          on_loop([&] { return cluster_.ask(WriteKv{changes}), true; });
          return true;
        }
        const auto& object = change.as_object();
        if (object.contains("skipped")) seen.emplace_back("skipped");
        seen.push_back(std::string(change.at("key").as_string()) + (object.contains("deleted") ? " deleted" : ""));
        return true;
      });
  EXPECT_TRUE(ended);
  ASSERT_GE(seen.size(), 6u);
  EXPECT_EQ(seen[0], "app/a");
  EXPECT_EQ(seen[1], "current");
  EXPECT_LT(seen.size(), 90u) << "not each of the hundred was sent";
  EXPECT_GT(std::erase(seen, "skipped"), 0u);
  const std::vector<std::string> last(seen.end() - 3, seen.end());
  EXPECT_EQ(last, (std::vector<std::string>{"app/a", "app/large deleted", "current"}));
  EXPECT_TRUE(eventually([&] { return watches_.empty(); })) << "it ends with its reader";
}

TEST_F(KvApiTest, a_raw_stream_has_all_values_of_a_key_and_the_latest_last) {
  put("a", "1");
  std::vector<std::string> seen;
  const auto take = [&](const http::Client::Event& event) {
    if (event.name == "current") return false;
    const auto change = http::parse_json(event.data).value();
    seen.emplace_back(change.at("value").as_string());
    EXPECT_EQ(change.as_object().contains("siblings"), seen.size() == 2);
    return true;
  };
  EXPECT_TRUE(client().events(
      {"GET", "/v1/kv?watch=true&raw=true", {}, std::chrono::seconds(10)}, std::chrono::seconds(10), -1, [] {},
      take));
  EXPECT_EQ(seen, (std::vector<std::string>{"before", "1"}));
  EXPECT_EQ(ask("GET", "/v1/kv?raw=true").status, 400) << "a page would cut a key in two";
}

TEST_F(KvApiTest, a_long_text_that_json_makes_far_longer_is_told_in_base64) {
  put("a", std::string(1 << 20, '\x01'));
  const auto entry = ask("GET", "/v1/kv").body.at("entries").at(0).as_object();
  EXPECT_FALSE(entry.contains("value"));
  EXPECT_EQ(entry.at("base64").as_string().size(), 4 * ((1u << 20) / 3 + 1));
}

}  // namespace
}  // namespace hearsay::agent
