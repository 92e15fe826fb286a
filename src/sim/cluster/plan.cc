#include "sim/cluster/plan.h"

#include <algorithm>
#include <array>
#include <optional>

#include "hearsay/voting.h"

namespace hearsay::sim {

namespace {

constexpr const char* kSeeTheModel = "docs/simulation.md explains the model";

std::optional<ConfigFault> validate_path(const Path& path) {
  const auto error = [](const char* key, const char* cause) { return ConfigFault{key, cause, kSeeTheModel}; };
  if (path.latency < Duration{} || path.latency > std::chrono::hours(1))
    return error("network", "the latency is not in 0s .. 1h");
  if (path.jitter < Duration{} || path.jitter > std::chrono::hours(1))
    return error("network", "the jitter is not in 0s .. 1h");
  if (!(path.sigma >= 0 && path.sigma <= 3)) return error("network", "sigma is not in 0 .. 3");
  if (!(path.loss >= 0 && path.loss <= 1)) return error("network.loss", "the loss is not in 0 .. 1");
  return std::nullopt;
}

void add_size_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  if (plan.nodes < 2 || plan.nodes > kClusterNodesMax) {
    errors.push_back({"cluster.nodes", std::to_string(plan.nodes) + " nodes are no cluster that can be simulated",
                      "choose 2 to " + std::to_string(kClusterNodesMax)});
  }
  if (plan.nodes >= 2 && plan.nodes <= kClusterNodesMax && nodes_in_all(plan) > kClusterNodesMax) {
    errors.push_back({"cluster.nodes",
                      "with those that join later these are " + std::to_string(nodes_in_all(plan)) + " nodes",
                      "let fewer join"});
  }
  if (plan.duration <= Duration{}) errors.push_back({"cluster.for", "it is no time", "choose for example 60s"});
  if (plan.settle_max <= Duration{})
    errors.push_back({"cluster.settle_max", "it is no time", "choose for example 2m"});
  if (plan.patience < Duration{})
    errors.push_back({"cluster.patience", "it is negative", "choose for example 30s"});
}

void add_feature_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  if (plan.thief && !plan.identities)
    errors.push_back({"cluster.thief", "there is no identity to steal", "switch identities on"});
  if (plan.without_sync > plan.nodes / 2)
    errors.push_back({"cluster.without_sync", "only every second node can be without a sync",
                      "use at most " + std::to_string(plan.nodes / 2)});
  if (plan.rollout_soak < std::chrono::seconds(2) || plan.rollout_soak > std::chrono::hours(1))
    errors.push_back({"cluster.rollout_soak", "it is not in 2s .. 1h", "choose for example 10s"});
  if (plan.rollout_max < Duration{})
    errors.push_back({"cluster.rollout_max", "it is negative", "choose for example 2m"});
  if (plan.limited_roles && !plan.identities)
    errors.push_back({"cluster.limited_roles", "only identities have roles", "switch identities on"});
  if (plan.one_deployer && !plan.limited_roles)
    errors.push_back({"cluster.one_deployer", "all nodes may write every key", "switch limited_roles on"});
  if (plan.identities && !can_have_identities(plan))
    errors.push_back({"cluster.identities", "identities need the swim family, and nodes that all join at the start",
                      "leave out joined, join storms and changes of keys"});
  if (plan.voters == 2 || plan.voters > std::min(kVotersMax, plan.nodes)) {
    errors.push_back(
        {"cluster.voters",
         std::to_string(plan.voters) + " voters are not possible among " + std::to_string(plan.nodes) + " nodes",
         "choose 1, or 3 to " + std::to_string(kVotersMax) + ", and no more than there are nodes"});
  }
  if (plan.ephemeral > 0 && plan.ephemeral >= plan.nodes)
    errors.push_back({"cluster.ephemeral", "the first node cannot be ephemeral, because the others join it",
                      "choose fewer than there are nodes"});
  if (plan.services > plan.nodes) {
    errors.push_back({"cluster.services",
                      "each node offers one instance, and there are only " + std::to_string(plan.nodes),
                      "choose fewer, or more nodes"});
  }
  if (plan.disk_delay != ClusterPlan().disk_delay && !has_data_dirs(plan)) {
    errors.push_back(
        {"cluster.disk_delay", "the nodes have no data directories", "add --data-dirs, or leave it out"});
  } else if (plan.disk_delay < Duration{} || plan.disk_delay > std::chrono::seconds(10)) {
    errors.push_back({"cluster.disk_delay", "it is not in 0s .. 10s", "choose for example 5ms"});
  }
}

void add_measure_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  const auto whole = [](Duration time) { return time % std::chrono::seconds(1) == Duration{}; };
  const Duration until = plan.count_until.value_or(plan.duration);
  if (plan.count_from < Duration{} || !whole(plan.count_from) || plan.count_from >= plan.duration) {
    errors.push_back({"measure.from", "it is no whole second before the end", "choose for example 10s"});
  } else if (until > plan.duration || (plan.count_until && !whole(until))) {
    errors.push_back(
        {"measure.until", "it is no whole second up to the end", "leave it out to measure to the end"});
  } else if (until <= plan.count_from && plan.duration > Duration{}) {
    errors.push_back({"measure.until", "it is not after measure.from", "leave it out to measure to the end"});
  }
}

// The comparisons of shares are negated, so that they also reject NaN.
void add_network_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  const auto& network = plan.network;
  if (auto error = validate_path(network)) errors.push_back(*std::move(error));
  const std::pair<const char*, double> shares[] = {
      {"network.duplicate", network.duplicate}, {"network.reorder", network.reorder},
      {"network.corrupt", network.corrupt},     {"network.refuse", network.refuse},
      {"network.reset", network.reset},         {"network.stall", network.stall}};
  for (const auto& [key, share] : shares) {
    if (!(share >= 0 && share <= 1)) errors.push_back({key, "it is not in 0 .. 1", "0.1 means 10 %"});
  }
  if (network.refuse + network.reset + network.stall > 1) {
    errors.push_back(
        {"network.refuse", "with reset and stall these are over all streams", "their sum is 1 at most"});
  }
  if (network.reorder_by < Duration{})
    errors.push_back({"network.reorder_by", "it is negative", "choose for example 50ms"});
  if (network.bandwidth > 0 && network.queue_bytes < network.mtu_bytes && network.queue_bytes < 65507) {
    errors.push_back({"network.queue_bytes", "the queue is shorter than a packet may be", "choose at least 65507"});
  }
  if (network.mtu_bytes < 128) errors.push_back({"network.mtu_bytes", "no packet fits", "choose at least 128"});
}

void add_link_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  if (plan.network.special.size() > Network::kSpecialMax) {
    errors.push_back({"link", "these are too many", "at most " + std::to_string(Network::kSpecialMax)});
  }
  for (std::size_t i = 0; i < plan.network.special.size(); ++i) {
    const auto& special = plan.network.special[i];
    std::string wrong = validate_path(special.path).value_or(ConfigFault{}).cause;
    const bool turned = special.from_first > special.from_last || special.to_first > special.to_last;
    if (turned) wrong = "the last node stands before the first";
    if (const Place last = std::max(special.from_last, special.to_last); last >= nodes_in_all(plan)) {
      wrong = "there is no node " + std::to_string(last) + "; the last one is " +
              std::to_string(nodes_in_all(plan) - 1);
    }
    if (!wrong.empty()) errors.push_back({"link[" + std::to_string(i) + "]", wrong, kSeeTheModel});
  }
}

// So that an autoscaler can end the machines that it has started. Visitors would take their numbers.
std::size_t nodes_within_reach(const ClusterPlan& plan, const Fault& fault) {
  using What = Fault::What;
  std::size_t nodes = plan.nodes;
  const bool may_hit_newcomer = fault.what == What::stop || fault.what == What::restart ||
                                fault.what == What::leave || fault.what == What::rollout;
  if (!may_hit_newcomer || has_fault(plan, What::churn)) return nodes;
  for (const Fault& earlier : plan.faults) {
    if (earlier.what == What::join_storm && earlier.at < fault.at) nodes += earlier.count;
  }
  return nodes;
}

void add_fault_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    const Fault& fault = plan.faults[i];
    const std::string key_of = "fault[" + std::to_string(i) + "].";
    for (auto& [key, cause, cure] : validate_fault(fault, nodes_within_reach(plan, fault), plan.duration)) {
      errors.push_back({key_of + key, std::move(cause), std::move(cure)});
    }
    if (fault.what == Fault::What::health && fault.place >= plan.services && fault.place < plan.nodes) {
      errors.push_back({key_of + "node", "health: node " + std::to_string(fault.place) + " offers no service",
                        "with --services N the first N nodes offer one"});
    }
    const FaultKind& kind = kind_of(fault.what);
    if (kind.subject == FaultKind::Subject::group && fault.other == 0 && fault.place + 1 == nodes_in_all(plan)) {
      errors.push_back({key_of + "nodes", std::string(kind.name) + ": these are all nodes, so nothing is cut",
                        "leave some out"});
    }
  }
}

// Nodes get their names and addresses only when they start, so the settings are checked with made-up ones.
void add_node_config_errors(const ClusterPlan& plan, std::vector<ConfigFault>& errors) {
  Config config = plan.config;
  config.name = "n0";
  config.advertise = Address::from_ip(std::array<std::uint8_t, 4>{10, 0, 0, 1}, 7946);
  for (auto& error : validate(config)) errors.push_back(std::move(error));
  if (plan.zoned && (plan.zones.empty() || plan.zones.size() > kZonesMax)) {
    errors.push_back({"cluster.zoned", "the plan has " + std::to_string(plan.zones.size()) + " zones",
                      "give 1 to " + std::to_string(kZonesMax) + " with [[zone]] or --zone"});
  }
  for (const Zone& zone : plan.zones) {
    // An error in the other settings would be repeated for each zone.
    if (!plan.zoned || !errors.empty()) break;
    config.zone = zone.name;
    for (const auto& error : validate(config))
      errors.push_back({error.key, "\"" + zone.name + "\": " + error.cause, error.cure});
  }
}

}  // namespace

std::string zone_of(const ClusterPlan& plan, Place place) {
  for (const Zone& zone : plan.zones) {
    if (plan.zoned && place >= zone.first && place <= zone.last) return zone.name;
  }
  return {};
}

bool can_have_identities(const ClusterPlan& plan) {
  const auto adds_only_visitors = [](const Fault& fault) {
    return fault.what == Fault::What::churn || kind_of(fault.what).subject != FaultKind::Subject::count;
  };
  return plan.config.family == Family::swim && !plan.joined && !has_fault(plan, Fault::What::keys) &&
         std::ranges::all_of(plan.faults, adds_only_visitors);
}

bool has_fault(const ClusterPlan& plan, Fault::What what) {
  return std::ranges::contains(plan.faults, what, &Fault::what);
}

bool has_data_dirs(const ClusterPlan& plan) {
  return plan.data_dirs || plan.identities || plan.voters > 0 || plan.services > 0 || plan.ephemeral > 0 ||
         std::ranges::any_of(plan.faults, needs_data_dirs, &Fault::what);
}

bool writes_kv(const ClusterPlan& plan) { return has_fault(plan, Fault::What::kv); }

std::size_t nodes_in_all(const ClusterPlan& plan) {
  std::size_t nodes = plan.nodes;
  for (const Fault& fault : plan.faults)
    nodes += kind_of(fault.what).subject == FaultKind::Subject::count ? fault.count : 0;
  return nodes;
}

std::vector<ConfigFault> validate_plan(const ClusterPlan& plan) {
  std::vector<ConfigFault> errors;
  add_size_errors(plan, errors);
  add_feature_errors(plan, errors);
  add_measure_errors(plan, errors);
  add_network_errors(plan, errors);
  add_link_errors(plan, errors);
  if (plan.taped && *plan.taped >= plan.nodes)
    errors.push_back({"cluster.tape", "there is no such node", "choose another"});
  add_fault_errors(plan, errors);
  add_node_config_errors(plan, errors);
  return errors;
}

}  // namespace hearsay::sim
