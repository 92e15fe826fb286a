#include "settings/value.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace hearsay::settings {
namespace {

TEST(WrittenValues, any_bytes_are_read_back_as_they_were_printed_and_no_part_of_them_is) {
  base::Rng rng(1);
  const auto any_text = [&rng] {
    constexpr std::string_view kLetters = "au0\"'\\,;=:[]{} \n\x01\xc3";
    std::string text(rng.bounded(6), ' ');
    for (char& c : text) c = kLetters[rng.bounded(kLetters.size())];
    return text;
  };
  for (int round = 0; round < 2000; ++round) {
    const Texts list{any_text(), any_text()};
    const Tags map{{list[0], any_text()}, {list[1], any_text()}};
    EXPECT_EQ(split_list(toml_list(list)), list);
    EXPECT_EQ(std::get<Tags>(parse_written(toml_map(map)).value()), map);
    for (const std::string& whole : {toml_list(list), "[" + toml_map(map) + "]"})
      EXPECT_FALSE(parse_written(whole.substr(0, rng.bounded(whole.size())))) << whole;
  }
}

TEST(WrittenValues, escapes_of_json_become_utf_8) {
  EXPECT_EQ(split_list(R"(["\u00fc\u20ac\/\t"])"), Texts{"\xc3\xbc\xe2\x82\xac/\t"});
}

TEST(WrittenValues, what_would_lose_something_is_refused) {
  for (const char* text :
       {"{a=1, a=2}", "{a: null}", "{a=1} b", "{a=[1]}", "[a, {b=1}]", "[[[[", "{a=1 b=2}", R"(["\q"])"})
    EXPECT_FALSE(parse_written(text)) << text;
}

}  // namespace
}  // namespace hearsay::settings
