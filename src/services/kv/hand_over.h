// Makes sure that another member has this node's writes before the node ends (HandOverWrites).
//
// Rumors are not enough: they wait for a gossip round, carry no large write, and confirm nothing. So the node asks
// one member which writes it knows. While some that we know are missing, it tells that member to compare, and asks
// again. Members of every release understand both messages.
//
// That member may be the next one to end. So it owes the writes from then on as if they were its own, and a member
// that is ending already takes none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "hearsay/hand_over.h"
#include "services/kv/replica.h"

namespace hearsay::services::kv {

class HandOver {
 public:
  HandOver(const Replica& replica, base::Rng rng) : replica_(&replica), rng_(rng) {}

  // This node has made a write, or has restored those of earlier runs.
  void on_write();
  // This member ends, and relies on us.
  void take_over(std::string_view giver);
  // This node has copied all from a member. It does not believe what a limited one claims to know
  // (Repair::claims). But it tells that member, which would otherwise wait for these writes in vain.
  void on_copied(std::string_view member, const std::vector<KnownKv>& claims);
  std::span<const KnownKv> copied_from(std::string_view member) const;
  void on_view(const component::Context& context, const wire::KvView& theirs);
  bool is_ending(Time now) const { return !commands_.empty() || now < ending_until_; }

  void on_command(const component::Context& context, CommandId id, const HandOverWrites& command);
  bool owns(StreamId stream) const { return stream_.value != 0 && stream == stream_; }
  void on_answer(component::Context& context, const wire::KvAnswer& answer);
  // The member that was asked has not answered.
  void on_stream_end(const component::Context& context);
  // `is_writing`: further writes wait for the disk, and will be acknowledged.
  void on_time(component::Context& context, bool is_writing);
  Time next_deadline() const { return due_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, commands_, peer_, unfit_, stream_, questions_, due_, deadline_, owes_);
  }

 private:
  // What becomes of the writes that this node owes, if it ends now.
  enum class Fate : std::uint8_t {
    safe,              // a member that stays has them
    end_with_cluster,  // no member stays, so none will miss them
    may_be_lost,
  };

  Fate fate_of_writes(const component::Context& context) const;
  bool ends_in_order(const component::Context& context, MemberId member) const;
  // Invalid: there is no member to ask now.
  MemberId pick_peer(const component::Context& context);
  void ask(component::Context& context);
  // The latest first.
  std::vector<std::string_view> keys_owed(const component::Context& context) const;
  Error unconfirmed(const component::Context& context) const;
  void finish(component::Context& context);

  const Replica* replica_;
  base::Rng rng_;
  bool owes_ = false;  // it has written or taken over something since its last hand-over
  std::map<std::string, std::vector<KnownKv>, std::less<>> givers_;  // the latest ones, with their claims
  // Members that have had the same entries since then, but do not know that we rely on them.
  std::set<std::string, std::less<>> witnesses_;
  std::vector<CommandId> commands_;
  // The writes that we knew at the first question to peer_, and that it has not confirmed. None: there was no
  // question since the last write. Later writes of other members are their own business.
  std::optional<std::vector<KnownKv>> missing_;
  Known confirmed_;  // by the last answer
  MemberId peer_;
  std::vector<MemberId> unfit_;  // they are silent, or ending
  std::vector<MemberId> ending_;
  StreamId stream_;
  unsigned questions_ = 0;
  Time due_ = kNever;
  Time deadline_ = kNever;
  Time ending_until_{};
};

}  // namespace hearsay::services::kv
