#include "cli/identity/owner.h"

#include <filesystem>

#include "base/base64.h"
#include "hearsay/identity.h"
#include "runtime/disk/file.h"
#include "runtime/net/seal.h"
#include "runtime/net/signature.h"

namespace hearsay::cli {

Outcome<api::IdentityChange> send_signed(const std::string& key_file, api::OwnerSignature& by,
                                         const std::function<Outcome<api::IdentityChange>()>& send) {
  if (key_file.empty()) return send();
  const auto signer = net::Signer::load(key_file);
  if (!signer)
    return {{},
            Error{signer.error().code, signer.error().cause,
                  "give the file of an owner, as for `hearsay identity init`"}};
  by.owner = base::to_base64(signer->public_key());
  auto first = send();
  if (!first || first->to_sign.empty()) return first;
  const Bytes text = base::from_base64(first->to_sign).value_or(Bytes());
  if (!as_text(text).starts_with(kIdentityTextMark))
    return {{},
            Error{Errc::refused, "the agent wants a signature for something else than an identity",
                  "use another agent"}};
  by.signature = base::to_base64(signer->sign(text));
  return send();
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
  return report_waiting(terminal, command, answer->wait);
}

Result<bool> make_owner_key(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) return false;
  // PKCS #8 for Ed25519 (RFC 8410): a fixed head, and 32 random bytes.
  Bytes key{0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20};
  key.resize(key.size() + 32);
  net::fill_random(std::span(key).last(32));
  const auto line = [](const std::string& word) { return "-----" + word + " PRIVATE KEY-----\n"; };
  return disk::replace_file(path, line("BEGIN") + base::to_base64(key) + "\n" + line("END"), "--key").map([] {
    return true;
  });
}

}  // namespace hearsay::cli
