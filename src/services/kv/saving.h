// Saves entries to this node's disk (KvConfig::keep). Its own writes are only applied and gossiped after they are
// there. Entries of other nodes are saved as well. They are passed to the driver in groups, one at a time (the
// action SaveKv).
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "membership/component/context.h"
#include "services/kv/store.h"
#include "services/kv/writing.h"

namespace hearsay::services::kv {

// Limit for the entries of one group.
inline constexpr std::size_t kGroupMax = 8192;

class Saving {
 public:
  explicit Saving(const KvConfig& config)
      : has_disk_(config.keep), way_(config.handles_save_kv ? Way::action : Way::unknown) {}

  bool has_disk() const { return has_disk_; }
  bool is_busy() const { return group_ != nullptr; }
  // Whether writes of this node are on their way to the disk.
  bool has_writes() const { return !writes_.empty(); }
  const std::vector<Write>& writes() const { return writes_; }
  // Passes on the next group with these writes, unless there is nothing to save. REQUIRES: has_disk() &&
  // !is_busy().
  void save(component::Context& context, Store& store, std::uint32_t life, std::vector<Write> writes);
  // on_saved handles the answer for the present group, and returns its writes. `error`: why the disk refused it.
  bool waits_for(std::uint64_t group) const { return is_busy() && group == number_; }
  std::vector<Write> on_saved(const component::Context& context, Store& store, const std::string& error);
  // The driver has answered the empty group that finds out whether it ignores SaveKv (hearsay/action.h).
  void on_probe_answered(component::Context& context);
  // More writes are known. That is saved with the next entries, or after a while.
  void note_known(const component::Context& context);
  Time next_deadline(const Store& store) const;
  // The store as it is now will be on the disk when has_saved() is true for this number. A disk that refuses groups
  // is not waited for.
  std::uint64_t group_for(const Store& store) const {
    return store.unsaved() > 0 ? number_ + 1 : is_busy() ? number_ : 0;
  }
  bool has_saved(std::uint64_t group) const { return group <= complete_ || !error_.empty(); }
  // The answer to IsWaitingForDisk.
  bool is_waiting(const Store& store, std::string_view prefix) const;
  // The answer to ReadUnsavedKv.
  std::shared_ptr<const KvToKeep> rest(const Store& store, std::uint32_t life) const;

  std::size_t entries_of_others() const { return keys_.size(); }
  const std::string& error() const { return error_; }

  template <class Archive>
  void fields(Archive& archive) {
    bool busy = is_busy();
    archive(number_, busy);
  }

 private:
  // How groups reach the driver.
  enum class Way : std::uint8_t { unknown, action, notice };
  void pass_to_driver(component::Context& context) const;

  const bool has_disk_;
  Way way_;
  std::uint64_t number_ = 0;               // of the last group
  std::uint64_t complete_ = 0;             // the last saved group that left no entry waiting
  std::shared_ptr<const KvToKeep> group_;  // being saved; null: none
  std::vector<Write> writes_;              // in the group
  std::vector<std::string> keys_;          // keys of other nodes' entries in the group
  std::set<Known::Id> known_;              // writers whose known writes are in the group
  bool saves_known_ = false;               // whether the group has known writes
  Time known_due_ = kNever;                // when to save the known writes at the latest
  Time pause_until_{};                     // for the entries of others; our own writes do not wait for it
  std::string error_;
};

}  // namespace hearsay::services::kv
