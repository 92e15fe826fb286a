#include "cli/identity/owner.h"

#include <algorithm>

#include "membership/trust/keys.h"
#include "runtime/net/identity_crypto.h"

namespace hearsay::cli {
namespace {

Bytes decoded_or_empty(const std::string& base64) { return base::from_base64(base64).value_or(Bytes()); }

IdentityKey public_key_of(const net::Signer& signer) {
  IdentityKey key{};
  std::ranges::copy(signer.public_key(), key.begin());
  return key;
}

std::string summary_of(const trust::Records& records, const wire::Record& record) {
  using Kind = wire::Record::Kind;
  const std::string kept =
      record.kept.empty() ? ""
                          : "; " + counted(record.kept.size(), "record", "records") + " that it has signed stay";
  if (record.kind == Kind::owner_added) return base::to_base64(record.subject.signing) + " becomes an owner";
  if (record.kind == Kind::owner_removed)
    return base::to_base64(record.subject.signing) + " is no longer an owner" + kept;
  const wire::KeyId key = wire::key_id(record.subject.signing);
  const std::string member = records.holder(key)->certificate.name + " (key " + wire::id_text(key) + ")";
  if (record.kind == Kind::revocation) return member + " is revoked" + kept;
  if (record.admits) return member + " becomes an admitter";
  return member + " may write " + (record.role.write.empty() ? "only its own state" : listed(record.role.write));
}

}  // namespace

Result<IdentityRecords> fetch_identity_records(const ApiClient& client) {
  const auto answer = client.call(api::kGetIdentityRecords);
  if (!answer && answer.error().code == Errc::not_found)
    return fail(Errc::wrong_state, "this agent is too old to show its records, so nothing is signed for it",
                "upgrade and restart it, or use another member's agent");
  if (!answer) return Failure(answer.error());
  IdentityRecords all{decoded_or_empty(answer->root), {}, decoded_or_empty(answer->application)};
  for (const std::string& record : answer->records) all.records.push_back(decoded_or_empty(record));
  return all;
}

Result<Owner> Owner::open(const ApiClient& client, const OwnerKeyOptions& key) {
  const auto fetched = fetch_identity_records(client);
  if (!fetched) return Failure(fetched.error());
  if (fetched->root.empty())
    return fail(Errc::wrong_state, "this member has no identity",
                "begin with `hearsay identity init`, or use the member where that was done");
  auto signer = load_owner_key(key);
  if (!signer) return Failure(signer.error());
  const IdentityCrypto& crypto = net::openssl_identity();
  Owner owner(*std::move(signer), trust::Records(crypto, fetched->root));
  // Twice, because a record may have reached the agent before one that it builds on.
  for (int pass = 0; pass < 2; ++pass) {
    for (const Bytes& record : fetched->records) owner.records_.add(record, trust::Source::member);
  }
  if (std::ranges::count(owner.records_.owners(), public_key_of(owner.signer_)) == 0)
    return fail(Errc::refused, "this key is not that of an owner of this cluster",
                "`hearsay identity list` shows their public keys");
  const auto agent = trust::read_application(crypto, fetched->application);
  const wire::Record* certificate = agent ? owner.records_.certificate(wire::key_id(agent->keys.signing)) : nullptr;
  owner.asks_admitter_ = certificate != nullptr && certificate->admits;
  return owner;
}

api::OwnerSignature Owner::sign(wire::Record record, Terminal& terminal) const {
  terminal.err("Signing as an owner: " + printable(summary_of(records_, record)) + ".\n");
  return sign_as_owner(signer_, records_.cluster(), std::move(record));
}

api::OwnerSignature sign_as_owner(const net::Signer& signer, const IdentityKey& cluster, wire::Record record) {
  record.issuer = public_key_of(signer);
  const Bytes text = trust::text_for(trust::Purpose::record, cluster, wire::unsigned_bytes(record));
  return {base::to_base64(signer.public_key()), base::to_base64(signer.sign(text))};
}

int report_change(Terminal& terminal, std::string_view command, const ChangeOptions& options,
                  const Outcome<api::IdentityChange>& answer, const std::string& done) {
  if (!answer) return report(terminal, command, answer.error());
  if (options.json) {
    print_json(terminal, answer->json);
  } else if (answer->wait) {
    print_waiting(terminal, answer->wait,
                  {printable(done) + ": ", "not known to have saved it: ", " more run no hearsay"});
  } else {
    terminal.out(printable(done) + "\n");
  }
  if (!answer->wait) return kDone;
  if (!answer->wait->error) warn_of_uncounted(terminal, options.waiting.wait, options);
  return report_failed_wait(terminal, command, *answer->wait, options);
}

}  // namespace hearsay::cli
