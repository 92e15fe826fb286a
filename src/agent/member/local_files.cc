#include "agent/member/local_files.h"

#include <algorithm>

namespace hearsay::agent {

LocalFiles::LocalFiles(boost::asio::io_context& loop, Host& host, const AgentConfig& config, Log& log,
                       std::function<void(ServiceReport)> tell)
    : loop_(loop), signers_(config.node.kv.signers) {
  if (!config.files_enabled) {
    why_not_ = {Errc::wrong_state, "this agent holds no files: files.enabled is false", "ask another agent"};
    return;
  }
  if (config.files_dir.empty() && config.data_dir.empty()) {
    why_not_ = {Errc::wrong_state, "this agent has no directory for files",
                "start it with --data-dir DIR, or set files.dir"};
    return;
  }
  const auto arrived = [&loop, tell = std::move(tell)](const FileArrived& file) {
    boost::asio::post(loop, [tell, file] { tell(file); });
  };
  const std::string dir = config.files_dir.empty() ? config.data_dir + "/files" : config.files_dir;
  auto started = transfer::Engine::start(host, {dir, config.file_limits, arrived});
  if (started) {
    engine_ = *std::move(started);
    return;
  }
  why_not_ = {Errc::wrong_state, "this agent holds no files: " + started.error().cause,
              started.error().cure + "; then restart it"};
  log.error(describe(why_not_));
}

LocalFiles::~LocalFiles() {
  if (engine_) engine_->stop();
}

void LocalFiles::configure(const AgentConfig& config) {
  signers_ = config.node.kv.signers;
  if (engine_) engine_->set_limits(config.file_limits);
}

bool LocalFiles::needs_signature(const std::string& key) const {
  return std::ranges::any_of(signers_, [&](const KvSigners& signers) { return key.starts_with(signers.prefix); });
}

}  // namespace hearsay::agent
