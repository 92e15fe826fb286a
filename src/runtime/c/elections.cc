#include "runtime/c/elections.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <set>

#include "hearsay/leader.h"
#include "runtime/c/call.h"
#include "runtime/disk/vote_file.h"
#include "runtime/net/thread.h"

namespace hearsay::c {

Elections::Elections(Host& host, const HostOptions& options)
    : host_(host), data_dir_(options.data_dir), member_(options.config.name), log_(options.log) {}

Elections::~Elections() {
  if (!thread_.joinable()) return;
  jobs_->stop();
  thread_.join();
}

void Elections::start_thread() {
  jobs_ = std::make_shared<boost::asio::io_context>();
  thread_ = net::start_thread("hearsay-votes", [this] { run(); });
  host_.on_notice([this, jobs = jobs_](const Notice& notice) {
    if (const auto* keep = notice.as<KeepVote>()) boost::asio::post(*jobs, [this, vote = *keep] { save(vote); });
  });
}

// Between its jobs, it logs why an election does not work.
void Elections::run() {
  const auto stays = boost::asio::make_work_guard(*jobs_);
  std::set<std::string> logged;
  while (!jobs_->stopped()) {
    jobs_->run_for(std::chrono::seconds(3));
    const std::set<std::string> before = std::exchange(logged, {});
    for (const ElectionStatus& status : host_.read(ReadElections{})) {
      for (const std::string& warning : status.troubles) logged.insert("leader " + status.name + ": " + warning);
    }
    for (const std::string& line : logged) {
      if (!before.contains(line)) log_(LogLevel::warning, line);
    }
  }
}

void Elections::save(const KeepVote& keep) { host_.ask(disk::VoteFile(data_dir_, keep.name, member_).keep(keep)); }

std::optional<KeptVote> Elections::load(const std::string& name) {
  const auto done = std::make_shared<std::promise<Result<disk::VoteFile::ForJoin>>>();
  auto loaded = done->get_future();
  boost::asio::post(
      *jobs_, [done, file = disk::VoteFile(data_dir_, name, member_)] { done->set_value(file.load_for_join()); });
  if (loaded.wait_for(kCallPatience) != std::future_status::ready)
    throw_no_value({Errc::io, "the vote could not be read within 30 s", "check the disk of " + data_dir_});
  const disk::VoteFile::ForJoin found = loaded.get().value();
  if (!found.warning.empty()) log_(LogLevel::warning, "leader " + name + ": " + found.warning);
  return found.vote;
}

void Elections::join(JoinElection election) {
  if (const auto wrong = fault_of_leader_name(election.name)) throw_no_value(*wrong);
  for (const std::string& voter : election.voters.names) {
    if (voter.find_first_of(", ") != std::string::npos)
      throw_no_value(
          {Errc::invalid_argument, "the voter \"" + voter + "\" has a comma or a space", "give a list of names"});
  }
  election.keeps_votes = !data_dir_.empty();
  if (!election.keeps_votes && std::ranges::count(election.voters.names, member_) != 0) {
    throw_no_value({Errc::invalid_config,
                    "this member is a voter of " + election.name + ", and has no disk for its votes",
                    "start it with a data_dir"});
  }
  const std::lock_guard lock(mutex_);
  if (!thread_.joinable()) start_thread();
  if (election.keeps_votes) election.kept = load(election.name);
  host_.ask(std::move(election), kCallPatience).value();
}

void Elections::leave(const std::string& name) {
  const std::lock_guard lock(mutex_);
  host_.ask(LeaveElection{name}, kCallPatience).value();
}

}  // namespace hearsay::c
