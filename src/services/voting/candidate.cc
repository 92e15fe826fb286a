#include "services/voting/candidate.h"

#include <algorithm>
#include <functional>

#include "base/check.h"
#include "hearsay/leader.h"

namespace hearsay::services::voting {

namespace {

// A leader asks eight times within what it uses of a lease, so that lost datagrams do no harm.
constexpr int kAsksPerLease = 10;
constexpr Duration kVoterPauseMax = std::chrono::seconds(1);

Duration ask_pause(Duration lease) { return std::min(lease / kAsksPerLease, kVoterPauseMax); }

}  // namespace

Candidate::Candidate(Time now, Terms terms, std::uint64_t run, base::Rng rng)
    : terms_(std::move(terms)), list_(id_of(terms_.voters)), run_(run), rng_(rng), since_(now), asks_since_(now) {
  tick_ = later(now, poll_pause());
}

// Random, so that two candidates seldom ask at the same moment.
Duration Candidate::poll_pause() { return ask_pause(terms_.lease) / 2 + rng_.within(ask_pause(terms_.lease)); }

bool Candidate::is_exhausted() const { return phase_ == Phase::polls && greatest_ >= kEpochMax; }

void Candidate::configure(Time now, Terms terms, Post& post) {
  const bool is_other_list = terms.voters != terms_.voters;
  if (is_other_list && phase_ == Phase::ballots) resign(now, {}, post);
  terms_ = std::move(terms);
  if (!is_other_list) return;
  list_ = id_of(terms_.voters);
  heard_.clear();
  asks_since_ = now;
}

void Candidate::begin(Phase phase, Time now) {
  phase_ = phase;
  since_ = now;
  for (auto& [voter, heard] : heard_) heard.until = {};
}

void Candidate::resign(Time now, Duration pause, Post& post) {
  if (phase_ != Phase::polls) ask(now, Kind::release, post);
  begin(Phase::polls, now);
  tick_ = later(now, pause + poll_pause());
  if (pause > Duration{}) asks_since_ = since_ = tick_;
}

void Candidate::ask(Time now, Kind kind, Post& post) const {
  const std::uint64_t epoch = kind == Kind::poll ? greatest_ + 1 : epoch_;
  const wire::VoteRequest request{terms_.self, terms_.name,         kind, run_, stamp_of(now),
                                  epoch,       to_ms(terms_.lease), list_};
  for (const std::string& voter : terms_.voters.names) post.requests.emplace_back(voter, request);
}

// The promises are not given back: what is left of them is the time for this member's programs to stop.
void Candidate::maybe_lapse(Time now) {
  if (phase_ != Phase::leads || now < until_) return;
  begin(Phase::polls, now);
  tick_ = later(now, poll_pause());
}

void Candidate::on_answer(Time now, const wire::VoteAnswer& answer, Post& post) {
  maybe_lapse(now);
  if (answer.run != run_ || answer.stamp < stamp_of(since_) || answer.stamp > stamp_of(now)) return;
  if (!names(terms_.voters, answer.sender) || (answer.kind == Kind::poll) != (phase_ == Phase::polls)) return;
  if (answer.reply == Reply::granted && answer.configured != list_) return;  // asked with our former list
  exceed(answer.epoch);
  const Time asked{Duration(static_cast<Duration::rep>(answer.stamp))};
  Heard& heard = heard_[answer.sender];
  if (asked >= heard.asked) heard = {asked, answer.reply, answer.configured, heard.until};
  if (answer.reply != Reply::granted) return;
  if (phase_ == Phase::polls) return count_polls(now, post);
  const Duration lease = std::min<Duration>(terms_.lease, std::chrono::milliseconds(answer.lease_ms));
  heard.until = std::max(heard.until, later(asked, usable(lease)));
  count_promises(now, post);
}

void Candidate::count_polls(Time now, Post& post) {
  const auto willing = std::ranges::count_if(heard_, [&](const auto& entry) {
    const Heard& heard = entry.second;
    return heard.reply == Reply::granted && heard.asked >= since_ && now < later(heard.asked, terms_.lease / 2);
  });
  if (static_cast<std::size_t>(willing) < majority_of(terms_.voters) || is_exhausted()) return;
  CHECK(phase_ == Phase::polls && epoch_ <= greatest_);  // no epoch is taken up twice
  epoch_ = ++greatest_;
  begin(Phase::ballots, now);
  ask(now, Kind::vote, post);
  tick_ = later(now, poll_pause());
}

void Candidate::count_promises(Time now, Post& post) {
  CHECK(phase_ != Phase::polls);                       // the answer to a poll promises nothing
  CHECK(heard_.size() <= terms_.voters.names.size());  // only the present voters count
  std::vector<Time> ends;
  for (const auto& [voter, heard] : heard_) ends.push_back(heard.until);
  const std::size_t majority = majority_of(terms_.voters);
  if (ends.size() < majority) return;
  std::ranges::sort(ends, std::greater<>());
  const Time until = ends[majority - 1];
  if (until <= now) return;
  if (phase_ == Phase::leads) {
    until_ = std::max(until_, until);
    return;
  }
  phase_ = Phase::leads;
  until_ = until;
  // At once, because a slow disk may have used up most of the first lease.
  ask(now, Kind::renew, post);
  tick_ = later(now, ask_pause(terms_.lease));
}

// Another candidate has got a vote, or the voters take too long.
bool Candidate::is_lost(Time now) const {
  return now >= later(since_, terms_.lease) || std::ranges::any_of(heard_, [&](const auto& entry) {
           const Heard& heard = entry.second;
           return heard.asked >= since_ && (heard.reply == Reply::promised || heard.reply == Reply::old_epoch);
         });
}

void Candidate::on_time(Time now, Post& post) {
  maybe_lapse(now);
  if (now < tick_) return;
  if (phase_ == Phase::ballots && is_lost(now)) return resign(now, {}, post);
  tick_ = later(now, phase_ == Phase::leads ? ask_pause(terms_.lease) : poll_pause());
  if (is_exhausted()) return;
  ask(now, phase_ == Phase::polls ? Kind::poll : phase_ == Phase::ballots ? Kind::vote : Kind::renew, post);
}

Time Candidate::next_deadline() const { return phase_ == Phase::leads ? std::min(tick_, until_) : tick_; }

}  // namespace hearsay::services::voting
