// What a sync with --templates knows beyond its directory: the cluster's data, and when to render again.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "cli/sync/linked_dir.h"
#include "cli/template/live_data.h"
#include "cli/template/version.h"

namespace hearsay::cli {

struct SyncTemplates {
  SyncTemplates(const ApiClient& its_client, LiveTemplateData::Use use, Duration its_pause)
      : client(its_client), data(its_client, use), pause(its_pause) {}

  const ApiClient client;
  LiveTemplateData data;
  const Duration pause;  // between two runs of the commands
  std::chrono::steady_clock::time_point not_before{};
  bool is_outdated = true;  // the data may have changed since the present version was rendered

  // The agent has restarted, or has had no keys. It is trusted again when it has had keys for a while.
  bool doubts_agent = false;
  std::optional<std::chrono::steady_clock::time_point> has_keys_since;

  // The version that the directory should have.
  Files sources;
  Files rendered;  // empty: that has failed

  // The version that it has, which is another one while the former is refused.
  std::string present_name;
  Files present;
  Files refused;  // the last output for it that could not be written
  bool owes_then = false;
  std::optional<std::chrono::steady_clock::time_point> retry_at;

  // What was reported last.
  std::string failure;
  std::set<std::string> warnings;
};

}  // namespace hearsay::cli
