#include "cli/rollout/follow.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "cli/client/incomplete.h"
#include "cli/rollout/halted_changes.h"
#include "cli/rollout/holders.h"
#include "cli/rollout/progress.h"
#include "cli/rollout/status.h"
#include "cli/rollout/summary.h"
#include "cli/rollout/tagged_files.h"
#include "console/interrupts.h"
#include "hearsay/holders.h"

namespace hearsay::cli {
namespace {

// After a halt, for those that go back.
constexpr std::chrono::seconds kGoingBackMax{30};
constexpr std::chrono::seconds kAgentAwayMax{60};
// For this long, a failure without stages may be that of the version before.
constexpr std::chrono::seconds kOldFailuresMax{3};
// For this long, a write that was made just before on another agent may still arrive.
constexpr std::chrono::seconds kEarlierWritesMax{3};
constexpr int kFollowPauseMs = 250;

// Follows one version of one prefix.
class FollowedRollout {
 public:
  using Clock = std::chrono::steady_clock;
  using Print = std::function<void(const std::string&)>;
  FollowedRollout(const RolloutWait& wait, std::string prefix, Print print)
      : wait_(wait), prefix_(std::move(prefix)), print_(std::move(print)) {}

  bool has_ended() const { return has_ended_; }
  bool is_unconfirmed() const { return is_unconfirmed_; }
  const std::optional<Error>& error() const { return error_; }
  const api::Rollout& last() const { return last_; }

  // What became of the followed version, because last() may be about one that has replaced it.
  boost::json::object result() const {
    return {{"prefix", prefix_}, {"version", version_.value_or("")}, {"outcome", outcome()}};
  }

  void look(const ApiClient& client) {
    const auto read = read_state(client);
    if (has_ended_) return;
    if (!read) return await_answer(read.error());
    answer_ = Answer::state;
    seen_at_ = Clock::now();
    if (lacks_keys()) return tell(last_.line);
    if (last_.now.version != version_) return end(replaced());
    if (last_.now.version.empty())
      return end(Error{Errc::not_found,
                       prefix_ + " is empty now, and that is never applied, so the directories stay as they are",
                       ""});
    if (is_taken_back(last_) && !is_back_despite_halt()) return await_going_back();
    maybe_warn_of_halted_changes(client);
    running_at_ = seen_at_;
    note_passed_members();
    has_seen_stages_ = has_seen_stages_ || last_.now.version != last_.good;
    await_success(client);
  }

  void give_up(Errc code, const std::string& why) {
    if (answer_ == Answer::no_such_rollout) return end(deserted(code));
    if (answer_ == Answer::none)
      return end(Error{code, why + ", and this agent does not tell how the rollout of " + prefix_ + " is",
                       "run `hearsay rollout status " + prefix_ + "` on another member"});
    if (is_taken_back(last_))
      return end(Error{code,
                       why + "; the rollout of " + prefix_ + " is " + last_.now.state +
                           ", and not back yet are: " + listed(members_not_back(last_)),
                       ""});
    if (is_in_state(last_, Rollout::State::done) && !told_.line.empty() && !has_seen_stages_)
      return end(
          Error{code, why + "; " + told_.line, "`hearsay rollout status " + prefix_ + "` shows the members"});
    const bool is_blocked = is_in_state(last_, Rollout::State::blocked);
    const bool can_abort = last_.now.version != last_.good && !advises_join(last_);
    end(Error{code, why + ", and the rollout of " + prefix_ + (is_blocked ? " is " + last_.line : " continues"),
              can_abort ? "`hearsay rollout abort " + prefix_ + "` takes it back"
                        : "`hearsay rollout status " + prefix_ + "` shows it"});
  }

 private:
  enum class Answer : std::uint8_t { state, no_such_rollout, none };  // the agent's last one

  bool lacks_keys() const {
    return last_.now.version.empty() && last_.cause == name_of(Rollout::Cause::incomplete);
  }

  std::string outcome() const {
    if (!error_) return "applied";
    if (error_->code == Errc::outdated) return "replaced";
    return version_ && is_taken_back(last_) ? last_.now.state : "unfinished";
  }

  void end(std::optional<Error> error) {
    has_ended_ = true;
    error_ = std::move(error);
  }
  void tell(const std::string& line, const std::string& remarks = "") {
    RolloutProgress progress{line, {}};
    for (const api::RolloutMember& member : last_.members) progress.states[member.name] = member.state;
    if (!is_same_progress(told_, progress)) print_(printable(line) + "\n" + remarks);
    told_ = std::move(progress);
  }

  void note_passed_members() {
    for (const api::RolloutMember& member : last_.members) {
      if (is_in_state(member, Rollout::MemberState::passed)) passed_[member.name] = member;
    }
  }

  std::vector<api::RolloutMember> members_with_version() const {
    std::map<std::string, api::RolloutMember> members = passed_;
    for (auto& [name, member] : members) member.state = name_of(Rollout::MemberState::down);
    const std::set<std::string> running(std::from_range, members_with_good(last_));
    for (const api::RolloutMember& member : last_.members) {
      if (running.contains(member.name)) members[member.name] = member;
    }
    return {std::from_range, members | std::views::values};
  }

  // Once for each member, because the output of its check may change with every run.
  void tell_why_soaks_wait() {
    for (const api::RolloutMember& member : last_.members) {
      const bool waits = is_in_state(member, Rollout::MemberState::soaking) && !member.note.empty();
      if (waits && told_notes_.insert(member.name).second)
        print_(printable(member.name + ": " + member.note) + "\n");
    }
  }

  void maybe_warn_of_halted_changes(const ApiClient& client) {
    const bool follows_halt = wait_.is_still_written && wait_.stopped_prefixes.contains(prefix_);
    if (!follows_halt || std::exchange(has_looked_for_halted_changes_, true)) return;
    if (const auto warning = warning_of_halted_changes(client, last_, wait_.written_keys); !warning.empty())
      print_(warning);
  }

  // It changes the version, but has not replaced this write. A version that was stopped is never left in this way.
  bool may_have_got_earlier_write() const {
    const auto past = std::ranges::find(last_.history, version_.value_or(""), &api::PastRollout::version);
    const bool has_result = past != last_.history.end() && past->state != name_of(Rollout::State::replaced);
    return last_.now.version != version_ && wait_.is_still_written && !has_result &&
           Clock::now() - began_ < kEarlierWritesMax;
  }

  Result<void> read_state(const ApiClient& client) {
    const auto status = ask_rollout_status(client, prefix_);
    if (!status) return Failure(status.error());
    last_ = *status;
    if (lacks_keys() || (version_ && !may_have_got_earlier_write())) return {};
    // If the write is still in force after this version was read, it is a part of this version.
    const Result<bool> is_own = wait_.is_still_written ? wait_.is_still_written(prefix_) : true;
    if (!is_own) return Failure(is_own.error());
    if (*is_own) {
      version_ = last_.now.version;
    } else {
      end(replaced());
    }
    return {};
  }

  Error deserted(Errc code) const {
    return {code, "no member takes part in " + prefix_ + " any more, so none has applied this version",
            "what was written stays, so do not repeat the command; members that come later apply it"};
  }

  Error replaced() const {
    std::string cause = "a newer version has replaced this one of " + prefix_;
    const auto past = std::ranges::find(last_.history, version_.value_or(""), &api::PastRollout::version);
    if (past != last_.history.end() && past->state == name_of(Rollout::State::halted))
      cause += ", which was halted: " + past->reason;
    return {Errc::outdated, cause,
            "it may contain this write, too; `hearsay rollout status " + prefix_ + " --wait` follows it"};
  }

  void await_answer(const Error& error) {
    answer_ = error.code == Errc::not_found ? Answer::no_such_rollout : Answer::none;
    tell("waiting: " + error.cause);
    if (Clock::now() - seen_at_ < kAgentAwayMax) return;
    if (answer_ == Answer::no_such_rollout) return end(deserted(error.code));
    if (!wait_.is_still_written) return end(error);
    end(Error{error.code, error.cause,
              "the write was made, and its rollout may continue; run `hearsay rollout status " + prefix_ +
                  " --wait` on another member"});
  }

  bool is_return_to_last_good() const {
    return wait_.is_still_written && wait_.unfinished_prefixes.contains(prefix_) && !has_seen_stages_;
  }

  // The write has returned to the last good values, whose rollout a late member has halted. That does not matter to
  // those that run, if they all have them. A member has a version only once its commands have succeeded.
  bool is_back_despite_halt() const {
    return is_return_to_last_good() && is_in_state(last_, Rollout::State::halted) &&
           last_.now.version == last_.good && members_lacking_good(last_).empty();
  }

  void await_going_back() {
    tell(last_.line);
    if (!last_.good.empty() && !members_not_back(last_).empty() && seen_at_ - running_at_ < kGoingBackMax) return;
    print_(rollout_result(last_) + rollout_remarks(last_));
    end(Error{Errc::wrong_state, "the rollout of " + prefix_ + " is " + last_.now.state, ""});
  }

  void await_success(const ApiClient& client) {
    for (const api::RolloutMember& member : last_.members) {
      const bool is_back = is_return_to_last_good() && member.version == last_.good;
      if (is_in_state(member, Rollout::MemberState::failed) && !is_back && last_.now.stages == 0 &&
          seen_at_ - began_ > kOldFailuresMax)
        return end(Error{Errc::wrong_state, member.name + ": " + member.note,
                         "`hearsay rollout status " + prefix_ + "` shows the others"});
    }
    if (is_in_state(last_, Rollout::State::blocked)) return tell(last_.line, rollout_remarks(last_));
    if (!is_in_state(last_, Rollout::State::done) && !is_back_despite_halt()) {
      tell(last_.line);
      return tell_why_soaks_wait();
    }
    const auto lacking = members_lacking_good(last_);
    if (!lacking.empty()) return tell("waiting for " + base::listed(lacking));
    // A new member that is not healthy yet may still halt it.
    for (const api::RolloutMember& member : last_.members) {
      if (is_in_state(member, Rollout::MemberState::soaking) && !member.note.empty())
        return tell(member.name + ": " + member.note);
      if (is_in_state(member, Rollout::MemberState::soaking) && member.on_trial)
        return tell(member.name + " had other files before, so its soak must end first");
    }
    // Each hears with its next step that the rollout is done. A script may stop its agent right after this command.
    const auto is_still_on_trial = [](const api::RolloutMember& member) {
      return member.on_trial && !is_in_state(member, Rollout::MemberState::skipped);
    };
    if (std::ranges::any_of(last_.members, is_still_on_trial)) return;
    // The last good values need no stages, but their share all the same.
    if (const std::size_t have = members_with_good(last_).size(); have < last_.needed)
      return tell("only " + counted(have, "member is", "members are") + " known to have it, and it needs " +
                      std::to_string(last_.needed),
                  rollout_remarks(last_));
    // Their reports of these values may be from before another version, which they are applying now.
    if (!has_seen_stages_) {
      const RolloutHolders holders = ask_rollout_holders(client, last_);
      if (!holders.confirm_status())
        return tell(
            "too few members have confirmed the write, so this agent may be cut off; " + holders.who_is_missing(),
            "if a member is gone for good: hearsay rollout skip " + printable(prefix_) + " NAME\n");
      is_unconfirmed_ = holders.is_agent_too_old;
    }
    if (!last_.may_return.empty())
      return tell("waiting a few seconds, in case only their agents are restarting: " +
                  base::listed(last_.may_return));
    if (const auto newly_tagged = members_lacking_tagged_files(client, last_); !newly_tagged.empty())
      return tell("waiting for " + base::listed(newly_tagged));
    finish_if_delivered();
  }

  void finish_if_delivered() {
    Delivery delivery = wait_.check_delivery
                            ? wait_.check_delivery({members_with_version(), is_return_to_last_good()})
                            : Delivery{};
    if (!delivery.awaited.empty()) return tell("waiting for " + base::listed(delivery.awaited));
    if (delivery.error) {
      print_(rollout_remarks(last_));
      return end(std::move(delivery.error));
    }
    if (is_back_despite_halt()) tell(last_.line);
    api::Rollout result = last_;
    if (is_return_to_last_good()) result.ended_in_trial.clear();  // they have ended in its earlier rollout
    const std::string warning = delivery.warning.empty() ? "" : "warning: " + printable(delivery.warning) + "\n";
    print_(rollout_result(result) + warning + rollout_remarks(result));
    end(std::nullopt);
  }

  const RolloutWait& wait_;
  std::string prefix_;
  Print print_;
  std::optional<std::string> version_;
  api::Rollout last_;
  RolloutProgress told_;
  std::set<std::string> told_notes_;                  // of these members
  std::map<std::string, api::RolloutMember> passed_;  // their rows, which go when their machines end
  bool has_ended_ = false;
  bool has_seen_stages_ = false;
  bool has_looked_for_halted_changes_ = false;
  bool is_unconfirmed_ = false;
  Answer answer_ = Answer::state;
  std::optional<Error> error_;
  Clock::time_point began_ = Clock::now();
  Clock::time_point seen_at_ = began_;
  Clock::time_point running_at_ = began_;
};

// One prefix may have had its outcome long before another.
api::Rollout latest_status(const ApiClient& client, const FollowedRollout& followed) {
  const std::string& prefix = followed.last().now.prefix;
  if (prefix.empty()) return followed.last();
  const auto status = ask_rollout_status(client, prefix);
  return status ? *status : followed.last();
}

boost::json::value json_of_followed(const ApiClient& client, const std::vector<FollowedRollout>& rollouts) {
  api::RolloutList all;
  boost::json::array results;
  for (const FollowedRollout& rollout : rollouts) {
    all.rollouts.push_back(rollouts.size() > 1 ? latest_status(client, rollout) : rollout.last());
    results.push_back(rollout.result());
  }
  boost::json::value json = api::to_json(all);
  json.as_object()["results"] = std::move(results);
  return json;
}

// A role may allow only some, so each folder of the keys is asked for in that case.
Result<std::map<std::string, api::Rollout>> rollouts_by_prefix(const ApiClient& client,
                                                               const std::vector<std::string>& keys) {
  std::map<std::string, api::Rollout> rollouts;
  std::map<std::string, std::optional<Error>> asked;
  const auto ask = [&](const std::string& folder) {
    if (asked.contains(folder)) return asked.at(folder);
    const auto all = client.call(api::kListRollouts, {folder});
    if (!all) return asked[folder] = all.error();
    for (const api::Rollout& rollout : all->rollouts) rollouts[rollout.now.prefix] = rollout;
    return asked[folder];
  };
  for (const std::string& key : keys) {
    std::optional<Error> error = ask("");
    for (std::size_t slash = key.find('/'); error && error->code == Errc::refused && slash != std::string::npos;
         slash = key.find('/', slash + 1))
      error = ask(key.substr(0, slash + 1));
    if (error && (error->code != Errc::refused || &key == &keys.front())) return Failure(*error);
  }
  return rollouts;
}

}  // namespace

bool is_wait_for_applied(const std::optional<std::string>& wait) {
  return base::lower_case(wait.value_or("")) == "applied";
}

std::optional<Error> validate_wait(const std::optional<std::string>& wait) {
  const auto wanted = parse_holders(wait.value_or("all"));
  if (wanted || is_wait_for_applied(wait)) return std::nullopt;
  return Error{wanted.error().code, wanted.error().cause, wanted.error().cure + "; applied follows a rollout"};
}

int report_unfollowed(Terminal& terminal, std::string_view command, const Error& error) {
  return error.code == Errc::invalid_argument ? wrong_usage(terminal, command, error)
                                              : report(terminal, command, error);
}

Result<RolloutWait> RolloutWait::of_keys(const ApiClient& client, const std::vector<std::string>& keys,
                                         const std::optional<std::string>& timeout) {
  RolloutWait wait{{}, timeout ? base::parse_duration(*timeout) : std::nullopt, keys};
  if (timeout && wait.timeout.value_or(Duration{}) <= Duration{})
    return fail(Errc::invalid_argument, "\"" + *timeout + "\" is not a valid timeout",
                "write for example --timeout 30m");
  wait.written_keys.insert(keys.begin(), keys.end());
  const auto staged = rollouts_by_prefix(client, keys);
  if (!staged) return Failure(staged.error());
  for (const auto& entry : *staged) {
    const std::string& prefix = entry.first;
    const bool is_unfinished = entry.second.now.version != entry.second.good;
    if (is_unfinished) wait.unfinished_prefixes.insert(prefix);
    if (is_unfinished && is_taken_back(entry.second)) wait.stopped_prefixes.insert(prefix);
    const auto is_under_it = [&](const std::string& key) { return key.starts_with(prefix); };
    if (std::ranges::any_of(keys, is_under_it)) wait.prefixes.push_back(prefix);
    std::erase_if(wait.unstaged_keys, is_under_it);
  }
  if (!wait.prefixes.empty()) return wait;
  return fail(Errc::not_found, "no member applies " + keys[0] + " in stages, so nothing was written",
              "`hearsay rollout status` lists the prefixes that have syncs with --stages");
}

int RolloutWait::follow(const ApiClient& client, std::string_view command, bool json, Terminal& terminal) const {
  warn_if_alone(client, terminal);
  if (!unstaged_keys.empty())
    terminal.err("note: no rollout is known for these keys, so they are not waited for: " +
                 printable(base::listed(unstaged_keys)) + "\n");
  std::string printed_last;
  std::vector<FollowedRollout> rollouts;
  for (const std::string& prefix : prefixes) {
    rollouts.emplace_back(*this, prefix, [&, prefix](const std::string& lines) {
      const std::string text =
          (prefixes.size() > 1 && printed_last != prefix ? printable(prefix) + "\n" : "") + lines;
      printed_last = prefix;
      json ? terminal.err(text) : terminal.out(text);
    });
  }
  const console::Interrupts interrupts;
  const auto began = std::chrono::steady_clock::now();
  // All at the same time, or one could be halted and replaced while another is followed.
  for (int pause_ms = 0; !std::ranges::all_of(rollouts, &FollowedRollout::has_ended); pause_ms = kFollowPauseMs) {
    const bool is_interrupted = interrupts.wait(pause_ms);
    const bool is_late = timeout && std::chrono::steady_clock::now() - began >= *timeout;
    for (FollowedRollout& rollout : rollouts) {
      if (!rollout.has_ended() && is_interrupted) rollout.give_up(Errc::wrong_state, "interrupted");
      if (!rollout.has_ended()) rollout.look(client);
      if (!rollout.has_ended() && is_late) rollout.give_up(Errc::timed_out, "the time is over");
    }
  }
  if (is_still_written && std::ranges::any_of(rollouts, &FollowedRollout::is_unconfirmed))
    terminal.err(kNotAskedWarning);
  if (json) print_json(terminal, json_of_followed(client, rollouts));
  int status = kDone;
  for (const FollowedRollout& rollout : rollouts) {
    if (const auto& error = rollout.error()) status = report(terminal, command, *error);
  }
  return status;
}

}  // namespace hearsay::cli
