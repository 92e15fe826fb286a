// `hearsay sim sweep`, from options to files.
#include <gmock/gmock.h>
#include <unistd.h>

#include <boost/json/value.hpp>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "http/json.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using tests::Said;

Said sweep(std::vector<std::string> words) {
  words.insert(words.begin(), {"sim", "sweep"});
  return tests::say(words);
}

// A temporary folder for one test.
class Folder {
 public:
  Folder() : path_(std::filesystem::temp_directory_path() / ("sweep" + std::to_string(::getpid()))) {
    std::filesystem::create_directory(path_);
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  std::string file(const std::string& name) const { return path_ / name; }
  std::string read(const std::string& name) const {
    std::ostringstream text;
    text << std::ifstream(file(name)).rdbuf();
    return text.str();
  }
  void write(const std::string& name, const std::string& text) const { std::ofstream(file(name)) << text; }

 private:
  std::filesystem::path path_;
};

std::vector<std::string> with_out(std::vector<std::string> words, const std::string& out) {
  words.insert(words.end(), {"--out", out});
  return words;
}

const std::vector<std::string> kSpread{"--of",       "spread", "--nodes",    "200",     "--vary",
                                       "fanout=1,2", "--vary", "loss=0,0.1", "--seeds", "5"};

constexpr const char* kPlan = R"([cluster]
nodes = 5
for = "20s"
seed = 3
[crash]
watch = false
[[fault]]
what = "crash"
at = "2s"
node = 3
[expect]
detection.all_s = "<= 7"
[sweep]
seeds = 2
figures = ["detection.all_s"]
[sweep.vary]
swim.suspicion_mult = [1, 9]
network.loss = [0, 0.1]
)";

TEST(SimSweep, a_plan_file_says_what_to_repeat) {
  const Folder folder;
  folder.write("plan.toml", kPlan);
  const auto said = sweep({folder.file("plan.toml"), "--out", folder.file("runs.csv")});
  EXPECT_EQ(said.status, kUnmet) << said.err;
  EXPECT_THAT(said.err,
              HasSubstr("the limits of the plan do not hold in 4 of 8 runs; first at point 2 with seed 3"));
  EXPECT_THAT(said.out, HasSubstr("4 points, 2 seeds from 3"));
  const std::string text = folder.read("runs.csv");
  EXPECT_THAT(
      text,
      HasSubstr("\npoint,swim.suspicion_mult,network.loss,seed,detection.all_s,agreed,violations,expected\n"));
  EXPECT_THAT(text, AllOf(HasSubstr("\n1,1,0.1,4,"), HasSubstr("\n3,9,0.1,4,"), HasSubstr("# expect.detection")));
  // A short suspicion keeps the limit. One that lasts nine times as long does not.
  for (const auto& [begin, end] : {std::pair("\n0,1,0,3,", ",1"), std::pair("\n2,9,0,3,", ",0")}) {
    const auto at = text.find(begin) + 1;
    EXPECT_TRUE(text.substr(at, text.find('\n', at) - at).ends_with(end)) << text.substr(at);
  }
  // The same with flags.
  const auto flags = sweep({"--nodes",   "5",
                            "--for",     "20s",
                            "--crash",   "3@2s",
                            "--seed",    "3",
                            "--seeds",   "2",
                            "--vary",    "swim.suspicion_mult=1,9",
                            "--vary",    "network.loss=0,0.1",
                            "--figures", "detection.all_s",
                            "--set",     "crash.watch=false",
                            "--set",     "expect.detection.all_s=<= 7",
                            "--out",     folder.file("flags.csv")});
  EXPECT_EQ(flags.status, kUnmet) << flags.err;
  const auto rows = [&](const std::string& file) {
    const std::string all = folder.read(file);
    return all.substr(all.find("\npoint"));
  };
  EXPECT_EQ(rows("flags.csv"), rows("runs.csv"));
}

TEST(SimSweep, a_wrong_table_is_named_by_line_and_key_and_by_every_command) {
  const Folder folder;
  const auto err = [&](const std::string& table) {
    folder.write("plan.toml", table);
    const auto said = sweep({folder.file("plan.toml")});
    EXPECT_EQ(said.status, kUsage);
    return said.err.substr(said.err.find("plan.toml"));
  };
  EXPECT_THAT(err("[sweep]\nseed = 4\n"),
              HasSubstr("plan.toml:2: sweep.seed: there is no such key; did you mean sweep.seeds?"));
  EXPECT_THAT(tests::say({"sim", "cluster", folder.file("plan.toml")}).err, HasSubstr("plan.toml:2: sweep.seed"));
  EXPECT_THAT(err("[sweep]\nseeds = 0\n"), HasSubstr("plan.toml:2: sweep.seeds: 0 is not a number of runs"));
  EXPECT_THAT(err("[sweep]\nof = \"bench\"\n"), HasSubstr("plan.toml:2: sweep.of: \"bench\" is no experiment"));
  EXPECT_THAT(
      err("[sweep]\nfigures = [\"detection.al_s\"]\n"),
      HasSubstr("plan.toml:2: figures: there is no figure \"detection.al_s\"; did you mean detection.all_s?"));
  EXPECT_THAT(err("[sweep.vary]\nnetwork.loss = 0.5\n"),
              HasSubstr("plan.toml:2: sweep.vary.network.loss: 0.5 is not a list"));
  EXPECT_THAT(err("[sweep.vary]\nnetwork.loss = []\n"), HasSubstr("the list is empty"));
  EXPECT_THAT(err("[sweep.vary]\nnetwork.los = [0, 1]\n"),
              HasSubstr("plan.toml:2: network.los: there is no such key; did you mean network.loss?"));
  EXPECT_THAT(err("[sweep.vary]\nnetwork.loss = [0, 2]\n"), HasSubstr("plan.toml:2: network.loss: \"2\" is not"));
  EXPECT_THAT(err("[sweep.vary]\nseed = [1, 2]\n"), HasSubstr("--seeds says how many"));
  EXPECT_THAT(err("[sweep.vary]\nnetwork.loss = [0]\n[expect]\nfalse_death = 0\n"),
              HasSubstr("plan.toml:4: expect.false_death"));
}

TEST(SimSweep, an_epidemic_can_stand_in_a_file_too) {
  const Folder folder;
  folder.write("plan.toml",
               "[cluster]\nnodes = 200\n[sweep]\nof = \"spread\"\nseeds = 3\n[sweep.vary]\n"
               "fanout = [1, 2]\nmode = [\"push\", \"pull\"]\n");
  const auto said = sweep({folder.file("plan.toml")});
  EXPECT_EQ(said.status, kDone) << said.err;
  EXPECT_THAT(said.out, HasSubstr("sweep of spread: 4 points, 3 seeds from 1"));
}

TEST(SimSweep, the_number_of_workers_leaves_no_trace) {
  const Folder folder;
  EXPECT_EQ(sweep(with_out(kSpread, folder.file("one.csv"))).status, kDone);
  auto words = with_out(kSpread, folder.file("three.csv"));
  words.insert(words.end(), {"--jobs", "3"});
  EXPECT_EQ(sweep(words).status, kDone);
  const std::string text = folder.read("one.csv");
  EXPECT_EQ(text, folder.read("three.csv"));
  EXPECT_EQ(std::ranges::count(text, '\n'), 4 * 5 + 7);  // runs, their settings, and the columns
  EXPECT_THAT(text, HasSubstr("\npoint,fanout,loss,seed,rounds,messages_per_node,missed,complete\n0,1,0,1,"));
}

TEST(SimSweep, a_run_of_a_sweep_is_that_of_the_command) {
  const Folder folder;
  const auto said =
      sweep({"--nodes", "5", "--for", "20s", "--crash", "3@2s", "--vary", "network.loss=0,0.1", "--seeds", "2",
             "--seed", "7", "--figures", "detection.all_s", "--out", folder.file("runs.csv")});
  EXPECT_EQ(said.status, kDone) << said.err;
  std::string alone;
  Terminal terminal{[&](std::string_view text) { alone += text; }, [](std::string_view) {}, false};
  const char* words[] = {"hearsay", "sim",    "cluster", "--nodes", "5",   "--for",    "20s", "--crash",
                         "3@2s",    "--seed", "8",       "--loss",  "0.1", "--format", "json"};
  EXPECT_EQ(run(static_cast<int>(std::size(words)), words, terminal), kDone);
  const double all = http::parse_json(alone).value().at("detection").at("all_s").to_number<double>();
  const std::string text = folder.read("runs.csv");
  const std::string line = text.substr(text.find("\n1,0.1,8,") + 9);
  EXPECT_NEAR(std::strtod(line.c_str(), nullptr), all, 0.0006);
}

TEST(SimSweep, a_sweep_goes_on_where_it_stopped_and_ends_with_the_same_bytes) {
  const Folder folder;
  sweep(with_out(kSpread, folder.file("whole.csv")));
  const std::string whole = folder.read("whole.csv");
  // As if killed in the middle of a line. The runs are in the order in which they ended.
  std::size_t at = whole.find("\n2,2,0,3,") + 1;
  std::string part =
      whole.substr(0, whole.find("\n0,1,0,1,") + 1) + whole.substr(at, whole.find('\n', at) + 1 - at);
  at = whole.find("\n0,1,0,2,") + 1;
  part += whole.substr(at, whole.find('\n', at) + 1 - at) + "1,1,0.1,2,17.";
  folder.write("part.csv", part);
  const auto said = sweep(with_out(kSpread, folder.file("part.csv")));
  EXPECT_EQ(said.status, kDone) << said.err;
  EXPECT_THAT(said.out, HasSubstr("18 runs in"));
  EXPECT_THAT(said.out, HasSubstr("2 runs from"));
  EXPECT_EQ(folder.read("part.csv"), whole);
  // A complete file is only summarised. A file that ends within its head is started again.
  EXPECT_THAT(sweep(with_out(kSpread, folder.file("part.csv"))).out, HasSubstr("0 runs in"));
  folder.write("head.csv", whole.substr(0, 40));
  EXPECT_EQ(sweep(with_out(kSpread, folder.file("head.csv"))).status, kDone);
  EXPECT_EQ(folder.read("head.csv"), whole);
}

TEST(SimSweep, another_sweeps_file_is_refused_with_what_differs) {
  const Folder folder;
  sweep(with_out(kSpread, folder.file("runs.csv")));
  const std::string before = folder.read("runs.csv");
  auto words = with_out(kSpread, folder.file("runs.csv"));
  words[3] = "300";
  const auto said = sweep(words);
  EXPECT_EQ(said.status, kUsage);
  EXPECT_THAT(said.err, AllOf(HasSubstr("holds another sweep"), HasSubstr("cluster.nodes = 200"),
                              HasSubstr("cluster.nodes = 300")));
  EXPECT_EQ(folder.read("runs.csv"), before);
  folder.write("runs.csv", before + "0,1,0,1,9,9,9,1\n");
  EXPECT_THAT(sweep(with_out(kSpread, folder.file("runs.csv"))).err,
              HasSubstr("runs.csv:28 is no run of this sweep"));
  folder.write("notes.csv", "milk, eggs\n");
  EXPECT_EQ(sweep(with_out(kSpread, folder.file("notes.csv"))).status, kUsage);
  EXPECT_EQ(folder.read("notes.csv"), "milk, eggs\n");
}

TEST(SimSweep, the_impossible_is_refused_before_work_begins) {
  const auto err = [](std::vector<std::string> words) {
    const auto said = sweep(words);
    EXPECT_EQ(said.status, kUsage);
    EXPECT_EQ(said.out, "");
    return said.err;
  };
  EXPECT_THAT(err({"--vary", "network.los=0,1"}), HasSubstr("did you mean network.loss?"));
  EXPECT_THAT(err({"--of", "spread", "--vary", "fanuot=1"}), HasSubstr("did you mean fanout?"));
  EXPECT_THAT(err({"--of", "spread", "--vary", "fanout=two"}), HasSubstr("\"two\" is not what it takes"));
  EXPECT_THAT(err({"--of", "spread", "--vary", "fanout=0,1"}), HasSubstr("--fanout is 0"));
  EXPECT_THAT(err({"--of", "bench"}), HasSubstr("choose cluster or spread"));
  EXPECT_THAT(err({"--figures", "detection.al_s"}), HasSubstr("did you mean detection.all_s?"));
  EXPECT_THAT(err({"--vary", "network.loss=0,2"}), HasSubstr("\"2\" is not a share"));
  EXPECT_THAT(err({"--vary", "network.loss"}), HasSubstr("has no values"));
  EXPECT_THAT(err({"--vary", "network.loss=0,0"}), HasSubstr("stands there twice"));
  EXPECT_THAT(err({"--vary", "network.loss=0", "--vary", "network.loss=1"}), HasSubstr("it varies already"));
  EXPECT_THAT(err({"--vary", "cluster.seed=1,2"}), HasSubstr("--seeds says how many"));
  EXPECT_THAT(err({"--seeds", "0"}), HasSubstr("no run at all"));
  EXPECT_THAT(err({"--seeds", "2000000"}), HasSubstr("1000000 are the most"));
  EXPECT_THAT(err({"--nodes", "20000", "--jobs", "1000"}), HasSubstr("of memory"));
  EXPECT_THAT(err({"--point", "network.loss=0", "--vary", "network.loss=0"}), HasSubstr("do not mix"));
  EXPECT_THAT(err({"--crash", "70@2s"}), HasSubstr("--crash"));
  EXPECT_THAT(err({"--out", "x.csv", "--report", "x.csv"}), HasSubstr("the same file"));
  std::string many = "fanout=1";
  for (int i = 2; i <= 60; ++i) many += "," + std::to_string(i);
  std::string sizes = "nodes=100";
  for (int i = 101; i <= 300; ++i) sizes += "," + std::to_string(i);
  EXPECT_THAT(err({"--of", "spread", "--vary", many, "--vary", sizes}), HasSubstr("the grid has 12060 points"));
}

TEST(SimSweep, json_and_the_summary_file_have_the_intervals) {
  const Folder folder;
  auto words = kSpread;
  words.insert(words.end(), {"--format", "json", "--summary", folder.file("means.csv")});
  const auto said = sweep(words);
  EXPECT_EQ(said.status, kDone) << said.err;
  const auto found = http::parse_json(said.out).value();
  EXPECT_TRUE(found.at("complete").as_bool());
  const auto& rounds = found.at("points").at(3).at("figures").at("rounds");
  EXPECT_LT(rounds.at("low").to_number<double>(), rounds.at("mean").to_number<double>());
  EXPECT_TRUE(found.at("points").at(0).at("figures").at("complete").at("share").as_bool());
  EXPECT_THAT(folder.read("means.csv"),
              AllOf(HasSubstr("point,fanout,loss,figure,runs,missing,mean,sd,low,high,min,max"),
                    HasSubstr("\n3,2,0.1,rounds,5,0,")));
}

TEST(SimSweep, the_page_has_a_panel_for_each_figure) {
  const Folder folder;
  auto words = kSpread;
  words.insert(words.end(), {"--vary", "mode=push,pull", "--report", folder.file("page.html")});
  EXPECT_EQ(sweep(words).status, kDone);
  const std::string page = folder.read("page.html");
  EXPECT_THAT(page, AllOf(HasSubstr("<h2>rounds</h2>"), HasSubstr("<h3>mode pull</h3>"), HasSubstr("loss 0.1"),
                          HasSubstr("whisker s1"), Not(HasSubstr("<script")), Not(HasSubstr("Partial"))));
  std::size_t panels = 0;
  for (auto at = page.find("<svg"); at != std::string::npos; at = page.find("<svg", at + 1)) ++panels;
  EXPECT_EQ(panels, 4u * 2);  // figures times modes
}

}  // namespace
}  // namespace hearsay::cli
