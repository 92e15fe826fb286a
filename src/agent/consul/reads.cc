#include "agent/consul/reads.h"

#include <algorithm>

namespace hearsay::agent::consul {
namespace {

constexpr std::chrono::milliseconds kSlice{4};
constexpr std::chrono::milliseconds kTurn{1};  // of one group
// Clients that have had their answer usually ask again, so it is kept for one or two of these periods.
constexpr std::chrono::seconds kAnswersKept{5};
// If there are more groups than this beside those of readers, small answers are not kept.
constexpr std::size_t kIdleGroupsMax = 1024;
constexpr std::size_t kSmallAnswerBytes = std::size_t{64} << 10;
// For a client whose rounded index may also be that of an earlier answer. Without any wait, it would ask in a loop.
constexpr Duration kWaitInDoubt = std::chrono::seconds(1);

void send_answer(const Reply& reply, const Reading::Answer& answer) {
  http::Response response = answer.response;
  if (answer.index) response.fields.emplace_back("X-Consul-Index", std::to_string(*answer.index));
  // Some clients wait until a leader is known, and read that only after a valid LastContact.
  response.fields.emplace_back("X-Consul-LastContact", "0");
  response.fields.emplace_back("X-Consul-KnownLeader", "true");
  response.fields.emplace_back("X-Consul-Effective-Consistency", "stale");
  reply->respond(std::move(response));
}

std::shared_ptr<const Reading::Answer> refusal_of(unsigned status, std::string text) {
  return std::make_shared<const Reading::Answer>(Reading::Answer{text_answer(status, std::move(text))});
}

}  // namespace

// ---- inputs ----

void Reads::add(const std::string& request, const std::function<Subject()>& subject, const Patience& patience,
                const Reply& reply) {
  GroupPointer& place = groups_[request];
  if (!place) {
    place = std::make_shared<Group>(Group{request, subject()});
    by_topic_[place->subject.topic][place->subject.name].insert(place);
  }
  const std::uint64_t number = ++last_;
  readers_.emplace(number, Reader{place, reply, patience});
  place->arrived.push_back(number);
  queue(place);
  sweep_later();
  reply->on_gone([weak = weak_from_this(), number] {
    if (const auto self = weak.lock()) self->remove(number);
  });
}

void Reads::on_change(Topic topic, std::string_view name) {
  const auto& by_name = by_topic_[topic];
  // Goes backwards from the name, and jumps over all that cannot be a beginning of it.
  for (auto at = by_name.upper_bound(name); at != by_name.begin();) {
    --at;
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(name, at->first).in1 - name.begin());
    if (shared < at->first.size()) {
      at = by_name.upper_bound(name.substr(0, shared));
    } else {
      for (const GroupPointer& group : at->second) note_change(group, name);
    }
  }
}

void Reads::on_change(Topic topic) {
  for (const auto& [name, groups] : by_topic_[topic]) {
    for (const GroupPointer& group : groups) note_change(group, name);
  }
}

void Reads::note_change(const GroupPointer& group, std::string_view name) {
  if (group->reading) group->reading->on_change(name);
  if (!std::exchange(group->has_changed, true) && !group->is_writing) wake(group);
}

void Reads::wake(const GroupPointer& group) {
  if (group->waiting.empty()) return;
  if (const auto now = Clock::now(); group->subject.topic == Topic::kv || now - group->woken >= kCollected) {
    group->woken = now;
    return queue(group);
  }
  if (!collected_.insert(group).second || collected_.size() > 1) return;
  collecting_.expires_at(group->woken + kCollected);
  collecting_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || cancelled) return;
    for (const GroupPointer& due : std::exchange(self->collected_, {})) {
      due->woken = Clock::now();
      if (!due->waiting.empty()) self->queue(due);
    }
  });
}

void Reads::end_wait(std::uint64_t number) {
  const auto reader = readers_.find(number);
  if (reader == readers_.end() || reader->second.group->waiting.erase(number) == 0) return;
  --waiting_;
  reader->second.patience.index = 0;
  reader->second.group->arrived.push_back(number);
  queue(reader->second.group);
}

void Reads::end_all() {
  ends_ = true;
  for (const auto& [number, reader] : readers_) end_wait(number);
}

void Reads::remove(std::uint64_t number) {
  const auto reader = readers_.extract(number);
  if (reader) waiting_ -= reader.mapped().group->waiting.erase(number);
}

// ---- the work ----

void Reads::queue(const GroupPointer& group) {
  if (!std::exchange(group->is_queued, true)) queue_.push_back(group);
  run_soon();
}

void Reads::run_soon() {
  if (std::exchange(runs_, true)) return;
  prepare_([weak = weak_from_this()](const std::shared_ptr<const Nodes>& nodes) {
    if (const auto self = weak.lock()) self->run(nodes);
  });
}

void Reads::run(const std::shared_ptr<const Nodes>& nodes) {
  const auto began = Clock::now();
  while (!queue_.empty() && Clock::now() - began < kSlice / 2) {
    const GroupPointer group = std::move(queue_.front());
    queue_.pop_front();
    group->is_queued = false;
    work_on(group, nodes);
  }
  for (const auto from = Clock::now(); !to_send_.empty() && Clock::now() - from < kSlice / 2;) {
    const auto [reply, answer] = std::move(to_send_.front());
    to_send_.pop_front();
    send_answer(reply, *answer);
  }
  runs_ = false;
  if (!queue_.empty() || !to_send_.empty()) run_soon();
}

void Reads::work_on(const GroupPointer& group, const std::shared_ptr<const Nodes>& nodes) {
  if (!std::exchange(group->is_writing, true)) {
    group->served = std::exchange(group->arrived, {});
    group->has_changed = false;
  }
  if (!group->reading) group->reading = group->subject.open();
  const auto began = Clock::now();
  AnswerPointer answer = group->reading->advance(nodes);
  while (!answer && Clock::now() - began < kTurn) answer = group->reading->advance(nodes);
  bytes_ -= std::exchange(group->bytes, group->reading->bytes());
  bytes_ += group->bytes;
  if (auto refusal = refuse_for_memory(*group)) answer = std::move(refusal);
  if (!answer) return queue(group);
  group->is_writing = false;
  group->used = began;
  distribute(group, answer);
  if (!group->arrived.empty()) return queue(group);
  if (group->has_changed) wake(group);
  const bool is_idle = group->waiting.empty() && !group->is_queued;
  if (is_idle && group->bytes < kSmallAnswerBytes && groups_.size() > readers_.size() + kIdleGroupsMax)
    forget(group);
}

Reads::AnswerPointer Reads::refuse_for_memory(Group& group) {
  if (bytes_ <= limits_.bytes_max) return nullptr;
  for (const auto& [request, other] : groups_) {
    if (!other->is_writing) release(*other);
  }
  if (bytes_ <= limits_.bytes_max) return nullptr;
  const bool is_too_large = group.bytes > limits_.bytes_max;
  const std::string limit = std::to_string(limits_.bytes_max >> 20) + " MiB";
  release(group);
  if (is_too_large)
    return refusal_of(400, "the answer would exceed " + limit + "; ask for a longer prefix, for ?keys, or filter");
  return refusal_of(503, "the answers that this agent is writing would exceed " + limit + "; try again");
}

void Reads::release(Group& group) {
  bytes_ -= std::exchange(group.bytes, 0);
  group.reading = nullptr;
}

bool Reads::has_seen(const Reader& reader, const Reading::Answer& answer) const {
  const std::uint64_t known = reader.patience.index;
  if (!answer.index || known == 0 || ends_) return false;
  if (reader.patience.is_rounded) return may_round_to(*answer.index, known);
  return known == *answer.index || (answer.is_of_catalogue && indexes_.covers(known, *answer.index));
}

void Reads::distribute(const GroupPointer& group, const AnswerPointer& answer) {
  const auto give = [&](std::uint64_t number, const AnswerPointer& what) {
    to_send_.emplace_back(readers_.at(number).reply, what);
    remove(number);
  };
  if (std::exchange(group->index, answer->index) != answer->index) {
    woken_ += group->waiting.size();
    while (!group->waiting.empty()) give(*group->waiting.begin(), answer);
  }
  const bool is_distinct = answer->index && indexes_.note_given(group->request, *answer->index);
  for (const std::uint64_t number : std::exchange(group->served, {})) {
    const auto reader = readers_.find(number);
    if (reader == readers_.end()) continue;
    if (!has_seen(reader->second, *answer)) {
      give(number, answer);
    } else if (waiting_ < limits_.waiting_max) {
      if (Patience& patience = reader->second.patience; patience.is_rounded && !is_distinct)
        patience.wait = std::min(patience.wait, kWaitInDoubt);
      begin_to_wait(number, reader->second);
    } else {
      give(number,
           refusal_of(429, std::to_string(limits_.waiting_max) +
                               " reads are already waiting at this agent; ask again later, or without ?index"));
    }
  }
}

void Reads::begin_to_wait(std::uint64_t number, Reader& reader) {
  ++waiting_;
  reader.group->waiting.insert(number);
  // Readers that began together do not all come back together.
  const auto most = static_cast<std::uint64_t>(reader.patience.wait / std::chrono::milliseconds(16)) + 1;
  const auto after = std::chrono::ceil<std::chrono::milliseconds>(reader.patience.wait) +
                     std::chrono::milliseconds(random_() % most);
  const Reply reply = reader.reply;  // if the server has no room for it, the reader is removed at once
  reply->on_late(after, [weak = weak_from_this(), number] {
    if (const auto self = weak.lock()) self->end_wait(number);
  });
}

// ---- forgetting ----

void Reads::forget(const GroupPointer& group) {
  release(*group);
  auto& by_name = by_topic_[group->subject.topic];
  const auto named = by_name.find(group->subject.name);
  named->second.erase(group);
  if (named->second.empty()) by_name.erase(named);
  groups_.erase(group->request);
}

void Reads::sweep_later() {
  if (groups_.empty() || std::exchange(sweeps_, true)) return;
  sweeping_.expires_after(kAnswersKept);
  sweeping_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || cancelled) return;
    self->sweeps_ = false;
    const auto since = Clock::now() - kAnswersKept;
    for (auto next = self->groups_.begin(); next != self->groups_.end();) {
      const GroupPointer group = (next++)->second;
      if (!group->is_queued && group->waiting.empty() && group->used < since) self->forget(group);
    }
    self->sweep_later();
  });
}

}  // namespace hearsay::agent::consul
