#include "services/identity/joining.h"

#include <algorithm>

#include "services/identity/box.h"

namespace hearsay::services::identity {

void Joining::on_command(Context& context, CommandId id, const std::string& invitation) {
  const auto read = wire::read_invitation(invitation);
  if (!read) return refuse(context, id, read.error());
  if (read->exchange == keys_.own().exchange)
    return refuse(
        context, id,
        {Errc::invalid_argument, "this member has made the invitation itself", "use it on the new member"});
  if (attempt_)
    return refuse(context, id, {Errc::wrong_state, "another invitation is being tried", "wait a few seconds"});
  attempt_ = Attempt{id, *read};
  due_ = kNever;
  if (keys_.own_id() == 0) keys_.make_own();
  save_and_ask(context);
}

void Joining::save_and_ask(Context& context) {
  saving_.save(context, [this](Context& then, const std::optional<Error>& fault) {
    if (fault) return end(then, fault);
    const wire::InvitationSecret& invitation = attempt_->invitation;
    const Bytes application = keys_.application(then.config.name);
    const wire::IdentityMessage request{.records = {application},
                                        .root = keys_.is_required() ? keys_.records.root() : ByteView(),
                                        .data = invitation.secret};
    attempt_->request = to_bytes(keys_.own().exchange);
    base::ByteWriter(attempt_->request).raw(Box(keys_, invitation.exchange).seal(Box::kRequest, {}, request));
    attempt_->stream =
        send_request(then, invitation.admitter, wire::HearsayType::identity_redeem, {.data = attempt_->request});
    then.out.leave_request_clear();
  });
}

bool Joining::on_answer(Context& context, StreamId stream, const wire::IdentityMessage& answer) {
  if (!attempt_ || attempt_->stream != stream) return false;
  const Bytes plain = Box(keys_, attempt_->invitation.exchange).open(Box::kAnswer, attempt_->request, answer.data);
  const auto inner = wire::decode_identity_message(plain);
  const wire::IdentityMessage& said = inner ? *inner : answer;
  const bool is_foreign = inner && keys_.is_required() && !same_bytes(said.root, keys_.records.root());
  if (said.cause.empty() && (!inner || is_foreign)) return false;
  attempt_->stream = {};
  if (inner && std::ranges::count(said.numbers, 1u) > 0 && !std::exchange(attempt_->has_new_keys, true)) {
    keys_.make_own();
    save_and_ask(context);
  } else if (!said.cause.empty()) {
    end(context, Error{Errc::refused, std::string(said.cause), std::string(said.cure)});
  } else {
    const bool is_new = !same_bytes(said.root, keys_.records.root());
    keys_.set_root(said.root);
    for (const ByteView record : said.records) keys_.records.add(record, is_new);
    saving_.save(context, [this](Context& then, const std::optional<Error>& fault) {
      if (fault) return end(then, fault);
      attempt_->joins_until = then.after(then.config.swim.stream_timeout);
      due_ = then.now.steady;
    });
  }
  return true;
}

void Joining::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  if (!attempt_ || attempt_->stream != stream) return;
  end(context, Error{Errc::unreachable,
                     "the admitter at " + to_string(attempt_->invitation.admitter) + " gives no answer: " + why,
                     "check that it runs, the firewalls and the label, and try again; if it has another address "
                     "now, make another invitation"});
}

void Joining::on_time(Context& context) {
  if (context.now.steady < due_) return;
  due_ = kNever;
  if (!attempt_ && !keys_.is_required()) return on_command(context, {}, context.config.invitation);
  if (!attempt_) {
    // A member that was revoked does not apply again by itself.
    const auto invitation = wire::read_invitation(context.config.invitation);
    if (!invitation || context.members.size() > 1 || keys_.own_certificate() == nullptr) return;
    context.out.join({to_string(invitation->admitter)});
    due_ = context.after(context.config.contact.reconnect_interval);
    return;
  }
  if (context.members.up() > 1) return end(context, std::nullopt);
  const std::string admitter = to_string(attempt_->invitation.admitter);
  if (context.now.steady >= attempt_->joins_until)
    return end(context, Error{Errc::unreachable, "this member has its identity, but could not join",
                              "`hearsay join " + admitter + "` tries again, and says why"});
  context.out.join({admitter});
  due_ = context.after(std::chrono::milliseconds(100));
}

void Joining::end(Context& context, const std::optional<Error>& fault) {
  const CommandId id = attempt_->command;
  attempt_.reset();
  if (!fault) return done<JoinByInvitation>(context, id, {});
  refuse(context, id, *fault);
  if (context.config.invitation.empty()) return;
  if (id == CommandId{})
    context.out.notify(
        {context.now, Warning{"cannot join with the configured invitation: " + hearsay::describe(*fault)}});
  due_ = context.after(pause_);
  pause_ = std::min<Duration>(2 * pause_, std::chrono::seconds(30));
}

}  // namespace hearsay::services::identity
