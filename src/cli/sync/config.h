// The file that configures one sync, for `hearsay sync`.
#pragma once

#include <string>
#include <vector>

#include "cli/sync/dir_sync.h"
#include "settings/setting.h"

namespace hearsay::cli {

enum class SyncSource : std::uint8_t { keys, files };
inline const char* name_of(SyncSource source) { return source == SyncSource::keys ? "keys" : "files"; }

struct SyncConfig {
  settings::Settings rows();
  // As the flags of `kv sync` or `file sync` would have set them.
  SyncOptions options() const;

  SyncOptions plain;  // those that are texts there, too
  SyncSource source = SyncSource::keys;
  std::vector<std::string> stages;
  Duration command_timeout = std::chrono::minutes(1);
  Duration soak = std::chrono::seconds(30);
  Duration render_pause = std::chrono::seconds(1);
  Duration spread{};
};

// `client` has the defaults for reaching the agent. Errors: invalid_config, with a line for each mistake.
Result<SyncConfig> read_sync_config(const std::string& name, std::string_view toml, const ClientOptions& client);

}  // namespace hearsay::cli
