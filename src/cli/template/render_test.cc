#include "cli/template/render.h"

#include <gmock/gmock.h>

#include "cli/template/version.h"

namespace hearsay::cli {
namespace {

using testing::HasSubstr;

class TemplateTest : public testing::Test {
 protected:
  using Kind = TemplateQuestion::Kind;
  TemplateTest() {
    app().push_back({"one", {{"host", "10.0.0.1"}, {"port", "81"}, {"meta.v", "1"}}, {"blue"}});
    app().push_back({"two", {{"host", "[::1]"}, {"port", "82"}, {"meta.v", "2"}}});
    cluster[{Kind::self}].items = {{"self", {{"tags.dc", "eu"}}}};
    cluster[{Kind::key, "a/limit"}].items = {item_of_key("a/limit", "", "250\n")};
    cluster[{Kind::key, "a/text"}].items = {item_of_key("a/text", "", "<b> {{x}}\n&")};
  }
  std::vector<TemplateItem>& app() { return cluster[{Kind::service, "app"}].items; }
  std::string render(const std::string& text) {
    const auto output = render_template("t", text, ask, warnings);
    return output ? *output : "error: " + output.error().cause;
  }

  std::map<TemplateQuestion, TemplateAnswer> cluster;
  const AskCluster ask = [this](const TemplateQuestion& question) -> Result<SharedTemplateAnswer> {
    const TemplateAnswer none{{}, question.kind != Kind::service};
    return std::make_shared<const TemplateAnswer>(cluster.contains(question) ? cluster[question] : none);
  };
  std::set<std::string> warnings;
};

TEST_F(TemplateTest, lists_values_and_conditions) {
  EXPECT_EQ(render("a\r\n  {{#services.app}}\r\n  {{host}}:{{port}}\r\n  {{/services.app}}\r\n{{! note }}\n\nz"),
            "a\r\n  10.0.0.1:81\r\n  [::1]:82\r\n\nz");
  EXPECT_EQ(render("{{#services.app}}{{port}}{{^last}},{{/last}}{{/services.app}}"), "81,82");
  EXPECT_EQ(render("{{#services.app:blue}}{{port}}{{/services.app:blue}}"), "81");
  EXPECT_EQ(render("{{#self.tags.dc=eu}}a{{/self.tags.dc=eu}}{{#self.tags.dc=us}}b{{/self.tags.dc=us}}"), "a");
  EXPECT_EQ(render("\xef\xbb\xbf{{keys.a/limit}};{{^keys.b}}7{{/keys.b}}{{{keys.a/text}}}"), "250;7<b> {{x}}\n&");
  EXPECT_EQ(render("{{=<% %>=}}\n{{<%self.tags.dc%>}}"), "{{eu}}");
}

TEST_F(TemplateTest, the_position_is_found_in_each_message_of_the_mustache_parser) {
  EXPECT_EQ(render("\n{{members"), "error: t:2: unclosed tag");
  EXPECT_EQ(render("\n{{=x=}}"), "error: t:2: invalid set delimiter tag");
  EXPECT_EQ(render("\n{{/members}}"), "error: t:2: unopened section \"members\"");
  EXPECT_EQ(render("\n{{#a at 0}}"), "error: t:2: unclosed section \"a at 0\"");
}

TEST_F(TemplateTest, a_mistake_is_named_with_its_line_even_where_nothing_is_written_today) {
  EXPECT_EQ(render("\n{{#members}}{{prot}}{{/members}}"), "error: t:2: the name \"prot\" is unknown");
  EXPECT_EQ(render("\n\n{{#members}}"), "error: t:3: unclosed section \"members\"");
  EXPECT_THAT(render("{{members}}"), HasSubstr("is a list"));
  EXPECT_THAT(render("{{>other}}"), HasSubstr("cannot include"));
  EXPECT_THAT(render("{{keys.b}}"), HasSubstr("keys.b is missing or empty"));
  EXPECT_THAT(render("{{#services.app}}{{meta.w}}{{/services.app}}"),
              HasSubstr("meta.w of one is missing or empty"));
  EXPECT_THAT(render("{{#services.ap}}{{/services.ap}}"), HasSubstr("no member has registered the service ap"));
  EXPECT_EQ(render("{{#services.ap}}{{/services.ap}}{{^services.ap}}none{{/services.ap}}"), "none");
  EXPECT_EQ(render("{{#services.app:bleu}}a{{/services.app:bleu}}"), "");
  EXPECT_THAT(warnings, testing::ElementsAre(HasSubstr("services.app:bleu is empty")));
  std::string nested;
  for (int level = 0; level < 20'000; ++level) nested += "{{#members}}";
  EXPECT_THAT(render(nested), HasSubstr("2,000 sections"));
}

TEST_F(TemplateTest, no_value_of_another_member_adds_a_line_or_a_directive) {
  for (const char* value : {"", "a\nb", "a\rb", "a;b", "a b", "a\tb", "a}", "a\"", "a'", "a#", "$a", "`a`", "a\\",
                            "a,b", "a=b", "<a", "[a]", "[::1%a;b]", "a\xe2\x80\xa8z"}) {
    app()[1].fields["meta.v"] = value;
    warnings.clear();
    EXPECT_EQ(render("({{#services.app}}{{meta.v}}{{^last}},\n{{/last}}{{/services.app}})"), "(1)") << value;
    EXPECT_THAT(warnings, testing::ElementsAre(HasSubstr("meta.v of two")));
  }
  EXPECT_THAT(render("{{#services.app}}{{&meta.v}}{{/services.app}}"), HasSubstr("another member could add"));
  EXPECT_THAT(render("{{keys.a/text}}"), HasSubstr("has other characters"));
}

TEST_F(TemplateTest, a_version_has_its_own_keys_and_can_be_rendered_again) {
  Files sources{{"limit", "7"}, {"d/conf.mustache", "{{keys.a/limit}}"}};
  const Files rendered = render_version(sources, "a/", ask).files;
  EXPECT_TRUE(has_same_output(rendered, {{"limit", "7"}, {"d/conf", "7"}}));
  EXPECT_EQ(sources_of_version(rendered), sources);
  sources["d/conf"] = "";
  EXPECT_TRUE(render_version(sources, "a/", ask).error);
}

}  // namespace
}  // namespace hearsay::cli
