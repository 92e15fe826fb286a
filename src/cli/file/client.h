// What the commands of `hearsay file` share: asking the agent about a file, waiting for it, and fetching its bytes.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/size_text.h"
#include "cli/client/api_client.h"
#include "console/interrupts.h"
#include "console/progress.h"
#include "services/files/record.h"

namespace hearsay::cli {

// The value of --timeout. Errors: invalid_argument.
Result<std::optional<Duration>> file_timeout(const std::optional<std::string>& word);
Error interrupted(std::string cure);

// Decides how long to wait for a transfer. With a timeout, that long. Without, as long as it gets on, however
// slowly.
class TransferPatience {
 public:
  explicit TransferPatience(std::optional<Duration> timeout) : timeout_(timeout) {}
  // `amount` changes with every progress. `is_stuck`: all that is awaited says that something is wrong.
  bool is_over(std::uint64_t amount, bool is_stuck);
  Duration waited() const { return std::chrono::steady_clock::now() - began_; }

 private:
  const std::optional<Duration> timeout_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point hopeful_at_ = began_;
  std::uint64_t amount_ = UINT64_MAX;
};

// After an error of an agent that has answered before. True: it may come back, and we have waited a moment.
bool is_restarting(const Error& error, TransferPatience& patience, const console::Interrupts& interrupts);
// An error about a file that was known before.
Error as_deleted(Error error, const std::string& name);

// Waits until enough members have the file, and returns the last status. `failure` is set if they have not.
struct Awaited {
  Answer<api::FileStatus> status;
  std::optional<Error> failure;
  Duration took{};
};
Result<Awaited> wait_for_members(const ApiClient& client, const std::string& name, const std::string& wanted,
                                 std::optional<Duration> timeout, const console::Interrupts& interrupts,
                                 Terminal& terminal);
// A row for each member that lacks the file; empty if there is none.
std::string lacking_table(const api::FileStatus& status, const Terminal& terminal);

// Fetches the contents of a file from the agent, and passes them on in parts. `file`: as the agent shows it.
// Errors: those of `write`; not_found: the agent does not have them any more; io: they are not what was announced.
Result<void> fetch_contents(const ApiClient& client, const api::FileInfo& file,
                            const console::Interrupts& interrupts,
                            const std::function<Result<void>(std::string_view)>& write);
api::FileInfo announced_file(const std::string& name, const services::files::Record& record);
mode_t mode_of_file(const api::FileInfo& file);

// Signs a value of this key with the private key in this file, and writes it. No value: a deletion.
Result<void> write_signed_key(const ApiClient& client, const std::string& key_file, const std::string& key,
                              const std::optional<std::string>& value);

}  // namespace hearsay::cli
