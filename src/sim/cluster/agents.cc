#include "sim/cluster/agents.h"

#include <algorithm>
#include <utility>

#include "hearsay/events.h"
#include "hearsay/hand_over.h"
#include "hearsay/readiness.h"
#include "sim/features/calm.h"

namespace hearsay::sim {

Agents::Agents(const ClusterPlan& plan, SimulatedCluster& cluster, std::function<bool(Place)> runs)
    : plan_(plan), cluster_(cluster), runs_(std::move(runs)), rng_(base::Rng(plan.seed).fork("agents")) {
  for (Place place = 0; place < nodes_in_all(plan); ++place)
    agents_.push_back({SimulatedDisk(cluster, place, plan.disk_delay, base::Rng(rng_.next()))});
  for (const auto make :
       {removal_feature, reload_feature, query_feature, health_feature, election_feature, file_feature, key_feature,
        event_feature, kv_feature, identity_feature, theft_feature, lying_member_feature, restriction_feature,
        role_change_feature, rollout_feature, visit_feature, old_age_feature}) {
    features_.push_back(make(*this));
  }
  cluster.drive_by(this);
}

void Agents::before_start(Place place, Config& config, Resources& resources) {
  Agent& agent = agents_[place];
  DataDirectory& directory = agent.disk.directory;
  for (const auto& feature : features_) feature->configure(place, config);
  agent.keeper = std::make_unique<saving::Keeper>(directory.state, config, true, base::Rng(rng_.next()));
  directory.state = agent.keeper->state();
  agent.configured_keys = config.crypto.keys;
  if (directory.keys && !config.crypto.keys.empty())
    config.crypto.keys = saving::keys_at_start(*directory.keys, agent.configured_keys);
  config.crypto.save_keys = true;
  config.kv.keep = true;
  const auto& contacts = agent.keeper->contacts();
  config.contact.seeds.insert(config.contact.seeds.end(), contacts.begin(), contacts.end());
  agent.config = config;
  resources.former = agent.keeper->former();
  if (plan_.identities) resources.identity = &crypto_;
  resources.saved_identity = directory.identity;
  for (const auto& feature : features_) feature->provide(place, resources);
}

void Agents::after_start(Place place) {
  Agent& agent = agents_[place];
  for (const Command& first : agent.keeper->begin(cluster_.now(place).steady)) cluster_.command(place, first);
  // A node of a cluster that begins joined is not new, although its directory is empty.
  if (plan_.joined && cluster_.elapsed() == Duration{}) ask(place, ResumeEvents{{}, false, {}});
  ask(place, RestoreKv{agent.disk.directory.kv.all()});
  for (const auto& feature : features_) feature->on_started(place);
  ask(place, AwaitReady{}, [this, place](const CommandDone&) {
    for (const auto& feature : features_) feature->on_ready(place);
  });
}

bool Agents::rejoin(Place place) {
  const auto& contacts = keeper(place).contacts();
  if (contacts.empty()) return false;
  std::vector<std::string> peers = cluster_.config(place).contact.seeds;
  for (std::size_t i = 0; i < std::min(contacts.size(), saving::kContactsJoined); ++i) peers.push_back(contacts[i]);
  command(place, [&](CommandId id) { return Join{id, peers}; });
  return true;
}

void Agents::hand_over(Place place, bool is_leaving, std::function<void()> done) {
  const auto end_part = [this, place, parts = std::make_shared<int>(2), done = std::move(done)] {
    if (--*parts == 0) later(place, {}, done);
  };
  for (const auto& feature : features_) feature->on_handing_over(place);
  ask(place, HandOverRollouts{is_leaving}, [end_part](const CommandDone&) { end_part(); });
  ask(place, HandOverWrites{}, [this, place, end_part](const CommandDone& end) {
    for (const auto& feature : features_) {
      if (!end.error) feature->on_handed_over(place);
    }
    end_part();
  });
}

void Agents::stop(Place place, std::function<void()> end) {
  const auto one_done = [this, place, left = std::make_shared<int>(2), end = std::move(end)] {
    if (--*left > 0) return;
    for (const auto& feature : features_) feature->on_stopping(place);
    keeper(place).stop_following_events();
    save_state(place);
    // The time that handlers and servers take to end.
    later(place, rng_.within(std::chrono::milliseconds(200)), end);
  };
  ask(place, HandOverEvents{}, [this, place, one_done](const CommandDone&) { later(place, {}, one_done); });
  hand_over(place, /*is_leaving=*/false, one_done);
}

void Agents::on_power_off(Place place) {
  for (const auto& feature : features_) feature->on_power_off(place);
}

void Agents::on_end(Place place, bool in_order) {
  Agent& agent = agents_[place];
  if (in_order) save_state(place);
  agent.disk.end(in_order);
  agent.commands.clear();
  agent.save_at = kNever;
  for (const auto& feature : features_) feature->on_ended(place, in_order);
}

void Agents::replace_directory(Place place, bool by_backup) {
  Agent& agent = agents_[place];
  agent.disk.directory = by_backup ? agent.backup : DataDirectory{};
  if (cluster_.on_disk) {
    cluster_.on_disk(place, nullptr);
    cluster_.on_disk(place, agent.disk.directory.kv.all().get());
  }
  for (const auto& feature : features_) feature->on_directory_replaced(place, by_backup);
}

void Agents::set_identity_back(Place place, const Bytes& early) {
  Agent& agent = agents_[place];
  const auto is_of_visitor = [](const KeptKv& entry) { return entry.key.starts_with(kVisitPrefix); };
  const auto kept = agent.disk.directory.kv.all();
  const bool needs_visitors = plan().limited_roles && kept && std::ranges::any_of(kept->entries, is_of_visitor);
  agent.disk.directory.identity = needs_visitors ? agent.backup.identity : early;
}

void Agents::save(Place place, const SaveKeys& save) {
  Agent& agent = agents_[place];
  const auto store = [&agent, keys = save.keys] {
    auto& saved = agent.disk.directory.keys;
    saved = saving::with_keys(saved, agent.configured_keys, keys);
  };
  agent.disk.write("keys", store, [this, place, call = save.call] { cluster_.reply(place, call, Saved{}); });
}

void Agents::save(Place place, const SaveKv& save) {
  const auto store = [this, place, what = save.what] {
    disk(place).directory.kv.keep(*what);
    if (cluster_.on_disk) cluster_.on_disk(place, what.get());
  };
  disk(place).write("kv", store, [this, place, number = save.what->number] { ask(place, KvKept{number}); });
}

void Agents::save_state(Place place) {
  auto state = keeper(place).take(cluster_.now(place).steady, node(place));
  if (state) disk(place).write_latest("state", [this, place, state] { disk(place).directory.state = state; });
  disk(place).when_written("state", [this, place, taken = keeper(place).taken()] {
    keeper(place).on_written(cluster_.now(place).steady, taken);
    release_notices(place);
  });
}

void Agents::release_notices(Place place) {
  const saving::Released released = keeper(place).release(cluster_.now(place).steady);
  for (const Notice& notice : released.notices) pass_on(place, notice);
  for (const Command& command : released.commands) cluster_.command(place, command);
  plan_save(place);
}

void Agents::when_saved(Place place, std::function<void()> done) {
  save_state(place);
  disk(place).when_written("state", std::move(done));
}

void Agents::plan_save(Place place) {
  Agent& agent = agents_[place];
  const Time due = agent.keeper->next_deadline();
  if (due == agent.save_at) return;
  agent.save_at = due;
  later(place, std::max(Duration{}, due - cluster_.now(place).steady), [this, place, due] {
    if (agents_[place].save_at != due) return;
    agents_[place].save_at = kNever;
    save_state(place);
    release_notices(place);
  });
}

CommandId Agents::command(Place place, const std::function<Command(CommandId)>& make, Done done) {
  const CommandId id{++commands_};
  agents_[place].commands[id.value].done = std::move(done);
  if (cluster_.is_performing()) {
    later(place, {}, [this, place, made = make(id)] { cluster_.command(place, made); });
  } else {
    cluster_.command(place, make(id));
  }
  return id;
}

CommandId Agents::ask(Place place, std::any what, Done done) {
  return command(place, [&](CommandId id) { return Ask(id, std::move(what)); }, std::move(done));
}

void Agents::on_refused(Place place, const Error& error) {
  if (runs(place) && is_calm(plan_, clock() - kAftermath, clock()))
    found(place, "a valid command succeeds", describe(error));
}

bool Agents::act(const Fault& fault, const base::Rng& rng) {
  return std::ranges::any_of(features_, [&](const auto& feature) { return feature->act(fault, rng); });
}

void Agents::on_notice(Place place, const Notice& notice) {
  if (keeper(place).on_notice(cluster_.now(place).steady, notice)) pass_on(place, notice);
}

void Agents::pass_on(Place place, const Notice& notice) {
  for (const auto& feature : features_) feature->on_notice(place, notice);
  const auto* end = std::get_if<CommandDone>(&notice.body);
  if (end == nullptr) return;
  const auto open = agents_[place].commands.extract(end->id.value);
  if (!open.empty() && open.mapped().done) open.mapped().done(*end);
}

void Agents::on_input(Place place) {
  plan_save(place);
  for (const auto& feature : features_) feature->on_input(place);
}

void Agents::on_datagram(Place from, Place to, ByteView bytes) {
  for (const auto& feature : features_) feature->on_datagram(from, to, bytes);
}

void Agents::each_second() {
  for (Place place = 0; place < cluster_.size(); ++place) {
    if (!runs(place)) continue;
    for (auto& [id, open] : agents_[place].commands) {
      open.age += std::chrono::seconds(1);
      if (open.age == kCommandTimeMax) found(place, "every command ends", "number " + std::to_string(id));
    }
  }
  for (const auto& feature : features_) feature->each_second();
}

std::string Agents::disagreement(const std::vector<Place>& together) {
  for (const Place place : together) {
    if (plan_.patience > Duration{} && !agents_[place].commands.empty())
      return "a command of " + name_of(place) + " has not ended";
  }
  for (const auto& feature : features_) {
    if (auto wrong = feature->disagreement(together); !wrong.empty()) return wrong;
  }
  return {};
}

void Agents::fill(ClusterReport& report) {
  for (const auto& feature : features_) feature->fill(report);
}

}  // namespace hearsay::sim
