#include "membership/trust/keys.h"

#include <algorithm>

namespace hearsay::trust {
namespace {

Bytes facts_of(const Address& address, ByteView meta) {
  Bytes facts;
  base::ByteWriter out(facts);
  wire::write_block(out, address.ip_view());
  out.u16(address.port);
  out.raw(meta);
  return facts;
}

}  // namespace

std::optional<wire::CertificateRequest> read_application(const IdentityCrypto& crypto, ByteView bytes) {
  const auto read = wire::decode_certificate_request(bytes);
  if (!read || !is_signed_by(crypto, read->keys.signing, Purpose::application, {}, bytes)) return std::nullopt;
  return *read;
}

void Keys::make_own() {
  SecretKeys made;
  random.fill(made.signing);
  random.fill(made.exchange);
  set_own(made);
}

void Keys::set_own(const SecretKeys& secrets) {
  secrets_ = secrets;
  own_ = {crypto.signing_key(secrets.signing), crypto.exchange_key(secrets.exchange)};
  transport.reset();
  ++resets_;
}

void Keys::set_root(ByteView root) {
  if (same_bytes(root, records.root())) return;
  records = Records(crypto, root);
  transport.reset();
  ++resets_;
}

Bytes Keys::with_signature(Purpose purpose, const IdentityKey& cluster, Bytes bytes) const {
  const Signature signature = crypto.sign(secrets_.signing, text_for(purpose, cluster, bytes));
  base::ByteWriter(bytes).raw(signature);
  return bytes;
}

Result<const Entry*, Refusal> Keys::issue(Record record) {
  record.issuer = own_.signing;
  // As from a stranger, so that it is refused unless it has its full effect.
  return records.add(with_signature(Purpose::record, records.cluster(), wire::unsigned_bytes(record)),
                     Source::stranger);
}

void Keys::drop_obsolete() {
  records.drop_obsolete(own_id());
  transport.drop_obsolete();
  std::erase_if(departed, [this](KeyId key) { return records.holder(key) == nullptr; });
}

Bytes Keys::application(const std::string& name) const {
  return with_signature(Purpose::application, {}, wire::unsigned_bytes(wire::CertificateRequest{name, own_}));
}

KeyId Keys::key_of(std::string_view name, ByteView meta) const {
  if (const ByteView proof = wire::proof_in_meta(meta); !proof.empty()) {
    const Record* signer = author(proof);
    return signer != nullptr && signer->name == name ? wire::key_id(signer->subject.signing) : 0;
  }
  const auto all = records.keys_of(name);
  return all.empty() ? 0 : all.front();
}

Bytes Keys::prove(Purpose purpose, ByteView bytes) const {
  Bytes proof;
  base::ByteWriter out(proof);
  out.u64(own_id());
  out.raw(crypto.sign(secrets_.signing, text_for(purpose, records.cluster(), bytes)));
  return proof;
}

const Record* Keys::author(ByteView proof) const {
  return proof.size() == wire::kProofBytes ? records.certificate(base::load_big<KeyId>(proof.data())) : nullptr;
}

const Record* Keys::author(Purpose purpose, ByteView bytes, ByteView proof, std::optional<std::string_view> name) {
  const Record* signer = author(proof);
  if (signer != nullptr && (!name || signer->name == *name) &&
      crypto.verify(signer->subject.signing, text_for(purpose, records.cluster(), bytes),
                    proof.last(sizeof(Signature))))
    return signer;
  ++unproven;
  return nullptr;
}

bool Keys::was_permitted(Purpose purpose, ByteView bytes, ByteView proof, std::string_view name,
                         const Subject& subject) const {
  const Holder* signer =
      proof.size() == wire::kProofBytes ? records.holder(base::load_big<KeyId>(proof.data())) : nullptr;
  if (signer == nullptr || signer->certificate.name != name) return false;
  const auto allowed_it = [&](const Entry* entry) {
    return entry->effect == Effect::full && allows(role_of(entry->record), subject);
  };
  return std::ranges::any_of(signer->certificates, allowed_it) &&
         crypto.verify(signer->certificate.subject.signing, text_for(purpose, records.cluster(), bytes),
                       proof.last(sizeof(Signature)));
}

bool Keys::permits(const Record& author, const Subject& subject) {
  const bool is_allowed = allows(author.role, subject);
  if (!is_allowed) ++forbidden;
  return is_allowed;
}

Bytes Keys::signed_meta(const Address& address, ByteView tags) {
  Bytes meta = to_bytes(tags);
  transport.announce_link_key(meta);
  base::ByteWriter out(meta);
  const Bytes proof = prove(Purpose::facts, facts_of(address, meta));
  out.raw(wire::kFactsMark);
  out.raw(proof);
  return meta;
}

bool Keys::prepare_facts(std::string_view name, const Address& address, ByteView meta) {
  std::string facts(as_text(facts_of(address, meta)));
  if (prepared_.contains(facts)) return false;
  if (proves_facts(name, address, meta)) prepared_.insert(std::move(facts));
  return true;
}

bool Keys::proves_facts(std::string_view name, const Address& address, ByteView meta) {
  if (prepared_.contains(as_text(facts_of(address, meta)))) return key_of(name, meta) != 0;
  return author(Purpose::facts, facts_of(address, wire::signed_part_of_meta(meta)), wire::proof_in_meta(meta),
                name) != nullptr;
}

void Keys::confirm_records(Time now, KeyId by) {
  if (now < fresh_from_) return;
  if (confirmer_ != 0 && confirmer_ != by) doubt_until_ = {};
  confirmer_ = by;
}

bool Keys::is_confirmed(Time now, const Record& author) const {
  return now >= doubt_until_ || records.holders().size() <= 2 ||
         (confirmer_ != 0 && confirmer_ != wire::key_id(author.subject.signing));
}

}  // namespace hearsay::trust
