// An owner's private key, and its passphrase. It is read here, and is never sent to the agent.
#pragma once

#include "cli/client/api_client.h"
#include "cli/options.h"
#include "runtime/net/signature.h"

namespace hearsay::cli {

struct OwnerKeyOptions {
  std::string file;  // empty: the agent signs
  std::string passphrase_file;
  bool wants_passphrase = false;  // for a new key
};
// Adds --key, and --passphrase-file.
CLI::Option* add_owner_key_options(CLI::App& app, OwnerKeyOptions& options, const std::string& help);
// The same, and --passphrase, for a command that makes the key if it does not exist.
void add_new_owner_key_options(CLI::App& app, OwnerKeyOptions& options);

// Asks for the passphrase on the terminal if the key has one, and no file is given. Errors: io, invalid_argument.
Result<net::Signer> load_owner_key(const OwnerKeyOptions& options);
// Makes the key first, and says so, unless its file exists.
Result<net::Signer> load_or_make_owner_key(const OwnerKeyOptions& options, Terminal& terminal);

}  // namespace hearsay::cli
