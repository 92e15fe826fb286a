#include "services/leader/leader.h"

#include <algorithm>

#include "base/hash.h"
#include "membership/component/subject.h"

namespace hearsay::services {

using wire::HearsayType;
using wire::Lead;

namespace {

constexpr std::uint64_t kLostShownMs = 3'600'000;
// A thief could block a name with an epoch that nobody can exceed. So a higher one ends with its author's
// permission.
constexpr std::uint64_t kEpochKeptMax = kEpochMax / 2;
// This many ended names with a later epoch than the first are kept, however many names are led. Members that do not
// know of each other's names yet can together lead more than kLeadersMax.
constexpr std::ptrdiff_t kLaterEpochsKept = kLeaderNamesKept - kLeadersMax;

// Never 0, which stands for none.
std::uint64_t wall_ms_of(const component::Context& context) {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(context.now.wall.time_since_epoch() / std::chrono::milliseconds(1), 1));
}

template <class Known>
Lead lead_of(std::string_view name, const Known& known) {
  return {known.epoch, known.resigned, known.version, known.state, known.address, known.member, name, known.proof};
}

// One entry as a message.
Bytes message_of(const Lead& lead) {
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, wire::LeaderNews{{lead}});
  return message;
}

// What one entry adds to the hash of all.
std::uint64_t hash_of(ByteView message) {
  base::Hasher hasher;
  hasher.add(message);
  return hasher.value();
}

// The ended name with the least is forgotten first. Once a later epoch is forgotten, an old entry could take its
// place. That cannot happen to the first epoch.
std::pair<bool, std::uint64_t> worth_of_keeping(std::uint64_t epoch, std::uint64_t ended_ms) {
  return {epoch > 1, ended_ms};
}

// A leaving member no longer counts as present.
bool is_present(const component::Context& context, MemberId member) {
  if (!member.valid() || !context.members.contains(member) || context.members.is_unreachable(member)) return false;
  const Status status = table::status_of(context.members.row(member));
  return status == Status::alive || status == Status::suspect;
}

// Whether the author of this verified entry may lead its name now.
bool may_lead(const component::Context& context, const Lead& lead) {
  if (context.keys == nullptr) return true;
  const trust::Keys& keys = *context.keys;
  // An entry from before the identities has no proof.
  const wire::Record* author = lead.proof.empty() ? keys.records.certificate(keys.key_of(lead.member, {}))
                                                  : keys.author(as_bytes(lead.proof));
  return author != nullptr && trust::allows(author->role, {trust::Resource::leader, lead.name});
}

}  // namespace

// ---- commands of this node's application ----

std::optional<Error> Leaders::validate_lead(const Context& context, const TakeLead& lead) const {
  if (auto error = fault_of_leader_name(lead.name)) return error;
  if (auto error = fault_of_leader_address(lead.address)) return error;
  if (lead.epoch == 0 || lead.epoch > kEpochMax) {
    return Error{Errc::invalid_argument, "the epoch " + std::to_string(lead.epoch) + " is out of range",
                 "use 1 to " + std::to_string(kEpochMax) + "; it must rise with each election"};
  }
  if (lead.address.starts_with(':')) {
    return Error{Errc::invalid_argument, "the leader's address " + lead.address + " names no machine",
                 "give for example \"10.0.0.5" + lead.address + "\""};
  }
  const auto line = known_.find(lead.name);
  if (line == known_.end()) {
    const auto led = static_cast<std::size_t>(
        std::ranges::count_if(known_, [](const Line& entry) { return entry.second.leads(); }));
    if (led < kLeadersMax) return std::nullopt;
    return Error{Errc::wrong_state, std::to_string(led) + " names are led already",
                 "end a leadership that is no longer needed; `hearsay leader` shows all"};
  }
  const Known& known = line->second;
  const std::string epoch = "epoch " + std::to_string(lead.epoch) + " of " + lead.name;
  if (known.epoch > lead.epoch) {
    return Error{Errc::wrong_state,
                 epoch + " is old: " + known.address + " has led with epoch " + std::to_string(known.epoch),
                 "if the source of the election was reset, start its epochs higher: first_epoch in [[leader]]"};
  }
  if (known.epoch < lead.epoch) return std::nullopt;
  if (known.resigned)
    return Error{Errc::wrong_state, epoch + " is over", "lead again with the epoch of another election"};
  const auto own = own_.find(lead.name);
  const bool moves = own != own_.end() && own->second.epoch == lead.epoch;
  if (known.address == lead.address || moves || !leader_of(*line, context.now.steady).leads()) return std::nullopt;
  return Error{Errc::wrong_state, epoch + " is taken: " + known.address + " leads with it",
               "two elections have the same name, or whatever elects gives an epoch twice"};
}

void Leaders::on_command(Context& context, CommandId id, const TakeLead& lead) {
  if (auto error = validate_lead(context, lead)) return refuse(context, id, *std::move(error));
  const Time from = lead.from == Time{} ? context.now.steady : lead.from;
  const Time until = lead.lasts == Duration{} ? kNever : later(from, lead.lasts);
  if (until <= context.now.steady) {
    return refuse(context, id,
                  {Errc::timed_out, "the time to lead " + lead.name + " was over before it began",
                   "this process was not run for a while, or the answer took too long"});
  }
  const auto before = own_.find(lead.name);
  const bool moves =
      before != own_.end() && before->second.epoch == lead.epoch && before->second.address != lead.address;
  own_[lead.name] = {lead.epoch, lead.address, until};
  const auto line = known_.find(lead.name);
  if (line == known_.end() || line->second.epoch < lead.epoch) {
    say(context, lead.name, {.epoch = lead.epoch, .address = lead.address});
  } else if (moves && line->second.address != lead.address) {
    say(context, lead.name, {.epoch = lead.epoch, .version = line->second.version + 1, .address = lead.address});
  } else {
    uphold(context, lead.name);
  }
  done<TakeLead>(context, id, find(lead.name, context.now.steady).value_or(Leader{}));
}

void Leaders::on_command(Context& context, CommandId id, const StepDown& lead) {
  const auto own = own_.find(lead.name);
  if (own == own_.end() || own->second.epoch != lead.epoch) {
    return refuse(
        context, id,
        {Errc::not_found,
         "this member does not say that anybody leads " + lead.name + " with epoch " + std::to_string(lead.epoch),
         "only the member that said so can take it back"});
  }
  const std::string address = own->second.address;
  own_.erase(own);
  const std::uint32_t version = known_.at(lead.name).version;
  say(context, lead.name, {.epoch = lead.epoch, .resigned = true, .version = version + 1, .address = address});
  done<StepDown>(context, id, {});
}

void Leaders::say(Context& context, std::string_view name, Lead next) {
  next.name = name;
  next.member = self_;
  if (next.version > Lead::kVersionMax) {  // others have used all versions of this epoch
    next.version = Lead::kVersionMax;
    next.resigned = true;
  }
  next.proof = {};
  const Bytes proof =
      context.keys != nullptr ? context.keys->prove(trust::Purpose::leader, message_of(next)) : Bytes();
  next.proof = as_text(proof);
  take(context, next, true);
  for (const MemberId member : context.members.order()) {
    if (!component::speaks_hearsay(context, member) && is_present(context, member))
      greetings_.welcome(context, rng_, member);
  }
}

void Leaders::uphold(Context& context, const std::string& name) {
  const Known& known = known_.at(name);
  auto own = own_.find(name);
  if (own != own_.end() && (own->second.epoch < known.epoch || known.resigned)) {
    own_.erase(own);
    own = own_.end();
  }
  if (own != own_.end()) {
    const bool is_other = known.address != own->second.address;
    const bool misquoted = is_other && known.member == self_;
    if ((!known.leads() || misquoted) && is_present(context, context.members.find(self_)))
      return say(context, name,
                 {.epoch = known.epoch, .version = known.version + 1, .address = own->second.address});
    if (known.leads() && is_other) own_.erase(own);  // the epoch belongs to another program
  } else if (known.leads() && known.member == self_) {
    say(context, name,
        {.epoch = known.epoch,
         .version = known.version + 1,
         .state = Lead::State::lapsed,
         .address = known.address});
  }
}

void Leaders::lapse(Context& context) {
  std::vector<std::string> over;
  for (const auto& [name, own] : own_) {
    if (own.until <= context.now.steady) over.push_back(name);
  }
  for (const std::string& name : over) {
    own_.erase(name);
    uphold(context, name);
  }
}

// ---- entries of all nodes ----

bool Leaders::make_room(std::uint64_t epoch, std::uint64_t ended_ms) {
  if (known_.size() < kLeaderNamesKept) return true;
  const auto worth = [](const Line& line) { return worth_of_keeping(line.second.epoch, line.second.ended_ms); };
  const auto guards_epoch = [](const Line& line) { return line.second.ended_ms != 0 && line.second.epoch > 1; };
  const bool keeps_all_epochs = std::ranges::count_if(known_, guards_epoch) <= kLaterEpochsKept;
  auto oldest = known_.end();
  for (auto line = known_.begin(); line != known_.end(); ++line) {
    if (line->second.ended_ms == 0 || own_.contains(line->first)) continue;
    if (keeps_all_epochs && guards_epoch(*line)) continue;
    if (oldest == known_.end() || worth(*line) < worth(*oldest)) oldest = line;
  }
  if (oldest == known_.end()) return ended_ms == 0 && known_.size() < wire::LeaderNews::kLeadsMax;
  if (ended_ms != 0 && worth_of_keeping(epoch, ended_ms) <= worth(*oldest)) return false;
  hash_ -= hash_of(message_of(lead_of(oldest->first, oldest->second)));
  known_.erase(oldest);
  return true;
}

void Leaders::take(Context& context, const Lead& news, bool rumor, std::uint64_t ended_ms) {
  auto line = known_.find(news.name);
  const bool is_new = line == known_.end();
  if (is_new) {
    if (!admit_name(context, news, rumor, ended_ms)) return;
    line = known_.emplace(std::string(news.name), Known{}).first;
  }
  Known& known = line->second;
  const Lead before = lead_of(line->first, known);
  const bool newer = before < news;
  // Two addresses for one epoch and version are a conflict. The loser is shown as the rival until the next epoch.
  const bool same_epoch = before.epoch == news.epoch;
  std::string rival = same_epoch ? known.rival : "";
  if (same_epoch && before.version == news.version && before.address != news.address)
    rival = newer ? before.address : news.address;
  // All nodes keep the latest end of an entry, so that they forget the same names.
  if (newer) known.ended_ms = ended_ms;
  if (before == news && known.ended_ms != 0) known.ended_ms = std::max(known.ended_ms, ended_ms);
  if (!newer && rival == known.rival) return;
  if (!rival.empty() && rival != known.rival) ++conflicts_;
  if (newer) {
    if (!is_new) hash_ -= hash_of(message_of(before));
    // If an entry came on a stream, other nodes on our side of a partition may lack it, so we gossip it. A new node
    // does not, unless it has a zone: the whole zone may have restarted.
    const bool others_may_lack_it = rumor || !is_new || context.members.zones().is_on();
    store_and_spread(context, *line, news, others_may_lack_it);
  }
  known.rival = std::move(rival);
  uphold(context, line->first);
  tell_application(context, *line);
}

// Whether a name that is new here is kept. Another one may be forgotten to make room for it.
bool Leaders::admit_name(Context& context, const wire::Lead& news, bool rumor, std::uint64_t ended_ms) {
  // A rumor does not say when a leadership has ended. If it could displace another ended one, the rumors of the
  // two would take turns for ever. A comparison brings it with its time.
  const bool leads =
      !news.resigned && news.state == Lead::State::leads && is_present(context, context.members.find(news.member));
  if (rumor && !leads && news.member != self_ && known_.size() >= kLeaderNamesKept) return false;
  if (!make_room(news.epoch, ended_ms)) {
    if (ended_ms == 0) context.counters.add(Count::dropped_leaders);
    return false;
  }
  return true;
}

// REQUIRES: the line's former entry has been taken out of hash_.
void Leaders::store_and_spread(Context& context, Line& line, const wire::Lead& news, bool others_may_lack_it) {
  Known& known = line.second;
  eager_ = kEagerMax;
  tick_ = std::min(tick_, context.after(kEagerCompare));
  known.epoch = news.epoch;
  known.resigned = news.resigned;
  known.version = news.version;
  known.state = news.state;
  known.address = std::string(news.address);
  known.member = std::string(news.member);
  known.proof = std::string(news.proof);
  known.present = is_author_present(context, line);
  const Bytes message = message_of(lead_of(line.first, known));
  hash_ += hash_of(message);
  const bool ours = known.member == self_;
  const bool is_accepted_as_rumor = may_lead(context, news);
  if (is_accepted_as_rumor && (ours || (others_may_lack_it && tells_on(context))))
    context.rumors.push(broadcast::RumorClass::urgent, broadcast::Audience::hearsay, line.first, message);
}

bool Leaders::is_permitted(Context& context, const Origin& origin, Lead news) const {
  if (context.keys == nullptr) return true;
  if (const auto line = known_.find(news.name); line != known_.end() && lead_of(line->first, line->second) == news)
    return true;
  const bool may_lead_now = may_lead(context, news);
  const ByteView proof = as_bytes(std::exchange(news.proof, {}));
  const trust::Subject subject{trust::Resource::leader, news.name};
  // The last epoch of a former leader must reach new members, too. Its author could sign another one today, so it
  // counts only if a different member vouches for it.
  const bool is_vouched_for = origin.is_stream() && origin.sender != nullptr && origin.sender->name != news.member;
  if (!may_lead_now && is_vouched_for && news.epoch <= kEpochKeptMax &&
      context.keys->was_permitted(trust::Purpose::leader, message_of(news), proof, news.member, subject))
    return true;
  const wire::Record* author = context.keys->author(trust::Purpose::leader, message_of(news), proof, news.member);
  return author != nullptr && context.keys->permits(*author, subject);
}

bool Leaders::is_author_present(const Context& context, const Line& line) {
  return is_present(context, context.members.find(line.second.member)) &&
         may_lead(context, lead_of(line.first, line.second));
}

// The entry of a member that may no longer lead stays, so that no older epoch takes its place.
void Leaders::on_identities_changed(Context& context) {
  if (context.keys == nullptr) return;
  for (auto next = known_.begin(); next != known_.end();) {
    const auto line = next++;
    Known& known = line->second;
    const bool is_allowed = may_lead(context, lead_of(line->first, known));
    if (!is_allowed && known.member == self_) own_.erase(line->first);
    if (!is_allowed && known.epoch > kEpochKeptMax) {
      known.present = false;
      tell_application(context, *line);
      hash_ -= hash_of(message_of(lead_of(line->first, known)));
      known_.erase(line);
    } else if (is_allowed && known.proof.empty() && known.member == self_) {
      say(context, line->first, lead_of(line->first, known));
    } else {
      set_present(context, *line, is_author_present(context, *line));
    }
  }
}

void Leaders::tell_application(Context& context, Line& line) {
  Known& known = line.second;
  known.ended_ms = known.leads() ? 0 : known.ended_ms != 0 ? known.ended_ms : wall_ms_of(context);
  Leader now = leader_of(line, context.now.steady);
  Leader& told = line.second.told;
  told.member = now.member;  // a change of the reporting member is not reported
  if (now == told) return;
  told = now;
  context.out.notify({context.now, LeaderChanged{std::move(now)}});
}

bool Leaders::on_message(Context& context, const Origin& origin, HearsayType type, ByteView body) {
  if (type == HearsayType::leader_view) {
    const auto view = wire::decode_leader_view(body);
    if (readable(context, view) == nullptr) return false;
    const MemberId sender = sender_of(context, origin, view->sender);
    if (sender.valid() && view->hash != hash_) exchange(context, sender);
    return false;
  }
  if (!component::vouches(context, origin)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  const auto news = wire::decode_leader_news(body);
  if (readable(context, news) == nullptr) return false;
  const bool answers = origin.answers_us();
  if (answers && !end_exchange(origin.stream, Copy::complete)) return false;
  for (std::size_t i = 0; i < news->leads.size(); ++i) {
    const std::uint64_t ended_ms = origin.is_stream() && !news->ended_ms.empty() ? news->ended_ms[i] : 0;
    if (is_permitted(context, origin, news->leads[i])) take(context, news->leads[i], !origin.is_stream(), ended_ms);
  }
  if (origin.is_stream() && !answers) {
    context.out.answer(origin.stream, wire::OnStream{lines()});
  }
  return origin.is_stream();
}

void Leaders::on_outcome(Context& context, const component::Outcome& outcome) {
  if (known_.empty() || !outcome.accepted()) return;
  const std::string_view member = component::subject_of(context, outcome);
  const bool present = is_present(context, outcome.member);
  for (Line& line : known_) {
    if (line.second.member == member)
      set_present(context, line, present && may_lead(context, lead_of(line.first, line.second)));
  }
  if (outcome.what == MemberChange::What::joined || outcome.what == MemberChange::What::refuted ||
      outcome.what == MemberChange::What::restarted)
    greetings_.welcome(context, rng_, outcome.member);
}

void Leaders::on_zone_changed(Context& context) {
  for (Line& line : known_) set_present(context, line, is_author_present(context, line));
}

void Leaders::set_present(Context& context, Line& line, bool present) {
  if (line.second.present == present) return;
  line.second.present = present;
  uphold(context, line.first);
  tell_application(context, line);
}

// ---- entries that rumors missed ----

void Leaders::compare_with(Context& context, MemberId peer) {
  if (!known_.empty()) tell_hash(context, peer);
}

void Leaders::on_time(Context& context) {
  lapse(context);
  greetings_.on_time(context, [&](MemberId member) { tell_hash(context, member); });
  if (context.now.steady >= tick_) compare(context);
}

Time Leaders::next_deadline() const {
  Time next = std::min(tick_, greetings_.next_deadline());
  for (const auto& [name, own] : own_) next = std::min(next, own.until);
  return next;
}

void Leaders::compare(Context& context) {
  compared_ms_ = wall_ms_of(context);
  const Duration pause = eager_ > 0 ? kEagerCompare : kLeadersCompare;
  eager_ -= eager_ > 0 ? 1 : 0;
  tick_ = context.after(pause / 2 + rng_.within(pause));
  pick_hearsay_peers(context, rng_, 1, picked_);
  for (const MemberId id : picked_) tell_hash(context, id);
}

void Leaders::tell_hash(Context& context, MemberId peer) {
  context.out.send_bare(component::peer_of(context.members, peer), wire::LeaderView{self_, hash_});
}

void Leaders::exchange(Context& context, MemberId peer) {
  const Address& place = context.members.address(peer);
  const bool asked =
      std::ranges::any_of(exchanges_, [&](const auto& exchange) { return same_ip(exchange.second, place); });
  const bool again = same_ip(last_asked_, place) && context.now.steady < exchange_after_;
  if (asked || again || exchanges_.size() >= kLeadersExchangesMax) return;
  last_asked_ = place;
  exchange_after_ = context.after(kLeadersExchangePause);
  const StreamId stream =
      context.out.request(place, context.after(context.config.swim.stream_timeout), wire::OnStream{lines()});
  exchanges_.emplace_back(stream, place);
}

Copy Leaders::copy_from(Context& context, MemberId peer) {
  if (const auto result = last_copy_.take(context.members.address(peer))) return *result;
  exchange(context, peer);
  return Copy::running;
}

bool Leaders::end_exchange(StreamId stream, Copy result) {
  const auto found = std::ranges::find(exchanges_, stream, &std::pair<StreamId, Address>::first);
  if (found == exchanges_.end()) return false;
  last_copy_.set(found->second, result);
  exchanges_.erase(found);
  return true;
}

void Leaders::on_stream_end(Context& /*context*/, StreamId stream, const std::string& /*why*/) {
  end_exchange(stream, Copy::failed);
}

Bytes Leaders::lines() const {
  wire::LeaderNews news;
  for (const auto& [name, known] : known_) {
    news.leads.push_back(lead_of(name, known));
    news.ended_ms.push_back(known.ended_ms);
  }
  Bytes message;
  base::ByteWriter writer(message);
  wire::encode(writer, news);
  message.erase(message.begin());  // memberlist's type, which is already in the head of the stream
  return message;
}

// ---- reading ----

Leader Leaders::leader_of(const Line& line, Time now) const {
  const auto& [name, known] = line;
  // After a pause of the process, the time to lead may be over, although on_time() was not called yet.
  const auto own = own_.find(name);
  const bool late = own != own_.end() && known.member == self_ && own->second.until <= now;
  const auto state = known.resigned                               ? Leader::State::resigned
                     : late || known.state == Lead::State::lapsed ? Leader::State::lapsed
                     : known.present                              ? Leader::State::leads
                                                                  : Leader::State::gone;
  return {name, known.address, known.epoch, known.member, state, known.rival};
}

std::optional<Leader> Leaders::find(std::string_view name, Time now) const {
  const auto line = known_.find(name);
  return line == known_.end() ? std::nullopt : std::optional(leader_of(*line, now));
}

std::vector<Leader> Leaders::read(const ReadLeaders& /*all*/, Time now) const {
  std::vector<Leader> out;
  for (const Line& line : known_) out.push_back(leader_of(line, now));
  return out;
}

std::set<wire::KeyId> Leaders::read(const ListLeaderAuthors& /*all*/, Time /*now*/) const {
  std::set<wire::KeyId> authors;
  for (const auto& [name, known] : known_) {
    if (known.proof.size() == wire::kProofBytes)
      authors.insert(base::load_big<wire::KeyId>(as_bytes(known.proof).data()));
  }
  return authors;
}

void Leaders::fill(NodeInfo& info) const {
  if (known_.empty()) return;
  const auto leaderless = std::ranges::count_if(known_, [](const Line& line) { return !line.second.leads(); });
  info.limits.push_back({"leaders", known_.size() - static_cast<std::size_t>(leaderless), kLeadersMax});
  const auto lost = std::ranges::count_if(known_, [&](const Line& line) {
    return !line.second.leads() && !line.second.resigned && line.second.ended_ms + kLostShownMs > compared_ms_;
  });
  info.services.emplace_back(LeaderFigures{static_cast<std::uint32_t>(known_.size()),
                                           static_cast<std::uint32_t>(leaderless), conflicts_,
                                           static_cast<std::uint32_t>(lost)});
}

void Leaders::hash(component::HashArchive& archive) {
  if (!known_.empty())
    archive(rng_, known_, own_, conflicts_, tick_, eager_, greetings_, exchanges_, last_asked_, exchange_after_);
}

}  // namespace hearsay::services
