// A writer says which writes it has made: each signature has the write's version and names the previous write, and
// a comparison lists all of them. A write that is known and missing counts as deleted. So a member that has lost a
// permission could delete what it wrote before, at a node that lacks it: by keeping it back, or by giving its
// version to another write (docs/decisions/0076).
//
// Therefore the word of such a writer waits until this node has all that it wrote before. That is so when every
// member has had the time to return, none is missing (missing_members.h), and this node then has all entries of a
// different member. The end of the wait is noted among the known writes. So it is saved with them, and reaches
// other nodes only together with all entries.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/time.h"
#include "services/kv/known.h"

namespace hearsay::services::kv {

class SecondOpinion {
 public:
  // Of all narrowed writers together. Beyond this, their word is dropped, and a later comparison brings it again.
  static constexpr std::size_t kLivesMax = 1024;

  // The members that have lost a permission for keys, each with a number that stands for its present certificates.
  using Narrowed = std::map<std::string, std::uint32_t>;
  // `all_back_by`: for the waits that begin now.
  void set_narrowed(const Narrowed& narrowed, Time all_back_by);
  bool is_awaited_for(std::string_view writer, const Known& known) const;

  // As Known::add, now or at the end of the wait.
  void add_to(Known& known, Known::Writer writer, std::uint64_t time, std::uint64_t before);
  // Keeps a writer's own list until the end of the wait. `latest`: as for Known::merge.
  void keep_waiting(const KnownKv& row, std::uint64_t latest);
  const Known& waiting() const { return waiting_; }
  void drop_waiting() { waiting_ = Known(); }

  // Whether the time of a wait is over, so that it needs on_all_back().
  bool awaits_missing_members(Time now, const Known& known) const;
  void on_all_back(Time now);
  // This node has all entries of this member, which is not catching up itself.
  void on_all_entries_of(std::string_view peer, std::uint64_t now_ms, Known& known);

 private:
  struct Wait {
    std::uint32_t certificates = 0;  // as in Narrowed
    Time all_back_by{};
    bool are_all_back = false;
  };
  bool has_room_for(std::string_view writer, std::uint32_t life) const;

  std::map<std::string, Wait, std::less<>> waits_;
  Known waiting_;
};

}  // namespace hearsay::services::kv
