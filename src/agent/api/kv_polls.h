// Reads of one key that wait for its next change (GET /v1/kv/KEY?wait_change). All reads of a key share one watch
// of the node, and one answer.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "agent/api/reply.h"
#include "agent/member/cluster.h"
#include "hearsay/kv.h"

namespace hearsay::agent {

// The answer to a read of this key, with the value in a part that copies of the answer share.
http::Response key_response(const Cluster& cluster, const std::string& key);
// The version in the form that clients see; "": no such key.
std::string present_version(const Cluster& cluster, const std::string& key);

class KvPolls : public std::enable_shared_from_this<KvPolls> {
 public:
  explicit KvPolls(Cluster& cluster) : cluster_(cluster) {}
  const Cluster& cluster() const { return cluster_; }

  // Answers when the key's version differs from `known`, or after the timeout.
  void add(const std::string& key, const std::string& known, Duration timeout, const Reply& reply);

 private:
  struct Watch {
    std::string known;
    std::map<std::uint64_t, Reply> readers;
    std::function<void()> withdraw;
  };
  void watch(const std::string& key);
  void remove(const std::string& key, std::uint64_t reader);
  void answer_all(const std::string& key, http::Response response);

  Cluster& cluster_;
  std::map<std::string, Watch> watches_;  // by key
  std::uint64_t last_reader_ = 0;
};

}  // namespace hearsay::agent
