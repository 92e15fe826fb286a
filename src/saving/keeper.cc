#include "saving/keeper.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/types/ephemeral.h"
#include "hearsay/events.h"
#include "hearsay/queries.h"
#include "hearsay/readiness.h"
#include "hearsay/state.h"

namespace hearsay::saving {
namespace {

constexpr std::uint32_t kReserve = 16;
constexpr std::uint32_t kReserveLow = 4;
// How many peers of the previous run to look for. With this many, a cluster that was down as a whole becomes one
// again.
constexpr std::size_t kPeersMax = 16;
// Of other zones, at least this many are added.
constexpr std::size_t kFarPeersMin = 2;
constexpr std::chrono::seconds kSaveDelay{1};
constexpr std::chrono::seconds kSaveInterval{10};

bool is_far(const SavedPeer& peer, const std::string& own_zone) {
  return !own_zone.empty() && !peer.zone.empty() && peer.zone != own_zone;
}

// Only some hundred peers are saved, so those come first that are most likely there after a restart: members that
// are up, and then those that have failed last.
std::vector<const Member*> likeliest_first(const std::vector<Member>& members) {
  std::vector<const Member*> ordered;
  for (const Member& member : members) ordered.push_back(&member);
  const auto down_since = [](const Member* member) {
    return member->status == Status::failed ? member->status_since : kNever;
  };
  std::ranges::stable_sort(ordered, std::greater(), down_since);
  return ordered;
}

bool is_new_participant(const StateChanged& change, const std::vector<RolloutParticipant>& saved) {
  const auto is_report = [](const std::string& key) { return key.starts_with(kRolloutReportPrefix); };
  const auto is_it = [&](const RolloutParticipant& other) {
    return other.name == change.member && other.kind == RolloutParticipant::Kind::counted;
  };
  return saved.size() < kSavedParticipantsMax && std::ranges::any_of(change.keys, is_report) &&
         std::ranges::none_of(saved, is_it);
}

// Beyond the limit, each prefix keeps its share. A list that is cut loses the entry that ends it.
std::vector<RolloutParticipant> participants_to_keep(std::vector<RolloutParticipant> all) {
  if (all.size() <= kSavedParticipantsMax) return all;
  std::map<std::string, std::vector<RolloutParticipant>> by_prefix;
  for (const RolloutParticipant& participant : all) by_prefix[participant.prefix].push_back(participant);
  std::vector<RolloutParticipant> kept;
  for (std::size_t turn = 0; kept.size() < kSavedParticipantsMax; ++turn) {
    for (const auto& [prefix, participants] : by_prefix) {
      if (turn < participants.size()) kept.push_back(participants[turn]);
    }
  }
  kept.resize(kSavedParticipantsMax);
  return kept;
}

// Without a record, all events before the saved time count as handled. So do those before the configured one.
SavedEvents events_at_start(const SavedState& last, LamportTime configured) {
  const bool has_record = last.events && last.events->event_time == last.event_time;
  SavedEvents events = has_record ? *last.events : SavedEvents{};
  events.event_time = std::max(configured, last.event_time);
  if (const LamportTime since = has_record ? configured : events.event_time; since > LamportTime{1}) {
    events.since = std::max(events.since, since);
    events.is_new = false;
  }
  return events;
}

}  // namespace

Keeper::Keeper(std::optional<SavedState> last, Config& config, bool rejoin, base::Rng rng) {
  const bool is_ours = last && last->name == config.name;
  was_complete_ = last && !last->is_incomplete;
  if (last) {
    saved_ = *std::move(last);
    if (!is_ours) {
      saved_.incarnation = Incarnation{0};
      saved_.generation = 0;
      saved_.tags.reset();
    }
    config.first_incarnation.value = std::max(config.first_incarnation.value, saved_.incarnation.value + 1);
    config.first_generation =
        std::max(config.first_generation, std::min(saved_.generation, kFirstGenerationMax - 1) + 1);
  }
  saved_.events = events_at_start(saved_, config.first_event_time);
  handled_ = Handled(*saved_.events);
  config.first_lamport = std::max(config.first_lamport, saved_.lamport);
  config.first_event_time = std::max(config.first_event_time, saved_.event_time);
  config.first_query_time = std::max(config.first_query_time, saved_.query_time);
  has_left_ = saved_.left;
  if (!has_left_ && rejoin) remember_peers(config.zone, is_ours, rng);
  if (has_left_ || !rejoin || !is_ours) saved_.participants.clear();
  saved_.name = config.name;
  saved_.is_incomplete = !was_complete_;
  saved_.incarnation.value = config.first_incarnation.value + kReserve - 1;
  saved_.lamport = config.first_lamport;
  saved_.event_time = config.first_event_time;
  saved_.query_time = config.first_query_time;
  saved_.generation = config.first_generation;
  tags_ = saved_.tags;
}

// Contacts have their names, so that another node at such an address is not joined. Those of our own zone come
// first, because the others may be cut off.
void Keeper::remember_peers(const std::string& own_zone, bool is_ours, base::Rng rng) {
  std::vector<std::string> far_contacts;
  std::vector<std::string> down_contacts;
  for (const SavedPeer& peer : saved_.peers) {
    const bool far = is_far(peer, own_zone);
    (far ? far_contacts : peer.down_since ? down_contacts : contacts_).push_back(peer.name + "/" + peer.address);
    const auto address = parse_address(peer.address);
    // Without its meta, a member of another zone would be declared failed.
    if (is_ours && address && !(far && peer.meta.empty()) && !peer.is_ephemeral)
      former_.push_back({peer.name, *address, far ? peer.meta : Bytes(), peer.down_since});
  }
  const auto pick = [&](std::vector<std::string>& all, std::size_t most) {
    rng.shuffle(std::span(all));
    all.resize(std::min(all.size(), most));
  };
  pick(contacts_, kPeersMax);
  // Most members that were down will never return, so they get only the places that are left.
  down_contacts.resize(std::min(down_contacts.size(), kPeersMax - contacts_.size()));
  contacts_.insert(contacts_.end(), down_contacts.begin(), down_contacts.end());
  pick(far_contacts, std::max(kFarPeersMin, kPeersMax - contacts_.size()));
  contacts_.insert(contacts_.end(), far_contacts.begin(), far_contacts.end());
}

std::vector<Command> Keeper::begin(Time now) {
  save_by(now + kSaveDelay);
  std::vector<Command> commands;
  const SavedEvents& events = *saved_.events;
  commands.emplace_back(Ask(CommandId{}, ResumeEvents{events.since, events.is_new, events.waiting}));
  // Another agent may have run on this machine meanwhile, and handled them.
  if (has_left_) commands.emplace_back(Ask(CommandId{}, SkipMissedEvents{}));
  if (saved_.overflows) commands.emplace_back(Ask(CommandId{}, ResumeKvOverflow{}));
  if (!saved_.participants.empty())
    commands.emplace_back(Ask(CommandId{}, ResumeRolloutParticipants{saved_.participants}));
  return commands;
}

bool Keeper::on_notice(Time now, const Notice& notice) {
  noticed_ = notice.at;
  if (const auto* change = notice.as<MemberChange>()) {
    const std::string& name = change->member.name;
    if (change->what == MemberChange::What::left || change->what == MemberChange::What::forgotten) {
      if (std::ranges::contains(saved_.peers, name, &SavedPeer::name)) gone_.insert(name);
    } else {
      gone_.erase(name);
    }
    const bool low =
        change->member.is_self && change->member.incarnation.value + kReserveLow > saved_.incarnation.value;
    // Without a saved peer, a node that has crashed would start as a cluster of its own.
    const bool is_first_peer =
        change->what == MemberChange::What::joined && !change->member.is_self && saved_.peers.empty();
    save_by(low || is_first_peer ? now : now + kSaveDelay);
  }
  if (notice.as<UserEvent>() != nullptr || notice.as<QueryAsked>() != nullptr) save_by(now + kSaveDelay);
  const auto* changed = notice.as<StateChanged>();
  if (changed != nullptr && changed->member == saved_.name && changed->generation > saved_.generation) save_by(now);
  if (changed != nullptr && is_new_participant(*changed, saved_.participants)) save_by(now + kSaveDelay);
  latest_ = now;
  const bool passes = handled_.admit(notice);
  if (handled_.wants_write()) save_by(now);
  return passes;
}

void Keeper::on_written(Time now, std::uint64_t taken) {
  latest_ = now;
  handled_.on_written(taken);
  if (handled_.wants_write()) save_by(now);
}

void Keeper::keep_tags(Time now, std::optional<SavedTags> tags) {
  tags_ = std::move(tags);
  save_by(now);
}

void Keeper::save_by(Time time) { due_ = std::min(due_, time); }

WallTime Keeper::down_since(const std::string& name, Time since) const {
  // A time that was saved stays, so that neither a restart nor a corrected clock changes it.
  const auto saved = std::ranges::find(saved_.peers, name, &SavedPeer::name);
  if (saved != saved_.peers.end() && saved->down_since) return *saved->down_since;
  return std::chrono::floor<std::chrono::milliseconds>(noticed_.wall - (noticed_.steady - since));
}

std::vector<SavedPeer> Keeper::peers_to_keep(const NodeInfo& info, const std::vector<Member>& members) const {
  std::vector<SavedPeer> peers;
  std::vector<SavedPeer> far;
  for (const Member* next : likeliest_first(members)) {
    const Member& member = *next;
    if (member.is_self || member.status == Status::left) continue;
    if (member.status == Status::failed && peers.size() >= kSavedPeersMax) break;
    SavedPeer peer{member.name, to_string(member.address), member.zone};
    peer.is_ephemeral = is_ephemeral(member.tags);
    if (!is_far(peer, info.self.zone)) {
      if (member.status == Status::failed) peer.down_since = down_since(member.name, member.status_since);
      peers.push_back(std::move(peer));
    } else if (member.status != Status::failed) {
      peer.meta = member.meta;
      far.push_back(std::move(peer));
    }
  }
  std::set<std::string_view> missed_far;
  // Those that may still return come before those that have failed.
  auto first_failed =
      std::ranges::find_if(peers, [](const SavedPeer& peer) { return peer.down_since.has_value(); });
  for (const FormerMember& missed : info.missed) {
    if (missed.meta.empty()) {
      first_failed =
          1 +
          peers.insert(first_failed,
                       {missed.name, to_string(missed.address), {}, {}, down_since(missed.name, noticed_.steady)});
    } else {
      missed_far.insert(missed.name);
    }
  }
  std::ranges::copy_if(saved_.peers, std::back_inserter(far),
                       [&](const SavedPeer& peer) { return missed_far.contains(peer.name); });
  // The node is alone again, or has not joined yet. So it keeps the previous peers, except those that will not
  // return.
  if (peers.empty() && far.empty()) {
    peers = saved_.peers;
    std::erase_if(peers, [&](const SavedPeer& peer) { return gone_.contains(peer.name); });
    return peers;
  }
  peers.resize(std::min(peers.size(), kSavedPeersMax));
  far.resize(std::min(far.size(), kSavedFarPeersMax));
  peers.insert(peers.end(), far.begin(), far.end());
  return peers;
}

std::optional<SavedState> Keeper::take(Time now, const Node& node) {
  due_ = now + kSaveInterval;
  const NodeInfo info = node.info();
  const std::vector<Member> members = node.members();
  SavedState state = saved_;
  if (info.self.incarnation.value + kReserveLow > state.incarnation.value)
    state.incarnation.value = info.self.incarnation.value + kReserve;
  state.lamport = info.lamport;
  state.event_time = last_event_time_.value_or(info.of<EventFigures>().time);
  // Earlier releases, and Serf after a move back, catch up from this time. So it must not pass unhandled events.
  if (handled_.is_stopped()) last_event_time_ = state.event_time;
  state.events = handled_.take(now, ++taken_, node.read(ReadEventProgress{}), state.event_time);
  state.query_time = info.of<QueryFigures>().time;
  state.generation = std::min(std::max(state.generation, info.of<StateFigures>().generation), kFirstGenerationMax);
  if (members.size() > 1) has_left_ = false;
  state.left = info.has_left || has_left_;
  state.is_incomplete = !was_complete_ && node.read(ReadCopyState{}) != CopyState::complete;
  state.overflows = node.read(ReadKvOverflow{});
  state.participants =
      participants_to_keep(node.read(ReadRolloutParticipants{noticed_.wall + (now - noticed_.steady)}));
  state.tags = tags_;
  state.peers = peers_to_keep(info, members);
  gone_.clear();
  if (state == saved_) return std::nullopt;
  saved_ = state;
  return state;
}

}  // namespace hearsay::saving
