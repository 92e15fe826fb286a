#include "agent/leader/voted_elections.h"

#include <algorithm>
#include <utility>

namespace hearsay::agent {
namespace {

constexpr std::chrono::seconds kElectionLook{1};
// Warnings are not logged before so many looks, because a member that starts has not met the voters yet.
constexpr unsigned kLooksUnlogged = 3;
// A leader that ends keeps running for this time, so that the others hear of it, and get its vote.
constexpr std::chrono::milliseconds kHandOver{1000};

}  // namespace

VotedElections::VotedElections(boost::asio::io_context& loop, Cluster& cluster, Log& log,
                               std::function<Address()> here, const std::string& data_dir,
                               const std::string& member)
    : cluster_(cluster),
      log_(log),
      here_(std::move(here)),
      listeners_(loop,
                 [this](const std::string& name, bool listens) {
                   const auto entry = entries_.find(name);
                   if (entry == entries_.end()) return;
                   log_.info("leader " + name +
                             (listens ? ": its service listens, so this member stands"
                                      : ": its service listens no more, so this member does not stand"));
                   join(entry->second);
                 }),
      look_timer_(loop),
      stop_timer_(loop) {
  if (!data_dir.empty()) files_.emplace(loop, data_dir, member);
}

void VotedElections::configure(const std::vector<Election>& elections) {
  auto before = std::exchange(entries_, {});
  for (const Election& election : elections) {
    if (!election.has_voters()) continue;
    auto former = before.extract(election.name);
    Entry entry = former.empty() ? Entry{election} : std::move(former.mapped());
    entry.election = election;
    entries_.emplace(election.name, std::move(entry));
  }
  for (const auto& [name, entry] : before) cluster_.ask(LeaveElection{name});
  watch_listeners();
  for (auto& [name, entry] : entries_) {
    join(entry);
    if (files_ && entry.file == Entry::File::unread) load(entry);
  }
  look_later();
}

void VotedElections::load(Entry& entry) {
  entry.file = Entry::File::reading;
  entry.load = ++loads_;
  files_->load(entry.election.name, [this, name = entry.election.name, number = entry.load](const auto& found) {
    on_loaded(name, number, found);
  });
}

// No write can come between a read and this: the node writes only after it was given the result of a read.
void VotedElections::on_loaded(const std::string& name, std::uint64_t number, const VoteFiles::Found& found) {
  const auto entry = entries_.find(name);
  if (entry == entries_.end() || entry->second.load != number) return;
  if (!found) {
    entry->second.file = Entry::File::unread;
    return log_.error("leader " + name + ": this member does not vote: " + describe(found.error()));
  }
  if (!found->warning.empty()) log_.warning("leader " + name + ": " + found->warning);
  entry->second.file = Entry::File::read;
  join(entry->second, found->vote);
}

void VotedElections::join(Entry& entry, std::optional<KeptVote> kept) {
  const Election& election = entry.election;
  entry.address = address_now(election);
  cluster_.ask(JoinElection{election.name, election.voters, entry.address, election.lease, election.first_epoch,
                            entry.file == Entry::File::read, std::move(kept)},
               [weak = weak_from_this(), name = election.name](const Result<JoinElection::Answer>& joined) {
                 const auto self = weak.lock();
                 if (self && !joined && !self->stopping_)
                   self->log_.error("leader " + name + ": " + describe(joined.error()));
               });
}

void VotedElections::save_vote(const KeepVote& keep) {
  if (files_) files_->save(keep, [this](const VoteKept& kept) { cluster_.ask(kept); });
}

std::string VotedElections::address_now(const Election& election) const {
  const bool stands =
      election.stand == Election::Stand::always ||
      (election.stand == Election::Stand::while_listening && listeners_.listens(election.name).value_or(false));
  return stands && !stopping_ ? address_of(election, here_()) : "";
}

void VotedElections::watch_listeners() {
  Listeners::Places places;
  for (const auto& [name, entry] : entries_) {
    if (entry.election.stand == Election::Stand::while_listening)
      places[name] = listening_places(entry.election, here_());
  }
  listeners_.watch(std::move(places));
}

void VotedElections::look_later() {
  if (entries_.empty() || stopping_) return;
  look_timer_.expires_after(kElectionLook);
  look_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled) self->check_elections();
  });
}

void VotedElections::check_elections() {
  watch_listeners();  // this node's address may have changed
  for (auto& [name, entry] : entries_) {
    if (entry.address != address_now(entry.election)) join(entry);
  }
  for (const ElectionStatus& status : cluster_.read(ReadElections{})) {
    const auto entry = entries_.find(status.name);
    if (entry != entries_.end()) log_warnings(entry->second, status.troubles);
  }
  look_later();
}

void VotedElections::log_warnings(Entry& entry, const std::vector<std::string>& warnings) {
  if (entry.looks < kLooksUnlogged) ++entry.looks;
  if (entry.looks < kLooksUnlogged) return;
  const std::string head = "leader " + entry.election.name + ": ";
  for (const std::string& warning : warnings) {
    if (!std::ranges::contains(entry.logged, warning)) log_.warning(head + warning);
  }
  if (warnings.empty() && !entry.logged.empty()) log_.info(head + "all is well again");
  entry.logged = warnings;
}

void VotedElections::stop(std::function<void()> done) {
  if (std::exchange(stopping_, true) || entries_.empty()) return done();
  look_timer_.cancel();
  const bool leads = std::ranges::any_of(cluster_.read(ReadElections{}), &ElectionStatus::leads);
  for (auto& [name, entry] : entries_) join(entry);
  stop_timer_.expires_after(leads ? kHandOver : std::chrono::milliseconds(0));
  stop_timer_.async_wait([done = std::move(done)](const boost::system::error_code& cancelled) {
    if (!cancelled) done();
  });
}

}  // namespace hearsay::agent
