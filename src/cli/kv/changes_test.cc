#include "cli/kv/changes.h"
#include "api/json.h"

#include <gmock/gmock.h>

#include <boost/json/serialize.hpp>
#include <sstream>
#include <string>

namespace hearsay::cli {
namespace {

using testing::HasSubstr;

// The changes, or the error.
std::string read(const std::string& text) {
  std::istringstream in(text);
  const auto changes = read_kv_changes(in);
  if (!changes) return changes.error().cause;
  std::string out;
  for (const auto& change : changes->all) out += api::serialize(change);
  return out;
}

constexpr const char* kTwo = R"({"key":"a","value":"1"}{"key":"b","value":"2"})";

TEST(KvChanges, lines_are_read_however_editors_have_saved_them) {
  const std::string a = R"({"key":"a","value":"1"})";
  const std::string b = R"({"key":"b","value":"2"})";
  for (const std::string& text : {a + "\n" + b + "\n", a + "\n" + b, "\xef\xbb\xbf" + a + "\r\n" + b + "\r\n",
                                  "\n  \n" + a + "\n \t\r\n" + b + "\n\n", "  " + a + "  \n\t" + b})
    EXPECT_EQ(read(text), kTwo) << text;
  EXPECT_EQ(read(""), "");
}

TEST(KvChanges, one_document_is_read_as_well) {
  EXPECT_EQ(read("[{\"key\":\"a\",\"value\":\"1\"},\n {\"key\":\"b\",\"value\":\"2\"}]\n"), kTwo);
  EXPECT_EQ(read("{\n  \"entries\": [\n {\"key\":\"a\",\"value\":\"1\"}, {\"key\":\"b\",\"value\":\"2\"}\n]\n}"),
            kTwo);
  EXPECT_EQ(read("{\n  \"key\": \"a\",\n  \"value\": \"1\"\n}\n"), R"({"key":"a","value":"1"})");
}

TEST(KvChanges, values_of_consul_are_decoded) {
  EXPECT_EQ(read("[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"MQ==\"\n\t},\n"
                 "\t{\"key\": \"b\", \"flags\": 42, \"value\": \"Mg==\"}\n]"),
            kTwo);
  EXPECT_EQ(
      read(
          R"([{"LockIndex":0,"Key":"a","Flags":0,"Value":"MQ==","CreateIndex":7},{"Key":"f/","Flags":0,"Value":null}])"),
      R"({"key":"a","value":"1"}{"key":"f/","value":""})");
  EXPECT_THAT(read(R"([{"key":"a","flags":0,"value":"no base64"}])"),
              HasSubstr("entry 1: its value is not base64"));
}

TEST(KvChanges, what_is_wrong_is_named_by_its_place) {
  EXPECT_THAT(read(std::string("\xff\xfe{\0\"\0", 6)), HasSubstr("UTF-16"));
  EXPECT_THAT(read(std::string("{\0\"\0", 4)), HasSubstr("UTF-16"));
  EXPECT_THAT(read("{\"key\":\"a\",\"value\":\"1\"}\n\n{\"key\":\"b\"}"), HasSubstr("line 3: it has no \"value\""));
  EXPECT_THAT(read("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"a\",\"value\":\"2\"}"),
              HasSubstr("line 2: the key \"a\" appears in line 1 already"));
  EXPECT_THAT(read("{\"key\":\"a\",\n{\"key\":\"b\",\"value\":\"1\"}"), HasSubstr("line 1: "));
  EXPECT_THAT(read("[{\"key\":\"a\",\"value\":\"1\"}, 7]"), HasSubstr("entry 2: it is not an entry"));
  EXPECT_THAT(read("[{\"key\":\"a\",\"value\":\"1\"},"), HasSubstr("incomplete JSON"));
  EXPECT_THAT(read("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"Z\xfcrich\"}"),
              HasSubstr("line 2 is not UTF-8"));
}

TEST(KvChanges, a_refusal_names_the_real_cause) {
  EXPECT_THAT(read(R"({"key":"a","value":250})"), HasSubstr("needs quotes"));
  EXPECT_THAT(read(R"({"a":"250"})"), HasSubstr("it has no \"key\""));
  EXPECT_THAT(read("{\u201ckey\u201d:1}"), HasSubstr("the wrong kind of quotes"));
  EXPECT_THAT(read(R"({"key":"a","value":"\":{","key":"b"})"),
              HasSubstr("line 1: the key \"key\" appears a second"));
  EXPECT_THAT(read("[{\"key\":\"a\",\"value\":\"1\",\n\"value\":\"2\"}]"), HasSubstr("a second time in line 2"));
  std::istringstream indented("{\n\"key\":\"a\",\"value\":\"1\"}\n{\n\"key\":\"b\",\"value\":\"2\"}");
  EXPECT_THAT(read_kv_changes(indented).error().cure, HasSubstr("jq -c"));
}

}  // namespace
}  // namespace hearsay::cli
