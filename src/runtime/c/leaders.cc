// hearsay/c.h: leaders and elections.
#include "hearsay/leader.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

extern "C" {

hearsay_code hearsay_read_leader(hearsay_host* host, const char* name, const hearsay_leader** leader) {
  return call([&] {
    auto& result = cleared(leader, "leader");
    // After a pause of the process, read() could still name a leader whose lease is over.
    const auto found = host_of(host).ask(ReadLeader{required(name, "name")}, kCallPatience).value();
    if (!found || !found->leads()) throw_no_value({Errc::not_found, "nobody leads " + std::string(name), ""});
    Copy copy;
    result = copy.release(
        hearsay_leader{copy.text(found->name), copy.text(found->address), copy.text(found->member), found->epoch});
  });
}

hearsay_code hearsay_join_election(hearsay_host* host, const hearsay_election* election) {
  return call([&] {
    const hearsay_election& given = *required(election, "election");
    JoinElection join{required(given.name, "name"), {texts_of(given.voters)}, or_empty(given.address)};
    if (given.address != nullptr && join.address.empty())
      throw_no_value(
          {Errc::invalid_argument, "the address is empty", "give one to stand for election, or none to vote only"});
    if (given.lease_ms != 0) join.lease = from_ms(given.lease_ms);
    if (given.voters_number != 0) join.voters.number = given.voters_number;
    required(host, "host")->running->elections->join(std::move(join));
  });
}

hearsay_code hearsay_leave_election(hearsay_host* host, const char* name) {
  return call([&] { required(host, "host")->running->elections->leave(required(name, "name")); });
}

hearsay_code hearsay_take_lead(hearsay_host* host, const char* name, uint64_t epoch, const char* address,
                               uint64_t lasts_ms) {
  return call([&] {
    const TakeLead take{required(name, "name"), epoch, required(address, "address"), from_ms(lasts_ms)};
    host_of(host).ask(take, kCallPatience).value();
  });
}

hearsay_code hearsay_step_down(hearsay_host* host, const char* name, uint64_t epoch) {
  return call([&] { host_of(host).ask(StepDown{required(name, "name"), epoch}, kCallPatience).value(); });
}

}  // extern "C"

}  // namespace hearsay::c
