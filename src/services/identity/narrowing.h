// Fetches a member's writes before its role is narrowed, or its identity is revoked. Afterwards its own word no
// longer counts for them, because it could have backdated them. So that no acknowledged write is left behind:
//
// 1. The member is told its coming role, and refuses the writes that this forbids.
// 2. It is asked again until those that it had begun are on its disk.
// 3. This node compares its keys with the member's.
// 4. The command is carried out.
#pragma once

#include <deque>
#include <functional>

#include "hearsay/identity.h"
#include "membership/trust/keys.h"
#include "services/service.h"
#include "wire/identity_messages.h"

namespace hearsay::services::identity {

// A member that hangs, or that a thief controls, cannot hold up its restriction for longer.
inline constexpr Duration kFetchBeforeNarrowingMax = std::chrono::seconds(1);

class Narrowing {
 public:
  using Context = component::Context;
  using CarryOut = std::function<void(Context&)>;

  explicit Narrowing(const trust::Records& records) : records_(records) {}

  // These call `carry_out` at once, unless the command takes a permission for keys from another member that is up.
  void on_command(Context& context, const Certify& certify, CarryOut carry_out);
  void on_command(Context& context, const Revoke& revoke, CarryOut carry_out);
  void on_answer(StreamId stream, const wire::ComingRoleAnswer& answer);
  void on_stream_end(StreamId stream);
  void on_time(Context& context, ServiceRegistry& services);
  Time next_deadline() const { return due_; }

  // On the member that is about to be restricted.
  static void on_request(Context& context, ServiceRegistry& services, const component::Origin& origin,
                         const wire::ComingRole& coming);

 private:
  enum class Step : std::uint8_t { tell_role, await_answer, begin_comparison, await_comparison };
  struct Fetch {
    CarryOut carry_out;
    wire::KeyId key = 0;
    std::string member;
    Address address;
    MemberRole present_role;
    wire::ComingRole coming;
    Time until = kNever;  // set when its turn comes
    Step step = Step::tell_role;
    StreamId stream{};
  };
  void begin(Context& context, const std::string& member, wire::ComingRole coming, CarryOut carry_out);
  // Returns true when the member's writes are here, or the time is over.
  static bool advance(Context& context, ServiceRegistry& services, Fetch& fetch);
  void finish(Context& context, const Fetch& fetch) const;

  const trust::Records& records_;
  std::deque<Fetch> fetches_;  // only the first one runs
  Time due_ = kNever;
};

}  // namespace hearsay::services::identity
