#include "membership/broadcast/rumor_queue.h"

#include <algorithm>
#include <boost/container/static_vector.hpp>
#include <iterator>

namespace hearsay::broadcast {

namespace {
// If more is allocated, it is released when the queue is empty.
constexpr std::size_t kRumorsKept = 16;

// Comparisons repair the data of these classes, and nobody measures a timeout by them.
bool is_of_services(RumorClass rumor_class) {
  return rumor_class == RumorClass::user_event || rumor_class == RumorClass::state;
}
std::size_t queue_of(RumorClass rumor_class, Audience audience) {
  return static_cast<std::size_t>(rumor_class) * 2 + static_cast<std::size_t>(audience);
}
Audience audience_of_queue(std::size_t queue) { return static_cast<Audience>(queue % 2); }
RumorClass class_of_queue(std::size_t queue) { return static_cast<RumorClass>(queue / 2); }
}  // namespace

unsigned transmit_limit(unsigned mult, std::uint32_t nodes) {
  unsigned digits = 0;  // ceil(log10(nodes + 1)) is the number of decimal digits of `nodes`
  for (std::uint32_t rest = nodes; rest > 0; rest /= 10) ++digits;
  return mult * digits;
}

std::size_t RumorQueue::Tier::find(std::size_t length_max) const {
  const auto all = row();
  if (!all.empty() && all.front().length <= length_max) return 0;
  const auto found = std::ranges::partition_point(all, [&](const Waiting& w) { return w.length > length_max; });
  return static_cast<std::size_t>(found - all.begin());
}

std::size_t RumorQueue::Tier::find(const Waiting& waiting) const {
  const auto all = row();
  const auto found = std::ranges::partition_point(all, [&](const Waiting& w) { return w.before(waiting); });
  return static_cast<std::size_t>(found - all.begin());
}

void RumorQueue::Tier::insert(const Waiting& waiting) {
  row_.insert(row_.begin() + static_cast<std::ptrdiff_t>(first_ + find(waiting)), waiting);
}

void RumorQueue::Tier::erase(std::size_t at) {
  if (at > 0) {
    row_.erase(row_.begin() + static_cast<std::ptrdiff_t>(first_ + at));
  } else {
    ++first_;
  }
  if (2 * first_ < row_.size()) return;
  row_.erase(row_.begin(), row_.begin() + static_cast<std::ptrdiff_t>(first_));
  first_ = 0;
  if (row_.empty() && row_.capacity() > kRumorsKept) std::vector<Waiting>().swap(row_);
}

RumorQueue::Slot RumorQueue::find(RumorClass rumor_class, Handle subject) const {
  const auto& subjects = by_subject_[static_cast<std::size_t>(rumor_class)];
  const auto found = subjects.find(subject);
  return found == subjects.end() ? kNone : found->second;
}

RumorId RumorQueue::push(RumorClass rumor_class, Audience audience, std::string_view subject, ByteView message) {
  forget_spent();
  if (message.size() > limits_.message_bytes_max + excess_max_) {
    counters_->add(Count::dropped_rumor_size);
    return {};
  }
  if (copies_ != nullptr) copies_->push_back(to_bytes(message));
  Rumor rumor;
  rumor.id = ++ids_;
  rumor.subject = interner_->acquire(subject);
  rumor.message = interner_->acquire(message);
  rumor.length = static_cast<std::uint32_t>(message.size());
  rumor.queue = static_cast<std::uint8_t>(queue_of(rumor_class, audience));
  rumor.rumor_class = rumor_class;
  if (is_of_services(rumor_class)) {
    rumor.message_id = id_of_message(message);
    if (announceable_ != Announceable::none) recent_.add(rumor.message_id, rumor.message);
  }
  if (const Slot old = find(rumor_class, rumor.subject); old != kNone) drop(old);
  make_room(message.size());
  if (free_.empty()) {
    free_.push_back(static_cast<Slot>(rumors_.size()));
    rumors_.emplace_back();
  }
  const Slot slot = free_.back();
  free_.pop_back();
  rumors_[slot] = rumor;
  bytes_ += rumor.length;
  queue_bytes_[rumor.queue] += rumor.length;
  ++size_;
  if (rumor.subject != 0) by_subject_[static_cast<std::size_t>(rumor_class)][rumor.subject] = slot;
  insert(slot);
  if (may_announce(rumor.queue)) {
    arrived_bytes_ += rumor.length;
    update_announcing();
  }
  if (!is_announcing_ || !may_announce(rumor.queue)) ++news_;
  return RumorId{rumor.id};
}

bool RumorQueue::may_announce(std::size_t queue) const {
  const bool is_understood =
      announceable_ == Announceable::all ||
      (announceable_ == Announceable::only_for_hearsay && audience_of_queue(queue) == Audience::hearsay);
  return is_understood && is_of_services(class_of_queue(queue));
}

std::size_t RumorQueue::announceable_bytes() const {
  std::size_t bytes = 0;
  for (std::size_t queue = 0; queue < queues_.size(); ++queue) {
    if (may_announce(queue)) bytes += queue_bytes_[queue];
  }
  return bytes;
}

RumorQueue::Backlog RumorQueue::whole_events() const {
  const std::size_t queue = queue_of(RumorClass::user_event, Audience::all);
  if (may_announce(queue)) return {};
  Backlog backlog{.bytes = queue_bytes_[queue]};
  for (const Tier& tier : queues_[queue]) backlog.rumors += tier.row().size();
  return backlog;
}

void RumorQueue::list_fresh(unsigned sent_max, std::span<const wire::MessageId> except, std::size_t parts_max,
                            std::vector<ByteView>& out) const {
  std::vector<const Rumor*> fresh;
  for (std::size_t queue = 0; queue < queues_.size(); ++queue) {
    if (!may_announce(queue)) continue;
    const std::span<const Tier> tiers = queues_[queue];
    for (const Tier& tier : tiers.first(std::min<std::size_t>(sent_max, tiers.size()))) {
      for (const Waiting& waiting : tier.row()) {
        if (out.size() + fresh.size() >= parts_max) break;
        const Rumor& rumor = rumors_[waiting.slot];
        if (!std::ranges::binary_search(except, rumor.message_id)) fresh.push_back(&rumor);
      }
    }
  }
  std::ranges::sort(fresh, {}, &Rumor::id);
  for (const Rumor* rumor : fresh) out.push_back(interner_->view(rumor->message));
}

void RumorQueue::update_announcing() {
  is_announcing_ =
      announceable_ != Announceable::none && (is_busy_ || announceable_bytes() > limits_.message_bytes_max);
}

void RumorQueue::insert(Slot slot) {
  const Rumor& rumor = rumors_[slot];
  Tiers& tiers = queues_[rumor.queue];
  if (tiers.size() <= rumor.told) tiers.resize(rumor.told + std::size_t{1});
  tiers[rumor.told].insert({rumor.id, rumor.length, slot});
}

void RumorQueue::free(Slot slot) {
  const Rumor& rumor = rumors_[slot];
  bytes_ -= rumor.length;
  queue_bytes_[rumor.queue] -= rumor.length;
  --size_;
  spent_.push_back(rumor.message);
  if (rumor.subject != 0) {
    by_subject_[static_cast<std::size_t>(rumor.rumor_class)].erase(rumor.subject);
    interner_->release(rumor.subject);
  }
  free_.push_back(slot);
  if (size_ > 0 || rumors_.size() <= kRumorsKept) return;
  std::vector<Rumor>().swap(rumors_);
  std::vector<Slot>().swap(free_);
  for (auto& subjects : by_subject_) boost::unordered_flat_map<Handle, Slot>().swap(subjects);
}

void RumorQueue::drop(Slot slot) {
  const Rumor& rumor = rumors_[slot];
  Tier& tier = queues_[rumor.queue][rumor.told];
  tier.erase(tier.find(Waiting{rumor.id, rumor.length, slot}));
  free(slot);
}

void RumorQueue::make_room(std::size_t bytes) {
  while (size_ > 0 && (size_ >= limits_.rumors_max || bytes_ + bytes > limits_.bytes_max)) {
    const Tier* worst = nullptr;
    std::size_t told_most = 0;
    for (const Tiers& tiers : queues_) {
      for (std::size_t told = tiers.size(); told > 0; --told) {
        if (tiers[told - 1].empty()) continue;
        if (worst == nullptr || told > told_most) {
          worst = &tiers[told - 1];
          told_most = told;
        }
        break;
      }
    }
    drop(worst->row().back().slot);
    counters_->add(Count::dropped_rumor_limit);
  }
}

void RumorQueue::forget_spent() {
  for (const Handle message : spent_) interner_->release(message);
  spent_.clear();
}

void RumorQueue::shrink_messages(std::size_t bytes_max, std::size_t excess_max) {
  excess_max_ = excess_max;
  limits_.message_bytes_max = bytes_max;
  for (const Tiers& tiers : queues_) {
    for (const Tier& tier : tiers) {
      while (!tier.empty() && tier.row().front().length > bytes_max + excess_max) drop(tier.row().front().slot);
    }
  }
}

void RumorQueue::clear() {
  for (Tiers& tiers : queues_) {
    for (const Tier& tier : tiers) {
      for (const Waiting& waiting : tier.row()) free(waiting.slot);
    }
    tiers.clear();
  }
  update_announcing();
  forget_spent();
}

// What the packet can still hold.
struct RumorQueue::Taking {
  std::size_t room;
  std::size_t overhead;
  std::size_t parts;
  std::vector<ByteView>* out;
};

// Takes rumors of one queue, best first, for at most `budget` bytes of the packet.
void RumorQueue::take(Tiers& tiers, std::size_t budget, Taking& taking) {
  budget = std::min(budget, taking.room);
  for (Tier& tier : tiers) {
    // The longest one that fits.
    while (taking.parts > 0 && budget > taking.overhead) {
      const std::size_t at = tier.find(budget - taking.overhead);
      if (at == tier.row().size()) break;
      const Slot slot = tier.row()[at].slot;
      tier.erase(at);
      Rumor& rumor = rumors_[slot];
      ++rumor.told;
      taking.out->push_back(interner_->view(rumor.message));
      const std::size_t used = rumor.length + taking.overhead;
      budget -= used;
      taking.room -= used;
      --taking.parts;
      taken_.push_back(slot);
    }
  }
}

// The same for rumors that are announced.
void RumorQueue::take_ids(Tiers& tiers, std::size_t budget, Taking& taking) {
  budget = std::min(budget, taking.room);
  for (Tier& tier : tiers) {
    while (!tier.empty()) {
      const bool is_first = announced_.empty();
      const std::size_t used =
          sizeof(wire::MessageId) + (is_first ? wire::kRumorIdsHeadBytes + taking.overhead : 0);
      if (used > budget || (is_first && taking.parts == 0)) return;
      const Slot slot = tier.row().front().slot;
      tier.erase(0);
      ++rumors_[slot].told;
      budget -= used;
      taking.room -= used;
      if (is_first) --taking.parts;
      announced_.push_back(slot);
    }
  }
}

// In the order of their arrival, so that a peer gets a writer's changes, and events, in that order.
ByteView RumorQueue::encode_announcement() {
  std::ranges::sort(announced_, {}, [&](Slot slot) { return rumors_[slot].id; });
  wire::RumorAnnouncement announcement;
  announcement.ids.reserve(announced_.size());
  for (const Slot slot : announced_) {
    announcement.ids.push_back(rumors_[slot].message_id);
    recent_.add(rumors_[slot].message_id, rumors_[slot].message);
  }
  announcement_.clear();
  base::ByteWriter writer(announcement_);
  wire::encode(writer, announcement);
  return announcement_;
}

// A receiver hands events to its application in the order of the packet.
void RumorQueue::order_events(std::span<ByteView> taken) const {
  const auto is_event = [&](Slot slot) { return rumors_[slot].rumor_class == RumorClass::user_event; };
  if (std::ranges::count_if(taken_, is_event) < 2) return;
  std::vector<Slot> events;
  std::ranges::copy_if(taken_, std::back_inserter(events), is_event);
  std::ranges::sort(events, {}, [&](Slot slot) { return rumors_[slot].id; });
  auto next = events.begin();
  for (std::size_t i = 0; i < taken_.size(); ++i) {
    if (is_event(taken_[i])) taken[i] = interner_->view(rumors_[*next++].message);
  }
}

bool RumorQueue::announces_to(Audience peer, std::size_t queue) const {
  return is_announcing_ && peer == Audience::hearsay && may_announce(queue);
}

// A rumor that is larger than a fair share would never be sent while the other queues fill theirs. So the queues
// take turns, and get room for their best rumor. News of the membership does not give way, because timeouts run.
RumorQueue::Shares RumorQueue::next_shares(std::span<const std::size_t> waiting, Audience peer, std::size_t room,
                                           std::size_t overhead) {
  const std::size_t fair = room / waiting.size();
  const std::size_t queue = waiting[turn_++ % waiting.size()];
  const auto is_of_membership = [](std::size_t at) { return class_of_queue(at) <= RumorClass::membership; };
  if (announces_to(peer, queue) || (is_of_membership(waiting.front()) && !is_of_membership(queue))) return {fair};
  const std::size_t best = std::ranges::find_if_not(queues_[queue], &Tier::empty)->row().front().length + overhead;
  if (best <= fair || best > room) return {fair};
  return {(room - best) / (waiting.size() - 1), queue, best};
}

void RumorQueue::fill(Audience peer, unsigned limit, std::size_t room, std::size_t overhead, std::size_t parts_max,
                      std::vector<ByteView>& out) {
  forget_spent();
  if (empty()) return;
  Taking taking{room, overhead, parts_max, &out};
  boost::container::static_vector<std::size_t, kRumorClasses * 2> waiting;
  for (std::size_t queue = 0; queue < queues_.size(); ++queue) {
    const bool is_for_peer = audience_of_queue(queue) == Audience::all || peer == Audience::hearsay;
    if (is_for_peer && !std::ranges::all_of(queues_[queue], &Tier::empty)) waiting.push_back(queue);
  }
  const auto take_from = [&](std::size_t queue, std::size_t budget) {
    announces_to(peer, queue) ? take_ids(queues_[queue], budget, taking) : take(queues_[queue], budget, taking);
  };
  // First each queue gets its share, then the rest is filled in order.
  if (waiting.size() > 1) {
    const Shares shares = next_shares({waiting.data(), waiting.size()}, peer, room, overhead);
    for (const std::size_t queue : waiting)
      take_from(queue, queue == shares.favoured_queue ? shares.favoured : shares.usual);
  }
  for (const std::size_t queue : waiting) take_from(queue, room);
  order_events(std::span(out).last(taken_.size()));
  if (!announced_.empty()) out.push_back(encode_announcement());
  const auto put_back = [&](std::vector<Slot>& sent, unsigned sent_max) {
    for (const Slot slot : sent) {
      if (limit == kUncounted) --rumors_[slot].told;
      rumors_[slot].told < sent_max ? insert(slot) : free(slot);
    }
    sent.clear();
  };
  // An announcement needs three packets to arrive, so it is lost more often. But one more costs only four bytes.
  put_back(announced_, limit == kUncounted ? limit : limit + limit / 2);
  put_back(taken_, limit);
  if (is_announcing_) update_announcing();
}

}  // namespace hearsay::broadcast
