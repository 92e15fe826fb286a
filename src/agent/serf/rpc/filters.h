// The filters of Serf's RPC, with Serf's meaning.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/access/role.h"
#include "base/pattern.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "rpc/request.h"

namespace hearsay::agent::serf_rpc {

// Each expression stands between ^ and $, without brackets: "web|db" takes "web1", too. A missing tag is empty.
class MemberFilter {
 public:
  // Errors: invalid_argument.
  static Result<MemberFilter> read(const rpc::Members& request);
  bool takes(const Member& member) const;

 private:
  std::optional<base::Pattern> name_;
  std::optional<base::Pattern> status_;
  std::vector<std::pair<std::string, base::Pattern>> tags_;
};

// "member-join,user:deploy,query"; "*" or nothing: all.
class StreamFilter {
 public:
  // None: it is invalid.
  static std::optional<StreamFilter> read(std::string_view text);
  // `event`: "member-join", "user" or "query"
  bool takes(std::string_view event, std::string_view name) const;
  // Adds the queries that it takes, as TakeQueries names them.
  void add_queries(std::set<std::string>& names) const;
  // What a client with a role needs for it.
  Needs needs() const;

 private:
  struct Wanted {
    std::string event;
    std::string name;  // empty: all
  };
  std::vector<Wanted> wanted_;
};

}  // namespace hearsay::agent::serf_rpc
