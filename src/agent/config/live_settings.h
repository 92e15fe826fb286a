// The settings in force: their values, their sources, and their changes while the agent runs.
//
// There are two ways to change them. A reload reads the configuration again, and applies all changes that a running
// agent can make, or none if there is an error. It also names settings that need a restart. And `hearsay tags`
// changes this member's tags. Such a tag stays in force after reloads, and with a data directory after restarts,
// until the configuration itself changes that tag.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "agent/member/cluster.h"
#include "runtime/disk/data_dir.h"

namespace hearsay::agent {

// The tags that were changed at run time, on top of these configured ones. Where the configuration has changed the
// same tag since, it counts. None: no change is left.
std::optional<disk::SavedTags> keep_changed_tags(const disk::SavedTags& changed, const Tags& configured);

// A change of tags. `replace`: `set` replaces all tags. Otherwise `set` is merged, and `remove` is deleted.
struct TagChange {
  bool replace = false;
  Tags set;
  std::vector<std::string> remove;
};

// The result of a reload. If there are errors, nothing was changed.
struct Reloaded {
  std::vector<ConfigError> errors;
  std::vector<std::string> changed;        // keys with new values in force
  std::vector<std::string> needs_restart;  // keys whose new values need a restart
  std::vector<std::string> warnings;
};

// A setting with its present value.
struct SettingInForce {
  std::string key;
  std::string value;   // as TOML; empty if it is unset or secret
  std::string source;  // default, profile, file, environment, flag or run time
  std::string where;   // "agent.toml:12", "HEARSAY_BIND", "--bind"; empty for other sources
  bool reload = false;
};

// Belongs to the loop's thread.
class LiveSettings {
 public:
  // Reads the configuration again and calls `done`, now or later.
  using Load = std::function<void(std::function<void(Result<Loaded>)> done)>;
  // Null `load`: there is no file.
  LiveSettings(AgentConfig config, Load load) : config_(std::move(config)), load_(std::move(load)) {}

  // Restores what the previous run saved. Call before the node starts. Returns how many tags it has dropped
  // because they have a key.
  std::size_t restore(const std::optional<disk::SavedTags>& saved);
  // The node that gets the changes; must outlive all calls.
  void set_cluster(Cluster* cluster) { cluster_ = cluster; }
  // Called after every change.
  void set_on_changed(std::function<void()> on_changed) { on_changed_ = std::move(on_changed); }

  const AgentConfig& config() const { return config_; }
  // The configured tags, or those that were changed at run time.
  const Tags& tags() const { return config_.node.tags; }
  // The same with the tag of the zone.
  Tags published_tags() const;
  // What to save if the tags were changed at run time.
  const std::optional<disk::SavedTags>& changed_tags() const { return changed_tags_; }
  std::vector<SettingInForce> all() const;

  // Refuses a change while another one is in progress (wrong_state), and one that would publish a key
  // (invalid_argument).
  void change_tags(const TagChange& change, std::function<void(Result<void>)> done);
  using ReloadDone = std::function<void(const Result<Reloaded>&)>;
  // Reloads run one after the other. Calls during a reload all get the result of the next one.
  void reload(ReloadDone done);

 private:
  void apply_loaded(Result<Loaded> read, ReloadDone done);
  bool begin();
  void put_in_force(AgentConfig next, std::optional<disk::SavedTags> changed_tags,
                    std::function<void(Result<void>)> done);

  AgentConfig config_;  // with the present tags
  Load load_;
  bool reloading_ = false;
  std::vector<ReloadDone> asked_again_;  // waiting for the next reload
  std::optional<disk::SavedTags> changed_tags_;
  Cluster* cluster_ = nullptr;
  std::function<void()> on_changed_;
  bool changing_ = false;
};

}  // namespace hearsay::agent
