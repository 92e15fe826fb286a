// Requests that an owner signs. The private key is read here, and is not sent to the agent.
#pragma once

#include <functional>

#include "cli/client/api_client.h"
#include "cli/client/waiting.h"

namespace hearsay::cli {

struct ChangeOptions : ClientOptions {
  std::string key_file;  // empty: the agent signs
  WaitingOptions waiting;
};

// Calls `send`. With a key file it fills `by`, and calls it a second time with the signature.
Outcome<api::IdentityChange> send_signed(const std::string& key_file, api::OwnerSignature& by,
                                         const std::function<Outcome<api::IdentityChange>()>& send);
// Prints what was `done` and how the waiting ended. Returns the exit status.
int report_change(Terminal& terminal, std::string_view command, const ChangeOptions& options,
                  const Outcome<api::IdentityChange>& answer, const std::string& done);
// Makes a private key, unless the file exists. True: it was made. Errors: io.
Result<bool> make_owner_key(const std::string& path);

}  // namespace hearsay::cli
