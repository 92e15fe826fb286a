// Messages of elections by voters, and of rollouts: a decoded message is the same after encoding.
#include "fuzz/again.h"
#include "wire/rollouts.h"
#include "wire/voting.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  fuzz::again(bytes, wire::decode_vote_request(bytes));
  fuzz::again(bytes, wire::decode_vote_answer(bytes));
  fuzz::again(bytes, wire::decode_rollout_departures(bytes));
  fuzz::again(bytes, wire::decode_rollout_census(bytes));
  fuzz::again(bytes, wire::decode_rollout_ends(bytes));
  fuzz::again(bytes, wire::decode_rollout_hand_over(bytes));
  return 0;
}
