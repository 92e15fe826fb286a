#include "agent/access/token_store.h"

#include <unistd.h>
#include <algorithm>
#include <cerrno>

#include "api/json.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::api {

// clang-format off
HEARSAY_STRUCT(SavedToken, "A token in tokens.json.",
  (Text, id, "Its ID."),
  (Text, role, "Its role."),
  (Text, description, "What it is for."),
  (Text, created, "When it was created."),
  (Text, sha256, "The hash of the whole token."));

HEARSAY_STRUCT(SavedTokens, "The contents of tokens.json.",
  (Count, format, "The version of this format.", range(1, 1)),
  (List<SavedToken>, tokens, "Oldest first."));
// clang-format on

}  // namespace hearsay::api

namespace hearsay::agent {

void AccessFigures::fields(Fields& to) const {
  to.number("tokens", tokens, "tokens that were created on this agent and are not revoked");
  to.number("refused_total", refusals, "requests that were refused or ended because a permission was missing");
  to.number("file_fault", has_file_error ? 1 : 0,
            "1: tokens.json cannot be read, or a revocation is not saved yet");
}

TokenStore::TokenStore(boost::asio::io_context& loop, std::string path, std::function<void()> on_changed)
    : path_(std::move(path)), on_changed_(std::move(on_changed)), writer_(loop), retry_(loop) {
  if (const auto loaded = load(); !loaded) {
    unreadable_ =
        Error{Errc::io, "no created token is valid, because " + path_ + " cannot be used: " + loaded.error().cause,
              "repair or remove the file, and restart the agent"};
  }
}

Result<void> TokenStore::load() {
  if (path_.empty() || (::access(path_.c_str(), F_OK) != 0 && errno == ENOENT)) return {};
  const auto parsed =
      disk::read_text_file(path_).and_then([](const std::string& text) { return disk::parse_json(text); });
  if (!parsed) return Failure(parsed.error());
  if (api::check_json(*parsed, api::kShape<api::SavedTokens>))
    return fail(Errc::io, "it is damaged, or of a later version");
  for (const api::SavedToken& token : api::from_json<api::SavedTokens>(*parsed).tokens)
    entries_.push_back({{token.id, token.role, token.description, token.created}, token.sha256});
  return {};
}

std::map<std::string, std::string> TokenStore::roles_by_hash() const {
  std::map<std::string, std::string> out;
  for (const Entry& entry : entries_) out.emplace(entry.hash, entry.about.role);
  return out;
}

std::vector<std::string> TokenStore::warnings(const std::vector<Role>& roles) const {
  std::set<std::string> missing;
  for (const Entry& entry : entries_) missing.insert(entry.about.role);
  for (const Role& role : roles) missing.erase(role.name);
  std::vector<std::string> out;
  if (const auto found = error()) out.push_back(describe(*found));
  for (const std::string& name : missing)
    out.push_back(
        "there is no role " + name +
        " any more, so its tokens are refused; revoke them, or they work again with the next role of that name");
  return out;
}

void TokenStore::add(Entry entry, const Done& done) {
  if (unreadable_) return done(Failure(*unreadable_));
  if (entries_.size() >= kTokensMax) {
    return done(fail(Errc::wrong_state, "this agent has " + std::to_string(kTokensMax) + " tokens already",
                     "revoke some with `hearsay token revoke`"));
  }
  const std::string id = entries_.emplace_back(std::move(entry)).about.id;
  on_changed_();
  save([this, id, done](const Result<void>& saved) {
    if (!saved) erase(id);
    done(saved);
  });
}

void TokenStore::revoke(const std::string& id, const Done& done) {
  if (!erase(id)) {
    return done(Failure(error().value_or(Error{
        Errc::not_found, "this agent has no token with this ID",
        "`hearsay token list` shows the IDs; a token in `token_files` ends when you remove its file and reload"})));
  }
  save([this, done](const Result<void>& saved) {
    if (saved) return done(saved);
    unsaved_ =
        Error{Errc::io, "a token is revoked, but would be valid again after a restart: " + saved.error().cause,
              "check the disk; the agent tries again every second"};
    done(Failure(*unsaved_));
  });
}

bool TokenStore::erase(const std::string& id) {
  if (std::erase_if(entries_, [&](const Entry& entry) { return entry.about.id == id; }) == 0) return false;
  on_changed_();
  return true;
}

void TokenStore::save(Done done) {
  if (path_.empty()) return done({});
  waiting_.push_back(std::move(done));
  write();
}

void TokenStore::write() {
  constexpr std::chrono::seconds kPatience{4};  // twice this is less than a command waits
  if (std::exchange(is_writing_, true)) return;
  const auto finish = [this, answers = std::exchange(waiting_, {})](const std::optional<Result<void>>& result) {
    const Result<void> saved =
        result.value_or(fail(Errc::io, path_ + " was not written in time: its disk hangs, or the agent was paused",
                             "check the disk, and try again"));
    if (saved) unsaved_.reset();
    for (const Done& done : answers) done(saved);
    is_writing_ = false;
    if (!waiting_.empty()) return write();
    if (saved) return;
    retry_.expires_after(std::chrono::seconds(1));
    retry_.async_wait([this, alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
      if (!cancelled && !alive.expired()) write();
    });
  };
  if (writer_.busy()) return finish(std::nullopt);
  api::SavedTokens file{1};
  for (const auto& [about, hash] : entries_)
    file.tokens.push_back({about.id, about.role, about.description, about.created, hash});
  writer_.run(
      [path = path_, text = api::serialize(file) + "\n"] { return disk::replace_file(path, text, "--data-dir"); },
      kPatience, finish);
}

}  // namespace hearsay::agent
