// Handlers with real programs, and a fake cluster.
#include "agent/handlers/handlers.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/queries.h"
#include "support/api_fixture.h"

namespace hearsay::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using testing::UnorderedElementsAre;

// Records which queries the agent offers to answer, and the answers.
class AnsweredCluster final : public FakeCluster {
 public:
  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart /*part*/) override {
    if (const auto* take = std::any_cast<TakeQueries>(&command)) taken.push_back(take->names);
    if (const auto* reply = std::any_cast<AnswerQuery>(&command)) {
      const std::string text = reply->payload.value_or("(none)");
      if (text.size() > fits) {
        done(fail(Errc::too_large, "the answer is too long", "answer less"));
        return {};
      }
      answers.push_back(std::to_string(reply->ticket) + " " + text);
    }
    return {};
  }
  std::size_t fits = 1000;
  std::vector<std::vector<std::string>> taken;
  std::vector<std::string> answers;
};

class HandlersTest : public testing::Test {
 protected:
  HandlersTest() : directory_(testing::TempDir() + "handlers." + std::to_string(::getpid())) {
    std::filesystem::create_directories(directory_);
    handlers_ = std::make_shared<Handlers>(loop_, cluster_, Environment{{"OUT", file()}},
                                           [this](const ServiceReport& told) {
                                             if (told.as<HandlerEnded>() != nullptr) ++ended_;
                                             if (told.as<HandlerWarning>() != nullptr)
                                               warnings_.push_back(told.line());
                                           });
  }
  ~HandlersTest() override { std::filesystem::remove_all(directory_); }

  std::string file() const { return directory_ + "/out"; }
  // The lines that programs wrote to "$OUT".
  std::vector<std::string> lines() const {
    std::vector<std::string> out;
    std::ifstream in(file());
    for (std::string line; std::getline(in, line);) out.push_back(line);
    return out;
  }
  static Handler on(Handler::Of of, std::vector<std::string> names, const std::string& script) {
    return {of, std::move(names), {}, {"/bin/sh", "-c", script}, std::chrono::minutes(5)};
  }
  void configure(std::vector<Handler> handlers) {
    config_.node.name = "n1";
    config_.handlers = std::move(handlers);
    handlers_->configure(config_);
  }
  void event(std::string name, std::string payload, bool coalesce = false) {
    handlers_->on_notice({kNow, UserEvent{{1}, std::move(name), std::move(payload), coalesce}});
  }
  void query(std::uint64_t ticket, std::string name, std::string from = "n2") {
    handlers_->on_notice(
        {kNow, QueryAsked{ticket, std::move(name), "", std::move(from), {1}, std::chrono::minutes(5)}});
  }
  void change(MemberChange::What what, std::string name, Tags tags = {}) {
    MemberChange change;
    change.what = what;
    change.member = make_member(std::move(name), Status::alive, std::move(tags));
    handlers_->on_notice({kNow, change});
  }
  // Runs the loop until no program runs.
  void finish() {
    loop_.restart();
    loop_.run();
  }

  std::string directory_;
  asio::io_context loop_;
  AnsweredCluster cluster_;
  AgentConfig config_;
  int ended_ = 0;
  std::vector<std::string> warnings_;
  std::shared_ptr<Handlers> handlers_;
};

using Of = Handler::Of;
using What = MemberChange::What;

TEST_F(HandlersTest, events_run_those_who_want_them_in_order) {
  configure({on(Of::event, {"deploy", "roll*"}, "read v; echo $SERF_USER_EVENT $v $SERF_SELF_NAME >> $OUT")});
  event("deploy", "v7");
  event("other", "");
  event("rollback", "v6");
  event("deploy", "v8");
  finish();
  EXPECT_THAT(lines(), ElementsAre("deploy v7 n1", "rollback v6 n1", "deploy v8 n1"));
  EXPECT_EQ(handlers_->figures().ended, 3u);
  EXPECT_EQ(handlers_->figures().failures, 0u);
}

TEST_F(HandlersTest, of_events_that_coalesce_the_last_one_that_waits_counts) {
  configure({on(Of::event, {"*"}, "read v; echo $v >> $OUT")});
  for (const char* version : {"v1", "v2", "v3", "v4"}) event("deploy", version, true);
  finish();
  EXPECT_THAT(lines(), ElementsAre("v1", "v4"));
}

TEST_F(HandlersTest, what_waits_can_be_handed_to_the_next_run_of_the_agent) {
  const std::vector<Handler> handlers{on(Of::event, {"*"}, "cat >> $OUT"), on(Of::kv, {"app/"}, "cat >> $OUT")};
  configure(handlers);
  for (const char* payload : {"1", "2\xff", "3"}) event("tick", payload);
  KvChanged changed;
  changed.count = 2;
  changed.keys = {"app/a", "app/b"};
  handlers_->on_notice({kNow, changed});
  handlers_->on_notice({kNow, changed});
  const auto saved = handlers_->take_waiting();
  finish();
  EXPECT_EQ(decode_news(encode_news(saved)), saved);
  EXPECT_THAT(decode_news("{\"version\":1,\"news\":[7]}"), IsEmpty());
  EXPECT_EQ(handlers_->figures().dropped, 0u);
  handlers_->restore(decode_news(encode_news(saved)));
  finish();
  EXPECT_THAT(lines(), UnorderedElementsAre("1", "2\xff", "3", "app/a", "app/b", "app/a", "app/b"));
  config_.handlers = {on(Of::event, {"*"}, "true")};
  handlers_->configure(config_);
  handlers_->restore(saved);
  EXPECT_EQ(handlers_->figures().waiting, 0u) << "the program is another one now";
}

TEST_F(HandlersTest, a_program_that_is_too_slow_loses_the_oldest_news_and_it_is_told) {
  config_.handlers_waiting_max = 2;
  configure({on(Of::event, {"*"}, "read v; echo $v >> $OUT")});
  for (const char* number : {"1", "2", "3", "4", "5"}) event("tick", number);
  finish();
  EXPECT_THAT(lines(), ElementsAre("1", "4", "5"));
  EXPECT_EQ(handlers_->figures().dropped, 2u);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("/bin/sh missed updates (1 so far)")));
}

TEST_F(HandlersTest, what_waits_is_bounded_in_bytes_as_well) {
  configure({on(Of::event, {"*"}, "true")});
  for (int i = 0; i < 20; ++i) event("large", std::string((1 << 20) - 1, 'x'));
  EXPECT_EQ(handlers_->figures().waiting, 16u);
  EXPECT_EQ(handlers_->figures().dropped, 3u);
  finish();
}

TEST_F(HandlersTest, one_that_hangs_holds_nobody_else_back) {
  config_.handlers_max = 4;
  configure({on(Of::query, {"*"}, "while [ ! -e $OUT ]; do sleep 0.01; done"),
             on(Of::event, {"*"}, "while [ ! -e $OUT ]; do sleep 0.01; done"),
             on(Of::event, {"go"}, "echo go > $OUT")});
  for (std::uint64_t ticket = 1; ticket < 9; ++ticket) query(ticket, "load");
  event("tick", "");
  event("go", "");
  EXPECT_EQ(handlers_->figures().running, 3u);
  finish();
  EXPECT_EQ(handlers_->figures().ended, 11u);
}

TEST_F(HandlersTest, of_each_member_the_last_change_that_waits_counts) {
  configure({on(Of::member, {"*"}, "echo $SERF_EVENT $(cut -f 1,3 | sort | tr '\\t\\n' ': ') >> $OUT")});
  change(What::failed, "first");
  change(What::failed, "n7");
  change(What::failed, "n8");
  change(What::joined, "n7");
  change(What::updated, "n7", {{"role", "db"}});
  change(What::suspected, "n9");
  change(What::restarted, "n9");
  finish();
  EXPECT_THAT(lines(), ElementsAre("member-failed first:", "member-failed n8:", "member-join n7:db"));
}

TEST_F(HandlersTest, keys_that_change_while_it_runs_are_told_together) {
  configure({on(Of::kv, {"app/", "limit"}, "echo $(cat) >> $OUT")});
  const auto change = [&](std::vector<std::string> keys, std::uint64_t count) {
    handlers_->on_notice({kNow, KvChanged{std::move(keys), count}});
  };
  change({"application", "limits"}, 2);
  change({"app/a", "other"}, 2);
  change({"app/b", "limit"}, 2);
  change({"app/c"}, 1);
  finish();
  EXPECT_THAT(lines(), ElementsAre("app/a", "app/b app/c limit"));
  change({"other"}, 1000);
  finish();
  EXPECT_THAT(lines(), SizeIs(3)) << "one of those that are not named may be its own";
}

TEST_F(HandlersTest, members_are_chosen_by_name_and_change) {
  Handler handler = on(Of::member, {"leave", "restarted"}, "echo $SERF_EVENT $(cut -f 1) >> $OUT");
  handler.from = {"web-*"};
  configure({handler});
  change(What::left, "web-1");
  change(What::left, "db-1");
  change(What::joined, "web-1");
  change(What::restarted, "web-2");
  finish();
  EXPECT_THAT(lines(), ElementsAre("member-leave web-1", "member-restarted web-2"));
}

TEST_F(HandlersTest, the_first_that_ends_well_and_says_something_answers) {
  configure({on(Of::query, {"load"}, "echo wrong; exit 1"), on(Of::query, {"load"}, "true"),
             on(Of::query, {"load"}, "printf 0.7")});
  EXPECT_THAT(cluster_.taken, ElementsAre(ElementsAre("load")));
  query(5, "load");
  query(0, "load");  // a query that this agent may not answer
  finish();
  EXPECT_THAT(cluster_.answers, ElementsAre("5 0.7"));
  EXPECT_EQ(ended_, 3);
}

TEST_F(HandlersTest, the_asker_hears_when_no_handler_will_answer) {
  Handler handler = on(Of::query, {"lo*"}, "true");
  handler.from = {"web-*"};
  configure({handler});
  EXPECT_THAT(cluster_.taken, ElementsAre(ElementsAre("*")));
  query(1, "other");
  query(2, "load", "db-1");
  EXPECT_THAT(cluster_.answers, ElementsAre("1 (none)", "2 (none)")) << "at once";
  query(3, "load", "web-1");
  finish();
  EXPECT_THAT(cluster_.answers, SizeIs(3));
}

TEST_F(HandlersTest, an_answer_that_does_not_fit_is_not_cut) {
  cluster_.fits = 10;
  configure({on(Of::query, {"load"}, "echo 0123456789"), on(Of::query, {"flood"}, "head -c 300000 /dev/zero")});
  query(1, "load");
  finish();
  query(2, "flood");
  finish();
  EXPECT_THAT(cluster_.answers, ElementsAre("1 (none)", "2 (none)"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("nobody gets: the answer is too long; answer less"),
                                     HasSubstr("nobody gets: it is longer than 262144 bytes")));
}

TEST_F(HandlersTest, a_reload_keeps_the_news_of_handlers_that_stay) {
  const Handler stays = on(Of::event, {"*"}, "read v; echo stays $v >> $OUT");
  const Handler goes = on(Of::event, {"*"}, "read v; echo goes $v >> $OUT");
  configure({goes, stays, on(Of::query, {"load"}, "true")});
  event("tick", "1");
  event("tick", "2");
  configure({stays, on(Of::event, {"*"}, "read v; echo new $v >> $OUT")});
  event("tick", "3");
  finish();
  EXPECT_THAT(lines(), UnorderedElementsAre("goes 1", "stays 1", "stays 2", "stays 3", "new 3"));
  EXPECT_THAT(cluster_.taken, ElementsAre(ElementsAre("load"), IsEmpty()));
}

TEST_F(HandlersTest, an_end_waits_for_what_runs_and_starts_nothing_more) {
  configure({on(Of::event, {"*"}, "read v; echo $v >> $OUT")});
  event("tick", "1");
  event("tick", "2");
  bool stopped = false;
  handlers_->stop(std::chrono::minutes(5), [&] { stopped = true; });
  event("tick", "3");
  EXPECT_FALSE(stopped);
  finish();
  EXPECT_TRUE(stopped);
  EXPECT_THAT(lines(), ElementsAre("1"));
}

TEST_F(HandlersTest, an_end_is_not_held_up_by_a_program_that_does_not_end) {
  configure({on(Of::event, {"*"}, "sleep 1000")});
  event("tick", "1");
  bool stopped = false;
  handlers_->stop({}, [&] { stopped = true; });
  finish();
  EXPECT_TRUE(stopped);
  EXPECT_EQ(handlers_->figures().late, 1u);
}

}  // namespace
}  // namespace hearsay::agent
