// How one of our own probes ended. All components hear of it, as of an outcome.
#pragma once

#include "hearsay/address.h"
#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/notice.h"
#include "hearsay/time.h"

namespace hearsay::component {

// What our acks to pings by datagram carry, in two forms.
struct AckPayload {
  ByteView plain{};  // for everybody
  ByteView brief{};  // for short acks
};

struct ProbeReport {
  MemberId member;
  Address address;  // where it was asked
  SeqNo seq;
  Time began{};
  Time ended{};
  OwnProbe::Answer answer = OwnProbe::Answer::none;
  MemberId through;  // relayed: the helper; invalid when it cannot be told
  std::uint8_t helpers = 0;
  std::uint8_t nacks = 0;
  ByteView payload;  // what the member's own answer carried for everybody; valid during this input

  bool direct() const { return answer == OwnProbe::Answer::direct; }
};

}  // namespace hearsay::component
