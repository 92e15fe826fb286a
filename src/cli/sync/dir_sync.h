// Keeps a directory equal to what the cluster has, and runs commands before and after each change. What fails is
// tried again. For `hearsay kv sync` and `hearsay file sync`.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/command.h"
#include "cli/options.h"
#include "cli/sync/linked_dir.h"
#include "cli/sync/supervisor.h"
#include "cli/sync/templates.h"
#include "console/interrupts.h"

namespace hearsay::cli {

struct SyncOptions : ClientOptions {
  std::string dir;
  std::string prefix;
  std::string check;
  bool read_only_check = false;  // only for keys
  std::string then;
  std::string timeout = "1m";
  bool once = false;
  bool last_good = false;
  std::optional<std::string> stages;
  std::vector<std::string> healthy;
  std::string soak = "30s";
  bool templates = false;  // only for keys
  std::string render_pause = "1s";
  std::optional<std::string> spread;  // only for files
  std::string notify_socket;          // of systemd

  bool check_may_write() const { return !check.empty() && !read_only_check; }
};

void add_sync_options(CLI::App& app, SyncOptions& options, const char* prefix_help);
// Both return the exit status.
int run_kv_sync(const SyncOptions& options, Terminal& terminal);
int run_file_sync(const ApiClient& client, const SyncOptions& options, Terminal& terminal);

class DirSync {
 public:
  // What differs between the commands.
  struct Kind {
    std::string command;  // "kv sync"
    std::string entry;    // "key"
    std::string refused;  // what it is called in state_keys::kKvRefused
    FileContents& contents;
    std::size_t spares_above = SIZE_MAX;  // see LinkedDir::open
  };
  // Reports why not, and returns the exit status. The arguments outlive the result.
  static Result<DirSync, int> open(const SyncOptions& options, Kind kind, const console::Interrupts& interrupts,
                                   Terminal& terminal);

  // By path below the directory. False: something failed, and was reported.
  bool apply(FileChanges changes);
  // The same with all files.
  bool replace(const Files& files);
  // When to call try_again(), which retries failed work and compares a large directory; none: there is no such
  // work.
  std::optional<std::chrono::steady_clock::time_point> again() const;
  void try_again();

  // With templates, ask this every kRefreshPoll. refresh() renders the present version with the cluster's new data.
  static constexpr std::chrono::milliseconds kRefreshPoll{50};
  bool is_refresh_due() const;
  void refresh();
  // Why the templates among these files cannot be rendered now.
  std::optional<Error> validate_templates(const Files& sources) {
    return templates_ ? render(sources).error : std::nullopt;
  }

  // Publishes why this machine refuses the new version, so that `hearsay kv status` shows it to its writer; none:
  // it does not any more.
  void publish_refusal(const std::optional<std::string>& why);
  // Tells systemd, once the directory has files.
  void tell_ready();
  SyncSupervisor& supervisor() { return supervisor_; }

  enum class Attempt : std::uint8_t {
    lasting,      // a failure is retried
    first_trial,  // it is not, and there is no good version to go back to
    trial,        // a directory without files goes back to that, because the good version has none for it
  };
  // As replace(), but it does not wait for the retry of an earlier failure.
  void replace_now(const Files& files, Attempt attempt);
  // Switches to the fallback without `--check`, and runs `--then`, even if this process was told to end.
  void go_back();
  // While a command runs that does not go back, this is asked a few times a second. Empty: commands run to their
  // end.
  void end_commands_if(std::function<bool()> must_end) { must_end_command_ = std::move(must_end); }
  // Another command has written the present files, so --check must see them even if they stay.
  void distrust_present() { is_unchecked_ = true; }
  // Makes the directory again if somebody has removed it.
  Result<void> reopen_if_lost();
  const LinkedDir& dir() const { return dir_; }
  // What is wrong with the directory, in one line; empty: nothing.
  std::string error() const;
  const std::string& path() const { return dir_.path(); }
  Duration command_timeout() const { return timeout_; }
  bool print_message(const std::string& text) {
    terminal_.err("hearsay " + kind_.command + ": " + printable(text) + "\n");
    return false;
  }

 private:
  DirSync(const SyncOptions& options, Kind kind, Duration timeout, LinkedDir dir,
          const console::Interrupts& interrupts, Terminal& terminal)
      : options_(options),
        kind_(std::move(kind)),
        timeout_(timeout),
        dir_(std::move(dir)),
        interrupts_(interrupts),
        terminal_(terminal),
        supervisor_(options.notify_socket) {}

  // The first retry after a failure comes after this time. Each later one waits twice as long.
  static constexpr std::chrono::seconds kAgainFirst{10};
  static constexpr std::chrono::minutes kAgainMax{5};
  static constexpr std::chrono::seconds kDiskAgainMax{30};  // checking for free space costs next to nothing

  static constexpr std::chrono::seconds kComparePause{1};

  // The reason of a failure, and the output of the command.
  struct Failed {
    std::string why;
    std::string output;
    bool operator==(const Failed&) const = default;
  };
  bool update(bool is_due);
  bool run_check(const std::string& version);
  bool write();
  enum class Purpose : std::uint8_t { check, then, going_back };
  bool run_then(Purpose purpose = Purpose::then);
  void print_output(std::string_view output);
  bool report_errors(FileErrors errors);
  std::optional<Failed> run(const std::string& command, const std::string& dir, Purpose purpose) const;
  // Reports a failure, with `again` and the time until the retry.
  bool fail_for_now(Failed failure, const std::string& again, Duration pause_max = kAgainMax);
  bool fail_for_now(const Error& error) {
    return fail_for_now({error.cause + "; " + error.cure, ""}, dir_.path() + " stays as it is; it is written again",
                        kDiskAgainMax);
  }
  void look_again(Duration pause_max) {
    pause_ = again_ ? std::min<Duration>(2 * pause_, pause_max) : kAgainFirst;
    again_ = std::chrono::steady_clock::now() + pause_;
  }
  void done_well() {
    publish_refusal(std::nullopt);  // the present version may be the old one again
    again_.reset();
    failed_.reset();
  }

  // ---- dir_sync_templates.cc ----
  RenderedVersion render(const Files& sources);
  // False: it has failed, and was reported.
  bool render_wanted();
  // Whether the wanted version differs from the present one at most in its templates.
  bool has_wanted_output() const;
  void refresh_present();
  // A template that fails keeps its present output.
  RenderedVersion render_present();
  // The fallback may name instances that are gone by now. If it cannot be rendered, it serves as it is.
  void refresh_fallback();
  std::optional<Failed> switch_to_output(const Files& output);
  void report_refresh(const std::optional<Failed>& failure);
  void report_warnings(std::set<std::string> warnings);

  const SyncOptions& options_;
  const Kind kind_;
  const Duration timeout_;
  LinkedDir dir_;
  const console::Interrupts& interrupts_;
  Terminal& terminal_;
  SyncSupervisor supervisor_;
  std::function<bool()> must_end_command_;
  std::unique_ptr<SyncTemplates> templates_;  // null: without --templates
  WantedFiles wanted_;
  // After a change, all files of a large directory are compared, some each second.
  std::size_t uncompared_ = 0;
  std::chrono::steady_clock::time_point compare_at_{};
  FileErrors told_;
  bool is_refusal_known_ = true;  // an earlier run may have published one
  std::optional<std::chrono::steady_clock::time_point> again_;
  bool is_unchecked_ = false;
  bool will_retry_ = true;
  bool is_in_rollout_ = false;  // also a boot script that takes a turn
  bool may_go_back_to_nothing_ = false;
  Duration pause_{};
  std::optional<Failed> failed_;  // the last failure
};

}  // namespace hearsay::cli
