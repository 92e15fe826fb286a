// Members that the whole cluster is to forget (`hearsay force-leave --prune`, or join/reap.h). Their names and last
// generations are gossiped for swim.gossip_to_the_dead. We remember them for as long as others may list the member
// as failed. So no older message brings it back, and a node that was cut off is told when it asks.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/component/context.h"
#include "wire/heartbeat.h"

namespace hearsay::heartbeat {

inline constexpr std::size_t kForgottenMax = 256;  // remembered; the oldest is dropped
inline constexpr std::size_t kForgottenTold = 8;   // in one message

class Forgotten {
 public:
  // Returns false if this is known already.
  bool add(const component::Context& context, const wire::ForgottenMember& member);
  // The last generation of this member; none if it was not forgotten.
  std::optional<Incarnation> life_of(std::string_view name) const;
  // Gossips the record for another while.
  void tell_again(const component::Context& context, std::string_view name);
  // Adds some of them to a message, each time the next ones. Returns the bytes that they take.
  std::size_t tell(const component::Context& context, std::size_t room_bytes, wire::Heartbeat& message);
  void drop_old(const component::Context& context);

  struct Record {
    std::string name;
    Incarnation generation;
    Time since{};
    bool has_left = false;
    template <class Archive>
    void fields(Archive& archive) {
      archive(name, generation, since, has_left);
    }
  };
  const std::vector<Record>& all() const { return records_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(records_, next_);
  }

 private:
  std::vector<Record> records_;  // oldest first
  std::size_t next_ = 0;
};

}  // namespace hearsay::heartbeat
