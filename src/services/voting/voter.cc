#include "services/voting/voter.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace hearsay::services::voting {

namespace {

// Shorter than the wait of a voter without a file. So all who say in one round that they have none had none at the
// same moment.
constexpr Duration kInquiryRound = kVoteLeaseMin;
constexpr Duration kWriteAgain = std::chrono::seconds(1);

}  // namespace

Voter::Voter(Time now, Terms terms, std::optional<KeptVote> kept, std::uint64_t run)
    : run_(run), started_(now), quiet_until_(now), kept_(std::move(kept)) {
  if (kept_) {
    kept_->voters = sorted(std::move(kept_->voters));
    quiet_until_ = later(now, std::max(kept_->lease, terms.lease));
  }
  wanted_ = kept_;
  configure(now, std::move(terms));
}

void Voter::configure(Time now, Terms terms) {
  terms_ = std::move(terms);
  list_ = id_of(terms_.voters);
  // After two leases, each ballot in which it may have voted is decided.
  if (!wanted_) quiet_until_ = std::max(quiet_until_, later(started_, 2 * terms_.lease));
  if (wanted_ && wanted_->lease < terms_.lease) {
    wanted_->lease = terms_.lease;
    retry_ = now;
  }
  round_ = kNever;
  next_round_ = wanted_ ? now : std::max(now, quiet_until_);
}

// ---- votes and promises ----

Reply Voter::judge(Time now, const wire::VoteRequest& request) const {
  if (request.list != list_) return Reply::other_list;
  if (!names(terms_.voters, terms_.self)) return Reply::no_voter;
  const bool holds_list = kept_ && kept_->voters == terms_.voters && wanted_->voters == terms_.voters;
  if ((!disk_error_.empty() || disk_hangs(now)) && (request.kind != Kind::renew || !holds_list))
    return Reply::no_disk;
  if (!kept_) return Reply::learning;
  if (!holds_list) return Reply::changing;
  if (now < quiet_until_) return Reply::starting;
  // A candidate that asks for a later epoch has given up its earlier ones.
  const bool is_same = promise_.is_to(request) && request.epoch >= promise_.epoch;
  if (now < promise_.until && !is_same) return Reply::promised;
  // A leader renews only while it leads. So a later epoch in which this voter has voted was not won.
  if (request.kind != Kind::vote || request.epoch > wanted_->epoch) return Reply::granted;
  const bool is_repeated = is_same && request.epoch == promise_.epoch && request.epoch == wanted_->epoch &&
                           request.sender == wanted_->candidate;
  return is_repeated ? Reply::granted : Reply::old_epoch;
}

void Voter::on_request(Time now, const wire::VoteRequest& request, Post& post) {
  if (request.kind == Kind::release) return release(now, request);
  if (request.kind == Kind::inquire) return on_inquiry(now, request, post);
  const Reply reply = judge(now, request);
  if (reply != Reply::granted || request.kind == Kind::poll) return answer(request, reply, {}, post);
  if (request.epoch > wanted_->epoch) {
    wanted_->epoch = request.epoch;
    wanted_->candidate = request.sender;
    if (request.kind == Kind::vote) wanted_->lease = terms_.lease;  // earlier promises are over
    maybe_write(now, post);
  }
  const Duration lease = promise(now, request);
  if (request.kind == Kind::vote && kept_ != wanted_) {
    waiting_ = request;
    return;
  }
  // A vote is granted only when it is on the disk.
  CHECK(request.kind != Kind::vote || (kept_->epoch == request.epoch && kept_->candidate == request.sender));
  answer(request, Reply::granted, lease, post);
}

Duration Voter::promise(Time now, const wire::VoteRequest& request) {
  // No promise to another candidate is still running, whether from this run or an earlier one.
  CHECK(now >= quiet_until_);
  CHECK(now >= promise_.until || promise_.is_to(request));
  const Duration asked = std::chrono::milliseconds(request.lease_ms);
  // No longer than what a restart may find on the disk.
  Duration lease = std::min({asked, terms_.lease, kept_->lease, wanted_->lease});
  if (writing_) lease = std::min(lease, writing_->lease);
  promise_ = {request.sender, request.run, request.epoch, std::max(promise_.until, later(now, lease))};
  return lease;
}

void Voter::release(Time now, const wire::VoteRequest& request) {
  if (!promise_.is_to(request) || request.epoch < promise_.epoch) return;
  promise_.until = std::min(promise_.until, now);
  waiting_.reset();
}

void Voter::answer(const wire::VoteRequest& request, Reply reply, Duration lease, Post& post) const {
  wire::VoteAnswer answer = answer_to(request, terms_.self, reply);
  answer.epoch = wanted_ ? wanted_->epoch : 0;
  answer.lease_ms = to_ms(lease);
  answer.configured = list_;
  if (kept_) answer.held = id_of(kept_->voters);
  post.answers.emplace_back(request.sender, std::move(answer));
}

// ---- the disk ----

bool Voter::disk_hangs(Time now) const { return writing_ && now >= later(writing_since_, terms_.lease); }

void Voter::maybe_write(Time now, Post& post) {
  if (writing_ || kept_ == wanted_) return;
  CHECK(wanted_ && (!kept_ || kept_->epoch <= wanted_->epoch));  // the saved epoch never goes back
  writing_since_ = now;
  retry_ = kNever;
  post.keep = writing_ = wanted_;
}

void Voter::on_kept(Time now, const std::string& error, Post& post) {
  if (!writing_) return;
  disk_error_ = error;
  if (error.empty()) {
    kept_ = std::exchange(writing_, std::nullopt);
    maybe_write(now, post);
  } else {
    // It may have reached the disk nevertheless.
    if (kept_) kept_->lease = std::min(kept_->lease, writing_->lease);
    writing_.reset();
    retry_ = later(now, kWriteAgain);
  }
  if (const auto request = std::exchange(waiting_, std::nullopt)) on_request(now, *request, post);
}

// ---- taking over a list ----

bool Voter::inquires() const {
  return wanted_ ? wanted_->voters.number < terms_.voters.number : names(terms_.voters, terms_.self);
}

Report Voter::own_report(Time now) const {
  return {now >= std::max(quiet_until_, former_until_), wanted_ ? wanted_->epoch : 0, list_,
          kept_ ? id_of(kept_->voters) : wire::ListId{}};
}

wire::VoteRequest Voter::inquiry() const {
  return {terms_.self, terms_.name, Kind::inquire, run_, stamp_of(round_), 0, 0, list_};
}

void Voter::on_inquiry(Time now, const wire::VoteRequest& request, Post& post) {
  answer(request, own_report(now).ready ? Reply::granted : Reply::starting, {}, post);
  // At the first start, all wait for the last one, and should begin together: a voter that is left behind needs all
  // others again.
  if (wanted_ || round_ == kNever || now >= next_round_ || !names(terms_.voters, request.sender)) return;
  const auto report = reports_.find(request.sender);
  if (report == reports_.end() || !report->second.ready) post.requests.emplace_back(request.sender, inquiry());
}

void Voter::inquire(Time now, Post& post) {
  round_ = now;
  next_round_ = later(now, kInquiryRound);
  last_reports_ = std::exchange(reports_, {{terms_.self, own_report(now)}});
  const wire::VoteRequest request = inquiry();
  for (const std::string& voter : terms_.voters.names) {
    if (voter != terms_.self) post.requests.emplace_back(voter, request);
  }
  if (wanted_) {
    for (const std::string& voter : wanted_->voters.names) {
      if (voter != terms_.self && !names(terms_.voters, voter)) post.requests.emplace_back(voter, request);
    }
  }
  maybe_take_list(now, post);
}

void Voter::on_answer(Time now, const wire::VoteAnswer& answer, Post& post) {
  if (!inquires() || round_ == kNever || answer.run != run_ || answer.stamp != stamp_of(round_)) return;
  const bool is_asked = names(terms_.voters, answer.sender) || (wanted_ && names(wanted_->voters, answer.sender));
  if (now >= next_round_ || !is_asked) return;
  reports_[answer.sender] = {answer.reply == Reply::granted, answer.epoch, answer.configured, answer.held};
  maybe_take_list(now, post);
}

void Voter::maybe_take_list(Time now, Post& post) {
  if (!(wanted_ ? may_change(terms_.voters, wanted_->voters, reports_) : may_begin(terms_.voters, reports_)))
    return;
  KeptVote next = wanted_.value_or(KeptVote{0, {}, terms_.lease, {}});
  next.voters = terms_.voters;
  for (const auto& [voter, report] : reports_) {
    if (report.epoch <= next.epoch) continue;
    next.epoch = report.epoch;
    next.candidate.clear();
  }
  wanted_ = std::move(next);
  former_until_ = promise_.until;
  round_ = kNever;
  reports_.clear();
  last_reports_.clear();
  maybe_write(now, post);
}

void Voter::on_time(Time now, Post& post) {
  if (now >= retry_) {
    retry_ = kNever;
    if (kept_ == wanted_) disk_error_.clear();
    maybe_write(now, post);
  }
  if (inquires() && now >= next_round_) inquire(now, post);
}

Time Voter::next_deadline() const { return std::min(retry_, inquires() ? next_round_ : kNever); }

}  // namespace hearsay::services::voting
