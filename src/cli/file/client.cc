#include "cli/file/client.h"

#include <algorithm>
#include <cstdlib>
#include <format>

#include "base/duration_text.h"
#include "base/size_text.h"
#include "hearsay/holders.h"
#include "runtime/net/signature.h"
#include "runtime/transfer/hashing.h"
#include "runtime/transfer/waiting.h"

namespace hearsay::cli {
namespace {

constexpr std::chrono::seconds kNoProgressMax{15};
constexpr int kStatusPauseMs = 100;

}  // namespace

Result<std::optional<Duration>> file_timeout(const std::optional<std::string>& word) {
  const auto timeout = word ? base::parse_duration(*word) : std::nullopt;
  if (word && !timeout)
    return fail(Errc::invalid_argument, "\"" + *word + "\" is not a valid timeout",
                "write for example --timeout 5m");
  return timeout;
}

Error interrupted(std::string cure) { return {Errc::wrong_state, "interrupted", std::move(cure)}; }

bool is_restarting(const Error& error, TransferPatience& patience, const console::Interrupts& interrupts) {
  const bool is_away = error.code == Errc::unreachable || error.code == Errc::refused || error.code == Errc::io;
  return is_away && !patience.is_over(UINT64_MAX, true) && !interrupts.wait(kStatusPauseMs);
}

Error as_deleted(Error error, const std::string& name) {
  return error.code == Errc::not_found ? Error{Errc::not_found, name + " was deleted meanwhile", ""}
                                       : std::move(error);
}

bool TransferPatience::is_over(std::uint64_t amount, bool is_stuck) {
  if (timeout_) return waited() >= *timeout_;
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(amount_, amount) != amount || !is_stuck) hopeful_at_ = now;
  return now - hopeful_at_ >= kNoProgressMax;
}

Result<Awaited> wait_for_members(const ApiClient& client, const std::string& name, const std::string& wanted,
                                 std::optional<Duration> timeout, const console::Interrupts& interrupts,
                                 Terminal& terminal) {
  const auto holders = parse_holders(wanted);
  if (!holders) return Failure(holders.error());
  const std::string goes_on = "the transfer continues; `hearsay file status " + name + "` shows its progress";
  console::Progress progress(terminal);
  TransferPatience patience(timeout);
  for (std::string id;;) {
    auto status = client.call(api::kGetFile, {name});
    if (!status && !id.empty() && is_restarting(status.error(), patience, interrupts)) continue;
    if (!status) return Failure(id.empty() ? status.error() : as_deleted(status.error(), name));
    const auto end = [&](std::optional<Error> failure) {
      return Awaited{*status, std::move(failure), patience.waited()};
    };
    const auto& file = status->file;
    if (id.empty()) id = file.id;
    if (id != file.id)
      return end(Error{Errc::outdated, "another version was put on " + file.origin + " meanwhile", goes_on});
    const auto held = status->held;
    const auto members = static_cast<std::uint32_t>(status->members);
    const auto error = transfer::why_wait_continues(
        *holders, held, members,
        {Errc::timed_out, "it has not reached " + std::to_string(needed(*holders, members)) + " members", goes_on});
    // Only a timeout says that it should wait for further members.
    const bool is_hopeless =
        transfer::validate_wait(*holders, members) && (members == 0 || !timeout) && status->lacking.empty();
    if (!error || is_hopeless) return end(error);
    std::uint64_t amount = 100 * held;
    bool is_stuck = true;
    for (const auto& lacking : status->lacking) {
      amount += lacking.percent;
      is_stuck &= !lacking.trouble.empty();
    }
    if (patience.is_over(amount, is_stuck)) return end(error);
    if (interrupts.wait(kStatusPauseMs)) return end(interrupted(goes_on));
    progress.show_line(printable(status->line));
  }
}

std::string lacking_table(const api::FileStatus& status, const Terminal& terminal) {
  if (status.lacking.empty()) return "";
  Table table({"Lacking", "Has", "Problem"});
  for (const auto& lacking : status.lacking) {
    const std::string& error = lacking.trouble;
    table.add({{printable(lacking.member)},
               {std::to_string(lacking.percent) + " %"},
               {or_dash(error), error.empty() ? Style::plain : Style::bad}});
  }
  return table.render(terminal);
}

Result<void> fetch_contents(const ApiClient& client, const api::FileInfo& file,
                            const console::Interrupts& interrupts,
                            const std::function<Result<void>(std::string_view)>& write) {
  transfer::Sha256 sha256;
  for (std::uint64_t offset = 0; offset < file.size;) {
    if (interrupts.wait(0)) return Failure(interrupted(""));
    const auto part = client.fetch(api::call_of(api::kGetFileContents, {file.id, offset}), kLong);
    if (!part) return Failure(part.error());
    if (part->body.empty()) break;
    sha256.add(as_bytes(part->body));
    if (auto written = write(part->body); !written) return written;
    offset += part->body.size();
  }
  if (services::files::to_hex(sha256.finish()) == file.sha256) return {};
  return fail(Errc::io, "the bytes of " + file.name + " do not have the SHA-256 that was announced",
              "put it again");
}

api::FileInfo announced_file(const std::string& name, const services::files::Record& record) {
  return {name, record.contents.size, std::format("{:03o}", record.mode), services::files::to_hex(record.sha256),
          services::files::to_hex(record.contents.id)};
}

mode_t mode_of_file(const api::FileInfo& file) {
  return static_cast<mode_t>(std::strtoul(file.mode.c_str(), nullptr, 8) & 0777);
}

Result<void> write_signed_key(const ApiClient& client, const std::string& key_file, const std::string& key,
                              const std::optional<std::string>& value) {
  return net::Signer::load(key_file)
      .and_then([&](const net::Signer& signer) { return signer.sign_value(key, value); })
      .and_then([&](const std::string& text) {
        return client.call(api::kPutKv, {.target = {key}, .value = text}).without_answer();
      });
}

}  // namespace hearsay::cli
