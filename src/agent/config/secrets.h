// Which parts of checks and handlers are secret, and how they are kept from readers.
//
// Secrets::take_from is the one list of them. A view shows without_secrets(value). Text that comes back from a
// server or a program goes through secrets_of(value).hide(text), because it may repeat what it was given. A whole
// setting has the type settings::secret instead.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace hearsay::agent {

struct AgentConfig;
struct CheckDefinition;
struct Handler;

// A URL without its user, password and query. Of a malformed one that may have them, nothing is left.
std::string public_url(std::string_view url);
// A line for a shell, up to the name of its first program.
std::string public_shell_line(std::string_view line);

class Secrets {
 public:
  // Each replaces the secret parts of its argument by "<hidden>", and remembers them.
  void take_from(std::vector<std::string>& command);
  void take_from(CheckDefinition& check);
  void take_from(Handler& handler);
  // Also remembers the secret settings, but leaves them in place.
  void take_from(AgentConfig& config);

  // Replaces the secrets in a text. Those of fewer than six bytes stay, because they match too much.
  std::string hide(std::string_view text) const;

 private:
  void take(std::string& secret);
  void remember(std::string_view secret);

  std::set<std::string> known_;
};

template <class T>
T without_secrets(T value) {
  Secrets().take_from(value);
  return value;
}

template <class T>
Secrets secrets_of(T value) {
  Secrets secrets;
  secrets.take_from(value);
  return secrets;
}

}  // namespace hearsay::agent
