#include "agent/leader/vote_files.h"

#include <utility>

#include "runtime/disk/vote_file.h"

namespace hearsay::agent {
namespace {

// A write that hangs is never given up, because it could still replace a later one.
constexpr std::chrono::hours kWithoutEnd{24 * 365 * 100};

}  // namespace

VoteFiles::VoteFiles(boost::asio::io_context& loop, std::string data_dir, std::string member)
    : data_dir_(std::move(data_dir)), member_(std::move(member)), task_(loop) {}

void VoteFiles::load(const std::string& election, Done done) {
  push({[file = disk::VoteFile(data_dir_, election, member_)] { return file.load(); }, std::move(done)});
}

void VoteFiles::save(const std::string& election, const KeptVote& vote, Done done) {
  const auto write = [file = disk::VoteFile(data_dir_, election, member_), vote]() -> Found {
    if (const auto saved = file.save(vote); !saved) return Failure(saved.error());
    return std::nullopt;
  };
  push({write, std::move(done)});
}

void VoteFiles::push(Job job) {
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) run_first();
}

void VoteFiles::run_first() {
  task_.run(jobs_.front().work, kWithoutEnd, [this](const std::optional<Found>& found) {
    const Done done = std::move(jobs_.front().done);
    jobs_.pop_front();
    if (!jobs_.empty()) run_first();
    done(found ? *found : Found(fail(Errc::io, "no thread could be started for the disk", "raise the limit")));
  });
}

}  // namespace hearsay::agent
