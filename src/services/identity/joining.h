// The newcomer's side of an invitation. It asks all places that it knows for directions, and then redeems the
// invitation at the first admitter that answers. It saves its keys before that, so after a crash or a lost answer
// it can ask again with the same invitation.
#pragma once

#include "services/identity/spreading.h"
#include "wire/invitation_text.h"

namespace hearsay::services::identity {

class Joining {
 public:
  Joining(trust::Keys& keys, Saving& saving, base::Rng rng) : keys_(keys), saving_(saving), rng_(rng) {}

  // Tries it, at increasing intervals, until this node has an identity and has joined. Empty: there is none.
  void use_invitation(const Context& context, const std::string& invitation);
  void on_command(Context& context, CommandId id, const std::string& invitation);
  void on_resolved(Context& context, CallId call, const Resolved& resolved);
  bool on_answer(Context& context, StreamId stream, const wire::NewcomerAnswer& answer);
  void on_stream_end(Context& context, StreamId stream, const std::string& why);
  Time next_deadline() const { return due_; }
  void on_time(Context& context);

 private:
  struct Admitter {
    Address address;
    IdentityKey exchange{};
    std::optional<IdentityKey> cluster{};  // none: it gave no directions, so it needs the secret itself
  };
  struct Attempt {
    enum class Step : std::uint8_t { saving, searching, redeeming, joining };
    CommandId command;
    wire::InvitationSecret invitation;
    Step step = Step::saving;
    std::map<CallId, std::string> resolving{};
    std::map<StreamId, Address> asking{};
    std::vector<Address> asked{};
    std::deque<Admitter> admitters{};  // the first one is being tried
    std::optional<Error> error{};      // to report if none is found
    StreamId redemption{};
    Bytes request{};
    bool has_new_keys = false;
    Time joins_until{};
  };

  // ---- finding an admitter ----
  void search(Context& context);
  void ask_for_directions(Context& context, const Address& member);
  void take_directions(Context& context, const Address& member, const wire::NewcomerAnswer& answer);
  // None: they are not those of an admitter of the invitation's cluster.
  std::optional<Admitter> verified_admitter(const Address& member, const wire::Directions& directions) const;
  // Tries the next admitter, or ends the attempt if no other can turn up.
  void continue_search(Context& context);

  // ---- redeeming ----
  void redeem(Context& context);
  bool take_redemption(Context& context, const wire::NewcomerAnswer& answer);
  void take_identity(Context& context, const wire::RedemptionAnswer& answer);
  void try_next_admitter(Context& context, Error error);
  void join_again(Context& context);
  void end(Context& context, const std::optional<Error>& error);

  trust::Keys& keys_;
  Saving& saving_;
  base::Rng rng_;
  std::string configured_;
  std::optional<Attempt> attempt_;
  Time due_ = kNever;
  Duration pause_{};
};

}  // namespace hearsay::services::identity
