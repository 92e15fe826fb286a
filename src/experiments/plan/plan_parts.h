// The parts of a plan that can occur several times: [[fault]], [[zone]], [[link]], and the same as text.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "experiments/plan/plan_read.h"
#include "sim/cluster/plan.h"

namespace hearsay::experiments {

struct PlanDraft {
  sim::ClusterPlan plan;
  std::vector<agent::ConfigError> errors;     // all that is wrong so far
  std::map<std::string, std::string> places;  // where each key was given, for errors of the whole plan

  void add_error(std::string where, std::string key, std::string cause, std::string cure) {
    errors.push_back({std::move(where), std::move(key), std::move(cause), std::move(cure)});
  }
  void note(const agent::Given& given, const MaybeError& error) {
    if (error) add_error(given.where, given.key, error->cause, error->cure);
  }
};

class PlanParts {
 public:
  // REQUIRES: the draft outlives it.
  explicit PlanParts(PlanDraft& draft) : draft_(draft) {}

  // Returns false if the value belongs to no such part. All values of one part must follow each other.
  bool read(const agent::Given& given);
  // Call it after the last value.
  void end_part();
  // Checks that the zones fit into the cluster, whose size is known now.
  void check_zones();

 private:
  void read_words(const agent::Given& given);
  void read_part(const agent::Given& given);
  void end_zone(const std::vector<agent::Given>& parts);
  void end_link(const std::vector<agent::Given>& parts);
  void end_fault(const std::vector<agent::Given>& parts);
  void add_link(const sim::Network::Special& special, bool one_way, const std::string& where);
  void read_zone_words(const agent::Given& given);
  void read_link_words(const agent::Given& given);

  PlanDraft& draft_;
  std::string head_;  // the part that is being collected: "fault[2]"
  std::vector<agent::Given> parts_;
  std::vector<sim::Zone>& zones_ = draft_.plan.zones;
  std::string zones_where_;
};

}  // namespace hearsay::experiments
