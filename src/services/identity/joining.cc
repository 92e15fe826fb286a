#include "services/identity/joining.h"

#include <algorithm>

#include "services/identity/box.h"
#include "services/identity/invitations.h"

namespace hearsay::services::identity {
namespace {

constexpr std::size_t kAskedForDirectionsMax = 48;
constexpr std::size_t kSeedsAskedMax = 8;
constexpr std::size_t kAddressesAskedPerName = 4;
constexpr Duration kFirstJoiningPause = std::chrono::seconds(1);
constexpr Duration kJoiningPauseMax = std::chrono::seconds(30);

Error no_answer_from(const Address& member, const std::string& why) {
  return {Errc::unreachable, "the admitter at " + to_string(member) + " gives no answer: " + why,
          "check that it runs, the firewalls and the label, and try again; if it has another address now, put that "
          "of any member into the setting join"};
}

}  // namespace

void Joining::use_invitation(const Context& context, const std::string& invitation) {
  if (std::exchange(configured_, invitation) == invitation) return;
  pause_ = kFirstJoiningPause;
  if (!attempt_) due_ = invitation.empty() ? kNever : context.now.steady;
}

void Joining::on_command(Context& context, CommandId id, const std::string& invitation) {
  const auto read = wire::read_invitation(invitation);
  if (!read && id == CommandId{})
    context.out.notify(
        {context.now, Warning{"cannot use the configured invitation: " + hearsay::describe(read.error())}});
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
  saving_.save(context, [this](Context& then, const std::optional<Error>& error) {
    error ? end(then, error) : search(then);
  });
}

// ---- finding an admitter ----

void Joining::search(Context& context) {
  attempt_->step = Attempt::Step::searching;
  ask_for_directions(context, attempt_->invitation.admitter);
  std::vector<std::string> places = attempt_->invitation.places;
  const std::span seeds(context.config.contact.seeds);
  for (const std::string& seed : seeds.first(std::min(seeds.size(), kSeedsAskedMax)))
    places.push_back(seed.substr(seed.rfind('/') + 1));  // without the node's name in "NODE/ADDRESS"
  for (const std::string& place : places) {
    const auto parts = split_host_port(place, kGossipPort);
    if (!parts) continue;
    if (const auto address = parse_address(parts->host, parts->port)) {
      ask_for_directions(context, *address);
    } else {
      attempt_->resolving[context.out.resolve(parts->host, parts->port)] = parts->host;
    }
  }
}

void Joining::on_resolved(Context& context, CallId call, const Resolved& resolved) {
  if (!attempt_) return;
  const auto name = attempt_->resolving.extract(call);
  if (name.empty()) return;
  const std::size_t count = resolved.addresses.size();
  if (count == 0 && !attempt_->error)
    attempt_->error = Error{Errc::unreachable, "the name " + name.mapped() + " does not resolve: " + resolved.why,
                            "check the name server, and try again"};
  // Other ones in each attempt, because some may be dead.
  const std::size_t first = count == 0 ? 0 : rng_.bounded(count);
  for (std::size_t i = 0; i < std::min(count, kAddressesAskedPerName); ++i)
    ask_for_directions(context, resolved.addresses[(first + i) % count]);
  continue_search(context);
}

void Joining::ask_for_directions(Context& context, const Address& member) {
  std::vector<Address>& asked = attempt_->asked;
  if (std::ranges::count(asked, member) > 0 || asked.size() >= kAskedForDirectionsMax) return;
  asked.push_back(member);
  const wire::KeyId id = wire::key_id(keys_.crypto.hash(attempt_->invitation.secret));
  attempt_->asking[send_request(context, member, wire::NewcomerRequest{id})] = member;
  context.out.leave_request_clear();
}

std::optional<Joining::Admitter> Joining::verified_admitter(const Address& member,
                                                            const wire::Directions& directions) const {
  trust::Records records(keys_.crypto, directions.root);
  wire::KeyId last = 0;
  for (const ByteView bytes : directions.own_certificate) {
    if (const auto added = records.add(bytes, trust::Source::stranger))
      last = wire::key_id((*added)->record.subject.signing);
  }
  const wire::Record* certificate = records.certificate(last);
  if (certificate == nullptr || !certificate->admits) return std::nullopt;
  return Admitter{member, certificate->subject.exchange, records.cluster()};
}

void Joining::take_directions(Context& context, const Address& member, const wire::NewcomerAnswer& answer) {
  const wire::InvitationSecret& invitation = attempt_->invitation;
  const auto& directions = answer.directions;
  // Only who has the secret can have made the anchor, and it fits only one root.
  if (!directions || directions->anchor !=
                         invitation_anchor(keys_.crypto, keys_.crypto.hash(directions->root), invitation.secret)) {
    // Release 0.4 gives no directions, nor does an admitter that has made the invitation with it.
    if (member == invitation.admitter) attempt_->admitters.push_back({member, invitation.exchange});
    return;
  }
  if (const auto admitter = verified_admitter(member, *directions)) attempt_->admitters.push_back(*admitter);
  for (const Address& other : directions->admitters) ask_for_directions(context, other);
  if (!answer.cause.empty())
    attempt_->error = Error{Errc::refused, std::string(answer.cause), std::string(answer.cure)};
}

void Joining::continue_search(Context& context) {
  if (attempt_->step != Attempt::Step::searching) return;
  if (!attempt_->admitters.empty()) return redeem(context);
  if (!attempt_->asking.empty() || !attempt_->resolving.empty()) return;
  end(context, attempt_->error.value_or(Error{Errc::unreachable, "no admitter was found", "try again"}));
}

bool Joining::on_answer(Context& context, StreamId stream, const wire::NewcomerAnswer& answer) {
  if (!attempt_) return false;
  if (stream == attempt_->redemption) return take_redemption(context, answer);
  const auto member = attempt_->asking.extract(stream);
  if (member.empty()) return false;
  take_directions(context, member.mapped(), answer);
  continue_search(context);
  return true;
}

void Joining::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  if (!attempt_) return;
  if (stream == attempt_->redemption)
    return try_next_admitter(context, no_answer_from(attempt_->admitters.front().address, why));
  const auto member = attempt_->asking.extract(stream);
  if (member.empty()) return;
  if (!attempt_->error) attempt_->error = no_answer_from(member.mapped(), why);
  continue_search(context);
}

// ---- redeeming ----

void Joining::redeem(Context& context) {
  const Admitter& admitter = attempt_->admitters.front();
  const ByteView secret = attempt_->invitation.secret;
  const Bytes application = keys_.application(context.config.name);
  wire::Redemption redemption{application, keys_.is_required() ? keys_.records.root() : ByteView(), 0, secret,
                              context.config.ephemeral};
  const trust::Holder* own = keys_.records.holder(keys_.own_id());
  redemption.is_shut_out = own != nullptr && !own->is_valid();
  // With a signature, neither the admitter nor a later thief of its key learns the secret.
  Signature signature{};
  if (admitter.cluster) {
    signature = keys_.crypto.sign(invitation_signing_secret(keys_.crypto, secret),
                                  trust::text_for(trust::Purpose::redemption, *admitter.cluster, application));
    redemption.invitation = wire::key_id(keys_.crypto.hash(secret));
    redemption.proof = signature;
  }
  attempt_->request = to_bytes(keys_.own().exchange);
  base::ByteWriter(attempt_->request)
      .raw(Box(keys_, admitter.exchange).seal(Box::kRequest, {}, wire::identity_body(redemption)));
  attempt_->step = Attempt::Step::redeeming;
  attempt_->redemption = send_request(context, admitter.address, wire::NewcomerRequest{.box = attempt_->request});
  context.out.leave_request_clear();
}

bool Joining::take_redemption(Context& context, const wire::NewcomerAnswer& sealed) {
  const Bytes plain =
      Box(keys_, attempt_->admitters.front().exchange).open(Box::kAnswer, attempt_->request, sealed.box);
  const auto answer = wire::decode_identity<wire::RedemptionAnswer>(plain);
  if (!answer) {
    // Anybody could have said this, so it does not end the search.
    if (!sealed.cause.empty())
      try_next_admitter(context, {Errc::refused, std::string(sealed.cause), std::string(sealed.cure)});
    return !sealed.cause.empty();
  }
  if (answer->cause.empty() && keys_.is_required() && !same_bytes(answer->root, keys_.records.root())) return false;
  attempt_->redemption = {};
  attempt_->step = Attempt::Step::saving;
  if (answer->needs_new_keys && !std::exchange(attempt_->has_new_keys, true)) {
    keys_.make_own();
    saving_.save(context, [this](Context& then, const std::optional<Error>& error) {
      error ? end(then, error) : redeem(then);
    });
  } else if (answer->cause.empty()) {
    take_identity(context, *answer);
  } else {
    end(context, Error{Errc::refused, std::string(answer->cause), std::string(answer->cure)});
  }
  return true;
}

void Joining::take_identity(Context& context, const wire::RedemptionAnswer& answer) {
  if (same_bytes(answer.root, keys_.records.root())) {
    // The admitter may be a revoked one, so it vouches for nothing. Pulls bring the rest.
    for (const ByteView record : answer.records) keys_.records.add(record, trust::Source::stranger);
  } else {
    keys_.set_root(answer.root);
    keys_.records.load(answer.records);
  }
  saving_.save(context, [this](Context& then, const std::optional<Error>& error) {
    if (error) return end(then, error);
    attempt_->step = Attempt::Step::joining;
    attempt_->joins_until = then.after(then.config.swim.stream_timeout);
    due_ = then.now.steady;
  });
}

void Joining::try_next_admitter(Context& context, Error error) {
  attempt_->redemption = {};
  attempt_->admitters.pop_front();
  attempt_->error = std::move(error);
  attempt_->step = Attempt::Step::searching;
  continue_search(context);
}

// A member that was revoked does not apply again by itself.
void Joining::join_again(Context& context) {
  const auto invitation = wire::read_invitation(configured_);
  if (!invitation || context.members.size() > 1 || keys_.own_certificate() == nullptr) return;
  std::vector<std::string> places = invitation->places;
  places.resize(std::min(places.size(), kJoinPeersMax - 1));
  places.push_back(to_string(invitation->admitter));
  context.out.join(std::move(places));
  due_ = context.after(context.config.contact.reconnect_interval);
}

void Joining::on_time(Context& context) {
  if (context.now.steady < due_) return;
  due_ = kNever;
  if (!attempt_) return keys_.is_required() ? join_again(context) : on_command(context, {}, configured_);
  if (context.members.up() > 1) return end(context, std::nullopt);
  const std::string admitter = to_string(attempt_->admitters.front().address);
  if (context.now.steady >= attempt_->joins_until)
    return end(context, Error{Errc::unreachable, "this member has its identity, but could not join",
                              "`hearsay join " + admitter + "` tries again, and says why"});
  context.out.join({admitter});
  due_ = context.after(std::chrono::milliseconds(100));
}

void Joining::end(Context& context, const std::optional<Error>& error) {
  const CommandId id = attempt_->command;
  attempt_.reset();
  if (!error) return done<JoinByInvitation>(context, id, {});
  refuse(context, id, *error);
  if (configured_.empty()) return;
  if (id == CommandId{})
    context.out.notify(
        {context.now, Warning{"cannot join with the configured invitation: " + hearsay::describe(*error)}});
  due_ = context.after(pause_);
  pause_ = std::min(2 * pause_, kJoiningPauseMax);
}

}  // namespace hearsay::services::identity
