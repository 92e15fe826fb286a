// Which members with an identity are gone, and since when. Their names can be given away, and their identities
// retired. A member that has failed is not gone: it is expected back until it is forgotten.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "membership/component/subject.h"

namespace hearsay::services::identity {

class Absences {
 public:
  // A member that this node has never seen may be about to join, or be in a table that has not come yet.
  static constexpr Duration kTimeToAppear = std::chrono::minutes(1);
  // For an ephemeral member from before this node's start. It is forgotten as soon as it is missed, so only the
  // first table must have come.
  static constexpr Duration kTimeForTable = std::chrono::seconds(10);

  struct Absence {
    enum class Cause : std::uint8_t { never_seen, forgotten, left };
    Time since{};
    Cause cause = Cause::never_seen;
  };

  void start(Time now) { started_ = now; }
  void on_admitted(Time now, const std::string& name) { by_name_[name] = {now}; }
  void on_outcome(const component::Context& context, const component::Outcome& outcome) {
    const std::string name(component::subject_of(context, outcome));
    if (!outcome.accepted() || name.empty()) return;
    if (!context.members.contains(outcome.member)) {
      Absence& absence = by_name_[name];
      if (absence.cause != Absence::Cause::left) absence = {context.now.steady, Absence::Cause::forgotten};
    } else if (outcome.after == Status::left) {
      by_name_[name] = {context.now.steady, Absence::Cause::left};
    } else {
      by_name_.erase(name);
    }
  }

  // None: it is not gone, or this node cannot tell.
  std::optional<Absence> of(const component::Context& context, const std::string& name) const {
    const table::MemberTable& members = context.members;
    const MemberId id = members.find(name);
    if (id.valid() && table::status_of(members.row(id)) != Status::left) return std::nullopt;
    const auto found = by_name_.find(name);
    const Absence absence = found != by_name_.end() ? found->second : Absence{started_};
    if (absence.cause != Absence::Cause::never_seen) return absence;
    const bool sees_most = members.up() > members.count(Status::failed);
    const Duration patience =
        absence.since <= started_ && is_ephemeral(context, name) ? kTimeForTable : kTimeToAppear;
    return sees_most && context.now.steady - absence.since >= patience ? std::optional(absence) : std::nullopt;
  }

  void forget_names_without_identity(const trust::Records& records) {
    std::erase_if(by_name_, [&](const auto& item) { return records.keys_of(item.first).empty(); });
  }

 private:
  static bool is_ephemeral(const component::Context& context, const std::string& name) {
    return context.keys != nullptr &&
           std::ranges::all_of(context.keys->records.keys_of(name), [&](wire::KeyId key) {
             return context.keys->records.certificate(key)->is_ephemeral;
           });
  }

  Time started_{};
  std::map<std::string, Absence> by_name_;
};

}  // namespace hearsay::services::identity
