// `hearsay sim files`: how long one file takes to reach all members.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "base/size_text.h"
#include "cli/client/api_client.h"
#include "console/interrupts.h"
#include "console/progress.h"
#include "experiments/report/numbers.h"
#include "hearsay/files.h"
#include "http/json.h"
#include "sim/files/file_spread.h"

namespace hearsay::cli {
namespace {

constexpr std::uint32_t kSimFileMembersMax = 2000;
constexpr double kTcpShare = 0.943;  // of Ethernet's bits, with packets of 1500 bytes

struct SimFilesOptions : OutputOptions {
  sim::FilePlan plan;
  std::string size = "1GiB";
  double mbits = 1000;
};

void declare_sim_files(CLI::App& app, SimFilesOptions& options) {
  add_output_options(app, options);
  sim::FilePlan& plan = options.plan;
  count_from(app.add_option("--nodes", plan.members, "members, with the origin; 2 to 2000 (default 200)"), 0, "N");
  app.add_option("--size", options.size, "of the file (default 1GiB)")->type_name("BYTES");
  app.add_option("--mbits", options.mbits, "each member's link speed, in Mbit/s (default 1000)")->type_name("RATE");
  count_from(
      app.add_option("--zones", plan.zones, "distribute the members over this many zones, 20 ms apart (default 1)"),
      0, "N");
  app.add_option("--slow", plan.slow, "this share of the members has a tenth of the rate: 0.1")->type_name("SHARE");
  app.add_option("--die", plan.dying, "this share loses its power meanwhile")->type_name("SHARE");
  app.add_option("--wrong", plan.wrong, "this share sends wrong bytes")->type_name("SHARE");
  app.add_option("--silent", plan.silent, "this share announces pieces and never sends them")->type_name("SHARE");
  count_from(app.add_option("--seed", plan.seed, "the same seed gives the same run (default 1)"), 0, "N");
  app.footer("Exit status: 0 done, 1 interrupted, 2 wrong usage, 3 some members never got the file.");
}

// Errors: invalid_argument.
Result<sim::FilePlan> file_plan_of(const SimFilesOptions& options) {
  const auto wrong = [](const char* cause, const char* cure) { return fail(Errc::invalid_argument, cause, cure); };
  sim::FilePlan plan = options.plan;
  plan.bytes = base::parse_size(options.size).value_or(0);
  if (plan.bytes == 0 || plan.bytes > kFileSizeMax)
    return wrong("--size is not a valid file size", "choose 1 to 64GiB, such as 100MB");
  if (plan.members < 2 || plan.members > kSimFileMembersMax)
    return wrong("--nodes is out of range", "choose 2 to 2000");
  if (plan.zones < 1 || plan.zones > plan.members)
    return wrong("--zones is out of range", "choose 1 to the number of members");
  if (!(options.mbits >= 10 && options.mbits <= 400'000))
    return wrong("--mbits is out of range", "choose 10 to 400000");
  plan.rate = static_cast<std::uint64_t>(options.mbits * 1e6 / 8 * kTcpShare);
  const double faulty = plan.slow + plan.dying + plan.wrong + plan.silent;
  if (!(std::min({plan.slow, plan.dying, plan.wrong, plan.silent}) >= 0 &&
        faulty * plan.members <= plan.members - 2))
    return wrong("the shares of faulty members are negative, or leave no ordinary one",
                 "write for example --slow 0.1");
  return plan;
}

double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

boost::json::object file_report_json(const sim::FilePlan& plan, const sim::FileReport& report) {
  const auto when = [](std::optional<Duration> time) {
    return time ? boost::json::value(in_seconds(*time)) : nullptr;
  };
  return {{"nodes", plan.members},
          {"bytes", plan.bytes},
          {"seed", plan.seed},
          {"bound_s", in_seconds(report.bound)},
          {"half_s", when(report.half)},
          {"all_s", when(report.all)},
          {"slow_s", when(report.slow)},
          {"died", report.died},
          {"origin_copies", report.origin_copies},
          {"copies_received", report.copies_received},
          {"copies_across", report.copies_across},
          {"left_out", report.blamed}};
}

void print_file_report(const sim::FilePlan& plan, const sim::FileReport& report, Terminal& terminal) {
  using experiments::fixed_text;
  const auto when = [](std::optional<Duration> time) {
    return time ? fixed_text(in_seconds(*time), 2) + " s" : "never";
  };
  Table table({});
  table.add({{"bound for equal links"}, {when(report.bound)}});
  table.add({{"half have it"}, {when(report.half)}});
  table.add({{plan.slow > 0 ? "all but the slow ones have it" : "all have it"}, {when(report.all)}});
  if (report.slow) table.add({{"the slow ones have it"}, {when(report.slow)}});
  table.add({{"copies sent by the origin"}, {fixed_text(report.origin_copies, 2)}});
  table.add({{"copies received by a member"}, {fixed_text(report.copies_received, 2)}});
  if (plan.zones > 1) table.add({{"copies into each other zone"}, {fixed_text(report.copies_across, 2)}});
  if (plan.dying > 0) table.add({{"members that died"}, {std::to_string(report.died)}});
  if (report.blamed > 0) table.add({{"members left out and named"}, {std::to_string(report.blamed)}});
  terminal.out(base::size_text(plan.bytes) + " to " + std::to_string(plan.members) + " members with " +
               base::size_text(plan.rate) + "/s each; disks and processors are left out\n" +
               table.render(terminal));
}

int run_sim_files(const SimFilesOptions& options, Terminal& terminal) {
  const auto plan = file_plan_of(options);
  if (!plan) return wrong_usage(terminal, "sim files", plan.error().cause, plan.error().cure);
  const console::Interrupts interrupts;
  sim::FileReport report;
  {
    console::Progress progress(terminal);
    report = sim::spread_file(*plan, [&](double done) {
      progress.show("simulated", done);
      return !interrupts.wait(0);
    });
  }
  if (interrupts.wait(0)) return kFailed;
  if (options.json) {
    terminal.out(http::pretty(file_report_json(*plan, report)) + "\n");
  } else {
    print_file_report(*plan, report, terminal);
  }
  return report.all ? kDone : kUnmet;
}

}  // namespace

Command sim_files_command() {
  return {"sim files", "Spread one large file to all members", &declare_sim_files, &run_sim_files};
}

}  // namespace hearsay::cli
