// The numbers in X-Consul-Index, CreateIndex and ModifyIndex. An index never falls, and moves when, and only when,
// what it stands for has changed.
//
// An index is a time in milliseconds x 1024, plus ten bits that name the agent. So it grows across restarts, stays
// below 2^53, and a client that comes from another agent is answered at once. Keys have numbers of their own
// (KvPage).
//
// LuaJIT and others print only 14 of the 16 digits. Smaller indexes would fall in an upgrade, which stops every
// client that waits for a higher one. So the numbers stay, and a rounded one is recognised (may_round_to).
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string_view>
#include <unordered_map>

namespace hearsay::agent::consul {

// Whether `rounded` can be what a client has made of `index` by keeping 14 digits or more.
bool may_round_to(std::uint64_t index, std::uint64_t rounded);

class Indexes {
 public:
  // Of a key that never existed, and of an empty list of events.
  static constexpr std::uint64_t kNone = 1;
  // How many answers, and how many objects, are remembered. When there are more, indexes may rise without a change.
  static constexpr std::size_t kRememberedMax = std::size_t{1} << 18;

  // `agent`: the name of this member.
  explicit Indexes(std::string_view agent);

  // Of a version of the catalogue (ServiceView::version). 0 stands for the start of this agent.
  std::uint64_t of_version(std::uint64_t version) const;
  std::uint64_t of_now() const;

  // Adds CreateIndex and ModifyIndex to an object. `name` identifies it. `created` is used if it is new, and
  // `changed` if it differs from what it was.
  void stamp(boost::json::object& object, std::string_view name, std::uint64_t created, std::uint64_t changed);
  // The index of the answer to a request. If its hash differs from the last one, it rises, to `least` or more.
  std::uint64_t of_answer(std::string_view request, std::uint64_t hash, std::uint64_t least);
  // The same for keys, whose index is never below `least`.
  std::uint64_t of_keys(std::string_view request, std::uint64_t hash, std::uint64_t least);
  // Whether a client with this index, which may be from another request, has seen everything up to `present`.
  bool covers(std::uint64_t known, std::uint64_t present) const;
  // Records the index of each answer. False: after rounding, the previous one of this request may look the same.
  bool note_given(std::string_view request, std::uint64_t index);

 private:
  struct Seen {
    std::uint64_t hash = 0;
    std::uint64_t created = 0;
    std::uint64_t changed = 0;
  };
  using Memory = std::unordered_map<std::uint64_t, Seen>;  // by the hash of the name, because clients choose it
  static Seen& see(Memory& memory, std::string_view name, const Seen& now, std::uint64_t step);

  const std::uint64_t agent_;
  const std::uint64_t started_;
  std::uint64_t highest_ = 0;  // of all that of_answer() has returned
  Memory objects_;
  Memory answers_;
  struct Given {
    std::uint64_t index = 0;
    bool is_distinct = true;
  };
  std::unordered_map<std::uint64_t, Given> given_;  // by the hash of the request
};

}  // namespace hearsay::agent::consul
