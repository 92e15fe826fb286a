// Saves what a node asks its host to save: the keyring, the key-value store and the identity.
//
// A slow disk must not delay probes. So one extra thread does the writes, in order, and the node gets each result
// on the loop. A write holds its own references to the file and the data, and uses nothing of this class.
// runtime/host/persistence opens the files, and saves the rest of the node's state.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/host/callbacks.h"
#include "runtime/host/lifetime.h"
#include "runtime/host/persistence.h"
#include "runtime/net/pool.h"

namespace hearsay::host {

// After open(), it belongs to the loop's thread.
class Saver {
 public:
  Saver(asio::io_context& loop, const Lifetime& lifetime, Callbacks& callbacks)
      : loop_(loop), lifetime_(lifetime), callbacks_(callbacks) {}

  // Decides where changes of the keyring are saved, if anywhere, and loads the keyring file into `options`.
  // `persistence` may be null.
  std::optional<Error> open(HostOptions& options, std::shared_ptr<Persistence> persistence);
  bool saves_keys() const { return program_save_keys_ != nullptr || write_keys_ != nullptr; }
  bool saves_kv() const { return persistence_ != nullptr && persistence_->kv_file() != nullptr; }

  // See net::SaveKeysWith. REQUIRES: saves_keys().
  void save_keys(std::vector<Bytes> keys, std::function<void(std::string error)> done);
  // These two answer `node` later. REQUIRES: the owner of the lifetime holds `node`; there is a data directory.
  void save_kv(net::PooledNode& node, const SaveKv& save);
  void save_identity(net::PooledNode& node);
  // Waits for all writes, saves what `node` has not asked for yet, and unlocks the data directory. `node` may be
  // null.
  void finish(const Node* node);

 private:
  asio::thread_pool& disk_thread();

  asio::io_context& loop_;
  const Lifetime& lifetime_;
  Callbacks& callbacks_;
  std::shared_ptr<Persistence> persistence_;
  net::SaveKeysWith program_save_keys_;  // HostOptions::save_keys, which takes precedence over files
  std::function<Result<void>(const std::vector<Bytes>& keys)> write_keys_;
  std::optional<asio::thread_pool> disk_;  // made at first use; the last member, so that its thread ends first
};

}  // namespace hearsay::host
