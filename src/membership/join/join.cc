#include "membership/join/join.h"

#include <algorithm>

#include "membership/join/outsiders.h"
#include "membership/join/presence.h"
#include "wire/refusal.h"

namespace hearsay::join {

using component::Context;
using component::Origin;
using component::RequestError;

namespace {

constexpr Duration kWarnPause = std::chrono::seconds(10);

// Other refusals mean that another node has the address now. They say nothing about us.
bool is_about_us(std::string_view refusal) {
  const wire::JoinRefusal reason = wire::decode_join_refusal(refusal);
  return reason != wire::JoinRefusal::other_cluster && reason != wire::JoinRefusal::other_node;
}

bool awaits_admission(const Context& context) {
  return !context.config.invitation.empty() &&
         (context.keys == nullptr || context.keys->own_certificate() == nullptr);
}

// What helps against this failure of a peer to answer, and nothing else.
const char* cure_of(const Context& context, RequestError error) {
  switch (error) {
    case RequestError::identity:
      if (awaits_admission(context)) return "it joins by itself once its invitation is accepted";
      return "run `hearsay invite` on an admitter, and the line that it prints on the new member";
    case RequestError::unknown_key:
      return "give this node the keyring of a member (`hearsay keys list` there shows the keys), and start it "
             "again";
    case RequestError::not_encrypted:
      return "give that node the keyring of this one, and start it again";
    case RequestError::own:
      return "check this node's `bind` address, and the limit of open files of this process (ulimit -n)";
    case RequestError::other_label:
      return "give both the same label";
    case RequestError::reset:
      return "that node has just ended, or has another label or name than expected; `hearsay info` there says what "
             "it drops";
    case RequestError::other:
      break;
  }
  return "check that a node runs there, its gossip port, and firewalls for TCP and UDP";
}

void done(Context& context, CommandId command, std::uint32_t value, std::optional<Error> error = {}) {
  if (command.value == 0) return;  // the caller does not care
  context.out.notify({context.now, CommandDone{command, value, std::move(error)}});
}

}  // namespace

Wanted read_wanted(const std::string& text) {
  const std::size_t slash = text.rfind('/');
  if (slash == std::string::npos) return {{}, text};
  return {text.substr(0, slash), text.substr(slash + 1)};
}

bool Join::accepts(Context& context, const hearsay::Join& command) const {
  if (command.peers.empty() || command.peers.size() > kJoinPeersMax) {
    done(context, command.id, 0,
         Error{Errc::invalid_argument, "a join names " + std::to_string(command.peers.size()) + " peers",
               "name 1 to " + std::to_string(kJoinPeersMax) + " addresses of running nodes"});
    return false;
  }
  if (running_.size() >= kJoinsMax) {
    done(context, command.id, 0, Error{Errc::wrong_state, "too many joins are running", "wait for them to end"});
    return false;
  }
  for (const auto& text : command.peers) {
    if (const auto peer = split_host_port(read_wanted(text).place, 1); !peer) {
      done(context, command.id, 0, peer.error());
      return false;
    }
  }
  return true;
}

void Join::on_command(Context& context, const hearsay::Join& command, bool quiet) {
  const std::uint64_t number = ++numbers_;
  Running& running = running_[number];
  running.command = command.id;
  running.quiet = quiet;
  // Attempts of our own are repeated by join/reconnect.
  if (!quiet) running.retries_until = context.after(context.config.swim.stream_timeout / 2);
  if (!quiet) running.peers = command.peers;
  if (!quiet) ++context.members.arrival().open_joins;
  running.waiting = static_cast<std::uint32_t>(command.peers.size());
  for (std::uint32_t i = 0; i < command.peers.size(); ++i) {
    const Wanted wanted = read_wanted(command.peers[i]);
    const HostPort peer = split_host_port(wanted.place, kGossipPort).value();
    if (const auto address = parse_address(peer.host, peer.port)) {
      exchange(context, {number, i, {}, wanted.node, *address, false});
    } else {
      calls_[context.out.resolve(peer.host, peer.port)] = {number, i, wanted.place, wanted.node, {}, false};
    }
  }
}

void Join::exchange(Context& context, Asked asked) {
  asked.what = to_string(asked.address);
  Running& running = running_.at(asked.join);
  if (is_self(context.config, asked.address)) {
    running.self = asked.what;
    context.members.arrival().is_with_seed = true;
    return one_done(context, asked.join);
  }
  if (asked.node.empty() && is_there(context, asked.address)) context.members.arrival().is_with_seed = true;
  if (running.quiet && !is_missing(context, asked.node, asked.address)) return one_done(context, asked.join);
  StreamId stream = introduction_->greet(context, asked.address, asked.node);
  asked.greeted = stream.value != 0;
  if (!asked.greeted) stream = introduction_->introduce(context, asked.address, asked.node);
  streams_[stream] = std::move(asked);
}

void Join::keep(const Config& config, const std::string& peer) {
  if (std::ranges::contains(config.contact.seeds, peer)) return;
  std::erase(asked_for_, peer);
  if (asked_for_.size() >= kAskedForMax) asked_for_.erase(asked_for_.begin());
  asked_for_.push_back(peer);
}

bool Join::is_seeking(const Config& config, const table::MemberTable& members) const {
  if (members.up() > 1) return false;
  if (members.size() > 1) return !refused_by_.empty();
  for (std::size_t i = 0; i < contacts(config); ++i) {
    const Wanted wanted = read_wanted(contact(config, i));
    const auto address = parse_address(wanted.place);
    if (wanted.node.empty() && (address ? !is_self(config, *address) : !only_us_.contains(wanted.place)))
      return true;
  }
  return false;
}

bool Join::is_missing(const Context& context, const std::string& node, const Address& peer) const {
  if (std::ranges::any_of(streams_, [&](const auto& stream) { return stream.second.address == peer; }))
    return false;                                    // it is being asked
  return !node.empty() || !is_there(context, peer);  // a node sought by name is missing
}

bool Join::on_greeted(Context& context, StreamId stream) {
  const auto found = streams_.find(stream);
  if (found == streams_.end() || !found->second.greeted) return false;
  Asked asked = std::move(found->second);
  streams_.erase(found);
  asked.greeted = false;
  const StreamId next = introduction_->introduce(context, asked.address, asked.node);
  streams_[next] = std::move(asked);
  return true;
}

bool Join::on_greeting(Context& context, const Origin& origin, std::string_view cluster) {
  const std::string why = other_cluster(context.config, cluster);
  if (why.empty()) {
    if (!cluster.empty() && context.admission != nullptr) context.admission->outsiders.forgive(origin.from);
    return true;
  }
  context.counters.add(Count::dropped_admission);
  if (warned_at_ == Time{} || context.now.steady - warned_at_ >= kWarnPause) {
    warned_at_ = context.now.steady;
    context.out.notify({context.now, Warning{"refused a node at " + ip_to_string(origin.from) + ": " + why}});
  }
  context.out.answer(origin.stream, wire::ErrorReply{why});
  ask_outsiders_at(context, *introduction_, origin.from);
  return false;
}

void Join::on_reply(Context& context, CallId call, const Resolved& resolved) {
  const auto found = calls_.find(call);
  if (found == calls_.end()) return;
  const Asked asked = std::move(found->second);
  calls_.erase(found);
  const std::size_t all = resolved.addresses.size();
  if (all == 0) {
    one_done(context, asked.join, "the name " + asked.what + " does not resolve: " + resolved.why);
    return;
  }
  const auto is_this_node = [&](const Address& address) { return is_self(context.config, address); };
  if (std::ranges::any_of(resolved.addresses, is_this_node)) context.members.arrival().is_with_seed = true;
  only_us_.erase(asked.what);
  if (only_us_.size() < kSeedsMax && std::ranges::all_of(resolved.addresses, is_this_node))
    only_us_.insert(asked.what);
  // An attempt of our own asks one missing peer; one of the application asks as many as possible.
  const bool quiet = running_.at(asked.join).quiet;
  const bool one_by_one = quiet && !is_alone(context.members);  // alone, we cannot know which address is up
  std::vector<Address> chosen;
  std::size_t looked_at = 0;
  for (; looked_at < all && chosen.size() < (one_by_one ? 1 : kAddressesPerName); ++looked_at) {
    const Address& address = resolved.addresses[(next_address_ + looked_at) % all];
    if (!quiet || is_missing(context, asked.node, address)) chosen.push_back(address);
  }
  next_address_ += looked_at;
  if (chosen.empty()) return one_done(context, asked.join);
  running_.at(asked.join).waiting += static_cast<std::uint32_t>(chosen.size()) - 1;
  for (const Address& address : chosen) exchange(context, {asked.join, asked.peer, {}, asked.node, address, false});
}

bool Join::on_answer(Context& context, StreamId stream) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return false;
  const std::uint64_t number = found->second.join;
  Running& running = running_.at(number);
  running.answered.insert(found->second.peer);
  if (!running.quiet) keep(context.config, running.peers[found->second.peer]);
  has_joined_ = true;
  Time& joined_at = context.members.arrival().joined_at;
  joined_at = std::min(joined_at, context.now.steady);
  refused_by_.clear();
  warning_pause_ = {};
  warns_at_ = {};
  streams_.erase(found);
  const bool asked_for = !running.quiet;
  one_done(context, number);
  return asked_for;
}

void Join::on_stream_end(Context& context, StreamId stream, std::string_view why, RequestError error) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  Asked asked = std::move(found->second);
  streams_.erase(found);
  if (asked.what == refused_by_) refused_by_.clear();
  const Time again = context.after(kJoinRetryPause * (1 << asked.retries));
  const Running& running = running_.at(asked.join);
  if (error != RequestError::reset || asked.retries >= kJoinRetries || again >= running.retries_until)
    return one_done(context, asked.join, asked.what + ": " + std::string(why), error);
  ++asked.retries;
  const auto place = std::ranges::find_if(retries_, [&](const auto& retry) { return retry.first > again; });
  retries_.emplace(place, again, std::move(asked));
}

void Join::on_time(Context& context) {
  while (context.now.steady >= next_deadline()) {
    Asked asked = std::move(retries_.front().second);
    retries_.erase(retries_.begin());
    exchange(context, std::move(asked));
  }
}

void Join::on_refusal(Context& context, StreamId stream, std::string_view why) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  const Asked asked = std::move(found->second);
  streams_.erase(found);
  Running& running = running_.at(asked.join);
  running.refusal = asked.what + " refused: " + std::string(why);
  if (asked.what == refused_by_) refused_by_.clear();
  if (running.quiet && is_about_us(why)) refused_by_ = asked.what;
  one_done(context, asked.join);
}

void Join::one_done(Context& context, std::uint64_t number, std::string failure, RequestError kind) {
  const auto found = running_.find(number);
  Running& running = found->second;
  if (!failure.empty()) {
    running.last_failure = std::move(failure);
    running.last_error = kind;
  }
  if (--running.waiting > 0) return;
  std::optional<Error> error;
  if (!running.answered.empty()) {
    // One answer is enough.
  } else if (!running.refusal.empty()) {
    error = Error{Errc::refused, "no peer could be joined; " + running.refusal,
                  "the peer is there and reachable: mend what it says, then join again"};
  } else if (!running.last_failure.empty()) {
    error = Error{Errc::unreachable, "no peer could be joined; the last one tried, " + running.last_failure,
                  cure_of(context, running.last_error)};
  } else if (!running.self.empty()) {
    error = Error{Errc::invalid_argument, "nobody else to join: " + running.self + " is this node itself",
                  "name another node; the first one of a cluster joins nobody"};
  }
  if (running.quiet && error && error->code != Errc::invalid_argument) maybe_warn(context, *error);
  if (!running.quiet) --context.members.arrival().open_joins;
  done(context, running.command, static_cast<std::uint32_t>(running.answered.size()), std::move(error));
  running_.erase(found);
}

void Join::maybe_warn(Context& context, const Error& error) {
  const bool refused = error.code == Errc::refused && !refused_by_.empty();
  const bool news = context.members.size() == 1 || (context.members.up() <= 1 && refused);
  if (!news || context.now.steady < warns_at_) return;
  if (warning_pause_ != Duration{})
    context.out.notify({context.now, Warning{"still alone: " + hearsay::describe(error)}});
  warning_pause_ = std::clamp(2 * warning_pause_, kAloneWarningPause, kAloneWarningPauseMax);
  warns_at_ = context.after(warning_pause_);
}

}  // namespace hearsay::join
