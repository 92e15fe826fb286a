// Changes this node's keyring, and answers key queries (Serf internal_query.go, memberlist keyring.go).
//
// A change comes from a key query of another member, or from our own application. With CryptoConfig::save_keys it
// is saved before it takes effect and is answered, so that "done" holds after a crash as well. If it cannot be
// saved, nothing changes. Changes are handled in order; the queue is bounded. A check (serf/key_check) waits
// in the same queue, so that it misses no change that is being saved. A change that arrives after a later one is
// refused, because the check that allowed it is outdated.
//
// Keys are never sent in plaintext. Unencrypted key queries are refused, and so are all key queries while this node
// does not encrypt what it sends.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "hearsay/command.h"
#include "hearsay/node.h"
#include "services/queries/queries.h"
#include "wire/envelope.h"
#include "wire/serf_query.h"

namespace hearsay::serf {

// The most changes that may wait for the disk.
inline constexpr std::size_t kKeyChangesMax = 16;

// The name of Serf's query for each action, and the reverse; none if it is no key query.
std::string_view key_query_name(KeyAction action);
std::optional<KeyAction> key_action_of(std::string_view query);

// The keyring after a change, or why the change is refused (in Serf's words where there are any).
struct KeyPlan {
  wire::Keyring keyring;
  bool changed = false;
  std::string refusal;  // empty if the change is allowed
};
KeyPlan plan_key_change(const wire::Keyring& held, KeyAction action, ByteView key);

class Keys {
 public:
  Keys(wire::Envelope& envelope, services::Queries& queries) : envelope_(&envelope), queries_(&queries) {}

  void on_query(component::Context& context, const component::Origin& origin, const component::Asker& asker,
                KeyAction action, ByteView payload);
  // Refuses a query that may be older than this node, or is older than the latest change.
  void refuse_old(component::Context& context, const component::Asker& asker, KeyAction action);
  void on_reply(component::Context& context, CallId call, const std::string& error);

  // A change by our own application. take_own() returns the answer, at once or after on_reply(). Of several
  // changes, only the last one is answered.
  void change_own(component::Context& context, KeyAction action, ByteView key);
  std::optional<wire::KeyResponse> take_own() { return std::exchange(own_, std::nullopt); }

  // What the membership protocol knows beyond the table: the members that are missed since a restart, and whether
  // this node has a cluster that it has not reached yet. Both must outlive all inputs.
  void attach(const std::vector<FormerMember>& missed, std::function<bool()> is_outside) {
    missed_ = &missed;
    is_outside_ = std::move(is_outside);
  }
  std::span<const FormerMember> missed() const {
    return missed_ == nullptr ? std::span<const FormerMember>() : std::span<const FormerMember>(*missed_);
  }
  bool is_outside() const { return is_outside_ && missed().empty() && is_outside_(); }
  // How far this node's own key command has come. Checks are told.
  void set_turn(wire::KeyTurn turn) { turn_ = turn; }
  wire::KeyTurn turn() const { return turn_; }

  const wire::Keyring& keyring() const { return envelope_->keyring; }
  // A change waits for the disk, and replaces the keyring when it is saved.
  bool is_saving() const { return call_ != CallId{}; }
  // Why keys cannot be sent now; empty if they can.
  const char* why_not() const;

  template <class Archive>
  void fields(Archive& archive) {
    auto keys = envelope_->keyring.keys();
    archive(keys, call_, waiting_, turn_, changes_from_);
  }

 private:
  struct Change {
    KeyAction action;
    Bytes key;
    std::optional<component::Asker> asker;  // none if our own application wants it
    std::uint64_t ticket = 0;               // numbers the changes of our own application
    template <class Archive>
    void fields(Archive& archive) {
      archive(action, key);
    }
  };
  void queue(component::Context& context, Change change);
  void advance(component::Context& context);
  void commit(component::Context& context, const Change& change, wire::Keyring keyring);
  void answer(component::Context& context, const Change& change, wire::KeyResponse response);
  wire::KeyResponse listed(const component::Context& context, const Change& change) const;

  wire::Envelope* envelope_;
  services::Queries* queries_;
  std::deque<Change> waiting_;
  CallId call_;            // saves the first one of them
  wire::Keyring planned_;  // takes effect once it is saved
  std::uint64_t tickets_ = 0;
  std::optional<wire::KeyResponse> own_;
  const std::vector<FormerMember>* missed_ = nullptr;
  std::function<bool()> is_outside_;
  wire::KeyTurn turn_ = wire::KeyTurn::none;
  LamportTime changes_from_;                   // earlier changes are refused
  std::optional<std::uint32_t> latest_query_;  // except for this one, which was the latest
};

}  // namespace hearsay::serf
