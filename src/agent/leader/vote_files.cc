#include "agent/leader/vote_files.h"

#include <utility>

namespace hearsay::agent {
namespace {

// A write that hangs is never given up, because it could still replace a later one.
constexpr std::chrono::hours kWithoutEnd{24 * 365 * 100};

Error no_thread_for_votes() { return {Errc::io, "no thread could be started for the disk", "raise the limit"}; }

}  // namespace

VoteFiles::VoteFiles(boost::asio::io_context& loop, std::string data_dir, std::string member)
    : data_dir_(std::move(data_dir)), member_(std::move(member)), task_(loop) {}

void VoteFiles::load(const std::string& election, std::function<void(const Found&)> done) {
  push({[file = disk::VoteFile(data_dir_, election, member_)] { return Outcome(file.load_for_join()); },
        [done = std::move(done)](const std::optional<Outcome>& outcome) {
          done(outcome ? std::get<Found>(*outcome) : Found(Failure(no_thread_for_votes())));
        }});
}

void VoteFiles::save(const KeepVote& request, std::function<void(const VoteKept&)> done) {
  push({[file = disk::VoteFile(data_dir_, request.name, member_), request] { return Outcome(file.keep(request)); },
        [request, done = std::move(done)](const std::optional<Outcome>& outcome) {
          done(outcome ? std::get<VoteKept>(*outcome)
                       : VoteKept{request.name, request.number, describe(no_thread_for_votes())});
        }});
}

void VoteFiles::push(Job job) {
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) run_first();
}

void VoteFiles::run_first() {
  task_.run(jobs_.front().work, kWithoutEnd, [this](const std::optional<Outcome>& outcome) {
    const auto done = std::move(jobs_.front().done);
    jobs_.pop_front();
    if (!jobs_.empty()) run_first();
    done(outcome);
  });
}

}  // namespace hearsay::agent
