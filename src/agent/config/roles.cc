#include "agent/config/roles.h"

#include <grp.h>
#include <pwd.h>
#include <algorithm>
#include <filesystem>
#include <mutex>

#include "agent/access/token.h"
#include "base/words.h"
#include "settings/tables.h"

namespace hearsay::agent {
namespace {

// A name that is not found gives nobody the role. That is no error: the agent must start while a directory of users
// is down.
void find_users(Role& role, const settings::Input& in) {
  static std::mutex mutex;  // these functions return static memory
  const std::lock_guard lock(mutex);
  const auto warn = [&](const std::string& what) { in.warn("role " + role.name + ": " + what); };
  for (const std::string& name : role.users) {
    const passwd* user = ::getpwnam(name.c_str());
    const auto id = user != nullptr ? user->pw_uid : base::to_number<unsigned>(name);
    if (!id) warn("this machine has no user " + settings::toml_text(name) + "; add it, and reload");
    if (id == 0U) warn("root may do everything over HTTP, whatever its role");
    if (id == 65534U) warn("user 65534 gets no role, because containers map all unknown users to it");
    if (id) role.user_ids.insert(*id);
  }
  for (const std::string& name : role.groups) {
    const auto number = base::to_number<unsigned>(name);
    const group* found = number ? ::getgrgid(*number) : ::getgrnam(name.c_str());
    if (found == nullptr) {
      warn("this machine has no group " + settings::toml_text(name) + "; add it, and reload");
      continue;
    }
    for (char** member = found->gr_mem; *member != nullptr; ++member) {
      if (const passwd* user = ::getpwnam(*member)) role.user_ids.insert(user->pw_uid);
    }
    ::setpwent();
    while (const passwd* user = ::getpwent()) {
      if (user->pw_gid == found->gr_gid) role.user_ids.insert(user->pw_uid);
    }
    ::endpwent();
  }
}

// A missing file is no error either: a reload that failed would leave its token valid.
void read_token_files(Role& role, const settings::Input& in) {
  for (const std::string& path : role.token_files) {
    std::error_code ignored;
    auto token = std::filesystem::is_fifo(path, ignored)
                     ? fail(Errc::io, path + " is a pipe", "keep the token in a file")
                     : read_token(path);
    if (token && is_created_token(*token))
      token = fail(Errc::invalid_argument,
                   "the token in " + path + " is from `hearsay token create`, and could not be revoked",
                   "make one with `hearsay keygen`");
    if (token) role.token_hashes.insert(hash_of_token(*token));
    if (!token) in.warn("role " + role.name + ": a token is not accepted: " + describe(token.error()));
  }
}

void warn_of_doubts(const Role& role, const settings::Input& in) {
  const auto warn = [&](const Scope& scope, const char* what) {
    in.warn("role " + role.name + ": " + settings::toml_text(scope_text(scope)) + what);
  };
  for (const Scope& scope : role.read) {
    if (!Grants{.write = role.write}.refusal({Need{Mode::read, scope}}))
      warn(scope, " in `read` has no effect: `write` covers it, and there are no exceptions");
  }
  for (const auto* scopes : {&role.read, &role.write}) {
    for (const Scope& scope : *scopes) {
      const std::string& name = scope.name;
      if (name.starts_with('/') || name.ends_with("/.") || name.ends_with(":read") || name.ends_with(":write") ||
          name.find_first_of(" +") != std::string::npos)
        warn(scope, " is taken letter by letter, up to a * at its end; permissions look like kv:app/*");
    }
  }
}

struct RoleForm {
  static constexpr std::string_view kNoun = "role";
  Role role;
  settings::Texts read{};
  settings::Texts write{};

  static RoleForm of(const Role& role) { return {role, scope_texts(role.read), scope_texts(role.write)}; }

  settings::Settings rows() {
    return {
        {"name", settings::text(role.name, 64), "Letters, digits, `-` and `_`. Required."},
        {"read", settings::texts(read, 1000), "What it may read, such as `[\"members\", \"kv:app/*\"]`."},
        {"write", settings::texts(write, 1000), "What it may write and read, such as `[\"service:web*\"]`."},
        {"users", settings::names(role.users, "a list of users"),
         "Users of this machine that have it without a token, by name or ID."},
        {"groups", settings::names(role.groups, "a list of groups"),
         "Groups of this machine whose users have it. They are looked up at a start or reload."},
        {"token_files", settings::texts(role.token_files, 100),
         "Files with one token each that has it, such as `hearsay keygen` prints. A reload reads them again."},
    };
  }

  settings::Read add_to(std::vector<Role>& roles, const settings::Table& /*table*/, const settings::Input& in) {
    using settings::ValueError;
    const auto is_allowed = [](unsigned char c) {
      return (c < 128 && std::isalnum(c) != 0) || c == '-' || c == '_';
    };
    if (role.name.empty() || !std::ranges::all_of(role.name, is_allowed))
      return ValueError{"it needs a name of letters, digits, - and _", "write for example name = \"web\""};
    if (std::ranges::contains(roles, role.name, &Role::name))
      return ValueError{"there is a role " + role.name + " already", "merge the two, or rename one"};
    if (read.empty() && write.empty())
      return ValueError{"it allows nothing", "add for example write = [\"service:web\"]"};
    for (const std::string& path : role.token_files) {
      if (!path.starts_with('/'))
        return ValueError{"an entry of token_files is not an absolute path",
                          "write for example /etc/hearsay/web.token"};
    }
    for (const Mode mode : {Mode::read, Mode::write}) {
      for (const std::string& text : mode == Mode::read ? read : write) {
        const auto scope = parse_scope(text, mode);
        if (!scope) return ValueError{scope.error().cause, scope.error().cure};
        (mode == Mode::read ? role.read : role.write).push_back(*scope);
      }
    }
    warn_of_doubts(role, in);
    find_users(role, in);
    read_token_files(role, in);
    roles.push_back(std::move(role));
    return std::nullopt;
  }
};

}  // namespace

settings::Field role_tables(std::vector<Role>& place) { return settings::tables<RoleForm>(place, 1000); }

}  // namespace hearsay::agent
