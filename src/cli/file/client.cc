#include "cli/file/client.h"

#include <algorithm>
#include <cstdlib>

#include "agent/text.h"
#include "base/size_text.h"
#include "hearsay/holders.h"
#include "runtime/net/signature.h"
#include "runtime/transfer/hashing.h"
#include "runtime/transfer/waiting.h"

namespace hearsay::cli {
namespace {

constexpr std::chrono::seconds kTroubleMax{15};
constexpr int kStatusPauseMs = 100;

}  // namespace

std::string file_target(const std::string& name) { return "/v1/files/" + http::percent_encode(name); }

std::string size_at(const boost::json::value& object, std::string_view key) {
  return base::size_text(static_cast<std::uint64_t>(number_at(object, key)));
}

Result<std::optional<Duration>> file_timeout(const std::optional<std::string>& word) {
  const auto timeout = word ? agent::parse_duration(*word) : std::nullopt;
  if (word && !timeout)
    return fail(Errc::invalid_argument, "\"" + *word + "\" is not a valid timeout",
                "write for example --timeout 5m");
  return timeout;
}

Error interrupted(std::string cure) { return {Errc::wrong_state, "interrupted", std::move(cure)}; }

bool is_restarting(const Error& error, TransferPatience& patience, const console::Interrupts& interrupts) {
  const bool is_away = error.code == Errc::unreachable || error.code == Errc::refused || error.code == Errc::io;
  return is_away && !patience.is_over(-1, true) && !interrupts.wait(kStatusPauseMs);
}

Error as_deleted(Error error, const std::string& name) {
  return error.code == Errc::not_found ? Error{Errc::not_found, name + " was deleted meanwhile", ""}
                                       : std::move(error);
}

bool TransferPatience::is_over(std::int64_t amount, bool troubled) {
  if (timeout_) return waited() >= *timeout_;
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(amount_, amount) != amount || !troubled) hopeful_at_ = now;
  return now - hopeful_at_ >= kTroubleMax;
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
    auto status = client.call("GET", file_target(name));
    if (!status && !id.empty() && is_restarting(status.error(), patience, interrupts)) continue;
    if (!status) return Failure(id.empty() ? status.error() : as_deleted(status.error(), name));
    const auto end = [&](std::optional<Error> failure) {
      return Awaited{*status, std::move(failure), patience.waited()};
    };
    const auto& file = at(*status, "file");
    if (id.empty()) id = text_at(file, "id");
    if (id != text_at(file, "id"))
      return end(
          Error{Errc::outdated, "another version was put on " + text_at(file, "origin") + " meanwhile", goes_on});
    const std::int64_t held = number_at(*status, "held");
    const auto members = static_cast<std::uint32_t>(number_at(*status, "members"));
    const auto fault = transfer::fault_of_wait(*holders, members);
    if (fault && (members == 0 || !timeout) && list_at(*status, "lacking").empty()) return end(fault);
    if (!fault && held >= needed(*holders, members)) return end(std::nullopt);
    std::int64_t amount = 100 * held;
    bool troubled = true;
    for (const auto& one : list_at(*status, "lacking")) {
      amount += number_at(one, "percent");
      troubled &= !text_at(one, "trouble").empty();
    }
    if (patience.is_over(amount, troubled))
      return end(fault.value_or(
          Error{Errc::timed_out, "it has not reached " + std::to_string(needed(*holders, members)) + " members",
                goes_on}));
    if (interrupts.wait(kStatusPauseMs)) return end(interrupted(goes_on));
    progress.show_line(printable(text_at(*status, "line")));
  }
}

std::string lacking_table(const boost::json::value& status, const Terminal& terminal) {
  if (list_at(status, "lacking").empty()) return "";
  Table table({"Lacking", "Has", "Trouble"});
  for (const auto& one : list_at(status, "lacking")) {
    const std::string trouble = text_at(one, "trouble");
    table.add({{printable(text_at(one, "member"))},
               {std::to_string(number_at(one, "percent")) + " %"},
               {or_dash(trouble), trouble.empty() ? Style::plain : Style::bad}});
  }
  return table.render(terminal);
}

Result<void> fetch_contents(const ApiClient& client, const boost::json::value& file,
                            const console::Interrupts& interrupts,
                            const std::function<Result<void>(std::string_view)>& write) {
  const std::string target = "/v1/file-contents/" + http::percent_encode(text_at(file, "id")) + "?offset=";
  transfer::Sha256 sha256;
  for (std::int64_t offset = 0; offset < number_at(file, "size");) {
    if (interrupts.wait(0)) return Failure(interrupted(""));
    const auto part = client.fetch({"GET", target + std::to_string(offset), "", kLong});
    if (!part) return Failure(part.error());
    if (part->body.empty()) break;
    sha256.add(as_bytes(part->body));
    if (auto written = write(part->body); !written) return written;
    offset += std::ssize(part->body);
  }
  if (services::files::to_hex(sha256.finish()) == text_at(file, "sha256")) return {};
  return fail(Errc::io, "the bytes of " + text_at(file, "name") + " do not have the SHA-256 that was announced",
              "put it again");
}

mode_t mode_of_file(const boost::json::value& file) {
  return static_cast<mode_t>(std::strtoul(text_at(file, "mode").c_str(), nullptr, 8) & 0777);
}

Result<void> write_signed_key(const ApiClient& client, const std::string& key_file, const std::string& key,
                              const std::optional<std::string>& value) {
  return net::Signer::load(key_file)
      .and_then([&](const net::Signer& signer) { return signer.sign_value(key, value); })
      .and_then(
          [&](const std::string& text) { return client.call("PUT", "/v1/kv/" + http::percent_encode(key), text); })
      .map([](const boost::json::value& /*written*/) {});
}

}  // namespace hearsay::cli
