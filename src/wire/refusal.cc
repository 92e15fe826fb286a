#include "wire/refusal.h"

namespace hearsay::wire {

namespace {
constexpr const char* kOwnClusterMark = " is of the cluster \"";
constexpr const char* kOtherClusterMark = "\", not of \"";
constexpr const char* kOtherNodeMark = "this is ";
constexpr const char* kNameConflictMark = "name conflict: ";
constexpr const char* kOldQueryMark = "ask again";
}  // namespace

std::string other_cluster_refusal(const std::string& self, const std::string& ours, std::string_view theirs) {
  return self + kOwnClusterMark + ours + kOtherClusterMark + std::string(theirs) + "\"";
}

std::string other_node_refusal(const std::string& self, std::string_view addressee) {
  return kOtherNodeMark + self + ", not " + std::string(addressee);
}

std::string name_conflict_refusal(const std::string& details) { return kNameConflictMark + details; }

JoinRefusal decode_join_refusal(std::string_view text) {
  if (text.find(kOwnClusterMark) != text.npos && text.find(kOtherClusterMark) != text.npos)
    return JoinRefusal::other_cluster;
  if (text.starts_with(kOtherNodeMark)) return JoinRefusal::other_node;
  return text.starts_with(kNameConflictMark) ? JoinRefusal::name_conflict : JoinRefusal::unknown;
}

std::string old_query_refusal() {
  return std::string("this node has started or changed its keys since: ") + kOldQueryMark;
}

KeyRefusal decode_key_refusal(std::string_view text) {
  return text.ends_with(kOldQueryMark) ? KeyRefusal::old_query : KeyRefusal::unknown;
}

}  // namespace hearsay::wire
