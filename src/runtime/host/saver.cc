#include "runtime/host/saver.h"

#include <boost/asio/post.hpp>
#include <utility>

#include "hearsay/identity_driver.h"
#include "hearsay/kv.h"
#include "runtime/disk/keyring_file.h"

namespace hearsay::host {

std::optional<Error> Saver::open(HostOptions& options, std::shared_ptr<Persistence> persistence) {
  persistence_ = std::move(persistence);
  program_save_keys_ = std::move(options.save_keys);
  if (!options.keyring_file.empty()) {
    write_keys_ = [path = options.keyring_file](const auto& keys) { return disk::save_keyring(path, keys); };
    if (!options.config.crypto.keys.empty()) return std::nullopt;
    auto keys = disk::load_keyring(options.keyring_file);
    if (!keys) return keys.error();
    options.config.crypto.keys = std::move(*keys);
  } else if (persistence_ != nullptr) {
    write_keys_ = persistence_->keeper_of_keys();
  }
  return std::nullopt;
}

void Saver::save_keys(std::vector<Bytes> keys, std::function<void(std::string error)> done) {
  if (program_save_keys_) {
    const std::string thrown =
        callbacks_.guarded("HostOptions::save_keys", [&] { program_save_keys_(keys, done); });
    if (!thrown.empty()) done(thrown);
    return;
  }
  if (!write_keys_) return done("this node is stopping");  // see finish()
  asio::post(disk_thread(), [write = write_keys_, keys = std::move(keys), done = std::move(done)] {
    const auto saved = write(keys);
    done(saved ? std::string() : saved.error().cause + "; " + saved.error().cure);
  });
}

// The node waits for the answer before it asks again, so nothing is saved without what came before.
void Saver::save_kv(net::PooledNode& node, const SaveKv& save) {
  if (lifetime_.is_stopping()) return;
  const auto answer = lifetime_.guard([this, &node](const KvKept& result, const std::string& warning) {
    if (!warning.empty()) callbacks_.log(LogLevel::warning, warning);
    node.command(Ask(CommandId{}, result));
  });
  asio::post(disk_thread(), [answer, &loop = loop_, file = persistence_->kv_file(), what = save.what] {
    const auto saved = file->write(*what);
    const KvKept result{what->number, saved ? std::string() : describe(saved.error())};
    asio::post(loop, [answer, result, warning = file->take_warning()] { answer(result, warning); });
  });
}

void Saver::save_identity(net::PooledNode& node) {
  const auto answer =
      lifetime_.guard([&node](const IdentitySaved& result) { node.command(Ask(CommandId{}, result)); });
  auto file = node.node().read(ReadIdentityFile{});
  asio::post(disk_thread(), [answer, &loop = loop_, dir = persistence_->dir(), file = std::move(file)] {
    const auto saved = dir->save_identity(file);
    const IdentitySaved result{saved ? std::string() : describe(saved.error())};
    asio::post(loop, [answer, result] { answer(result); });
  });
}

void Saver::finish(const Node* node) {
  if (disk_) disk_->join();
  disk_.reset();
  write_keys_ = nullptr;  // it may hold the data directory, and with it the lock
  if (persistence_ == nullptr) return;
  if (const auto unsaved = node != nullptr && saves_kv() ? node->read(ReadUnsavedKv{}) : nullptr) {
    if (const auto saved = persistence_->kv_file()->write(*unsaved); !saved)
      callbacks_.log(LogLevel::error, describe(saved.error()));
  }
  persistence_->end();
}

asio::thread_pool& Saver::disk_thread() {
  if (!disk_) disk_.emplace(1);
  return *disk_;
}

}  // namespace hearsay::host
