// Makes sure that another member has this node's writes before the node ends (HandOverWrites).
//
// Rumors are not enough: they wait for a gossip round, carry no large write, and confirm nothing. So the node asks
// one member which writes it knows. While some of ours are missing, it tells that member to compare, and asks
// again. Members of every release understand both messages.
#pragma once

#include <optional>
#include <vector>

#include "base/rng.h"
#include "hearsay/hand_over.h"
#include "services/kv/replica.h"

namespace hearsay::services::kv {

class HandOver {
 public:
  HandOver(const Replica& replica, base::Rng rng) : replica_(&replica), rng_(rng) {}

  // This node has made a write, or has restored those of earlier runs.
  void on_write() { is_confirmed_ = false; }
  void on_view(const wire::KvView& theirs);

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
    archive(rng_, commands_, peer_, silent_, stream_, questions_, due_, deadline_, is_confirmed_);
  }

 private:
  bool has_written() const;
  // Invalid: there is no member to ask now.
  MemberId pick_peer(const component::Context& context);
  void ask(component::Context& context);
  Error unconfirmed() const;
  void finish(component::Context& context, const std::optional<Error>& error);

  const Replica* replica_;
  base::Rng rng_;
  bool is_confirmed_ = true;  // another member had all our writes, and there has been none since
  std::vector<CommandId> commands_;
  MemberId peer_;
  std::vector<MemberId> silent_;
  StreamId stream_;
  unsigned questions_ = 0;
  Time due_ = kNever;
  Time deadline_ = kNever;
};

}  // namespace hearsay::services::kv
