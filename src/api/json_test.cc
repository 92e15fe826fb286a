#include "api/json.h"

#include <gtest/gtest.h>

#include "api/types/kv.h"
#include "http/json.h"

namespace hearsay::api {
namespace {

// The batch as it was understood, or why it is refused.
std::string understood_batch(const std::string& body) {
  const auto error = check_json(http::parse_json(body).value(), kShape<KvWrite>);
  return error ? error->cause : serialize(parse<KvWrite>(body));
}

TEST(ApiJson, null_is_an_absent_optional_field) {
  EXPECT_EQ(understood_batch(R"({"changes":[{"key":"a","base64":null,"delete":null,"ttl_ms":null}],"wait":null})"),
            R"({"changes":[{"key":"a"}]})");
  EXPECT_EQ(understood_batch(R"({"changes":null})"), R"("changes" is not a list)");
}

TEST(ApiJson, a_double_is_a_whole_number_unless_it_may_be_rounded) {
  const auto with_ttl = [](const std::string& ttl) { return R"({"changes":[{"key":"a","ttl_ms":)" + ttl + "}]}"; };
  EXPECT_EQ(understood_batch(with_ttl("5000.0")), with_ttl("5000"));
  EXPECT_EQ(understood_batch(with_ttl("1.797801617662e+12")), with_ttl("1797801617662"));
  EXPECT_TRUE(understood_batch(with_ttl("-1.0")).starts_with(R"("changes[0].ttl_ms" is out of range)"));
  for (const char* inexact : {"1.5", "1.8416055979102e+15"})
    EXPECT_EQ(understood_batch(with_ttl(inexact)), R"("changes[0].ttl_ms" is not a whole number)");
}

}  // namespace
}  // namespace hearsay::api
