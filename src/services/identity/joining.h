// The newcomer's side of an invitation. It saves its keys before it asks, so after a crash or a lost answer it can
// ask again with the same invitation.
#pragma once

#include "services/identity/spreading.h"

namespace hearsay::services::identity {

class Joining {
 public:
  Joining(trust::Keys& keys, Saving& saving) : keys_(keys), saving_(saving) {}

  // Tries Config::invitation, at increasing intervals, until this node has an identity and has joined.
  void start(const Context& context) { due_ = context.config.invitation.empty() ? kNever : context.now.steady; }
  void on_command(Context& context, CommandId id, const std::string& invitation);
  bool on_answer(Context& context, StreamId stream, const wire::IdentityMessage& answer);
  void on_stream_end(Context& context, StreamId stream, const std::string& why);
  Time next_deadline() const { return due_; }
  void on_time(Context& context);

 private:
  void save_and_ask(Context& context);
  void end(Context& context, const std::optional<Error>& fault);

  struct Attempt {
    CommandId command;
    wire::InvitationSecret invitation;
    StreamId stream{};
    Bytes request{};
    bool has_new_keys = false;
    Time joins_until{};
  };
  trust::Keys& keys_;
  Saving& saving_;
  std::optional<Attempt> attempt_;
  Time due_ = kNever;
  Duration pause_ = std::chrono::seconds(1);
};

}  // namespace hearsay::services::identity
