#include "cli/sync/dir_sync.h"

#include <CLI/CLI.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/thread_pool.hpp>

#include "agent/handlers/program.h"
#include "base/duration_text.h"
#include "base/shorten.h"
#include "cli/client/api_client.h"
#include "cli/kv/copy.h"
#include "cli/options.h"
#include "cli/template/names.h"
#include "hearsay/state.h"

namespace hearsay::cli {

namespace asio = boost::asio;

void add_sync_options(CLI::App& app, SyncOptions& options, const char* prefix_help) {
  add_client_options(app, options);
  app.add_option("DIR", options.dir, "the directory; other files in it are left alone")->required()->type_name("");
  const auto take_prefix = [&options](const std::string& prefix) { options.prefix = folder_prefix(prefix); };
  app.add_option_function<std::string>("--prefix", take_prefix, prefix_help)->type_name("PREFIX");
  app.add_option(
         "--check", options.check,
         "runs before a change: $HEARSAY_DIR is the new version, which is refused unless the command exits with 0")
      ->type_name("COMMAND");
  app.add_option("--then", options.then, "runs after a change, for example `systemctl reload nginx`")
      ->type_name("COMMAND");
  app.add_option("--command-timeout", options.timeout,
                 "how long either command may take; newer changes wait for it (default 1m)")
      ->type_name("TIME");
  auto* once = app.add_flag("--once", options.once, "exit when the directory is up to date");
  app.add_flag("--last-good", options.last_good,
               "with --once: the last version that has passed its rollout, for a boot script")
      ->needs(once);
  auto* stages = app.add_option("--stages", options.stages,
                                "members take turns, and a failure is rolled back: 1,10%,50%, then the rest")
                     ->type_name("STAGES")
                     ->excludes(once);
  repeatable(
      app.add_option("--healthy", options.healthy, "a service of this agent that must stay passing; repeatable")
          ->needs(stages)
          ->delimiter(','),
      "SERVICE");
  app.add_option("--soak", options.soak, "how long this member must stay healthy with a version (default 30s)")
      ->type_name("TIME")
      ->needs(stages);
}

Result<DirSync, int> DirSync::open(const SyncOptions& options, Kind kind, const console::Interrupts& interrupts,
                                   Terminal& terminal) {
  const auto timeout = base::parse_duration(options.timeout);
  if (!timeout || *timeout <= Duration{} || *timeout > std::chrono::hours(24)) {
    return Failure(wrong_usage(terminal, kind.command, "\"" + options.timeout + "\" is not a valid command timeout",
                               "write for example --command-timeout 30s"));
  }
  std::unique_ptr<SyncTemplates> templates;
  if (options.templates) {
    const auto pause = base::parse_duration(options.render_pause);
    if (!pause || *pause > std::chrono::hours(24)) {
      return Failure(wrong_usage(terminal, kind.command, "\"" + options.render_pause + "\" is not a valid pause",
                                 "write for example --render-pause 5s"));
    }
    const auto client = ApiClient::create(options);
    if (!client) return Failure(report(terminal, kind.command, client.error()));
    using Use = LiveTemplateData::Use;
    templates = std::make_unique<SyncTemplates>(*client, options.once ? Use::once : Use::watching, *pause);
  }
  auto dir = LinkedDir::open(options.dir, kind.spares_above, options.check_may_write());
  if (!dir) return Failure(report(terminal, kind.command, dir.error()));
  if (dir->is_open_to_all()) {
    terminal.err("hearsay " + kind.command + ": note: everybody who shares the mount " + printable(dir->path()) +
                 " may write to it, and change what programs read there\n");
  }
  DirSync sync(options, std::move(kind), *timeout, *std::move(dir), interrupts, terminal);
  sync.templates_ = std::move(templates);
  // Programs can start with the files of the last run, even without the cluster. With stages, those may have to be
  // taken back first.
  if (!options.stages) sync.tell_ready();
  return sync;
}

void DirSync::tell_ready() {
  if (!dir_.present().empty() && !supervisor_.tell_ready())
    print_message("cannot report to systemd at " + options_.notify_socket);
}

void DirSync::print_output(std::string_view output) {
  while (!output.empty()) {
    const std::size_t end = std::min(output.find('\n'), output.size());
    terminal_.err("  " + printable(output.substr(0, end)) + "\n");
    output.remove_prefix(std::min(end + 1, output.size()));
  }
}

// Reports each error once, until it changes.
bool DirSync::report_errors(FileErrors errors) {
  for (const auto& [path, error] : errors) {
    const auto told = told_.find(path);
    if (told == told_.end() || told->second != error)
      print_message(options_.prefix + path + " is left out: " + error);
  }
  told_ = std::move(errors);
  return told_.empty();
}

std::optional<DirSync::Failed> DirSync::run(const std::string& command, const std::string& dir,
                                            Purpose purpose) const {
  agent::Environment environment{{"HEARSAY_DIR", dir}, {"HEARSAY_HTTP_ADDR", options_.http}};
  // The shell waits for the command, which may clean up after SIGTERM.
  agent::Job job{
      {"/bin/sh", "-c", "exec 2>&1; trap 'exit 143' TERM\n" + command}, std::move(environment), "", timeout_};
  job.detaches_children = purpose != Purpose::check;
  job.ends_with_owner = true;  // or it could finish after the next run has gone back, and undo that
  agent::Ended ended;
  asio::io_context loop;
  asio::thread_pool starter(1);
  const auto program = agent::Program::start(loop, starter, std::move(job), [&](agent::Ended how) {
    ended = std::move(how);
    loop.stop();
  });
  asio::posix::stream_descriptor signals(loop, ::dup(interrupts_.fd()));
  signals.async_wait(asio::posix::descriptor_base::wait_read, [&](const boost::system::error_code& error) {
    // Going back keeps its whole timeout, or the service would be left with the version.
    if (!error && purpose != Purpose::going_back) program->hurry({}, std::chrono::seconds(5));
  });
  const auto must_end = [&] { return purpose != Purpose::going_back && must_end_command_ && must_end_command_(); };
  constexpr std::chrono::milliseconds kLookPause{250};
  constexpr std::chrono::seconds kMercy{1};  // the next member gets its turn soon
  while (!loop.stopped() && !must_end()) loop.run_for(kLookPause);
  const bool is_cut_short = !loop.stopped();
  if (is_cut_short) program->hurry({}, kMercy);
  loop.run();
  starter.join();
  if (ended.well()) return std::nullopt;
  if (!ended.error.empty()) return Failed{ended.error, ""};
  const int status = ended.signal != 0 ? 128 + ended.signal : ended.status;
  const std::string how = !ended.late ? "exited with status " + std::to_string(status)
                          : is_cut_short || (interrupts_.wait(0) && purpose != Purpose::going_back)
                              ? "was ended"
                              : "was ended after " + base::duration_text(timeout_);
  if (ended.more_output) ended.output += "\n[the rest of the output was not kept]\n";
  // The reason of a halt has a limited length, and must have room for the status and the output.
  constexpr std::size_t kCommandShownMax = 160;
  return Failed{"`" + base::with_ellipsis(command, kCommandShownMax) + "` " + how, std::move(ended.output)};
}

bool DirSync::fail_for_now(Failed failure, const std::string& again, Duration pause_max) {
  std::string text = failure.why;
  const bool is_last = options_.once || !will_retry_ || interrupts_.wait(0);
  const bool is_known = !is_last && failure == failed_;
  if (is_known) text += " once more";
  if (!is_last) look_again(pause_max);
  // A rollout, or new data for the templates, may repeat it sooner.
  const char* when = options_.stages || templates_ ? " within " : " in ";
  print_message(!will_retry_ ? text
                             : text + "; " + again + (is_last ? " next time" : when + base::duration_text(pause_)));
  if (!is_known) print_output(failure.output);
  failed_ = std::move(failure);
  return false;
}

bool DirSync::run_then(Purpose purpose) {
  tell_ready();  // first, because the command may wait for a unit that waits for this one
  if (auto failure = options_.then.empty() ? std::nullopt : run(options_.then, dir_.path(), purpose))
    return fail_for_now(*std::move(failure), "it runs again");
  if (!options_.then.empty()) dir_.set_told();
  done_well();
  return true;
}

void DirSync::publish_refusal(const std::optional<std::string>& why) {
  if (!why && !std::exchange(is_refusal_known_, false)) return;
  const auto client = ApiClient::create(options_);
  if (!client) return;
  const std::string key(state_keys::kKvRefused);
  const std::string own = kind_.refused + ": ";
  api::StateChange change;
  if (why) {
    is_refusal_known_ = true;
    change.set[key] = own + why->substr(0, 200);
  } else {
    // A role that cannot have published it must not fill the log with refusals.
    const auto access = client->call(api::kGetAccess);
    const auto is_state = [](const std::string& scope) { return scope.starts_with("state:"); };
    if (access && !access->change && std::ranges::none_of(access->write, is_state)) return;
    // It may be that of another directory on this machine.
    const auto published = client->call(api::kListStates, {{key}});
    const auto self = client->call(api::kGetInfo);
    if (!published || !self) return;
    const std::string& name = self->self.name;
    const auto is_own = [&](const api::State& state) {
      return state.member == name && state.keys.contains(key) && state.keys.at(key).value.starts_with(own);
    };
    if (std::ranges::none_of(published->states, is_own)) return;
    change.delete_ = {key};
  }
  // Without the right to change something here, only the own output tells.
  static_cast<void>(client->call(api::kChangeState, change));
}

bool DirSync::apply(FileChanges changes) {
  if (templates_) {
    for (auto& [path, value] : changes) {
      templates_->sources.erase(path);
      if (value) templates_->sources.emplace(path, *std::move(value));
    }
    return update(false);
  }
  // Spare versions share their files with the present one, and so their modes.
  if (std::ranges::any_of(changes, [](const auto& change) { return last_part(change.first) == kModesFile; }))
    dir_.forget(wanted_);
  wanted_.change(std::move(changes));
  dir_.compare_some(wanted_, kind_.contents);
  const bool well = update(false);
  uncompared_ = wanted_.changed() ? wanted_.files().size() : 0;
  compare_at_ = std::chrono::steady_clock::now() + kComparePause;
  return well;
}

bool DirSync::replace(const Files& files) {
  dir_.forget(wanted_);
  wanted_ = {};
  if (templates_) templates_->sources.clear();
  return apply({files.begin(), files.end()});
}

void DirSync::replace_now(const Files& files, Attempt attempt) {
  is_in_rollout_ = true;
  will_retry_ = attempt == Attempt::lasting;
  may_go_back_to_nothing_ = attempt == Attempt::trial;
  again_.reset();
  failed_.reset();
  replace(files);
}

void DirSync::go_back() {
  will_retry_ = false;
  told_.clear();
  again_.reset();
  failed_.reset();
  if (const auto switched = dir_.switch_to_fallback(); !switched) {
    fail_for_now(switched.error());
    return;
  }
  refresh_fallback();
  if (dir_.is_told()) {
    done_well();
  } else {
    run_then(Purpose::going_back);
  }
  // The command may need files, and has never had to work without them.
  if (failed_ && dir_.present_files().empty()) {
    dir_.set_told();
    done_well();
  }
}

std::string DirSync::error() const {
  if (!failed_) return told_.empty() ? "" : told_.begin()->first + " is left out: " + told_.begin()->second;
  // Some programs name the cause first, and others last. All must fit into the reason of a halt.
  constexpr std::size_t kShownMax = 390;
  const std::size_t room = kShownMax - std::min(failed_->why.size(), kShownMax / 2);
  std::string output =
      base::without_middle(failed_->output.substr(0, failed_->output.find_last_not_of('\n') + 1), room);
  std::ranges::replace(output, '\n', ' ');
  return failed_->why + (output.empty() ? "" : " (" + output + ")");
}

std::optional<std::chrono::steady_clock::time_point> DirSync::again() const {
  if (uncompared_ == 0) return again_;
  return std::min(again_.value_or(compare_at_), compare_at_);
}

void DirSync::try_again() {
  const auto now = std::chrono::steady_clock::now();
  const bool is_due = again_ && *again_ <= now;
  uncompared_ -= std::min(uncompared_, LinkedDir::kSmallFilesMax);
  compare_at_ = now + kComparePause;
  if (dir_.compare_some(wanted_, kind_.contents) || is_due) update(is_due);
}

bool DirSync::run_check(const std::string& version) {
  auto failure = options_.check.empty() ? std::nullopt : run(options_.check, version, Purpose::check);
  if (!failure) {
    if (std::exchange(is_unchecked_, false)) publish_refusal(std::nullopt);
    return true;
  }
  publish_refusal(failure->why);
  return fail_for_now(*std::move(failure), dir_.path() + " stays as it is; it runs again");
}

bool DirSync::write() {
  const auto version = dir_.write(wanted_, kind_.contents);
  if (!version) return fail_for_now(version.error());
  const bool is_same_for_programs = has_wanted_output();
  const bool stays_told = is_same_for_programs && dir_.is_told();
  if (!is_same_for_programs && !run_check(*version)) {
    dir_.refuse();
    return false;
  }
  if (!options_.stages && !is_in_rollout_)
    dir_.drop_fallback();  // a later sync with --stages begins from this version
  if (may_go_back_to_nothing_ && dir_.present().empty() && !dir_.has_fallback()) {
    if (const auto made = dir_.make_empty_fallback(); !made) {
      dir_.refuse();
      return fail_for_now(made.error());
    }
  }
  if (const auto done = dir_.switch_to(wanted_, kind_.contents); !done) return fail_for_now(done.error());
  const std::size_t files = wanted_.files().size() - wanted_.files().count(std::string(kTemplatesFile));
  terminal_.out(printable(dir_.path()) + " is up to date: " + counted(files, "file", "files") + "\n");
  publish_refusal(std::nullopt);
  again_.reset();  // a new version does not wait for the retry of the previous one
  if (stays_told) dir_.set_told();
  return stays_told || run_then();
}

Result<void> DirSync::reopen_if_lost() {
  if (!dir_.is_lost()) return {};
  auto made = LinkedDir::open(options_.dir, kind_.spares_above, options_.check_may_write());
  if (!made) return Failure(made.error());
  dir_.forget(wanted_);
  dir_ = *std::move(made);
  return {};
}

bool DirSync::update(bool is_due) {
  if (const auto opened = reopen_if_lost(); !opened) return fail_for_now(opened.error());
  if (templates_ && !render_wanted()) return false;
  bool is_blocked = false;
  const bool is_whole = report_errors(wanted_.admit([&](const std::string& name) {
    std::string conflict = dir_.conflict_at(name);
    is_blocked = is_blocked || !conflict.empty();
    return conflict;
  }));
  const Files& files = wanted_.files();
  if (files.empty() && is_blocked) {
    look_again(kAgainMax);
    return false;
  }
  // An agent that has lost its disk has no entries at first. Programs must not lose their configuration because of
  // that.
  if (files.empty()) {
    done_well();
    if (dir_.has_fallback() && dir_.present_files().empty()) return false;  // a rollback has emptied it
    return print_message("there is no " + kind_.entry + " below \"" + options_.prefix + "\", so " + dir_.path() +
                         " stays as it is; if it shall be empty, end this and delete it");
  }
  if (!dir_.holds(wanted_, kind_.contents)) {
    if (!is_due) again_.reset();
    if (!write()) return false;
  } else if (is_unchecked_ && ((again_ && !is_due) || !run_check(dir_.path()))) {
    return false;
  } else if (!options_.then.empty() && !dir_.is_told()) {
    if ((again_ && !is_due) || !run_then()) return false;
  }
  if (!is_blocked) {
    done_well();
  } else if (is_due || !again_) {
    look_again(kAgainMax);  // another program's file may have been moved away
  }
  return is_whole;
}

}  // namespace hearsay::cli
