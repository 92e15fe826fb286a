#include "agent/config/live_settings.h"

#include <algorithm>
#include <set>

#include "agent/config/published.h"
#include "agent/config/secrets.h"
#include "agent/config/servers.h"
#include "agent/config/settings.h"
#include "api/text.h"
#include "base/types/zone_tags.h"
#include "hearsay/keys.h"

namespace hearsay::agent {
namespace {

constexpr const char* kSources[] = {"file", "environment", "flag"};

std::optional<std::string> value_of(const Tags& tags, const std::string& key) {
  const auto found = tags.find(key);
  return found == tags.end() ? std::nullopt : std::optional(found->second);
}

// A file that had settings and is empty now is probably being written. Applying it would reset them all.
void refuse_emptied_file(const AgentConfig& running, Loaded& loaded) {
  const auto had_settings = [&](const EmptyFile& file) {
    return std::ranges::any_of(running.places,
                               [&](const auto& place) { return place.second.starts_with(file.error.where); });
  };
  if (const auto lost = std::ranges::find_if(loaded.empty_files, had_settings); lost != loaded.empty_files.end())
    loaded.errors = {lost->error};
}

// A certificate that works is not replaced by one that clients refuse.
void refuse_worse_certificate(const AgentConfig& running, Loaded& loaded) {
  if (running.certificate && !flaw_of_certificate(running, api::wall_now())) {
    if (auto flaw = flaw_of_certificate(loaded.config, api::wall_now())) loaded.errors.push_back(*std::move(flaw));
  }
}

// A setting that needs a restart keeps its value and its source, so that the agent shows what is in force.
void take_reloadable_settings(AgentConfig& loaded, AgentConfig& next, Reloaded& result) {
  const settings::Settings rows = agent_settings(next);
  const settings::Settings wanted = agent_settings(loaded);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const std::string key(rows[i].key);
    if (rows[i].show() != wanted[i].show() || rows[i].secret() != wanted[i].secret())
      (rows[i].reloads ? result.changed : result.needs_restart).push_back(key);
    if (!rows[i].reloads) continue;
    next.places.erase(key);
    if (const auto place = loaded.places.find(key); place != loaded.places.end()) next.places[key] = place->second;
  }
  copy_reloadable(wanted, rows);
}

// A setting that names a file stays the same when the file changes, so the contents are compared as well.
void take_contents_of_files(const AgentConfig& running, const AgentConfig& loaded, AgentConfig& next,
                            Reloaded& result) {
  if (running.access != loaded.access) result.changed.emplace_back("the tokens");
  if (running.roles != loaded.roles && std::ranges::count(result.changed, "access_role") == 0)
    result.changed.emplace_back("the tokens or users of a role");
  if (running.services_of_files != loaded.services_of_files || running.checks_of_files != loaded.checks_of_files)
    result.changed.emplace_back("the files of services");
  next.services_of_files = loaded.services_of_files;
  next.checks_of_files = loaded.checks_of_files;
  next.access = loaded.access;
  // Ports with TLS stay open until a restart, so they keep their certificate if the configuration has none.
  if (running.certificate && loaded.certificate) {
    if (running.certificate != loaded.certificate) result.changed.emplace_back("the certificate");
    next.certificate = loaded.certificate;
  }
}

// None if keyring_file names another file now, because that setting needs a restart.
std::vector<Bytes> keys_to_reload(const AgentConfig& running, const AgentConfig& loaded) {
  const bool is_same_file = !running.keyring_file.empty() && running.keyring_file == loaded.keyring_file;
  return is_same_file ? loaded.node.crypto.keys : std::vector<Bytes>();
}

// The other settings are in force by now, so a refused keyring is only a warning.
void apply_keyring(Cluster& cluster, std::vector<Bytes> keys, Reloaded result,
                   const LiveSettings::ReloadDone& done) {
  if (keys.empty()) return done(result);
  cluster.ask(TakeKeys{std::move(keys)},
              [result = std::move(result), done](const Result<TakeKeys::Answer>& keyring) mutable {
                if (!keyring)
                  result.warnings.push_back("the keyring file is not applied: " + describe(keyring.error()));
                if (keyring && keyring->changed) result.changed.emplace_back("the keys in keyring_file");
                done(result);
              });
}

}  // namespace

std::optional<disk::SavedTags> keep_changed_tags(const disk::SavedTags& changed, const Tags& configured) {
  disk::SavedTags kept{configured, configured};
  std::set<std::string> keys;
  for (const Tags* tags : {&changed.tags, &changed.configured}) {
    for (const auto& [key, value] : *tags) keys.insert(key);
  }
  for (const std::string& key : keys) {
    const auto before = value_of(changed.configured, key);
    const auto now = value_of(changed.tags, key);
    if (now == before || value_of(configured, key) != before) continue;
    kept.tags.erase(key);
    if (now) kept.tags[key] = *now;
  }
  return kept.tags == configured ? std::nullopt : std::optional(kept);
}

std::size_t LiveSettings::restore(const std::optional<disk::SavedTags>& saved) {
  if (!saved) return 0;
  disk::SavedTags last = *saved;
  // The setting zone counts for more than a tag of the last run.
  if (!config_.node.zone.empty()) {
    last.tags.erase(kZoneTag);
    last.configured.erase(kZoneTag);
  }
  changed_tags_ = keep_changed_tags(last, config_.node.tags);
  if (!changed_tags_) return 0;
  const std::size_t dropped = std::erase_if(changed_tags_->tags, [this](const auto& tag) {
    return validate_published(tag.first, tag.second, config_).has_value();
  });
  config_.node.tags = changed_tags_->tags;
  return dropped;
}

Tags LiveSettings::published_tags() const {
  Tags tags = config_.node.tags;
  if (!config_.node.zone.empty()) tags[kZoneTag] = config_.node.zone;
  return tags;
}

std::vector<SettingInForce> LiveSettings::all() const {
  AgentConfig shown = without_secrets(config_);
  std::vector<SettingInForce> out;
  for (const settings::Setting& setting : agent_settings(shown)) {
    SettingInForce in_force{std::string(setting.key), setting.show(), "default", {}, setting.reloads};
    if (!setting.secret().empty()) in_force.value = "# set, and not shown";
    const auto place = config_.places.find(in_force.key);
    if (setting.key == "tags" && changed_tags_) {
      in_force.source = "run time";
    } else if (place != config_.places.end()) {
      in_force.source = kSources[static_cast<std::size_t>(origin_of(place->second))];
      in_force.where = place->second;
    } else if (find_setting(in_force.key)->value != find_key(all_settings(config_.profile), in_force.key)->value) {
      in_force.source = "profile";
    }
    out.push_back(std::move(in_force));
  }
  return out;
}

bool LiveSettings::begin() {
  if (changing_ || cluster_ == nullptr) return false;
  return changing_ = true;
}

void LiveSettings::put_in_force(AgentConfig next, std::optional<disk::SavedTags> changed_tags,
                                std::function<void(Result<void>)> done) {
  Config node = next.node;
  node.contact.seeds = seeds_of(next);
  cluster_->reconfigure(std::move(node), [this, next = std::move(next), changed_tags = std::move(changed_tags),
                                          done = std::move(done)](const Result<std::uint32_t>& taken) mutable {
    changing_ = false;
    if (!taken) return done(Failure(taken.error()));
    config_ = std::move(next);
    changed_tags_ = std::move(changed_tags);
    if (on_changed_) on_changed_();
    done({});
  });
}

void LiveSettings::change_tags(const TagChange& change, std::function<void(Result<void>)> done) {
  for (const auto& [name, value] : change.set) {
    if (auto error = validate_published(name, value, config_)) return done(Failure(*std::move(error)));
  }
  // Only the node knows the keys that were installed since the start.
  if (auto error = cluster_ == nullptr ? std::nullopt : validate_published(change.set, *cluster_))
    return done(Failure(*std::move(error)));
  AgentConfig next = config_;
  next.node.tags = with_changes(change.replace ? Tags() : next.node.tags, change.set, change.remove);
  if (const auto error = tags_complaint(next.node.tags); !error.empty()) {
    return done(fail(Errc::too_large, error,
                     "use at most " + std::to_string(kMetaBytesMax) + " bytes; nothing was changed"));
  }
  if (!begin()) return done(fail(Errc::wrong_state, "another change of the settings is under way", "try again"));
  disk::SavedTags changed{next.node.tags, changed_tags_ ? changed_tags_->configured : config_.node.tags};
  put_in_force(std::move(next), std::move(changed), std::move(done));
}

void LiveSettings::reload(ReloadDone done) {
  if (!load_) {
    return done(fail(Errc::wrong_state,
                     "this agent was started without a configuration file: nothing to read again",
                     "start it with --config FILE"));
  }
  if (reloading_) {
    asked_again_.push_back(std::move(done));
    return;
  }
  reloading_ = true;
  load_([this, done = std::move(done)](Result<Loaded> loaded) {
    apply_loaded(std::move(loaded), [this, done](const Result<Reloaded>& result) {
      reloading_ = false;
      done(result);
      if (asked_again_.empty()) return;
      reload([waiting = std::exchange(asked_again_, {})](const Result<Reloaded>& again) {
        for (const auto& setting : waiting) setting(again);
      });
    });
  });
}

void LiveSettings::apply_loaded(Result<Loaded> read, ReloadDone done) {
  if (!read) return done(Failure(read.error()));
  Loaded loaded = *std::move(read);
  refuse_emptied_file(config_, loaded);
  refuse_worse_certificate(config_, loaded);
  Reloaded result;
  result.warnings = std::move(loaded.warnings);
  if (!loaded.errors.empty()) {
    result.errors = std::move(loaded.errors);
    return done(std::move(result));
  }
  if (!begin()) return done(fail(Errc::wrong_state, "another change of the settings is under way", "try again"));
  std::optional<disk::SavedTags> changed_tags;
  if (changed_tags_) changed_tags = keep_changed_tags(*changed_tags_, loaded.config.node.tags);
  if (changed_tags) loaded.config.node.tags = changed_tags->tags;
  AgentConfig next = config_;
  take_reloadable_settings(loaded.config, next, result);
  take_contents_of_files(config_, loaded.config, next, result);
  // The keyring comes last, so that a reload that the node refuses changes nothing.
  put_in_force(std::move(next), std::move(changed_tags),
               [this, keys = keys_to_reload(config_, loaded.config), result = std::move(result),
                done = std::move(done)](const Result<void>& taken) mutable {
                 if (!taken) return done(Failure(taken.error()));
                 apply_keyring(*cluster_, std::move(keys), std::move(result), done);
               });
}

}  // namespace hearsay::agent
