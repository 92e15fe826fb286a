// `hearsay sim relay`, from options to tables and JSON.
#include <gmock/gmock.h>

#include <boost/json/value.hpp>
#include <sstream>
#include <string>
#include <utility>

#include "http/json.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

tests::Said sim_relay(const std::string& words) { return tests::say_line("sim relay " + words); }

TEST(SimRelay, the_text_fits_eighty_columns_and_names_its_sources) {
  const auto said = sim_relay("--nodes 200");
  EXPECT_EQ(said.status, kDone) << said.err;
  EXPECT_THAT(said.out, testing::AllOf(testing::HasSubstr("Decker and Wattenhofer"),
                                       testing::HasSubstr("These are other networks")));
  std::istringstream lines(said.out);
  for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
}

TEST(SimRelay, announcing_sends_each_node_one_copy) {
  const auto found = http::parse_json(sim_relay("--nodes 200 --block-bytes 50000 --format json").out).value();
  const auto& row = found.at("results").at(4);
  EXPECT_EQ(row.at("item"), "block");
  EXPECT_EQ(row.at("method"), "announce");
  EXPECT_EQ(row.at("calm").at("copies").to_number<double>(), 1);
  // 199 copies, as many requests, and an announcement or two on each of the 800 links.
  EXPECT_NEAR(row.at("calm").at("sent_bytes").to_number<double>(), (199 * (50'024 + 61) + 1200 * 61) / 200.0, 130);
}

TEST(SimRelay, the_same_seed_gives_the_same_figures_and_each_option_changes_them) {
  const auto results = [](const std::string& words) {
    return http::parse_json(sim_relay("--nodes 100 --format json " + words).out).value().at("results");
  };
  const auto usual = results("--seed 1");
  EXPECT_EQ(results("--seed 1"), usual);
  for (const char* words : {"--seed 2", "--neighbours 4", "--latency 5ms", "--mbits 5", "--block-bytes 5000",
                            "--check 1s", "--missing 1", "--die 0.5", "--timeout 1m", "--trials 1"}) {
    EXPECT_NE(results(words), usual) << words;
  }
}

TEST(SimRelay, the_smallest_network_works_when_all_but_the_origin_die) {
  const auto said = sim_relay("--nodes 2 --die 0.9");
  EXPECT_EQ(said.status, kDone) << said.err;
  EXPECT_THAT(said.out, testing::Not(testing::HasSubstr("nan")));
}

TEST(SimRelay, wrong_values_are_refused_with_a_cure) {
  for (const auto& [words, cure] :
       {std::pair{"--nodes 1", "give 2 to 1000000"},
        {"--neighbours 7", "give an even number"},
        {"--nodes 1000000 --neighbours 16", "give fewer of either"},
        {"--nodes 1000000 --neighbours 2 --mbits 0.1 --block-bytes 100000000", "centuries"},
        {"--latency 50", "50ms or 2s"},
        {"--check 1h", "give 0s to 1m"},
        {"--mbits nan", "give 0.1 to 100000"},
        {"--block-bytes 5", "give 1000 to"},
        {"--die 10", "0.1 for a tenth"},
        {"--missing 2", "give 0 to 1"},
        {"--trials 0", "give 1 to 1000"}}) {
    const auto said = sim_relay(words);
    EXPECT_EQ(said.status, kUsage) << words;
    EXPECT_THAT(said.err, testing::HasSubstr(cure)) << words;
    EXPECT_EQ(said.out, "") << words;
  }
}

}  // namespace
}  // namespace hearsay::cli
