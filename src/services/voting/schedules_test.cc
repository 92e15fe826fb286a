// Random schedules for voters and candidates alone: late, lost and doubled messages, partitions, pauses, crashes in
// the middle of a write, full and lost disks, clocks that are 10 % off, and changes of the list. The invariants are
// checked after every step. HEARSAY_VOTING_STEPS=10000000 runs the long form.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <variant>

#include "services/voting/candidate.h"
#include "services/voting/voter.h"

namespace hearsay::services::voting {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct ScheduleTotals {
  std::uint64_t steps = 0;
  std::uint64_t epochs = 0;  // that were won
  std::uint64_t lists = 0;   // that came into force after the first
  std::uint64_t lost_disks = 0;
};

class Schedule {
 public:
  Schedule(std::uint64_t seed, ScheduleTotals& totals) : rng_(seed), totals_(totals) {
    kind_ = static_cast<Story>(seed % 4);
    VoterList first;
    for (std::size_t i = 0, count = 3 + rng_.bounded(3); i < count; ++i) first.names.push_back(name_at(i));
    lists_.push_back(first);
    loss_ = rng_.unit() * 0.3;
    // Each schedule lacks some kinds of faults, which would hide the others.
    for (std::uint64_t fault = 0; fault < kFaults; ++fault) {
      if (fault == 2 || fault == 6 || rng_.chance(0.6)) faults_.push_back(fault);  // these two repair
    }
    for (std::size_t i = 0; i < kMachines; ++i) {
      machines_[i].terms = {name_at(i), "db", first, seconds(1)};
      start(i);
    }
  }

  // Returns what went wrong; empty: nothing.
  std::string run() {
    run_for(seconds(6));
    const Duration pause = milliseconds(100 + rng_.bounded(1500));
    for (int faults = 0; faults < 150 && wrong_.empty(); ++faults) {
      disturb(rng_.bounded(kMachines));
      run_for(rng_.within(pause));
    }
    totals_.lists += newest_held() - 1;
    if (kind_ != Story::two_lists) heal();
    return wrong_;
  }

 private:
  static constexpr std::size_t kMachines = 7;
  static constexpr std::uint64_t kFaults = 16;  // cases in disturb()
  enum class Story : std::uint8_t {
    one_list,
    changes,
    two_lists,  // changes; at last, two different lists get the same number
    backups,    // old files come back. Then epochs may repeat, but still only one leads at a time
  };
  struct Machine {
    Terms terms;
    std::optional<Voter> voter;  // none: it is down
    std::optional<Candidate> candidate;
    std::optional<KeptVote> disk;
    std::optional<KeptVote> backup;
    std::optional<KeptVote> writing;
    Time written_at = kNever;
    bool is_full = false;
    Time paused_until{};
    std::uint64_t side = 0;      // of a partition
    std::int64_t percent = 100;  // the speed of its clock
    Time clock{};
  };
  struct Letter {
    std::size_t to = 0;
    std::variant<wire::VoteRequest, wire::VoteAnswer> message;
  };

  static std::string name_at(std::size_t i) { return {static_cast<char>('a' + i)}; }
  void require(bool holds, const char* rule) {
    if (!holds && wrong_.empty()) wrong_ = rule + (" at " + std::to_string(now_.time_since_epoch().count()));
  }

  // ---- steps ----

  Time next_of(const Machine& machine) const {
    if (!machine.voter) return kNever;
    Time due = std::min(machine.voter->next_deadline(), machine.candidate->next_deadline());
    if (due != kNever)
      due = now_ + std::max(due - machine.clock, Duration{}) * 100 / machine.percent + Duration(100);
    return std::max(std::min(due, machine.written_at), machine.paused_until);
  }
  void pass_to(Time time) {
    if (time <= now_) return;
    for (Machine& machine : machines_) machine.clock += (time - now_) * machine.percent / 100;
    now_ = time;
  }
  void run_for(Duration duration) {
    const Time end = now_ + duration;
    while (wrong_.empty()) {
      std::size_t first = kMachines;
      Time next = letters_.empty() ? kNever : letters_.begin()->first;
      for (std::size_t i = 0; i < kMachines; ++i) {
        const Time due = next_of(machines_[i]);
        if (due >= next) continue;
        next = due;
        first = i;
      }
      pass_to(std::min(next, end));
      if (next > end) return;
      if (first == kMachines) {
        deliver(std::move(letters_.extract(letters_.begin()).mapped()));
      } else {
        wake(first);
      }
      ++totals_.steps;
      check_leaders();
    }
  }
  void deliver(Letter letter) {
    Machine& machine = machines_[letter.to];
    if (!machine.voter) return;
    if (now_ < machine.paused_until) {
      letters_.emplace(machine.paused_until, std::move(letter));
      return;
    }
    Post post;
    if (const auto* request = std::get_if<wire::VoteRequest>(&letter.message)) {
      machine.voter->on_request(machine.clock, *request, post);
    } else if (const auto& answer = std::get<wire::VoteAnswer>(letter.message); answer.kind == Kind::inquire) {
      machine.voter->on_answer(machine.clock, answer, post);
    } else {
      machine.candidate->on_answer(machine.clock, answer, post);
    }
    perform(letter.to, post);
  }
  void wake(std::size_t i) {
    Machine& machine = machines_[i];
    Post post;
    if (now_ >= machine.written_at) {
      end_write(machine, !machine.is_full || rng_.chance(0.2));
      machine.voter->on_kept(machine.clock, machine.is_full ? "full" : "", post);
    } else {
      machine.voter->on_time(machine.clock, post);
      machine.candidate->on_time(machine.clock, post);
    }
    perform(i, post);
  }
  void end_write(Machine& machine, bool arrives) {
    if (machine.writing && arrives) {
      const KeptVote before = machine.disk.value_or(KeptVote{});
      const KeptVote& next = *machine.writing;
      require(next.epoch > before.epoch || (next.epoch == before.epoch && next.candidate == before.candidate),
              "a kept vote stays");
      require(next.voters.number >= before.voters.number, "a kept list stays");
      machine.disk = next;
    }
    machine.writing.reset();
    machine.written_at = kNever;
  }
  void perform(std::size_t i, const Post& post) {
    Machine& machine = machines_[i];
    if (post.keep) {
      require(!machine.writing, "one write at a time");
      machine.writing = post.keep;
      machine.written_at = now_ + delay();
    }
    for (const auto& [to, request] : post.requests) send(i, to, request);
    for (const auto& [to, answer] : post.answers) {
      if (answer.kind == Kind::vote && answer.reply == Reply::granted) {
        require(machine.disk && machine.disk->epoch == answer.epoch && machine.disk->candidate == to,
                "a vote is on the disk before it is told");
      }
      send(i, to, answer);
    }
  }
  Duration delay() {
    if (is_healed_ || rng_.chance(0.9)) return rng_.within(milliseconds(20));
    return rng_.within(rng_.chance(0.8) ? milliseconds(500) : seconds(5));
  }
  template <class Message>
  void send(std::size_t from, const std::string& name, const Message& message) {
    const auto to = static_cast<std::size_t>(name.front() - 'a');
    if (machines_[from].side != machines_[to].side || rng_.chance(loss_)) return;
    letters_.emplace(now_ + delay(), Letter{to, message});
    if (rng_.chance(0.05)) letters_.emplace(now_ + delay(), Letter{to, message});
  }

  static bool leads(const Machine& machine) { return machine.voter && machine.candidate->leads(machine.clock); }
  void check_leaders() {
    require(std::ranges::count_if(machines_, leads) <= 1, "only one leads at a time");
    const auto* const leader = std::ranges::find_if(machines_, leads);
    if (leader == machines_.end()) {
      leader_ = nullptr;
      return;
    }
    const std::uint64_t epoch = leader->candidate->epoch();
    if (leader == leader_ && epoch == epoch_) return;
    require(epoch > epoch_ || kind_ == Story::backups, "each leadership has a greater epoch");
    leader_ = leader;
    epoch_ = epoch;
    ++totals_.epochs;
  }

  // ---- faults ----

  void start(std::size_t i) {
    Machine& machine = machines_[i];
    if (machine.voter) return;
    machine.clock = Time{} + rng_.within(seconds(100));  // it may have booted
    machine.voter.emplace(machine.clock, machine.terms, machine.disk, rng_.next());
    const std::uint64_t run = rng_.next();
    machine.candidate.emplace(machine.clock, machine.terms, run, base::Rng(run));
  }
  void crash(Machine& machine) {
    end_write(machine, rng_.chance(0.5));
    machine.voter.reset();
    machine.paused_until = {};
  }
  void configure(std::size_t i, const VoterList& voters) {
    Machine& machine = machines_[i];
    machine.terms.voters = voters;
    if (!machine.voter) return;
    Post post;
    machine.voter->configure(machine.clock, machine.terms);
    machine.candidate->configure(machine.clock, machine.terms, post);
    perform(i, post);
  }
  std::uint32_t newest_held() const {
    std::uint32_t newest = 1;
    for (const Machine& machine : machines_)
      newest = std::max(newest, machine.disk ? machine.disk->voters.number : 1);
    return newest;
  }
  // Nothing can help if a majority forgets. So in each list that may be in use, most keep their files.
  void maybe_lose_disk(std::size_t i) {
    for (const VoterList& list : lists_) {
      const auto without = std::ranges::count_if(list.names, [&](const std::string& name) {
        return name == name_at(i) || !machines_[static_cast<std::size_t>(name.front() - 'a')].disk;
      });
      if (list.number + 1 >= newest_held() && 2 * static_cast<std::size_t>(without) >= list.names.size()) return;
    }
    crash(machines_[i]);
    machines_[i].disk.reset();
    ++totals_.lost_disks;
    start(i);
  }
  VoterList changed(VoterList list) {
    const std::string name = name_at(rng_.bounded(kMachines));
    if (!names(list, name)) {
      list.names.push_back(name);
    } else if (list.names.size() > 3) {
      std::erase(list.names, name);
    }
    ++list.number;
    return sorted(std::move(list));
  }
  // The operator does not wait until a change is complete, and misses some machines.
  void change_list() {
    if (kind_ != Story::changes && kind_ != Story::two_lists) return;
    if (!other_ && lists_.back().number <= newest_held() + (rng_.chance(0.2) ? 1 : 0)) {
      if (kind_ == Story::two_lists && rng_.chance(0.3)) other_ = changed(lists_.back());
      lists_.push_back(changed(lists_.back()));
    }
    const VoterList& given = lists_[std::min<std::size_t>(lists_.size() - 1, newest_held() + rng_.bounded(2))];
    for (std::size_t i = 0; i < kMachines; ++i) {
      if (rng_.chance(0.7)) configure(i, other_ && given.number == other_->number && i % 2 == 0 ? *other_ : given);
    }
  }
  void disturb(std::size_t i) {
    Machine& machine = machines_[i];
    Post post;
    switch (faults_[rng_.bounded(faults_.size())]) {
      case 0:
        return crash(machine);
      case 1:
        crash(machine);
        return start(i);
      case 2:
        if (rng_.chance(0.2)) std::ranges::for_each(machines_, [&](Machine& affected) { crash(affected); });
        for (std::size_t index = 0; index < kMachines; ++index) start(index);
        return;
      case 3:
        machine.paused_until = now_ + rng_.within(seconds(3));
        return;
      case 4:
        for (Machine& affected : machines_) affected.side = rng_.bounded(2);
        return;
      case 5:
        for (Machine& affected : machines_) affected.side = leads(affected) || &affected == &machine ? 1 : 0;
        return;
      case 6:
      case 7:
        for (Machine& affected : machines_) affected.side = 0;
        return;
      case 8:
        for (Machine& affected : machines_) affected.percent = leads(affected) || rng_.chance(0.2) ? 90 : 110;
        return;
      case 9:
        for (Machine& affected : machines_) affected.is_full = rng_.chance(0.1);
        return;
      case 10:
        return kind_ == Story::backups ? restore(i) : maybe_lose_disk(i);
      case 11:
        machine.terms.lease = seconds(1 + rng_.bounded(2));
        return configure(i, machine.terms.voters);
      case 12:
        for (std::size_t index = 0; index < kMachines; ++index) {
          if (!leads(machines_[index])) continue;
          machines_[index].candidate->resign(machines_[index].clock, {}, post);
          perform(index, post);
        }
        return;
      case 13:  // an earlier list comes back
        if (!other_ && rng_.chance(0.3)) configure(i, lists_[rng_.bounded(lists_.size())]);
        return;
      default:
        return change_list();
    }
  }
  void restore(std::size_t i) {
    Machine& machine = machines_[i];
    crash(machine);
    if (machine.backup) {
      machine.disk = machine.backup;
      machine.disk->lease = seconds(2);
    } else {
      machine.backup = machine.disk;
    }
    start(i);
  }

  // Once all works again, somebody leads, and stays.
  void heal() {
    is_healed_ = true;
    loss_ = 0;
    for (std::size_t i = 0; i < kMachines; ++i) {
      machines_[i].side = 0;
      machines_[i].is_full = false;
      start(i);
    }
    run_for(seconds(6));
    for (std::size_t list = newest_held() - 1; list < lists_.size(); ++list) {
      for (std::size_t i = 0; i < kMachines; ++i) configure(i, lists_[list]);
      run_for(seconds(12));
    }
    const std::uint64_t epoch = epoch_;
    run_for(seconds(4));
    require(leader_ != nullptr && epoch_ == epoch, "without faults, one leads and stays");
  }

  base::Rng rng_;
  ScheduleTotals& totals_;
  Story kind_;
  Time now_{};
  std::array<Machine, kMachines> machines_;
  std::multimap<Time, Letter> letters_;
  std::vector<VoterList> lists_;    // by number
  std::optional<VoterList> other_;  // with the number of the last one
  std::vector<std::uint64_t> faults_;
  double loss_ = 0;
  bool is_healed_ = false;
  const Machine* leader_ = nullptr;
  std::uint64_t epoch_ = 0;
  std::string wrong_;
};

TEST(VotingSchedules, only_one_leads_and_kept_votes_stay) {
  const char* const given = std::getenv("HEARSAY_VOTING_STEPS");  // NOLINT(concurrency-mt-unsafe): one thread
  const std::uint64_t steps = given == nullptr ? 1'000'000 : std::strtoull(given, nullptr, 10);
  ScheduleTotals totals;
  std::uint64_t seed = 0;
  while (totals.steps < steps) {
    ++seed;
    ASSERT_EQ(Schedule(seed, totals).run(), "") << "seed " << seed;
  }
  EXPECT_GT(totals.epochs, 5 * seed) << "the schedules hold too few elections to show anything";
  EXPECT_GT(totals.lists, seed / 2);
  EXPECT_GT(totals.lost_disks, seed);
  RecordProperty("totals", std::to_string(seed) + " schedules, " + std::to_string(totals.epochs) + " epochs, " +
                               std::to_string(totals.lists) + " changes of the list, " +
                               std::to_string(totals.lost_disks) + " lost disks");
}

}  // namespace
}  // namespace hearsay::services::voting
