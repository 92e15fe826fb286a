#include "experiments/plan/plan_file.h"

#include <algorithm>
#include <functional>

#include "agent/config/settings.h"
#include "experiments/plan/figures.h"
#include "experiments/plan/memory.h"
#include "experiments/plan/plan_parts.h"
#include "experiments/sweep/sweep_table.h"
#include "settings/setting.h"

namespace hearsay::experiments {

namespace {

using agent::Given;
// ---- the table of keys ----

struct Key {
  std::string_view key;
  std::function<MaybeError(sim::ClusterPlan&, const Given&)> read;
};

template <class T>
Key plan_row(std::string_view key, T sim::ClusterPlan::* member, MaybeError (*read)(const Given&, T&)) {
  return {key, [=](sim::ClusterPlan& plan, const Given& given) { return read(given, plan.*member); }};
}

template <class T, class Network>
Key network_row(std::string_view key, T Network::* member, MaybeError (*read)(const Given&, T&)) {
  return {key, [=](sim::ClusterPlan& plan, const Given& given) { return read(given, plan.network.*member); }};
}

const std::vector<Key>& keys() {
  using sim::ClusterPlan;
  using Network = decltype(ClusterPlan::network);
  static const std::vector<Key> all{
      plan_row("cluster.nodes", &ClusterPlan::nodes, read_count),
      plan_row("cluster.joined", &ClusterPlan::joined, read_flag),
      plan_row("cluster.zoned", &ClusterPlan::zoned, read_flag),
      plan_row("cluster.data_dirs", &ClusterPlan::data_dirs, read_flag),
      plan_row("cluster.identities", &ClusterPlan::identities, read_flag),
      plan_row("cluster.thief", &ClusterPlan::thief, read_flag),
      plan_row("cluster.limited_roles", &ClusterPlan::limited_roles, read_flag),
      plan_row("cluster.disk_delay", &ClusterPlan::disk_delay, read_duration),
      plan_row("cluster.voters", &ClusterPlan::voters, read_count),
      plan_row("cluster.services", &ClusterPlan::services, read_count),
      plan_row("cluster.ephemeral", &ClusterPlan::ephemeral, read_count),
      plan_row("cluster.without_sync", &ClusterPlan::without_sync, read_count),
      plan_row("cluster.tagged_versions", &ClusterPlan::tagged_versions, read_flag),
      plan_row("cluster.grouped_versions", &ClusterPlan::grouped_versions, read_flag),
      plan_row("cluster.vacant_groups", &ClusterPlan::vacant_groups, read_flag),
      plan_row("cluster.slow_services", &ClusterPlan::slow_services, read_flag),
      plan_row("cluster.slow_commands", &ClusterPlan::slow_commands, read_flag),
      plan_row("cluster.agents_end_alone", &ClusterPlan::agents_end_alone, read_flag),
      plan_row("cluster.boot_scripts", &ClusterPlan::boot_scripts, read_flag),
      plan_row("cluster.one_deployer", &ClusterPlan::one_deployer, read_flag),
      plan_row("cluster.rollout_soak", &ClusterPlan::rollout_soak, read_duration),
      plan_row("cluster.rollout_max", &ClusterPlan::rollout_max, read_duration),
      plan_row("cluster.seed", &ClusterPlan::seed, read_count),
      plan_row("cluster.for", &ClusterPlan::duration, read_duration),
      plan_row("cluster.settle_max", &ClusterPlan::settle_max, read_duration),
      plan_row("cluster.patience", &ClusterPlan::patience, read_duration),
      {"cluster.tape",
       [](ClusterPlan& plan, const Given& given) { return read_count(given, plan.taped.emplace()); }},
      plan_row("measure.from", &ClusterPlan::count_from, read_duration),
      {"measure.until",
       [](ClusterPlan& plan, const Given& given) { return read_duration(given, plan.count_until.emplace()); }},
      network_row("network.latency", &Network::latency, read_duration),
      network_row("network.jitter", &Network::jitter, read_duration),
      network_row("network.sigma", &Network::sigma, read_number),
      network_row("network.loss", &Network::loss, read_share),
      network_row("network.duplicate", &Network::duplicate, read_share),
      network_row("network.reorder", &Network::reorder, read_share),
      network_row("network.reorder_by", &Network::reorder_by, read_duration),
      network_row("network.corrupt", &Network::corrupt, read_share),
      network_row("network.bandwidth", &Network::bandwidth, read_count),
      network_row("network.queue_bytes", &Network::queue_bytes, read_count),
      network_row("network.mtu_bytes", &Network::mtu_bytes, read_count),
      network_row("network.refuse", &Network::refuse, read_share),
      network_row("network.reset", &Network::reset, read_share),
      network_row("network.stall", &Network::stall, read_share),
  };
  return all;
}

const Key* find_key(std::string_view key) {
  for (const Key& known : keys()) {
    if (known.key == key || (known.key.substr(0, 8) == "cluster." && known.key.substr(8) == key)) return &known;
  }
  return nullptr;
}

// The keys of the agent's configuration that matter under virtual time.
bool is_knob(std::string_view key) {
  static constexpr std::string_view kSingles[] = {
      "family",        "profile",        "compression",   "packet_bytes",        "cluster",      "label",
      "name_conflict", "zones.interval", "zones.timeout", "events.order_window", "events.replay"};
  static constexpr std::string_view kTables[] = {"swim.",  "heartbeat.", "serf.", "contact.",
                                                 "crash.", "state.",     "kv.",   "limits."};
  // What the agent itself publishes. Nodes do not read these.
  static constexpr std::string_view kOfAgent[] = {"state.keys", "state.automatic", "state.load"};
  if (std::ranges::count(kOfAgent, key) > 0) return false;
  return std::ranges::count(kSingles, key) > 0 ||
         std::ranges::any_of(kTables, [&](std::string_view table) { return key.starts_with(table); });
}

std::string suggest(std::string_view key) {
  settings::Descriptions all;
  for (const Key& known : keys()) all.emplace_back().key = known.key;
  for (const auto& setting : agent::all_settings()) {
    if (is_knob(setting.key)) all.push_back(setting);
  }
  const std::string_view near = settings::similar_key(all, key);
  return near.empty() ? "docs/reference/simulator.md lists all keys" : "did you mean " + std::string(near) + "?";
}

// ---- from values to a plan ----

class PlanMaker {
 public:
  LoadedPlan make(const std::vector<Given>& values, const std::optional<std::string>& agent_file,
                  std::optional<double> memory_bytes) {
    std::vector<Given> knobs;
    for (const Given& given : values) {
      draft_.places[plan_key(given.key)] = given.where;
      if (const Key* key = find_key(given.key)) {
        draft_.note(given, key->read(draft_.plan, given));
      } else if (parts_.read(given)) {
        continue;
      } else if (given.key == "measure.figures") {
        read_figures(given);
      } else if (given.key.starts_with("expect.")) {
        expect(given);
      } else if (const std::string knob = plan_key(given.key); is_knob(knob)) {
        knobs.push_back(given);
        knobs.back().key = knob;
      } else if (agent::find_setting(given.key) != nullptr) {
        draft_.add_error(given.where, given.key, "no node reads it under virtual time", "leave it out");
      } else {
        draft_.add_error(given.where, given.key, "there is no such key", suggest(given.key));
      }
    }
    parts_.end_part();
    read_knobs(knobs, agent_file);
    if (draft_.errors.empty()) check(memory_bytes);
    return {std::move(draft_.plan), std::move(draft_.errors), std::move(figures_), std::move(expectations_)};
  }

 private:
  // A list, or a text with commas.
  void read_figures(const Given& given) {
    const auto* list = std::get_if<std::vector<std::string>>(&given.value);
    const auto* text = std::get_if<std::string>(&given.value);
    figures_ = list != nullptr ? *list : text != nullptr ? split(*text, ',') : std::vector<std::string>();
    if (figures_.empty()) draft_.note(given, not_a(given, "a list, such as [\"detection.all_s\", \"agreed\"]"));
    for (const auto& name : figures_) {
      if (const auto wrong = validate_figure(name)) {
        draft_.add_error(given.where, given.key, "\"" + name + "\": " + wrong->cause, wrong->cure);
      }
    }
  }

  // A later limit for a figure replaces an earlier one.
  void expect(const Given& given) {
    Expectation read;
    if (const auto wrong = read_expectation(given, read)) return draft_.note(given, wrong);
    const auto known = std::ranges::find(expectations_, read.figure, &Expectation::figure);
    if (known == expectations_.end()) {
      expectations_.push_back(std::move(read));
    } else {
      *known = std::move(read);
    }
  }

  void read_knobs(const std::vector<Given>& knobs, const std::optional<std::string>& agent_file) {
    auto config = agent_file ? agent::load_config(agent_file, knobs) : agent::load_config_text("", "", knobs);
    for (auto& wrong : config.errors) draft_.errors.push_back(std::move(wrong));
    draft_.plan.config = std::move(config.config.node);
    draft_.plan.config.crypto = {};  // the trace shows the messages, which encryption would hide
    draft_.plan.config.contact.seeds.clear();
    // These describe one agent, not all.
    draft_.plan.config.zone.clear();
    draft_.plan.config.zones.gateway = true;
    draft_.plan.config.zones.advertise.reset();
  }

  void check(std::optional<double> memory_bytes) {
    const auto& plan = draft_.plan;
    parts_.check_zones();
    for (const Expectation& expectation : expectations_) {
      if (auto wrong = validate_against_plan(expectation, plan)) {
        draft_.add_error(expectation.where, "expect." + expectation.figure, std::move(wrong->cause),
                         std::move(wrong->cure));
      }
    }
    const double wanted = cluster_bytes(plan);
    const auto there = memory_bytes ? memory_bytes : available_memory();
    if (there && wanted > *there) {
      const auto place = draft_.places.find("cluster.nodes");
      draft_.add_error(
          place == draft_.places.end() ? "" : place->second, "cluster.nodes",
          std::to_string(sim::nodes_in_all(plan)) + " nodes need about " + gib_text(wanted) + " of memory",
          gib_text(*there) + " are free; choose fewer");
    }
    for (auto& wrong : sim::validate_plan(draft_.plan)) {
      auto place = draft_.places.find(wrong.key);
      if (place == draft_.places.end()) place = draft_.places.find(wrong.key.substr(0, wrong.key.rfind('.')));
      draft_.add_error(place == draft_.places.end() ? "" : place->second, std::move(wrong.key),
                       std::move(wrong.cause), std::move(wrong.cure));
    }
  }

  PlanDraft draft_;
  PlanParts parts_{draft_};
  std::vector<std::string> figures_;
  std::vector<Expectation> expectations_;
};

}  // namespace

LoadedPlan make_plan(const std::vector<Given>& values, const std::optional<std::string>& agent_file,
                     std::optional<double> memory_bytes) {
  return PlanMaker().make(values, agent_file, memory_bytes);
}

LoadedPlan load_plan(const PlanSource& source) {
  PlanValues values;
  if (source.file) values = read_plan_file(*source.file);
  LoadedPlan loaded;
  loaded.errors = std::move(values.errors);
  if (!loaded.errors.empty()) return loaded;
  const auto& words = source.values;
  SweepOptions unused;  // the table is for another command, but errors in a file are always reported
  auto errors = take_sweep_table(values.values, words, unused);
  values.values.insert(values.values.end(), words.begin(), words.end());
  loaded = make_plan(values.values, source.agent_file);
  std::ranges::move(errors, std::back_inserter(loaded.errors));
  return loaded;
}

std::string plan_key(const std::string& key) {
  if (key == "cluster.profile") return "profile";
  if (key == "cluster.family") return "family";
  const Key* known = find_key(key);
  return known == nullptr ? key : std::string(known->key);
}

}  // namespace hearsay::experiments
