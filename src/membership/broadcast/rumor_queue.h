// Rumors: what still has to be sent, to whom, and how often (memberlist's TransmitLimitedQueue, SWIM section 4.1).
//
// Every rumor is sent retransmit_mult * ceil(log10(N + 1)) times and then dropped. By then it has most likely
// reached every member, and push/pull repairs the rest. Rumors that were sent least often go first; among equals
// the longest, so that packets are filled well. A rumor keeps the bytes it came with. A newer rumor about the same
// subject replaces the older one. Each class gets a fair share of a packet, so that a storm of membership news
// does not starve the others. Rumors that are larger than a share take turns.
//
// Gossip rounds cannot keep up with the keys, published values and events if those that wait exceed one packet, or
// while the node is busy. Then these rumors are *announced*: each transmission carries only the id, and a peer
// requests what it lacks (swim/announcements.h). All other classes are always sent whole.
//
// Rumors that were sent equally often form a tier, a sorted vector. They are taken from its front and enter the
// next tier in much the same order, so both steps are cheap. Messages and subjects are stored in the interner:
// when many nodes run in one process, all hold the same news.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/interner.h"
#include "hearsay/bytes.h"
#include "hearsay/counters.h"
#include "hearsay/ids.h"
#include "membership/broadcast/recent_rumors.h"

namespace hearsay::broadcast {

// Who gets a rumor. Serf and memberlist peers are never sent what is for hearsay nodes only.
enum class Audience : std::uint8_t { all, hearsay };

// In the order in which a packet is filled: memberlist's own news, then Serf's, then what hearsay nodes add. A
// departure has its own class, so that it is sent before and beside the member's next alive message. Without it,
// peers do not believe a member that returns at another address.
// A service calls a rumor `urgent` if it must not wait for a request: its sender may be about to end, or a timeout
// runs.
enum class RumorClass : std::uint8_t { departure, membership, intent, query, user_event, state, urgent };
inline constexpr std::size_t kRumorClasses = 7;

// How often a rumor is sent in a cluster of `nodes`: mult * ceil(log10(nodes + 1)).
unsigned transmit_limit(unsigned mult, std::uint32_t nodes);
// Given as a limit: this transmission does not count.
inline constexpr unsigned kUncounted = ~0u;

class RumorQueue {
 public:
  struct Limits {
    std::size_t rumors_max = 8192;
    std::size_t bytes_max = 4u << 20;
    std::size_t message_bytes_max = 1395;  // larger ones would fit into no packet
  };
  RumorQueue(base::Interner& interner, const Limits& limits, Counters& counters)
      : interner_(&interner),
        limits_(limits),
        counters_(&counters),
        recent_(interner, limits.rumors_max, limits.bytes_max) {}
  ~RumorQueue() { clear(); }
  RumorQueue(const RumorQueue&) = delete;
  RumorQueue& operator=(const RumorQueue&) = delete;

  // Queues a message (type byte included) about `subject`. It replaces a queued rumor of the same class about the
  // same non-empty subject. An oversized message is refused (id 0) and counted. If the queue is full, the rumor
  // that was sent most often is dropped and counted.
  RumorId push(RumorClass rumor_class, Audience audience, std::string_view subject, ByteView message);
  // The same for a change that this node has made. It counts as news even if it is announced, because nobody else
  // can spread it yet.
  RumorId push_own(RumorClass rumor_class, Audience audience, std::string_view subject, ByteView message) {
    ++news_;
    return push(rumor_class, audience, subject, message);
  }
  // True while the latest rumor of this class about the subject is still to be sent.
  bool pending(RumorClass rumor_class, std::string_view subject) const {
    return find(rumor_class, interner_->find(subject)) != kNone;
  }
  void clear();
  // Packets have less room from now on. Drops the rumors that no longer fit.
  void shrink_messages(std::size_t bytes_max, std::size_t excess_max);
  // From now on, each new rumor is also appended there; null: no more.
  void copy_to(std::vector<Bytes>* copies) { copies_ = copies; }

  // Which rumors of the services may be announced, by their audience.
  enum class Announceable : std::uint8_t { none, only_for_hearsay, all };
  void allow_announcing(Announceable announceable) {
    if (std::exchange(announceable_, announceable) != announceable) update_announcing();
  }
  void set_busy(bool is_busy) {
    if (std::exchange(is_busy_, is_busy) != is_busy) update_announcing();
  }
  bool may_announce_events() const { return announceable_ == Announceable::all; }
  bool is_announcing() const { return is_announcing_; }
  // The bytes of the rumors that may be announced, and were queued since the last call.
  std::size_t take_arrived_bytes() { return std::exchange(arrived_bytes_, 0); }
  // Appends to `out` the rumors that may be announced, were sent fewer than `sent_max` times, and are not among the
  // sorted ids `except`, until it has `parts_max`. The oldest is first. Views are valid as those of fill.
  void list_fresh(unsigned sent_max, std::span<const wire::MessageId> except, std::size_t parts_max,
                  std::vector<ByteView>& out) const;
  // Those that may be announced, here or by peers.
  RecentRumors& recent() { return recent_; }
  const RecentRumors& recent() const { return recent_; }

  // Appends to `out` the messages for a packet to such a peer: at most `parts_max`, in at most `room` bytes with
  // `overhead` bytes for each. Each counts as sent once. Views are valid until the next call of fill or push.
  void fill(Audience peer, unsigned limit, std::size_t room, std::size_t overhead, std::size_t parts_max,
            std::vector<ByteView>& out);

  std::size_t message_bytes_max() const { return limits_.message_bytes_max; }
  // A message that cannot be split may be larger by this much. Its packet then exceeds Config::packet_bytes.
  std::size_t excess_max() const { return excess_max_; }
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  std::size_t bytes() const { return bytes_; }
  // Without the rumors that are being announced.
  std::size_t whole_bytes() const { return bytes_ - (is_announcing_ ? announceable_bytes() : 0); }
  // The user events that wait, and cannot be announced.
  struct Backlog {
    std::size_t rumors = 0;
    std::size_t bytes = 0;
  };
  Backlog whole_events() const;
  // If this grows, there is news: a rumor that is sent whole, or one of our own.
  std::uint64_t queued() const { return news_; }

  template <class Archive>
  void fields(Archive& archive) {
    std::size_t recent = recent_.size();
    archive(ids_, news_, turn_, announceable_, is_busy_, recent);
    for (auto& tiers : queues_) {
      for (const Tier& tier : tiers) {
        for (const Waiting& waiting : tier.row()) {
          const Rumor& rumor = rumors_[waiting.slot];
          unsigned told = rumor.told;
          std::uint64_t id = waiting.id;
          std::string subject(interner_->text(rumor.subject));
          Bytes message = to_bytes(interner_->view(rumor.message));
          archive(told, id, subject, message);
        }
      }
    }
  }

 private:
  using Handle = base::Interner::Handle;
  using Slot = std::uint32_t;
  static constexpr Slot kNone = UINT32_MAX;
  struct Rumor {
    std::uint64_t id = 0;
    Handle subject = 0;
    Handle message = 0;
    std::uint32_t length = 0;
    wire::MessageId message_id = 0;  // only for the classes that may be announced
    std::uint16_t told = 0;
    std::uint8_t queue = 0;
    RumorClass rumor_class = RumorClass::membership;
  };
  struct Waiting {
    std::uint64_t id = 0;
    std::uint32_t length = 0;
    Slot slot = 0;
    // The longest first, then the newest.
    bool before(const Waiting& other) const {
      return length != other.length ? length > other.length : id > other.id;
    }
  };
  // A sorted vector that is consumed from its front.
  class Tier {
   public:
    std::span<const Waiting> row() const { return std::span(row_).subspan(first_); }
    bool empty() const { return first_ == row_.size(); }
    void insert(const Waiting& waiting);
    void erase(std::size_t at);
    // The first entry that is not longer; the size of the row if there is none.
    std::size_t find(std::size_t length_max) const;
    // The position of this entry. REQUIRES: it is in the row.
    std::size_t find(const Waiting& waiting) const;

   private:
    std::vector<Waiting> row_;
    std::size_t first_ = 0;  // entries before it are erased
  };
  // Indexed by how often the rumors were sent. One for each class and audience.
  using Tiers = std::vector<Tier>;

  Slot find(RumorClass rumor_class, Handle subject) const;
  // How a packet is divided among the queues that wait.
  struct Shares {
    std::size_t usual = 0;
    std::size_t favoured_queue = SIZE_MAX;
    std::size_t favoured = 0;
  };
  Shares next_shares(std::span<const std::size_t> waiting, Audience peer, std::size_t room, std::size_t overhead);
  bool announces_to(Audience peer, std::size_t queue) const;
  struct Taking;
  void take(Tiers& tiers, std::size_t budget, Taking& taking);
  void take_ids(Tiers& tiers, std::size_t budget, Taking& taking);
  ByteView encode_announcement();
  bool may_announce(std::size_t queue) const;
  std::size_t announceable_bytes() const;
  void update_announcing();
  // `taken`: the messages of `taken_`.
  void order_events(std::span<ByteView> taken) const;
  void insert(Slot slot);
  // Frees the slot of a rumor that was taken out of its tier.
  void free(Slot slot);
  void drop(Slot slot);
  void make_room(std::size_t bytes);
  void forget_spent();

  base::Interner* interner_;
  Limits limits_;
  std::size_t excess_max_ = 0;
  Counters* counters_;
  std::vector<Bytes>* copies_ = nullptr;
  std::uint64_t ids_ = 0;
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
  std::vector<Rumor> rumors_;  // by slot
  std::vector<Slot> free_;
  std::array<Tiers, kRumorClasses * 2> queues_;
  std::array<boost::unordered_flat_map<Handle, Slot>, kRumorClasses> by_subject_;
  std::array<std::size_t, kRumorClasses * 2> queue_bytes_{};
  std::uint64_t news_ = 0;
  std::uint64_t turn_ = 0;  // decides which queue may exceed its share
  std::size_t arrived_bytes_ = 0;
  Announceable announceable_ = Announceable::none;
  bool is_busy_ = false;
  bool is_announcing_ = false;
  RecentRumors recent_;
  Bytes announcement_;           // of this packet
  std::vector<Slot> announced_;  // in this packet
  std::vector<Slot> taken_;      // sent in this packet, to be put back
  std::vector<Handle> spent_;    // sent often enough; kept while views may point to them
};

}  // namespace hearsay::broadcast
