#include "agent/config/handlers.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Loaded load_handlers(const std::string& toml) { return load_config_text(toml, "a.toml", {}); }

TEST(ReadHandlers, they_are_printed_as_they_were_given) {
  const auto loaded = load_handlers(R"([[on]]
event = "deploy"
run = ["/bin/echo", "a b"]
timeout = "5m"
[[on]]
member = ["join", "Failed"]
from = "web-*"
run = "/bin/true"
)");
  ASSERT_THAT(loaded.errors, IsEmpty());
  const auto& handlers = loaded.config.handlers;
  ASSERT_EQ(handlers.size(), 2u);
  EXPECT_EQ(handlers[0],
            (Handler{Handler::Of::event, {"deploy"}, {}, {"/bin/echo", "a b"}, std::chrono::minutes(5)}));
  EXPECT_EQ(handlers[1], (Handler{Handler::Of::member, {"join", "failed"}, {"web-*"}, {"/bin/true"}}));
  const auto again = load_handlers(print_config(loaded.config));
  EXPECT_THAT(again.errors, IsEmpty());
  EXPECT_EQ(again.config.handlers, handlers);
}

TEST(ReadHandlers, a_mistake_is_named_with_its_cure) {
  const std::string good = "\nrun = [\"/bin/true\"]";
  const auto error = [](const std::string& handler) {
    const auto loaded = load_handlers("[[on]]\n" + handler);
    return loaded.errors.size() == 1 ? describe(loaded.errors.front()) : "not one error";
  };
  EXPECT_THAT(error("event = \"go\"\nquery = \"go\"" + good),
              AllOf(HasSubstr("handler 1: it has event and query"), HasSubstr("an [[on]] for each")));
  EXPECT_THAT(error("run = [\"/bin/true\"]"), HasSubstr("does not say on what"));
  EXPECT_THAT(error("event = []" + good), HasSubstr("\"event\" is empty"));
  EXPECT_THAT(error("event = \"go\""), HasSubstr("does not say what to run"));
  EXPECT_THAT(error("event = \"go\"\nrun = [\"deploy\"]"),
              AllOf(HasSubstr("not an absolute path"), HasSubstr("/usr/local/bin/deploy")));
  EXPECT_THAT(error("event = \"go\"\nrun = \"/bin/echo hi\""),
              AllOf(HasSubstr("there is no program"), HasSubstr("no shell splits it")));
  EXPECT_THAT(error("event = \"go\"\nrun = [\"/etc/passwd\"]"), HasSubstr("chmod +x /etc/passwd"));
  EXPECT_THAT(error("event = \"go\"\nrun = [\"/tmp\"]"), HasSubstr("/tmp is not a program"));
  EXPECT_THAT(error("event = \"go\"\nfrom = [\"n1\"]" + good), HasSubstr("do not say who fired them"));
  EXPECT_THAT(error("member = [\"joined\"]" + good), HasSubstr("did you mean \"join\"?"));
  EXPECT_THAT(error("member = \"eaten\"" + good), HasSubstr("choose among join, leave, failed"));
  EXPECT_THAT(error("query = \"_serf_ping\"" + good), HasSubstr("_serf_"));
  EXPECT_THAT(error("events = \"go\"" + good), HasSubstr("did you mean event?"));
  EXPECT_THAT(error("event = \"go\"\ntimeout = \"0s\"" + good), HasSubstr("out of range"));
  EXPECT_THAT(error("event = \"go\"\ntimeout = \"30\"" + good), HasSubstr("not a duration"));
}

TEST(ReadHandlers, none_at_a_time_is_refused) {
  EXPECT_THAT(load_handlers("limits.handlers_max = 0").errors,
              ElementsAre(testing::Field(&ConfigError::cause, "0 is out of range")));
}

}  // namespace
}  // namespace hearsay::agent
