#include "services/voting/voting.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "hearsay/leader.h"
#include "services/voting/warnings.h"

namespace hearsay::services {

using voting::Post;
using wire::VoteAnswer;
using wire::VoteRequest;

namespace {

// A voter is expected to run hearsay. So it is asked before its pings have shown that, unless they have shown the
// opposite.
template <class Message>
void send_to_named(component::Context& context, std::string_view member, const Message& message) {
  const MemberId id = context.members.find(member);
  if (id.valid() && !context.members.row(id).is_plain)
    context.out.send_bare(component::peer_of(context.members, id), message);
}

bool is_leaving(const component::Context& context) {
  const MemberId self = context.members.find(context.config.name);
  const Status status = table::status_of(context.members.row(self));
  return status != Status::alive && status != Status::suspect;
}

}  // namespace

// ---- commands ----

std::optional<Error> Voting::validate_join(const JoinElection& join) const {
  if (auto error = fault_of_leader_name(join.name)) return error;
  if (auto error = fault_of_voters(join.voters)) return error;
  if (auto error = join.address.empty() ? std::nullopt : fault_of_leader_address(join.address)) return error;
  if (join.address.starts_with(':')) {
    return Error{Errc::invalid_argument, "the leader's address " + join.address + " names no machine",
                 "give for example \"10.0.0.5" + join.address + "\""};
  }
  if (join.lease < kVoteLeaseMin || join.lease > kVoteLeaseMax)
    return Error{Errc::invalid_argument, "the lease is out of range", "choose 1 s to 1 h"};
  if (join.first_epoch >= kEpochMax)
    return Error{Errc::invalid_argument, "no epoch is greater than the first one", "choose a smaller one"};
  if (join.kept && (join.kept->epoch > kEpochMax || join.kept->lease < kVoteLeaseMin ||
                    join.kept->lease > kVoteLeaseMax || fault_of_voters(join.kept->voters))) {
    return Error{Errc::invalid_argument, "the kept vote is damaged",
                 "give none: the voter then learns the epoch from the others"};
  }
  if (elections_.size() < kVotedElectionsMax || elections_.contains(join.name)) return std::nullopt;
  return Error{Errc::wrong_state, "this member takes part in " + std::to_string(elections_.size()) + " elections",
               "leave one of them"};
}

// With the time, because a program may give each of its runs the same seed.
std::uint64_t Voting::new_run(const Context& context) {
  base::Hasher hasher;
  hasher.add(rng_.next());
  hasher.add(voting::stamp_of(context.now.steady));
  hasher.add(static_cast<std::uint64_t>(context.now.wall.time_since_epoch().count()));
  return hasher.value();
}

void Voting::on_command(Context& context, CommandId id, const JoinElection& join) {
  if (auto error = validate_join(join)) return refuse(context, id, *std::move(error));
  const Time now = context.now.steady;
  const bool has_waited = elections_.contains(join.name);
  OwnElection& election = elections_[join.name];
  if (join.address.empty()) withdraw(context, election);
  election.terms = {self_, join.name, voting::sorted(join.voters),
                    std::chrono::duration_cast<std::chrono::milliseconds>(join.lease)};
  if (election.address != join.address) election.declared_until = {};
  election.address = join.address;
  find_strangers(context, election);
  if (!join.keeps_votes) {
    election.voter.reset();
    election.writing = 0;
  } else if (election.voter) {
    election.voter->configure(now, election.terms);
  } else {
    election.voter.emplace(now, election.terms, join.kept, new_run(context));
  }
  Post post;
  if (election.voter &&
      election.voter->disk_hangs(now)) {  // the caller may have missed a KeepVote, so it comes again
    election.writing = 0;
    election.voter->on_kept(now, "its disk does not answer", post);
  }
  if (election.candidate) {
    election.candidate->configure(now, election.terms, post);
  } else if (!join.address.empty()) {
    const std::uint64_t run = new_run(context);
    election.candidate.emplace(now, election.terms, run, base::Rng(run));
    // Members that start together spread their polls. One that stands later has a reason of its own.
    if (has_waited) election.candidate->hurry(now);
  }
  if (election.candidate) election.candidate->exceed(join.first_epoch);
  settle(context, election, std::move(post));
  done<JoinElection>(context, id, {});
}

void Voting::on_command(Context& context, CommandId id, const LeaveElection& leave) {
  const auto election = elections_.find(leave.name);
  if (election == elections_.end())
    return refuse(context, id, {Errc::not_found, "this member takes no part in that election", "check the name"});
  withdraw(context, election->second);
  elections_.erase(election);
  done<LeaveElection>(context, id, {});
}

void Voting::on_command(Context& context, CommandId id, const VoteKept& kept) {
  const auto found = elections_.find(kept.name);
  if (found != elections_.end() && found->second.voter && kept.number != 0 &&
      found->second.writing == kept.number) {
    OwnElection& election = found->second;
    election.writing = 0;
    if (!kept.error.empty()) ++unkept_;
    Post post;
    election.voter->on_kept(context.now.steady, kept.error, post);
    settle(context, election, std::move(post));
  }
  done<VoteKept>(context, id, {});
}

// ---- messages and time ----

void Voting::hear(Time now, OwnElection* election, const VoteRequest& request, Post& post) const {
  if (election != nullptr && election->voter) return election->voter->on_request(now, request, post);
  if (request.kind == voting::Kind::release) return;
  const auto reply = election == nullptr ? voting::Reply::no_voter : voting::Reply::no_disk;
  post.answers.emplace_back(request.sender, voting::answer_to(request, self_, reply));
}

void Voting::hear(Time now, OwnElection& election, const VoteAnswer& answer, Post& post) {
  if (answer.kind == voting::Kind::inquire) {
    if (election.voter) election.voter->on_answer(now, answer, post);
  } else if (election.candidate) {
    election.candidate->on_answer(now, answer, post);
  }
}

bool Voting::on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  Post post;
  if (type == wire::HearsayType::vote_request) {
    const auto request = wire::decode_vote_request(body);
    if (readable(context, request) == nullptr || !sender_of(context, origin, request->sender).valid()) return false;
    if (context.keys != nullptr && origin.sender != nullptr && request->kind != voting::Kind::inquire &&
        !context.keys->permits(*origin.sender, {trust::Resource::leader, request->name}))
      return false;
    const auto election = elections_.find(request->name);
    hear(context.now.steady, election == elections_.end() ? nullptr : &election->second, *request, post);
    if (election != elections_.end()) {
      settle(context, election->second, std::move(post));
    } else {
      for (const auto& [member, answer] : post.answers) send_to_named(context, member, answer);
    }
    return false;
  }
  const auto answer = wire::decode_vote_answer(body);
  if (readable(context, answer) == nullptr || !sender_of(context, origin, answer->sender).valid()) return false;
  if (const auto election = elections_.find(answer->name); election != elections_.end()) {
    hear(context.now.steady, election->second, *answer, post);
    settle(context, election->second, std::move(post));
  }
  return false;
}

void Voting::on_time(Context& context) {
  for (auto& [name, election] : elections_) {
    Post post;
    if (election.voter) election.voter->on_time(context.now.steady, post);
    if (election.candidate) election.candidate->on_time(context.now.steady, post);
    settle(context, election, std::move(post));
  }
}

Time Voting::next_deadline() const {
  Time next = kNever;
  for (const auto& [name, election] : elections_) {
    if (election.voter) next = std::min(next, election.voter->next_deadline());
    if (election.candidate) next = std::min(next, election.candidate->next_deadline());
  }
  return next;
}

void Voting::on_outcome(Context& context, const component::Outcome& /*outcome*/) {
  for (auto& [name, election] : elections_) {
    find_strangers(context, election);
    if (election.candidate && is_leaving(context)) withdraw(context, election);
  }
}

void Voting::find_strangers(const Context& context, OwnElection& election) {
  election.strangers.clear();
  for (const std::string& voter : election.terms.voters.names) {
    if (!context.members.find(voter).valid()) election.strangers.push_back(voter);
  }
}

void Voting::settle(Context& context, OwnElection& election, Post post) {
  const Time now = election.touched = context.now.steady;
  for (declare(context, election, post); post.keep || !post.requests.empty() || !post.answers.empty();
       declare(context, election, post)) {
    const Post due = std::exchange(post, {});
    if (due.keep) {
      election.writing = ++writes_;
      context.out.notify({context.now, KeepVote{election.terms.name, election.writing, *due.keep}});
    }
    for (const auto& [member, request] : due.requests) {
      if (member == self_) {
        hear(now, &election, request, post);
      } else {
        send_to_named(context, member, request);
      }
    }
    for (const auto& [member, answer] : due.answers) {
      if (member == self_) {
        hear(now, election, answer, post);
      } else {
        send_to_named(context, member, answer);
      }
    }
  }
}

// ---- the leadership ----

void Voting::declare(Context& context, OwnElection& election, Post& post) {
  if (!election.candidate) return;
  const Time now = context.now.steady;
  voting::Candidate& candidate = *election.candidate;
  const std::string& name = election.terms.name;
  if (!candidate.leads(now)) {
    // The application may have prolonged this epoch by a TakeLead of its own.
    const auto told = answer_in<ReadLeader>(registry_->read(ReadLeader{name}, now));
    if (election.declared != 0 && told && told->epoch == election.declared && told->leads())
      registry_->on_command(context, Ask({}, StepDown{name, election.declared}));
    election.declared = 0;
  } else if (election.declared != candidate.epoch() || election.declared_until != candidate.until()) {
    if (election.declared != candidate.epoch()) ++won_;
    election.declared = candidate.epoch();
    election.declared_until = candidate.until();
    registry_->on_command(
        context, Ask({}, TakeLead{name, election.declared, election.address, election.declared_until - now, now}));
  }
  const auto known = answer_in<ReadLeader>(registry_->read(ReadLeader{name}, now));
  if (known) candidate.exceed(known->epoch);
  if (election.declared == 0 ||
      (known && known->epoch == election.declared && known->member == self_ && known->leads()))
    return;
  // Somebody has ended this epoch by StepDown, or has declared another leader. The others may try first.
  resign(context, election, election.terms.lease, post);
}

// This member's own programs hear of it before the voters do.
void Voting::resign(Context& context, OwnElection& election, Duration pause, Post& post) {
  if (election.declared != 0)
    registry_->on_command(context, Ask({}, StepDown{election.terms.name, std::exchange(election.declared, 0)}));
  if (election.candidate) election.candidate->resign(context.now.steady, pause, post);
}

void Voting::withdraw(Context& context, OwnElection& election) {
  Post post;
  resign(context, election, {}, post);
  election.candidate.reset();
  settle(context, election, std::move(post));
}

// ---- reading ----

std::vector<std::string> Voting::warnings_of(const OwnElection& election, Time now) {
  return voting::warnings_of(now, election.terms, election.voter ? &*election.voter : nullptr,
                             election.candidate ? &*election.candidate : nullptr, election.strangers);
}

std::vector<ElectionStatus> Voting::read(const ReadElections& /*all*/, Time now) const {
  std::vector<ElectionStatus> all;
  for (const auto& [name, election] : elections_) {
    ElectionStatus& status = all.emplace_back();
    status.name = name;
    status.voters = election.terms.voters;
    status.lease = election.terms.lease;
    status.troubles = warnings_of(election, now);
    if (const auto kept = election.voter ? election.voter->kept() : std::nullopt) {
      status.epoch = kept->epoch;
      status.voted_for = kept->candidate;
    }
    if (!election.candidate) continue;
    status.stands = true;
    status.leads = election.candidate->leads(now);
    for (const auto& [voter, heard] : election.candidate->heard()) {
      if (now < heard.until) status.support.push_back(voter);
    }
  }
  return all;
}

void Voting::fill(NodeInfo& info) const {
  if (elections_.empty()) return;
  const auto with_warnings = std::ranges::count_if(elections_, [](const auto& election) {
    return !warnings_of(election.second, election.second.touched).empty();
  });
  info.services.emplace_back(ElectionFigures{static_cast<std::uint32_t>(elections_.size()),
                                             static_cast<std::uint32_t>(with_warnings), won_, unkept_});
}

void Voting::hash(component::HashArchive& archive) {
  if (!elections_.empty()) archive(rng_, elections_, writes_, won_, unkept_);
}

}  // namespace hearsay::services
