// Refusals that the receiver acts on. memberlist's error reply and Serf's key response carry only a text, and
// released versions recognise these ones by their words. So the words are a part of the wire format: they are
// written and parsed only here, and must not change.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace hearsay::wire {

enum class JoinRefusal : std::uint8_t {
  unknown,        // the text is only for people
  other_cluster,  // the peer is in a cluster with another name
  other_node,     // the peer is not the node that we asked for
  name_conflict,  // another member has our name
};
std::string other_cluster_refusal(const std::string& self, const std::string& ours, std::string_view theirs);
std::string other_node_refusal(const std::string& self, std::string_view addressee);
std::string name_conflict_refusal(const std::string& details);
JoinRefusal decode_join_refusal(std::string_view text);

enum class KeyRefusal : std::uint8_t {
  unknown,    // the text is only for people
  old_query,  // the same query with a later time may succeed
};
std::string old_query_refusal();
KeyRefusal decode_key_refusal(std::string_view text);

}  // namespace hearsay::wire
