#include "agent/leader/etcd.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <charconv>
#include <chrono>
#include <format>
#include <iterator>

#include "base/base64.h"
#include "http/json.h"
#include "runtime/disk/file.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr std::size_t kAnswerMax = 64u << 10;
constexpr std::size_t kErrorToldMax = 300;
// The pause after a wrong password. Each check costs etcd a tenth of a second of computing.
constexpr std::chrono::seconds kLoginPause{10};

std::string coded(std::string_view text) { return base::to_base64(as_bytes(text)); }

// etcd writes 64-bit numbers as strings, and omits zeros.
std::int64_t whole(const json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  std::int64_t number = 0;
  if (value != nullptr && value->is_string()) {
    const auto& text = value->get_string();
    std::from_chars(text.data(), text.data() + text.size(), number);
  }
  return number;
}

std::string text_in(const json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  if (value == nullptr || !value->is_string()) return {};
  const auto bytes = base::from_base64(std::string_view(value->get_string().data(), value->get_string().size()));
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

const json::object* inner(const json::object& object, const char* key) {
  const auto* value = object.if_contains(key);
  return value != nullptr && value->is_object() ? &value->get_object() : nullptr;
}

// Every answer of etcd has the cluster's id.
bool is_of_etcd(const json::object& answer) {
  const json::object* result = inner(answer, "result");
  const json::object* header = inner(result == nullptr ? answer : *result, "header");
  return header != nullptr && header->contains("cluster_id");
}

Etcd::Found first_of(const json::object& range) {
  const auto* all = range.if_contains("kvs");
  if (all == nullptr || !all->is_array() || all->get_array().empty()) return std::nullopt;
  const auto& first = all->get_array().front();
  if (!first.is_object()) return std::nullopt;
  const json::object& entry = first.get_object();
  return Etcd::Entry{text_in(entry, "key"), text_in(entry, "value"),
                     static_cast<std::uint64_t>(whole(entry, "create_revision"))};
}

// A range of all keys that begin with `prefix`, which ends with a slash.
json::object below(std::string prefix) {
  json::object range{{"key", coded(prefix)}, {"limit", "1"}};
  ++prefix.back();  // the first key after them
  range["range_end"] = coded(prefix);
  return range;
}

json::object oldest_of(std::string_view election) {
  json::object range = below(std::string(election) + "/");
  range["sort_target"] = "CREATE";
  range["sort_order"] = "ASCEND";
  return range;
}

Etcd::Lease lease_of(const json::object& answer) {
  return {whole(answer, "ID"), std::chrono::seconds(whole(answer, "TTL"))};
}

Failure<Error> no_etcd(const http::Endpoint& place, const std::string& why) {
  return fail(Errc::unreachable, "what answers at " + to_string(place) + " is not etcd: " + why,
              std::string("give the address for clients of an etcd 3.4 or later, which usually has port 2379") +
                  (place.tls ? "" : "; write https:// before it if it wants TLS"));
}

// The text of an error of etcd. Its JSON is {"error", "message", "code"}, from 3.6 on without "error"; in a stream,
// "error" is an object with the others. One error is plain text. Returns an empty text if this is no etcd.
std::string words_of(const http::Response& response) {
  if (response.body.starts_with("CommonName of client")) return response.body;
  const auto answer = http::parse_json(response.body);
  if (!answer || !answer->is_object()) return {};
  const json::object* inside = inner(answer->get_object(), "error");
  const json::object& said = inside == nullptr ? answer->get_object() : *inside;
  const auto* text = said.if_contains("message");
  if (text == nullptr) text = said.if_contains("error");
  if (text == nullptr || !text->is_string()) return {};
  return std::string(text->get_string().data(), text->get_string().size());
}

struct KnownWords {
  std::string_view words;  // a part of etcd's text
  Errc code;
  const char* cure;
};
constexpr KnownWords kRefusals[] = {
    {"invalid auth token", Errc::outdated, "it is tried again"},
    {"revision of auth store is old", Errc::outdated, "it is tried again"},
    {"user name is empty", Errc::outdated, "give username and password_file"},
    {"CommonName of client", Errc::refused,
     "give username and password_file, and a certificate whose subject has no CN"},
    {"authentication failed", Errc::invalid_argument, "look at username and password_file"},
    {"authentication is not enabled", Errc::wrong_state, "remove username and password_file"},
    {"permission denied", Errc::refused,
     "let this user read the keys of the election, and write them to take part (`etcdctl role grant-permission`)"},
};

Failure<Error> refused(const http::Endpoint& place, unsigned status, std::string_view words) {
  const auto* known = std::ranges::find_if(
      kRefusals, [&](const KnownWords& refusal) { return words.find(refusal.words) != words.npos; });
  const bool is_known = known != std::end(kRefusals);
  const Errc code = is_known ? known->code : status == 404 ? Errc::not_found : Errc::refused;
  return fail(code, "etcd at " + to_string(place) + " refuses: " + http::clean_text(words.substr(0, kErrorToldMax)),
              is_known ? known->cure : "etcd's log says more");
}

// The address may be that of an agent, where the request must not have our rights.
http::Call etcd_call(std::string method, std::string target, std::string body, std::chrono::milliseconds patience) {
  return {std::move(method), std::move(target), std::move(body),
          patience,          kAnswerMax,        {{http::kOnBehalfField, "etcd"}}};
}

}  // namespace

Result<http::Endpoint> parse_etcd_place(std::string_view text, const http::TlsFiles& tls) {
  constexpr std::uint16_t kPort = 2379;
  auto place = http::parse_endpoint(text, kPort, tls);
  if (place) place->who = "etcd";
  return place;
}

Result<void> Etcd::log_in() {
  if (login_refused_ && Clock::now() < login_again_) return Failure(*login_refused_);
  auto password = disk::read_text_file(user_.password_file);
  if (!password)
    return fail(Errc::invalid_config, "password_file: " + password.error().cause, password.error().cure);
  password->erase(std::min(password->find_last_not_of("\r\n") + 1, password->size()));
  token_.reset();
  const auto answer = ask("auth/authenticate", {{"name", user_.name}, {"password", *password}}, login_patience_);
  // etcd hashes the password, which is slow on purpose. A busy one would otherwise never be done in time.
  const bool is_late = !answer && answer.error().code == Errc::timed_out;
  login_patience_ = is_late ? std::min(2 * login_patience_, 8 * patience_) : patience_;
  if (answer) {
    const auto* token = answer->if_contains("token");
    token_ = token != nullptr && token->is_string() ? std::string(token->get_string()) : std::string();
  } else if (answer.error().code == Errc::wrong_state) {
    token_ = "";
  } else {
    if (answer.error().code == Errc::invalid_argument) {
      login_refused_ = answer.error();
      login_again_ = Clock::now() + kLoginPause;
    }
    return Failure(answer.error());
  }
  login_refused_.reset();
  return {};
}

Result<json::object> Etcd::call(std::string_view path, const json::object& body) {
  if (user_.name.empty()) return ask(path, body, patience_);
  const bool is_old = token_.has_value();
  if (!is_old) {
    if (auto done = log_in(); !done) return Failure(done.error());
  }
  auto answer = ask(path, body, patience_);
  if (answer || answer.error().code != Errc::outdated || !is_old) return answer;
  // A token expires after a while, and when etcd restarts.
  if (auto done = log_in(); !done) return Failure(done.error());
  return ask(path, body, patience_);
}

Result<json::object> Etcd::ask(std::string_view path, const json::object& body,
                               std::chrono::milliseconds patience) {
  Result<json::object> last = fail(Errc::unreachable, "there is no etcd to ask");
  const auto until = Clock::now() + patience;
  for (std::size_t tried = 0; tried < places_.size(); ++tried, next_ = (next_ + 1) % places_.size()) {
    // If the time is up, the next request begins with the next address.
    if (tried > 0 && Clock::now() >= until) break;
    const http::Endpoint& place = places_[next_];
    http::Call call = etcd_call("POST", "/v3/" + std::string(path), json::serialize(body), patience);
    if (token_ && !token_->empty()) call.fields.emplace_back("Authorization", *token_);
    const auto response = http::Client(place).call(call);
    if (!response) {
      const Error& error = response.error();
      last = error.code == Errc::refused          ? no_etcd(place, error.cause)
             : error.code == Errc::invalid_config ? Failure(error)
                                                  : fail(error.code, error.cause, "it is tried again and again");
      continue;
    }
    if (response->status == 200) {
      const auto answer = http::parse_json(response->body);
      if (answer && answer->is_object() && is_of_etcd(answer->get_object())) return answer->get_object();
    }
    const std::string words = words_of(*response);
    if (words.empty()) {
      last = no_etcd(place, "its answer is " + std::to_string(response->status) +
                                (response->status == 200 ? ", and not etcd's JSON" : ""));
      continue;
    }
    // Other members of etcd would answer the same. Only a refusal may have another reason: this one may be cut off
    // from the others.
    last = refused(place, response->status, words);
    if (last.error().code != Errc::refused) return last;
  }
  return last;
}

Result<Etcd::Lease> Etcd::grant(Duration lasts) {
  const auto whole_seconds = std::chrono::ceil<std::chrono::seconds>(lasts).count();
  const auto answer = call("lease/grant", {{"TTL", std::to_string(whole_seconds)}});
  if (!answer) return Failure(answer.error());
  return lease_of(*answer);
}

Result<Etcd::Lease> Etcd::renew(std::int64_t lease) {
  const auto answer = call("lease/keepalive", {{"ID", std::to_string(lease)}});
  if (!answer) return Failure(answer.error());
  const json::object* result = inner(*answer, "result");
  return result == nullptr ? Lease{} : lease_of(*result);
}

Result<void> Etcd::revoke(std::int64_t lease) {
  const auto answer = call("lease/revoke", {{"ID", std::to_string(lease)}});
  if (!answer) return Failure(answer.error());
  return {};
}

Result<Etcd::Found> Etcd::find(std::string_view key) {
  const auto answer = call("kv/range", {{"key", coded(key)}});
  if (!answer) return Failure(answer.error());
  return first_of(*answer);
}

Result<bool> Etcd::has_any(std::string_view prefix) {
  json::object range = below(std::string(prefix));
  range["keys_only"] = true;
  const auto answer = call("kv/range", range);
  if (!answer) return Failure(answer.error());
  return first_of(*answer).has_value();
}

bool Etcd::has_in_v2(std::string_view key) {
  std::string target = "/v2/keys";
  for (const char c : key) target += c == '/' ? "/" : http::percent_encode({&c, 1});
  const auto response = http::Client(places_[next_]).call(etcd_call("GET", target, "", patience_));
  const auto answer =
      response && response->status == 200 ? http::parse_json(response->body) : fail(Errc::refused, "");
  return answer && answer->is_object() && inner(answer->get_object(), "node") != nullptr;
}

Result<Etcd::Found> Etcd::oldest(std::string_view election) {
  const auto answer = call("kv/range", oldest_of(election));
  if (!answer) return Failure(answer.error());
  return first_of(*answer);
}

std::string Etcd::candidate(std::string_view election, std::int64_t lease) {
  return std::format("{}/{:x}", election, lease);
}

Result<Etcd::Found> Etcd::stand(std::string_view election, std::int64_t lease, std::string_view value) {
  const std::string key = coded(candidate(election, lease));
  const json::object look{{"request_range", oldest_of(election)}};
  const json::object enter{
      {"request_put", json::object{{"key", key}, {"value", coded(value)}, {"lease", std::to_string(lease)}}}};
  const json::object is_new{{"key", key}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", "0"}};
  const auto answer = call(
      "kv/txn",
      {{"compare", json::array{is_new}}, {"success", json::array{enter, look}}, {"failure", json::array{look}}});
  if (!answer) return Failure(answer.error());
  const auto* responses = answer->if_contains("responses");
  if (responses == nullptr || !responses->is_array() || responses->get_array().empty()) return Found();
  const auto& last = responses->get_array().back();
  const json::object* range = last.is_object() ? inner(last.get_object(), "response_range") : nullptr;
  return range == nullptr ? Found() : first_of(*range);
}

}  // namespace hearsay::agent
