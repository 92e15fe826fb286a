#include "services/identity/admitting.h"

#include <algorithm>

#include "base/glob.h"
#include "membership/trust/changes.h"
#include "services/identity/box.h"
#include "services/identity/signing.h"

namespace hearsay::services::identity {
namespace {

constexpr const char* kInviteAgain = "make another one with `hearsay invite`";

}  // namespace

void Admitting::on_request(Context& context, const Origin& origin, const wire::NewcomerRequest& request) {
  if (!requests_.spend(context.now.steady, origin.from))
    return send_answer(context, origin.stream,
                       wire::NewcomerAnswer{.cause = "the admitter gets too many requests", .cure = "try again"});
  if (request.directions_for != 0) return give_directions(context, origin.stream, request.directions_for);
  redeem(context, origin.stream, request.box);
}

void Admitting::give_directions(Context& context, StreamId stream, wire::KeyId id) const {
  const trust::Records& records = keys_.records;
  const trust::Entry* invitation = records.invitation(id);
  if (invitation == nullptr || invitation->record.terms.key == IdentityKey{})
    return send_answer(context, stream,
                       wire::NewcomerAnswer{.cause = "it does not know this invitation", .cure = kInviteAgain});
  wire::NewcomerAnswer answer{wire::Directions{records.root(), invitation->record.terms.anchor}};
  const wire::Record* own = keys_.own_certificate();
  // Any admitter can say why an invitation has ended.
  const bool has_ended = error_of_use(records, *invitation, context.now.wall).has_value();
  if (own != nullptr && own->admits && (has_ended || may_accept(invitation->record, *own))) {
    answer.directions->own_certificate =
        records.with_proofs(*records.holder(keys_.own_id())->best, wire::IdentityHello::kRecordsMax);
  } else {
    answer.directions->admitters = other_admitters(context, keys_, invitation->record);
    const bool has_one_use = invitation->record.terms.uses == 1;
    if (answer.directions->admitters.empty()) {
      answer.cause =
          has_one_use ? "the admitter that has made this invitation is down or revoked" : "no admitter is up";
      answer.cure =
          has_one_use ? kInviteAgain : "start one, or make one with `hearsay identity certify --admitter`";
    }
  }
  send_answer(context, stream, answer);
}

void Admitting::redeem(Context& context, StreamId stream, ByteView request) {
  wire::CheckedReader in(request);
  const IdentityKey peer = wire::read_identity_key(in);
  const Box box(keys_, peer);
  const Bytes plain = box.open(Box::kRequest, {}, in.raw(in.left()));
  const auto redemption = wire::decode_identity<wire::Redemption>(plain);
  const auto newcomer = redemption ? trust::read_application(keys_.crypto, redemption->application) : std::nullopt;
  if (!newcomer || newcomer->keys.exchange != peer)
    return send_answer(
        context, stream,
        wire::NewcomerAnswer{.cause = "the member at the invitation's address has not issued this invitation",
                             .cure = kInviteAgain});

  const auto answer = [this, box, stream, asked = to_bytes(request)](Context& then,
                                                                     const std::optional<Error>& error) {
    const wire::RedemptionAnswer message =
        error ? wire::RedemptionAnswer{{}, {}, error->code == Errc::outdated, error->cause, error->cure}
              : wire::RedemptionAnswer{keys_.records.root(), keys_.records.all_passed_on()};
    send_answer(then, stream,
                wire::NewcomerAnswer{.box = box.seal(Box::kAnswer, asked, wire::identity_body(message))});
  };
  const auto error = admit(context, *newcomer, *redemption);
  error ? answer(context, error) : saving_.save(context, answer);
}

const trust::Entry* Admitting::proven_invitation(const wire::Redemption& redemption) const {
  const trust::Records& records = keys_.records;
  if (redemption.invitation == 0) {
    const IdentityKey hash = keys_.crypto.hash(redemption.proof);
    const trust::Entry* entry = records.invitation(wire::key_id(hash));
    return entry != nullptr && entry->record.subject.signing == hash ? entry : nullptr;
  }
  const trust::Entry* entry = records.invitation(redemption.invitation);
  const Bytes text = trust::text_for(trust::Purpose::redemption, records.cluster(), redemption.application);
  return entry != nullptr && entry->record.terms.key != IdentityKey{} &&
                 keys_.crypto.verify(entry->record.terms.key, text, redemption.proof)
             ? entry
             : nullptr;
}

std::optional<Error> Admitting::admit(Context& context, const wire::CertificateRequest& newcomer,
                                      const wire::Redemption& redemption) {
  const trust::Records& records = keys_.records;
  const trust::Entry* entry = proven_invitation(redemption);
  if (entry == nullptr) return Error{Errc::refused, "the admitter does not know this invitation", kInviteAgain};
  const wire::Record& invitation = entry->record;
  const wire::KeyId id = wire::key_id(invitation.subject.signing);
  if (validate_admitter(keys_))
    return Error{Errc::refused, "the admitter of this invitation is revoked", kInviteAgain};
  if (!redemption.root.empty() && !same_bytes(redemption.root, records.root()))
    return Error{Errc::refused, newcomer.name + " has the identity of another cluster",
                 "to move it, stop it and empty its data directory"};
  if (!base::matches(invitation.name, newcomer.name))
    return Error{Errc::refused,
                 "the invitation is for " + invitation.name + ", and this member's name is " + newcomer.name,
                 "start it with such a name, or " + std::string(kInviteAgain)};
  const trust::Holder* known = records.holder(wire::key_id(newcomer.keys.signing));
  const auto is_for_it = [id](const trust::Entry* certificate) { return certificate->record.invitation == id; };
  // The first answer may have been lost.
  if (known != nullptr && known->is_valid() && std::ranges::any_of(known->certificates, is_for_it))
    return std::nullopt;
  if (auto error = error_of_use(records, *entry, context.now.wall)) return error;
  if (!may_accept(invitation, *keys_.own_certificate()))
    return Error{Errc::refused, "only the admitter that has made this invitation accepts it", kInviteAgain};
  if (!keys_.is_confirmed(context.now.steady, *keys_.own_certificate()))
    return Error{Errc::refused, "the admitter has just started, and may not know of all uses and revocations",
                 "try again in 5 s"};
  if (auto error = invitations_.error_of_name(context, newcomer.name, invitation)) return error;
  // We no longer know a key that is retired.
  if (known != nullptr || redemption.is_shut_out) return Error{Errc::outdated, "its keys were in use before", {}};
  // This one is of release 0.4. Now that we know its secret again, other admitters can accept it, too.
  if (invitation.terms.key == IdentityKey{} && invitation.terms.uses > 1) {
    if (const auto again = keys_.issue(with_secret(keys_, context.now.wall, invitation, redemption.proof)))
      spreading_.tell(context, **again);
  }
  return certify(context, newcomer, invitation, redemption.is_ephemeral);
}

std::optional<Error> Admitting::certify(Context& context, const wire::CertificateRequest& newcomer,
                                        const wire::Record& invitation, bool is_ephemeral) {
  const trust::Records& records = keys_.records;
  const auto replaced = records.keys_of(newcomer.name);
  const auto certificate = issue(keys_, {.subject = newcomer.keys,
                                         .name = newcomer.name,
                                         .role = invitation.role,
                                         .invitation = wire::key_id(invitation.subject.signing),
                                         .number = next_number(keys_, context.now.wall),
                                         .is_ephemeral = is_ephemeral});
  if (!certificate) return certificate.error();
  for (const wire::KeyId old : replaced) {
    if (const auto revocation =
            keys_.issue(trust::revocation_for(records, records.certificate(old)->subject.signing)))
      spreading_.tell(context, **revocation);
  }
  spreading_.tell(context, **certificate);
  return std::nullopt;
}

}  // namespace hearsay::services::identity
