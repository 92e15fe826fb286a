#include "services/identity/offers.h"

#include <algorithm>

#include "membership/trust/changes.h"

namespace hearsay::services::identity {
namespace {

constexpr std::size_t kSearchesMax = 64;
constexpr std::size_t kMembersAskedAtOnce = 32;
// A member that hangs must not hold up the owner for long.
constexpr Duration kOffersAnsweredWithin = std::chrono::seconds(2);

Error no_fitting_offer() {
  return {
      Errc::refused,
      "the owner's signature does not fit: it is wrong, the identities have changed meanwhile, or the agent that "
      "gave the text cannot be reached",
      "if that agent is down, start it and send the signature again; otherwise begin again with the same member "
      "and role in both requests, unless `hearsay identity list` shows the change"};
}

}  // namespace

void Offers::start(std::vector<Offer> saved, Continue with_nonce) {
  offers_ = std::move(saved);
  with_nonce_ = std::move(with_nonce);
}

void Offers::forget_former_members() {
  std::erase_if(offers_,
                [this](const Offer& offer) { return keys_.records.certificate(offer.subject) == nullptr; });
}

// A certificate that allows everything restricts nothing, and neither does any while the shared key is in use.
bool Offers::is_responsible_for(const Certify& certify) const {
  return !certify.owner.key.empty() && certify.nonce == 0 && !certify.admitter && certify.role != MemberRole{} &&
         keys_.is_required();
}

void Offers::on_command(Context& context, CommandId id, const Certify& certify) {
  // All other errors are reported at once, without a search.
  if (const auto text = text_to_sign(keys_, certify); !text) return refuse(context, id, text.error());
  const trust::Holder& member = **trust::find_member(keys_.records, certify.member);
  const wire::KeyId subject = wire::key_id(member.certificate.subject.signing);
  if (certify.owner.signature.empty()) return offer(context, id, certify, subject);

  std::vector<std::uint64_t> nonces = nonces_for(subject);
  nonces.push_back(0);  // the owner may have built the text itself
  if (try_nonces(context, id, certify, nonces)) return;
  if (certify.owner.signature.size() != sizeof(Signature)) return refuse(context, id, no_fitting_offer());
  if (searches_.size() >= kSearchesMax)
    return refuse(context, id,
                  {Errc::wrong_state, "too many signatures wait for the members that have made their texts",
                   "try again in a moment, or send each signature to the member that has made its text"});
  searches_.push_back({id, certify, subject, members_to_ask(context)});
  continue_search(context);
}

void Offers::offer(Context& context, CommandId id, Certify certify, wire::KeyId subject) {
  certify.nonce = random_nonce(keys_);
  if (offers_.size() >= kOffersMax) offers_.erase(offers_.begin());
  offers_.push_back({subject, certify.nonce});
  // A full disk does not refuse the text, because the offer holds for as long as this member runs.
  saving_.save(context, [id, text = *text_to_sign(keys_, certify)](Context& then, const std::optional<Error>&) {
    done<Certify>(then, id, {text});
  });
}

std::vector<std::uint64_t> Offers::nonces_for(wire::KeyId subject) const {
  std::vector<std::uint64_t> nonces;
  for (auto next = offers_.rbegin(); next != offers_.rend() && nonces.size() < wire::OffersAnswer::kNoncesMax;
       ++next) {
    if (next->subject == subject) nonces.push_back(next->nonce);
  }
  return nonces;
}

bool Offers::try_nonces(Context& context, CommandId id, Certify certify, const std::vector<std::uint64_t>& nonces) {
  const IdentityKey owner = *trust::read_owner_key(certify.owner.key);
  for (const std::uint64_t nonce : nonces) {
    certify.nonce = nonce;
    const auto text = text_to_sign(keys_, certify);
    if (!text || !keys_.crypto.verify(owner, *text, certify.owner.signature)) continue;
    with_nonce_(context, id, certify);
    return true;
  }
  return false;
}

std::vector<Address> Offers::members_to_ask(const Context& context) const {
  const table::MemberTable& members = context.members;
  std::vector<Address> addresses;
  for (const MemberId id : members.order()) {
    if (!members.is_self(id) && table::is_up(members.row(id).verdict)) addresses.push_back(members.address(id));
  }
  // An owner who changes many roles probably gets all texts from one member.
  if (const auto likely = std::ranges::find(addresses, last_source_); likely != addresses.end())
    std::swap(*likely, addresses.back());
  return addresses;
}

void Offers::continue_search(Context& context) {
  while (!searches_.empty()) {
    Search& search = searches_.front();
    for (; !search.to_ask.empty() && asked_.size() < kMembersAskedAtOnce; search.to_ask.pop_back()) {
      const Address& member = search.to_ask.back();
      const Time answer_by = context.after(kOffersAnsweredWithin);
      asked_[send_request(context, member, wire::OffersRequest{search.subject}, answer_by)] = member;
    }
    if (!asked_.empty()) return;
    refuse(context, search.id, no_fitting_offer());
    searches_.pop_front();
  }
}

// A nonce is no secret: every member reads it in the certificate.
void Offers::on_request(Context& context, StreamId stream, const wire::OffersRequest& request) const {
  send_answer(context, stream, wire::OffersAnswer{nonces_for(request.subject)});
}

bool Offers::on_answer(Context& context, StreamId stream, const wire::OffersAnswer& answer) {
  const auto asked = asked_.extract(stream);
  if (asked.empty()) return false;
  if (try_nonces(context, searches_.front().id, searches_.front().certify, answer.nonces)) {
    last_source_ = asked.mapped();
    searches_.pop_front();
    for (const auto& [other, member] : std::exchange(asked_, {})) context.out.close(other);
  }
  continue_search(context);
  return true;
}

void Offers::on_stream_end(Context& context, StreamId stream) {
  if (asked_.erase(stream) > 0) continue_search(context);
}

}  // namespace hearsay::services::identity
