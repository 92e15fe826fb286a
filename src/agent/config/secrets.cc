#include "agent/config/secrets.h"

#include <algorithm>

#include "agent/checks/url.h"
#include "agent/config/config.h"
#include "agent/config/settings.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "http/message.h"

namespace hearsay::agent {
namespace {

constexpr char kHiddenText[] = "<hidden>";
constexpr std::size_t kSecretBytesMin = 6;
constexpr std::string_view kBlanks = " \t\r\n";
// Answers often have the values of these header fields, and they are no credentials.
constexpr std::string_view kPlainFields[] = {"host", "accept", "content-type"};

// Paths, and the ordinary words of a script or a message, are too common in output to be hidden there.
bool is_ordinary(std::string_view word) {
  return word.starts_with('/') ||
         word.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_. ") == std::string_view::npos;
}

}  // namespace

std::string public_url(std::string_view url) {
  if (url.find_first_of("@?#") == std::string_view::npos) return std::string(url);
  auto parts = parse_url(url);
  if (!parts) return kHiddenText;
  if (const std::size_t query = parts->target.find('?'); query != std::string::npos)
    parts->target.replace(query + 1, std::string::npos, kHiddenText);
  return parts->text();
}

std::string public_shell_line(std::string_view line) {
  for (std::size_t at = 0; (at = line.find_first_not_of(kBlanks, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(line.find_first_of(kBlanks, at), line.size());
    const std::string_view word = line.substr(at, end - at);
    if (word.contains('=')) return std::string(line.substr(0, at)) + kHiddenText;
    const bool is_program = word != "exec" && !word.starts_with('>') && !word.starts_with("2>");
    if (is_program && end < line.size()) return std::string(line.substr(0, end)) + " " + kHiddenText;
    at = end;
  }
  return std::string(line);
}

// An answer may repeat only a part: the token of "Bearer TOKEN", the password of "--password=WORD" or "-pWORD".
void Secrets::remember(std::string_view secret) {
  static constexpr std::string_view kBetweenWords = " \t\r\n=&:;,@?\"'`(){}[]<>|";
  const auto keep = [this](std::string_view text) {
    if (text.size() >= kSecretBytesMin) known_.emplace(text);
  };
  const bool is_sentence = secret.contains(' ') && is_ordinary(secret);
  if (!secret.starts_with('/') && !is_sentence) keep(secret);
  for (std::size_t at = 0; (at = secret.find_first_not_of(kBetweenWords, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(secret.find_first_of(kBetweenWords, at), secret.size());
    const std::string_view word = secret.substr(at, end - at);
    const bool is_value = at > 0 && (secret[at - 1] == '=' || secret[at - 1] == ':') && !word.starts_with("//");
    at = end;
    if (!is_value && is_ordinary(word)) continue;
    keep(word);
    if (word.size() > 2 && word.starts_with('-')) keep(word.substr(2));
  }
}

void Secrets::take(std::string& secret) {
  remember(secret);
  if (!secret.empty()) secret = kHiddenText;
}

void Secrets::take_from(std::vector<std::string>& command) {
  if (command.empty()) return;
  // By mistake, the arguments may be in the same text as the program.
  if (const std::size_t blank = command.front().find(' '); blank != std::string::npos) {
    remember(std::string_view(command.front()).substr(blank + 1));
    command.front().replace(blank + 1, std::string::npos, kHiddenText);
  }
  for (std::size_t i = 1; i < command.size(); ++i) take(command[i]);
}

void Secrets::take_from(CheckDefinition& check) {
  take_from(check.run);
  take(check.body);
  for (auto& [name, value] : check.header) {
    if (std::ranges::count(kPlainFields, base::lower_case(name)) != 0) continue;
    remember(std::string_view(value).substr(value.rfind(' ') + 1));
    take(value);
  }
  if (check.kind != CheckDefinition::Kind::http) return;
  if (const auto url = parse_url(check.target)) {
    if (!url->user.empty()) {
      const std::string credentials = url->credentials();
      remember(url->user);
      remember(credentials);
      remember(base::to_base64(as_bytes(credentials)));
      // A password is hidden as a whole, whatever it looks like. Without one, the name is the secret.
      for (std::string secret : {url->user, credentials}) {
        if (secret.ends_with(':')) secret.pop_back();
        secret.erase(0, secret.find(':') + 1);
        if (secret.size() >= kSecretBytesMin) known_.insert(secret);
      }
    }
    const std::size_t mark = url->target.find('?');
    if (mark != std::string::npos) remember(std::string_view(url->target).substr(mark + 1));
    std::string path;
    http::Fields decoded;
    http::split_target(url->target, path, decoded);
    for (const auto& [name, value] : decoded) remember(value);
  }
  check.target = public_url(check.target);
}

void Secrets::take_from(Handler& handler) {
  const std::string line = shell_line_of(handler);
  take_from(handler.run);
  if (!line.empty()) handler.run = {handler.run.front(), "-c", public_shell_line(line)};
}

void Secrets::take_from(AgentConfig& config) {
  for (Handler& handler : config.handlers) take_from(handler);
  for (ServiceDefinition& service : config.services) {
    for (CheckDefinition& check : service.checks) take_from(check);
  }
  // Programs inherit the agent's environment, which may have these.
  for (const settings::Setting& setting : agent_settings(config)) {
    if (std::string secret = setting.secret(); secret.size() >= kSecretBytesMin) known_.insert(std::move(secret));
  }
}

std::string Secrets::hide(std::string_view text) const {
  // Secrets may overlap, so all are found before any is replaced.
  std::vector<bool> is_secret(text.size());
  for (const std::string& secret : known_) {
    for (std::size_t at = 0; (at = text.find(secret, at)) != std::string::npos; at += secret.size())
      std::fill_n(is_secret.begin() + static_cast<std::ptrdiff_t>(at), secret.size(), true);
  }
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!is_secret[i]) {
      out += text[i];
    } else if (i == 0 || !is_secret[i - 1]) {
      out += kHiddenText;
    }
  }
  return out;
}

}  // namespace hearsay::agent
