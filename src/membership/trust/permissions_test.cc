#include "membership/trust/permissions.h"

#include <gtest/gtest.h>

namespace hearsay::permissions_test {

using trust::Resource;
using Texts = std::vector<std::string>;

TEST(MemberPermissions, they_are_matched_like_those_of_tokens) {
  const struct {
    std::string permission;
    trust::Subject subject;
    bool is_allowed;
  } kCases[] = {
      {"*", {Resource::agent}, true},
      {"agent", {Resource::agent}, true},
      {"kv:*", {Resource::agent}, false},
      {"service:web*", {Resource::service, "WebShop"}, true},
      {"service:Web*", {Resource::service, "webshop"}, true},
      {"service:web", {Resource::service, "webshop"}, false},
      {"kv:app/*", trust::kv_subject("app/a"), true},
      {"kv:app/*", trust::kv_subject("App/a"), false},
      {"kv:app/a",
       trust::kv_subject("app/a\x1f"
                         "0123456789abcdef"),
       true},
      {"kv:app/*", trust::kv_subject("_consul_flags/app/a"), true},
      {"kv:app/*", trust::kv_subject("_consul_flags/other"), false},
      {"kv:_consul_flags/*", trust::kv_subject("_consul_flags/other"), true},
      {"kv:*", trust::kv_subject("_files/a"), false},
      {"file:a", trust::kv_subject("_files/a"), true},
      {"kv:app/*", trust::kv_subject("_rollouts/app///plan"), true},
      {"kv:app/*", {Resource::rollout, "app/"}, false},
      {"rollout:app/*", {Resource::rollout, "app/"}, true},
      {"event:*", {Resource::event, "_reserved"}, false},
      {"event:a", {Resource::query, "a"}, false},
  };
  for (const auto& [permission, subject, is_allowed] : kCases)
    EXPECT_EQ(trust::allows({"role", {permission}}, subject), is_allowed) << permission << " " << subject.name;
  EXPECT_FALSE(trust::allows_all_keys({"role", {"kv:*"}}));
  EXPECT_TRUE(trust::allows_all_keys({"role", {"kv:*", "file:*"}}));
}

TEST(MemberPermissions, an_intersection_allows_only_what_both_roles_do) {
  const MemberRole web{"web", {"kv:web/*", "service:web"}};
  EXPECT_EQ(trust::intersection({}, web), web);
  EXPECT_EQ(trust::intersection(web, {}), web);
  EXPECT_EQ(trust::intersection(web, {"a", {"kv:web/a", "service:*", "event:go"}}),
            (MemberRole{"web&a", {"service:web", "kv:web/a"}}));
  EXPECT_EQ(trust::intersection(web, {"db", {"kv:db/*"}}).write, Texts{});
}

}  // namespace hearsay::permissions_test
