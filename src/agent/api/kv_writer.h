// Writes keys for a request, under its preconditions. Single keys, batches and the announcements of files share it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "agent/api/router.h"
#include "agent/member/cluster.h"
#include "hearsay/kv.h"

namespace hearsay::agent {

class KvWriter {
 public:
  using Written = std::function<void(const KvVersion&)>;

  KvWriter(Cluster& cluster, const Router& router) : cluster_(cluster), router_(router) {}
  Cluster& cluster() const { return cluster_; }

  // Whether the preconditions hold now. False: the caller has its answer.
  bool check(const std::string& key, const api::Preconditions& only_if, const AnyReply& reply) const;
  // Calls `written`, or answers with an error. The preconditions must hold for each key when the node writes.
  void write(std::vector<KvChange> changes, const api::Preconditions& only_if, const AnyReply& reply,
             Written written) const;

 private:
  void decode_versions(KvChange& change) const;

  Cluster& cluster_;
  const Router& router_;
};

}  // namespace hearsay::agent
