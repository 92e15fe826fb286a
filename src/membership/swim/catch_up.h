// Decides when a newcomer exchanges tables, until it knows those who joined at the same time. PushPull does the
// exchanges.
//
// The newcomer first asks the member that it joined, its seed, because the others asked that one, too. Then it asks
// random members, until two exchanges in a row bring nothing new.
#pragma once

#include <cstdint>
#include <optional>

#include "base/rng.h"
#include "membership/component/context.h"

namespace hearsay::swim {

// So many new members in one table, or more, have joined at the same time as we.
inline constexpr std::size_t kCrowd = 16;

// What a table is to us: a request, an answer to one of our requests, or the answer to our join.
enum class TableRole : std::uint8_t { request, answer, join_answer };

// `interval` for up to 32 nodes; above that, times ceil(log2 nodes - 5) + 1 (memberlist util.go pushPullScale).
Duration push_pull_period(Duration interval, std::uint32_t nodes);

class CatchUp {
 public:
  explicit CatchUp(base::Rng rng) : rng_(rng) {}

  // Plans an exchange with a random member now, or within a second if one has just begun.
  void hurry(const component::Context& context);
  // True if gossip about this member can be dropped: it is one of many unknown ones, and the seed will tell of all.
  bool leaves_to_seed(const component::Context& context, std::string_view member);
  // Somebody has answered since our start. Before that, our table may be outdated.
  bool is_answered() const { return answered_; }

  // Call before a table is merged. Plans to ask the seed if the table is our first one, or brings a crowd. True:
  // all whom we could tell of its new members know them already. `asked`: it answers an exchange of PushPull.
  bool meet_crowd(const component::Context& context, const component::Origin& origin, const wire::PushPull& table,
                  TableRole role, bool asked);
  void on_exchange_begun(const component::Context& context) { asked_ = context.now.steady; }
  void on_seed_asked(StreamId stream) { asking_seed_ = stream; }
  void on_exchanged(const component::Context& context, TableRole role, bool news);
  void on_stream_end(const component::Context& context, StreamId stream);

  // The seed, if it is time to ask it.
  std::optional<Address> take_due_seed(Time now);
  // True if it is time to ask a random member.
  bool take_due_exchange(Time now);
  Time next_deadline() const { return first_of(exchange_, ask_seed_); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, exchange_, asked_, answered_, nothing_new_, exchanges_, seed_, ask_seed_, asking_seed_,
            unknown_heard_, new_until_);
  }

 private:
  bool awaits_seed() const { return ask_seed_ != kNever || asking_seed_.value != 0; }
  void plan_exchange(const component::Context& context, bool news);

  base::Rng rng_;
  Time exchange_ = kNever;  // the next one with a random member
  Time asked_{};            // when we last began one
  bool answered_ = false;
  unsigned nothing_new_ = 0;  // exchanges in a row without news since the join
  unsigned exchanges_ = 0;    // since the join
  Address seed_;              // answered our join, when we knew nobody
  Time ask_seed_ = kNever;
  StreamId asking_seed_;
  std::size_t unknown_heard_ = 0;  // messages about unknown members since the first table
  Time new_until_{};               // so long, many unknown members in a table have joined together with us
};

}  // namespace hearsay::swim
