// Six members with the version "old", and a plan for "new". The stages are a, bc and def.
#pragma once

#include <gtest/gtest.h>

#include "services/rollout/judge.h"
#include "services/rollout/member_rows.h"

namespace hearsay::services::rollout::test {

using namespace std::chrono_literals;

class RolloutFleet : public testing::Test {
 protected:
  RolloutFleet() {
    facts.present.plan = Plan{"new", "1,50%", {"a", "b", "c", "d", "e", "f"}};
    for (const std::string& name : facts.present.plan->order) {
      const Report report{.prefix = "web/",
                          .stages = "1,50%",
                          .has = "old",
                          .trial = facts.present.trial(),
                          .format = kReportFormat,
                          .fallback = "old"};
      facts.members[name] = {.presence = Presence::up, .report = report, .is_reporting = true};
    }
  }
  void set(const std::string& names, Phase phase, Duration age = {}) {
    for (const char name : names) {
      facts.members.at({name}).report.phase = phase;
      facts.members.at({name}).phase_age = age;
    }
  }
  void set(const std::string& names, Presence presence, Duration ago = 1s) {
    for (const char name : names) {
      facts.members.at({name}).presence = presence;
      facts.members.at({name}).absent_for = ago;
    }
  }
  void confirm(const std::string& names) {
    for (const char name : names) facts.members.at({name}).report.confirms = {verdict().stage_id};
  }
  // The present version has passed all stages, on these members.
  void finish(const std::string& names) {
    facts.good = facts.present;
    facts.present = {facts.good.version, "3"};
    for (const char name : names) facts.members.at({name}).report.fallback = facts.good.version;
  }
  Verdict verdict() const { return judge(facts).shown(facts); }
  std::string allowed() const {
    std::string names;
    for (const std::string& name : verdict().may_begin) names += name;
    return names;
  }

  Facts facts{
      .prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}, .version_age = 1min, .records_age = 1min};
};

}  // namespace hearsay::services::rollout::test
