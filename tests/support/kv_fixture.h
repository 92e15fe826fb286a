// A simulated cluster whose members share configuration, for its tests.
#pragma once

#include <gtest/gtest.h>

#include <set>

#include "hearsay/kv.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class SharedConfiguration : public testing::Test {
 protected:
  // All nodes know each other from the start.
  SimulatedCluster& build(Place nodes, Family family = Family::swim, const Network::Options& network = {}) {
    cluster_ = std::make_unique<SimulatedCluster>(SimulatedCluster::Options{1, network});
    cluster_->on_notice = [this](Place at, const Notice& notice) { hear(at, notice); };
    config_.family = family;
    config_.kv.keep = true;
    config_.kv.tombstone_age = tombstone_age_;
    known_ = members_of(config_, nodes);
    for (Place place = 0; place < nodes; ++place) add(known_);
    cluster_->run_for(seconds(5));
    return *cluster_;
  }
  Place add(std::span<const Member> known = {}) {
    Config config = config_;
    config.name = "n" + std::to_string(cluster_->size());
    return cluster_->add(config, known);
  }
  void join(Place place) {
    cluster_->command(place, Join{CommandId{}, {to_string(cluster_->node(0).info().self.address)}});
  }
  void write(Place at, std::vector<KvChange> changes) {
    cluster_->command(at, Ask(CommandId{1}, WriteKv{std::move(changes)}));
  }
  void put(Place at, std::string key, std::optional<std::string> value, Duration ttl = {}) {
    write(at, {{std::move(key), std::move(value), ttl, {}}});
  }
  std::string get(Place at, const std::string& key) const {
    const auto entry = cluster_->node(at).read(ReadKv{key});
    return entry ? entry->value : "-";
  }
  std::set<std::string> values(Place at, const std::string& key) const {
    std::set<std::string> values;
    for (const KvEntry& entry : cluster_->node(at).read(ReadKvSiblings{key})) values.insert(entry.value);
    return values;
  }
  KvFigures figures(Place at) const { return cluster_->node(at).info().of<KvFigures>(); }
  bool all_equal() const {
    std::set<std::uint64_t> hashes;
    for (Place at = 0; at < cluster_->size(); ++at) {
      if (cluster_->is_up(at)) hashes.insert(figures(at).hash);
    }
    return hashes.size() == 1;
  }
  Duration until_equal(Duration at_most) {
    const Duration begin = cluster_->elapsed();
    do {
      cluster_->run_for(milliseconds(100));
    } while (!all_equal() && cluster_->elapsed() - begin < at_most);
    return cluster_->elapsed() - begin;
  }
  // Cuts the links between these nodes and all others.
  template <class Inside>
  void cut(Inside inside) {
    for (Place from = 0; from < cluster_->size(); ++from) {
      for (Place to = 0; to < cluster_->size(); ++to) {
        if (inside(from) != inside(to)) cluster_->network().block(from, to);
      }
    }
  }
  void restart(Place place) {
    ++incarnation_;
    cluster_->restart(place, Incarnation{incarnation_}, LamportTime{1}, incarnation_);
  }

  std::unique_ptr<SimulatedCluster> cluster_;
  Config config_ = Config::of(Profile::lan);
  Duration tombstone_age_ = hours(168);
  std::vector<Member> known_;
  std::uint32_t incarnation_ = 10;
  int written_ = 0;
  std::vector<Error> refused_;
  std::vector<KvRepair> repairs_;
  std::vector<KvUpdates> updates_;
  std::vector<QueryEnd> found_;  // of queries for holders
  std::vector<std::string> warnings_;

 private:
  void hear(Place, const Notice& notice) {
    if (const auto* part = std::get_if<PartOfAnswer>(&notice.body)) {
      if (const auto* updates = std::any_cast<KvUpdates>(&part->part)) updates_.push_back(*updates);
    }
    if (const auto* warning = std::get_if<Warning>(&notice.body)) warnings_.push_back(warning->text);
    const auto* done = std::get_if<CommandDone>(&notice.body);
    if (done == nullptr) return;
    if (done->error) refused_.push_back(*done->error);
    written_ += std::any_cast<KvVersion>(&done->answer) != nullptr;
    if (const auto* repair = std::any_cast<KvRepair>(&done->answer)) repairs_.push_back(*repair);
    if (const auto* found = std::any_cast<QueryEnd>(&done->answer)) found_.push_back(*found);
  }
};

}  // namespace hearsay::sim
