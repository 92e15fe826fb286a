// Exchanges whole tables with a random member (memberlist state.go pushPull, net.go sendAndReceiveState). This
// repairs what gossip missed, and tells a newcomer everything at once.
//
// The initiator sends its table over a stream, the responder answers with its own, and both merge. A suspect or
// dead entry becomes a suspicion of our own, so that the member can refute: no table declares anybody dead.
//
// The periodic exchange begins with a comparison: a ping on a stream carries a summary of our table. A peer that
// agrees with it answers with its own, and no table travels. Serf agents and earlier releases answer with an empty
// ack, so they get the table.
//
// A newcomer exchanges tables more often (catch_up.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "membership/component/context.h"
#include "membership/swim/catch_up.h"
#include "membership/swim/shared_answer.h"
#include "wire/extension.h"

namespace hearsay::swim {

// Our table as a message; valid until the table changes. `user_state` must outlive it. Members that left more than
// `gossip_to_the_dead` ago are omitted: memberlist peers may have forgotten them, and would take the entry for news
// of a new member with the same name.
wire::PushPull make_push_pull(const component::Context& context, bool join, ByteView user_state);

// The node that asks to join with this table: its only row, or its only alive row at `from`. None if ambiguous.
std::optional<table::AliveClaim> newcomer_in(const component::Context& context, const wire::PushPull& table,
                                             const Address& from);

class PushPull final : public component::Introduction, public component::Reception {
 public:
  PushPull(base::Rng rng, component::UserState& user_state)
      : rng_(rng), user_state_(&user_state), catch_up_(rng.fork("catch_up")) {}

  void start(component::Context& context);
  // Answers to joins name these (join/absentees).
  void tell_absent(component::AbsentMembers absent) { absent_ = std::move(absent); }
  // Sends a ping that only `node` answers, and only if it is in our cluster. Serf agents ignore the cluster.
  StreamId greet(component::Context& context, const Address& peer, std::string_view node) override;
  // Asks to join, by exchanging tables.
  StreamId introduce(component::Context& context, const Address& peer, std::string_view node) override;
  StreamId ask_for(component::Context& context, const Address& peer, std::string_view node, SeqNo number,
                   Time deadline) override;
  void readmit(component::Context& context, const table::AliveClaim& newcomer, Incarnation held) override;
  void welcome(component::Context& context, StreamId stream, std::string_view newcomer) override;
  using Role = TableRole;
  void on_message(component::Context& context, const component::Origin& origin, const wire::PushPull& table,
                  Role role);
  // A ping on a stream has brought the summary of a peer's table.
  void on_summary(component::Context& context, const component::Origin& origin, SeqNo seq, ByteView summary);
  // An ack on a stream. If it answers our summary and does not agree, the tables are exchanged.
  enum class Compared : std::uint8_t { not_ours, equal, different };
  Compared on_message(component::Context& context, const component::Origin& origin, const wire::Ack& ack);
  void on_stream_end(component::Context& context, StreamId stream);
  void exchange_with(component::Context& context, MemberId member);
  // The same with a node that is not in the table.
  void send_table(component::Context& context, const Address& peer);
  bool leaves_to_seed(const component::Context& context, std::string_view member) {
    return catch_up_.leaves_to_seed(context, member);
  }
  // Members have answered us for some time, but none of them has this node in its table.
  bool is_unseen() const { return is_unseen_; }
  // Exchanges tables with a random member now, or within a second if that was just done. Use it when others know
  // something that gossip does not bring.
  void hurry(const component::Context& context) { catch_up_.hurry(context); }
  // Starts or stops the periodic exchange if its interval was, or is now, zero.
  void on_reconfigured(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const {
    return first_of(tick_, catch_up_.next_deadline(), for_joins_.next_deadline(), for_newcomers_.next_deadline());
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, tick_, catch_up_, unknown_since_, pending_, comparing_, compared_, for_joins_, for_newcomers_);
    if (!unheard_zones_.empty()) archive(unheard_zones_);
  }

 private:
  // Why the admission policy refuses the sender of this table; empty if it is admitted.
  std::string refusal_of_sender(component::Context& context, const component::Origin& origin,
                                const wire::PushPull& table);
  // Returns true if the entry was news.
  bool merge(component::Context& context, const component::Origin& origin, const wire::PushNode& node, bool known);
  // For a suspect in the first table of a new member.
  bool inherit_suspect(component::Context& context, const component::Origin& origin, const wire::PushNode& node);
  // A random member that is alive; invalid if there is none.
  MemberId anyone(const component::Context& context);
  wire::PushPull own_table(const component::Context& context, bool join, ByteView user_state,
                           ByteView absent = {}) const;
  Bytes absent_members(const component::Context& context, bool join) const {
    return join && absent_ ? absent_(context) : Bytes{};
  }
  void note_unheard_zone(const component::Context& context, MemberId member);
  // Sends only our own row, and gets the table.
  void ask_seed(component::Context& context, const Address& seed);
  void compare_with(component::Context& context, MemberId member);
  // A peer has the same table as we have.
  void on_equal(component::Context& context, Role role);
  void answer(component::Context& context, StreamId stream, bool join);
  void answer_request(component::Context& context, StreamId stream, const wire::PushPull& request);
  // Warns if members have answered for some time, but none of them has this node in its table.
  void look_for_self(component::Context& context, const component::Origin& origin, const wire::PushPull& table);

  base::Rng rng_;
  component::UserState* user_state_;
  component::AbsentMembers absent_;
  Time tick_ = kNever;
  CatchUp catch_up_;
  Time unknown_since_{};                 // to the members that answer us; Time{}: the latest one knows us
  bool is_unseen_ = false;               // ... and we have warned about it
  std::uint32_t compared_ = 0;           // comparisons since the last periodic exchange without one
  std::set<std::string> unheard_zones_;  // cut off from the peer that has told us of their members
  SharedAnswer for_joins_;
  SharedAnswer for_newcomers_;  // answers ask_seed()
  std::vector<StreamId> pending_;
  std::vector<StreamId> comparing_;
  std::vector<MemberId> picked_;  // scratch
};

}  // namespace hearsay::swim
