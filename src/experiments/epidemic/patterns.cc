#include "experiments/epidemic/patterns.h"

#include <string>

#include "experiments/epidemic/traffic.h"

namespace hearsay::epidemic {

std::string_view name_of(Pattern pattern) {
  switch (pattern) {
    case Pattern::direct:
      return "direct";
    case Pattern::hub:
      return "hub";
    case Pattern::tree:
      return "tree";
    case Pattern::tree_repair:
      return "tree-repair";
    case Pattern::push:
      return "push";
    case Pattern::pull:
      return "pull";
    case Pattern::push_pull:
      return "push-pull";
  }
  return {};
}

std::string_view name_of(Job job) { return job == Job::update ? "update" : "heartbeats"; }

std::string_view name_of(Fault fault) {
  switch (fault) {
    case Fault::none:
      return "none";
    case Fault::loss:
      return "loss";
    case Fault::key:
      return "key_node_dead";
    case Fault::one:
      return "one_dead";
    case Fault::one_in_100:
      return "1_percent_dead";
    case Fault::one_in_20:
      return "5_percent_dead";
    case Fault::one_in_10:
      return "10_percent_dead";
  }
  return {};
}

bool has_key(Pattern pattern) {
  return pattern == Pattern::hub || pattern == Pattern::tree || pattern == Pattern::tree_repair;
}

bool does(Pattern pattern, Job job) { return job == Job::update || pattern != Pattern::tree_repair; }

std::vector<Error> validate(const Comparison& comparison) {
  Settings settings;  // for the settings that an epidemic has, too
  settings.nodes = comparison.nodes;
  settings.fanout = comparison.fanout;
  settings.loss = comparison.loss;
  settings.mode = Mode::push;
  settings.stop = Stop::budget;
  settings.copies = comparison.copies;
  auto errors = validate(settings);
  const auto outside = [&](const char* what, std::uint32_t value, std::uint32_t low, std::uint32_t high) {
    if (value >= low && value <= high) return;
    errors.push_back({Errc::invalid_argument, std::string(what) + " is " + std::to_string(value),
                      "give " + std::to_string(low) + " to " + std::to_string(high)});
  };
  outside("--degree", comparison.degree, 1, kFanoutMax);
  outside("--bytes", comparison.bytes, 1, 65'000);
  if (comparison.nodes > kComparedNodesMax && comparison.nodes <= kNodesMax) {
    outside("--nodes", comparison.nodes, 3, kComparedNodesMax);
  } else if (comparison.nodes == 2) {
    outside("--nodes", comparison.nodes, 3, kComparedNodesMax);  // with one dead node, two must be left
  }
  return errors;
}

PatternTrial run_pattern(const Comparison& comparison, Job job, Pattern pattern, Fault fault,
                         std::uint64_t number) {
  std::string stream(name_of(job));
  for (const auto name : {name_of(pattern), name_of(fault)}) stream += " " + std::string(name);
  Draw draw(base::Rng(comparison.seed).fork(stream + " " + std::to_string(number)));
  Traffic traffic(comparison, pattern, fault, draw);
  return job == Job::update ? run_update(comparison, pattern, traffic, draw)
                            : run_heartbeats(comparison, pattern, traffic, draw);
}

}  // namespace hearsay::epidemic
