// Whose writes count in a cluster with identities (docs/decisions/0070).
//
// A rumor is signed by its writer, so any member can pass it on. A comparison carries no signatures, and its claims
// can delete entries. So there a peer is believed only about its own permitted writes, unless it is a full writer:
// one that may write every key anyway. Without identities, all members are full writers.
#pragma once

#include "membership/component/context.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

bool is_full_writer(const component::Context& context, MemberId member);
// The other full writers that are up: those of this node's zone, if it has any.
std::vector<MemberId> full_writers(const component::Context& context);

// Appends the proof to a whole KvNews message.
void sign_news(const component::Context& context, Bytes& message);
bool is_permitted(const component::Context& context, ByteView body, const wire::KvNews& news);
// What a sender has vouched for.
enum class Vouched : std::uint8_t {
  all_writes,  // it is a full writer
  own_writes,  // all of its own that it has sent, and no others
  too_little,  // some of its own writes were refused, so its list of them must not be believed either
};
// Removes the writes that the sender cannot vouch for.
Vouched keep_permitted(const component::Context& context, const component::Origin& origin,
                       std::vector<wire::KvRecord>& records);

}  // namespace hearsay::services::kv
