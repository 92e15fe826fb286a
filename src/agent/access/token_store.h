// The tokens that were created on this agent, and their file tokens.json in the data directory. It has only hashes.
#pragma once

#include <functional>
#include <map>

#include "agent/access/role.h"
#include "api/types/access.h"
#include "hearsay/notice.h"
#include "hearsay/result.h"
#include "runtime/net/background_task.h"

namespace hearsay::agent {

inline constexpr std::size_t kTokensMax = 500;

struct AccessFigures {
  static constexpr std::string_view kKind = "access";
  void fields(Fields& to) const;
  std::string line() const { return std::to_string(tokens) + " tokens"; }
  std::uint64_t tokens = 0;
  std::uint64_t refusals = 0;
  bool has_file_error = false;
};

// Belongs to the loop's thread.
class TokenStore {
 public:
  using Done = std::function<void(const Result<void>&)>;
  struct Entry {
    api::Token about;
    std::string hash;
  };

  // Reads the file. Empty `path`: nothing is saved. `on_changed` is called after each change of entries().
  TokenStore(boost::asio::io_context& loop, std::string path, std::function<void()> on_changed);

  // Both take effect at once, and call `done` when that is on the disk. A token that cannot be saved is dropped
  // again, and a revocation is saved as soon as possible.
  void add(Entry entry, const Done& done);
  void revoke(const std::string& id, const Done& done);

  const std::vector<Entry>& entries() const { return entries_; }
  std::map<std::string, std::string> roles_by_hash() const;
  // Why the file could not be read, or lacks a revocation.
  std::optional<Error> error() const { return unreadable_ ? unreadable_ : unsaved_; }
  // That, and the roles of tokens that are not among these.
  std::vector<std::string> warnings(const std::vector<Role>& roles) const;

 private:
  Result<void> load();
  bool erase(const std::string& id);
  void save(Done done);
  void write();

  const std::string path_;
  const std::function<void()> on_changed_;
  std::vector<Entry> entries_;
  std::optional<Error> unreadable_;  // then the file is left as it is
  std::optional<Error> unsaved_;
  std::vector<Done> waiting_;  // for the next write
  bool is_writing_ = false;
  net::BackgroundTask<Result<void>> writer_;
  boost::asio::steady_timer retry_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace hearsay::agent
