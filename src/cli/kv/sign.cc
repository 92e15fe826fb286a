// `hearsay kv sign`: signs a value, so that members can check who wrote it. Needs no agent.
#include <CLI/CLI.hpp>
#include <iostream>
#include <iterator>

#include "base/base64.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "runtime/net/signature.h"

namespace hearsay::cli {
namespace {

struct KvSignOptions {
  std::string key;
  std::optional<std::string> value;
  std::string signer;
  bool deletes = false;
  bool shows_public = false;
};

void declare_kv_sign(CLI::App& app, KvSignOptions& options) {
  app.add_option("KEY", options.key, "the key that it is for, such as app/limit")->type_name("");
  app.add_option("VALUE", options.value, "- or none: standard input is read")->type_name("");
  app.add_option("--key", options.signer, "your private key: openssl genpkey -algorithm ed25519 -out FILE")
      ->required()
      ->type_name("FILE");
  app.add_flag("--delete", options.deletes, "the key is to be deleted");
  app.add_flag("--public", options.shows_public, "print the public key, for kv.signers in the configuration");
}

int run_kv_sign(const KvSignOptions& options, Terminal& terminal) {
  const auto signer = net::Signer::load(options.signer);
  if (!signer) return report(terminal, "kv sign", signer.error());
  const std::string public_key = base::to_base64(signer->public_key());
  if (options.shows_public) {
    terminal.out(public_key + "\n");
    return kDone;
  }
  if (options.key.empty())
    return wrong_usage(terminal, "kv sign", "no key is named", "say for which one it is: app/limit");
  if (options.deletes && options.value)
    return wrong_usage(terminal, "kv sign", "there is a value, and --delete", "give one of the two");
  std::string value;
  if (options.value && *options.value != "-") {
    value = *options.value;
  } else if (!options.deletes) {
    value.assign(std::istreambuf_iterator<char>(std::cin), {});
  }
  const auto made =
      signer->sign_value(options.key, options.deletes ? std::nullopt : std::optional<std::string_view>(value));
  if (!made) return report(terminal, "kv sign", made.error());
  terminal.out(*made);
  return kDone;
}

}  // namespace

Command kv_sign_command() {
  return {"kv sign", "Sign a value, for keys that only some people may write", &declare_kv_sign, &run_kv_sign};
}

}  // namespace hearsay::cli
