#include "experiments/plan/plan_words.h"

#include "agent/config/config.h"
#include "agent/config/settings.h"
#include "base/duration_text.h"
#include "experiments/plan/fault_words.h"

namespace hearsay::experiments {

std::string plan_words(const sim::ClusterPlan& plan) {
  std::string words = "--nodes " + std::to_string(plan.nodes) + " --for " + base::duration_text(plan.duration) +
                      " --seed " + std::to_string(plan.seed) + " --latency " +
                      base::duration_text(plan.network.latency);
  if (plan.network.jitter > Duration{}) words += " --jitter " + base::duration_text(plan.network.jitter);
  if (plan.network.loss > 0) words += " --loss " + number_text(plan.network.loss);
  const sim::Network::Options calm;
  const auto& network = plan.network;
  const auto set = [&](const char* key, const std::string& value, bool differs) {
    if (differs) words += std::string(" --set network.") + key + "=" + value;
  };
  set("sigma", number_text(network.sigma), network.sigma != calm.sigma);
  set("duplicate", number_text(network.duplicate), network.duplicate != calm.duplicate);
  set("reorder", number_text(network.reorder), network.reorder != calm.reorder);
  set("reorder_by", base::duration_text(network.reorder_by), network.reorder_by != calm.reorder_by);
  set("corrupt", number_text(network.corrupt), network.corrupt != calm.corrupt);
  set("bandwidth", std::to_string(network.bandwidth), network.bandwidth != calm.bandwidth);
  set("queue_bytes", std::to_string(network.queue_bytes), network.queue_bytes != calm.queue_bytes);
  set("mtu_bytes", std::to_string(network.mtu_bytes), network.mtu_bytes != calm.mtu_bytes);
  set("refuse", number_text(network.refuse), network.refuse != calm.refuse);
  set("reset", number_text(network.reset), network.reset != calm.reset);
  set("stall", number_text(network.stall), network.stall != calm.stall);
  const sim::ClusterPlan usual_plan;
  if (plan.joined) words += " --joined";
  if (plan.zoned) words += " --zoned";
  if (plan.data_dirs) words += " --data-dirs";
  if (plan.identities) words += " --identities";
  if (plan.thief) words += " --thief";
  if (plan.limited_roles) words += " --limited-roles";
  if (plan.voters > 0) words += " --voters " + std::to_string(plan.voters);
  if (plan.ephemeral > 0) words += " --ephemeral " + std::to_string(plan.ephemeral);
  if (plan.services > 0) words += " --services " + std::to_string(plan.services);
  if (plan.without_sync > 0) words += " --set cluster.without_sync=" + std::to_string(plan.without_sync);
  if (plan.tagged_versions) words += " --set cluster.tagged_versions=true";
  if (plan.grouped_versions) words += " --set cluster.grouped_versions=true";
  if (plan.vacant_groups) words += " --set cluster.vacant_groups=true";
  if (plan.slow_services) words += " --set cluster.slow_services=true";
  if (plan.slow_commands) words += " --set cluster.slow_commands=true";
  if (plan.agents_end_alone) words += " --set cluster.agents_end_alone=true";
  if (plan.boot_scripts) words += " --set cluster.boot_scripts=true";
  if (plan.one_deployer) words += " --set cluster.one_deployer=true";
  if (plan.rollout_soak != usual_plan.rollout_soak)
    words += " --set cluster.rollout_soak=" + base::duration_text(plan.rollout_soak);
  if (plan.rollout_max != usual_plan.rollout_max)
    words += " --set cluster.rollout_max=" + base::duration_text(plan.rollout_max);
  if (plan.disk_delay != usual_plan.disk_delay)
    words += " --set cluster.disk_delay=" + base::duration_text(plan.disk_delay);
  for (const sim::Zone& zone : plan.zones)
    words += " --zone " + zone.name + ":" + std::to_string(zone.last - zone.first + 1);
  if (plan.settle_max != usual_plan.settle_max)
    words += " --set cluster.settle_max=" + base::duration_text(plan.settle_max);
  if (plan.patience != usual_plan.patience)
    words += " --set cluster.patience=" + base::duration_text(plan.patience);
  if (plan.taped) words += " --set cluster.tape=" + std::to_string(*plan.taped);
  agent::AgentConfig tried = agent::default_config();
  tried.node = plan.config;
  tried.node.name.clear();
  for (const auto& setting : agent::shown_settings(tried)) {
    if (setting.value != agent::find_setting(setting.key)->value)
      words += " --set " + std::string(setting.key) + "=" + setting.value;
  }
  for (const auto& fault : plan.faults) {
    const bool loss = fault.what == sim::Fault::What::loss;  // "--loss" is the loss of the whole run
    words += std::string(" --") + (loss ? "lossy" : name_of(fault.what)) + " " + fault_text(fault);
  }
  return words;
}

}  // namespace hearsay::experiments
