// The file in which a voter keeps its vote in one election: vote-NAME.json in the data directory. It is replaced,
// never changed (disk/file.h).
#pragma once

#include <optional>
#include <string>

#include "hearsay/result.h"
#include "hearsay/voting.h"

namespace hearsay::disk {

class VoteFile {
 public:
  // `member` is the voter. REQUIRES: `election` is a valid name of what is led.
  VoteFile(const std::string& data_dir, const std::string& election, std::string member);

  // None: there is no file. Errors: invalid_argument (it is damaged, or another member's: the vote is lost, and the
  // file may be replaced); io, too_large, wrong_state (it cannot be read, or a later version has written it: it
  // must stay).
  Result<std::optional<KeptVote>> load() const;
  // Returns after the vote is on the disk. Errors: io.
  Result<void> save(const KeptVote& vote) const;

  // The two steps of a driver. A member whose vote is lost begins as a new voter, with a warning. After an error
  // the file may still hold a vote, so the member must not vote.
  struct ForJoin {
    std::optional<KeptVote> vote;
    std::string warning{};
  };
  Result<ForJoin> load_for_join() const;
  VoteKept keep(const KeepVote& request) const;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
  std::string member_;
};

}  // namespace hearsay::disk
