// The ring that assigns keys to members.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

HEARSAY_STRUCT(RingQuery, "Describes a ring, so that all agents give the same answer.",
  (Optional<Text>, key,
   "The key, such as `user:42`. `/v1/ring/owners` needs it, and `/v1/ring/status` does not use it.", kOmitEmpty),
  (Optional<Count>, replicas, "How many owners a key has. Default: 1.", kOmitEmpty, range(0, UINT32_MAX)),
  (Optional<Count>, slots,
   "Keys move in this many parts, a power of two. Default: none.", kOmitEmpty, range(0, UINT32_MAX)),
  (Optional<Count>, tokens, "The places of a member of weight 1. Default: 256.", kOmitEmpty, range(0, UINT32_MAX)),
  (List<Text>, tag, "Only members with this tag: `role=cache`.", kOmitEmpty),
  (Optional<Text>, zone_tag, "The tag that names a member's zone. Default: `zone`.", kOmitEmpty),
  (Optional<Text>, rack_tag, "The tag that names its rack. Default: `rack`.", kOmitEmpty));

HEARSAY_STRUCT(Owner, "A member that has a key.",
  (Text, name, "Its name."),
  (Text, addr, "Its address."),
  (Text, status, "Its status.", kStatusWords),
  (Text, in_place_of, "The owner that it replaces, because that one is down.", kOmitEmpty));

HEARSAY_STRUCT(Owners, "The owners of a key.",
  (Text, key, "The key."),
  (Count, hash, "Its place on the ring."),
  (Optional<Count>, slot, "With `slots`: its slot.", kOmitEmpty),
  (List<Owner>, owners, "The members that have it now."),
  (List<Text>, home, "The members that have it when nobody is down."));

HEARSAY_STRUCT(RingShare, "A member's share of the ring.",
  (Text, name, "Its name."),
  (Text, addr, "Its address."),
  (Text, status, "Its status.", kStatusWords),
  (double, weight, "How much it should have, compared with others."),
  (double, due, "The part of all keys that it should have."),
  (double, owns, "The part that it has."),
  (double, answers, "The part that it has now that others are down."),
  (Text, note, "Why its tags about the ring cannot be read.", kOmitEmpty));

HEARSAY_STRUCT(RingStatus, "The shares of all members.",
  (List<RingShare>, members, "One for each member."));

}  // namespace hearsay::api
