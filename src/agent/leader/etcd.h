// The little of etcd that elections need: leases, and the oldest key with a prefix (v3, JSON over HTTP). An
// election is laid out as etcd's own clients do it, so `etcdctl elect` takes part: each candidate has a key with a
// lease, and the oldest one leads.
//
// If etcd has users, we log in and send its token with each request. When etcd no longer accepts the token, we log
// in again.
//
// All of it waits for the answer. Errors name the place, and say what to do.
#pragma once

#include <boost/json/object.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"
#include "hearsay/time.h"
#include "http/client.h"

namespace hearsay::agent {

// Reads "10.0.0.1", "http://10.0.0.1:2379" or "https://etcd1.example". `tls` is for the last form. Errors:
// invalid_argument.
Result<http::Endpoint> parse_etcd_place(std::string_view text, const http::TlsFiles& tls);

class Etcd {
 public:
  struct User {
    std::string name;  // empty: none
    std::string password_file;
  };
  // Any place of the cluster will do; the one that answered last is asked first. REQUIRES: at least one.
  Etcd(std::vector<http::Endpoint> places, std::chrono::milliseconds patience, User user = {})
      : places_(std::move(places)), patience_(patience), user_(std::move(user)) {}

  struct Lease {
    std::int64_t id = 0;
    Duration lasts{};  // as etcd says; zero: it is over
  };
  Result<Lease> grant(Duration lasts);
  Result<Lease> renew(std::int64_t lease);
  Result<void> revoke(std::int64_t lease);

  struct Entry {
    std::string key;
    std::string value;
    std::uint64_t revision = 0;  // at which the key was made
  };
  using Found = std::optional<Entry>;
  Result<Found> find(std::string_view key);
  // Returns true if any key begins with this. REQUIRES: it ends with a slash.
  Result<bool> has_any(std::string_view prefix);
  // Returns true if this key was written with etcd's API v2; v3 does not see it. False if etcd has no v2.
  bool has_in_v2(std::string_view key);
  // The candidates of an election have keys that begin with its name and a slash.
  Result<Found> oldest(std::string_view election);
  // The same; before that a candidate is entered, unless it is there. It goes with its lease.
  Result<Found> stand(std::string_view election, std::int64_t lease, std::string_view value);
  static std::string candidate(std::string_view election, std::int64_t lease);

 private:
  using Clock = std::chrono::steady_clock;

  Result<boost::json::object> call(std::string_view path, const boost::json::object& body);
  // The same without a login. Errors: outdated, if etcd does not accept the token.
  Result<boost::json::object> ask(std::string_view path, const boost::json::object& body,
                                  std::chrono::milliseconds patience);
  Result<void> log_in();

  std::vector<http::Endpoint> places_;
  std::chrono::milliseconds patience_;
  std::chrono::milliseconds login_patience_ = patience_;
  User user_;
  std::optional<std::string> token_;    // none: not logged in; empty: etcd has no users
  std::optional<Error> login_refused_;  // the password was wrong
  Clock::time_point login_again_{};     // not before this
  std::size_t next_ = 0;
};

}  // namespace hearsay::agent
