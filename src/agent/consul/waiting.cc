#include "agent/consul/waiting.h"

#include <algorithm>
#include <boost/asio/post.hpp>

namespace hearsay::agent::consul {

std::uint64_t Waiting::add(Topic topic, std::string name, Look look) {
  reads_[++last_] = {topic, std::move(name), std::move(look)};
  return last_;
}

void Waiting::end(std::uint64_t read) {
  prepare_([weak = weak_from_this(), read] {
    const auto self = weak.lock();
    if (!self) return;
    if (const auto ended = self->reads_.extract(read)) ended.mapped().look(true);
  });
}

void Waiting::end_all() {
  for (const auto& [read, entry] : std::map(reads_)) end(read);
}

void Waiting::on_change(Topic topic, const std::string& name) {
  if (reads_.empty()) return;
  if (changed_.empty()) {
    timer_.expires_after(kCollected);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      if (const auto self = weak.lock(); self && !cancelled) self->wake();
    });
  }
  changed_.emplace(topic, name);
}

bool Waiting::concerns(const Read& read) const {
  for (auto at = changed_.lower_bound({read.topic, {}}); at != changed_.end() && at->first == read.topic; ++at) {
    if (at->second.empty() || at->second.starts_with(read.name)) return true;
  }
  return false;
}

void Waiting::wake() {
  for (const auto& [number, read] : reads_) {
    if (concerns(read)) due_.push_back(number);
  }
  changed_.clear();
  if (!due_.empty() && !std::exchange(looks_, true)) look_again();
}

void Waiting::look_again() {
  prepare_([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    for (std::size_t i = 0; i < kAtOnce && !self->due_.empty(); ++i) {
      const std::uint64_t number = self->due_.front();
      self->due_.pop_front();
      const auto read = self->reads_.find(number);
      if (read == self->reads_.end()) continue;
      const Look look = read->second.look;
      if (!look(false)) continue;
      ++self->woken_;
      self->reads_.erase(number);
    }
    self->looks_ = !self->due_.empty();
    if (!self->looks_) return;
    boost::asio::post(self->loop_, [weak] {
      if (const auto again = weak.lock()) again->look_again();
    });
  });
}

}  // namespace hearsay::agent::consul
