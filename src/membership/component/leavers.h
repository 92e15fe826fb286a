// The commands that wait for this node's leave, and whether another member can have heard of it.
#pragma once

#include <optional>
#include <vector>

#include "hearsay/command.h"
#include "membership/component/context.h"

namespace hearsay::component {

class Leavers {
 public:
  // At most so many commands wait for one leave. Further ones end with an error.
  static constexpr std::size_t kMax = 64;

  // False: the command has ended with an error.
  bool add(Context& context, CommandId command) {
    if (commands_.size() >= kMax) {
      context.out.notify(
          {context.now, CommandDone{command, 0, Error{Errc::wrong_state, "this node is leaving already", ""}}});
      return false;
    }
    commands_.push_back(command);
    return true;
  }
  // The node begins to tell others.
  void begin(const Context& context) { began_ = context.now.steady; }
  // Whether another member has contacted this node since then, or there is none.
  bool is_heard(const Context& context) const {
    bool alone = true;
    for (const MemberId id : context.members.order()) {
      const table::Row& row = context.members.row(id);
      if (context.members.is_self(id)) continue;
      // This member may have left itself since.
      if (row.last_contact >= began_) return true;
      alone = alone && table::status_of(row) == Status::left;
    }
    return alone;
  }
  // The leave is complete: ends the commands.
  void tell(Context& context) {
    std::optional<Error> unheard;
    // The others forget an ephemeral member whether it has left or failed.
    if (began_ != Time{} && !context.config.ephemeral && !is_heard(context)) {
      unheard = Error{
          Errc::unreachable, "this node has left, but no other member was heard from meanwhile",
          "they will find it failed; `hearsay force-leave " + context.config.name + "` on one of them mends it"};
    }
    for (const CommandId command : commands_) context.out.notify({context.now, CommandDone{command, 0, unheard}});
    commands_.clear();
    began_ = {};
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(commands_, began_);
  }

 private:
  std::vector<CommandId> commands_;
  Time began_{};  // Time{}: no leave runs, or it was complete before
};

}  // namespace hearsay::component
