#include "agent/config/secrets.h"

#include <gmock/gmock.h>

#include "agent/config/config.h"

namespace hearsay::agent {
namespace {

TEST(Secrets, a_url_loses_its_password_and_its_query) {
  EXPECT_EQ(public_url("http://a:80"), "http://a:80");
  EXPECT_EQ(public_url("http://ann:pw@a/h?mail=a@b&token=t"), "http://a/h?<hidden>");
  EXPECT_EQ(public_url("http://ann:p/w@a/"), "<hidden>");
}

TEST(Secrets, a_shell_line_keeps_only_its_program) {
  EXPECT_EQ(public_shell_line("/bin/deploy"), "/bin/deploy");
  EXPECT_EQ(public_shell_line("exec 2>&1; deploy -p word"), "exec 2>&1; deploy <hidden>");
  EXPECT_EQ(public_shell_line("TOKEN=word deploy"), "<hidden>");
}

TEST(Secrets, output_loses_the_arguments_and_keeps_ordinary_words) {
  const Secrets secrets = secrets_of(std::vector<std::string>{"check", "/var/data", "-pHunter2", "--token=sesame",
                                                              "swordfish", "curl -u ann:letmein || echo failed"});
  EXPECT_EQ(secrets.hide("/var/data failed: Hunter2 sesame swordfish letmein"),
            "/var/data failed: <hidden> <hidden> <hidden> <hidden>");
}

TEST(Secrets, errors_of_the_configuration_do_not_repeat_them) {
  for (const char* text : {"serf_rpc_auth = 7654321", "join = ['http://ann:7654321@a/']",
                           "[[on]]\nevent = 'a'\nrun = '/bin/true --password 7654321'",
                           "[[on]]\nevent = 'a'\nrun = 'true --password 7654321'"}) {
    const Loaded loaded = load_config_text(text, "a.toml", {});
    ASSERT_EQ(loaded.errors.size(), 1u) << text;
    EXPECT_THAT(describe(loaded.errors.front()), testing::Not(testing::HasSubstr("7654321")));
  }
}

}  // namespace
}  // namespace hearsay::agent
