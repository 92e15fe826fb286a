// A simulated cluster that requires identities, for tests. Its parameter is the seed.
#pragma once

#include <gtest/gtest.h>

#include "base/base64.h"
#include "sim/driver/simulated_cluster.h"
#include "sim/driver/toy_identity.h"

namespace hearsay::sim {

// Counts the verified signatures.
struct CountingIdentity final : ToyIdentity {
  bool verify(const IdentityKey& key, ByteView text, ByteView signature) const override {
    ++verified;
    return ToyIdentity::verify(key, text, signature);
  }
  mutable std::size_t verified = 0;
};

class IdentityCluster : public testing::TestWithParam<std::uint64_t>, SimulatedCluster::Driver {
 protected:
  IdentityCluster() {
    cluster.drive_by(this);
    cluster.on_notice = [this](Place place, const Notice& notice) { take_notice(place, notice); };
  }

  // Starts n0 as the first admitter.
  void found() {
    add("");
    as_owner(0, InitIdentities{});
    ask(0, RequireIdentities{});
  }
  Place add(const std::string& invitation, const std::string& name = {}) {
    Config config = settings;
    config.name = name.empty() ? name_of(cluster.size()) : name;
    config.invitation = invitation;
    return cluster.add(config);
  }

  template <class T>
  const CommandDone& attempt(Place place, T command, Duration patience = std::chrono::milliseconds(200)) {
    last_ = {};
    cluster.command(place, Ask(CommandId{1}, std::move(command)));
    cluster.run_for(patience);
    return last_;
  }
  template <class T>
  typename T::Answer ask(Place place, T command) {
    attempt(place, std::move(command));
    // Some commands first wait for a member that may be cut off.
    if (!last_.answer.has_value() && !last_.error) cluster.run_for(std::chrono::seconds(3));
    EXPECT_TRUE(last_.answer.has_value()) << (last_.error ? describe(*last_.error) : "no end");
    return answer_in<T>(last_.answer);
  }
  template <class T>
  T signed_by_owner(Place place, T command) {
    command.owner.key = base::to_base64(crypto.signing_key(kToyOwner));
    command.owner.signature = to_bytes(crypto.sign(kToyOwner, ask(place, command).to_sign));
    return command;
  }
  template <class T>
  void as_owner(Place place, T command) {
    ask(place, signed_by_owner(place, std::move(command)));
  }

  std::string valid_at(Place place) {
    std::string names;
    for (const Identity& identity : cluster.node(place).read(ReadIdentities{}).members)
      names += identity.revoked ? "" : identity.name;
    return names;
  }
  // Until the network is healed.
  void cut_off(Place place) {
    for (Place other = 0; other < cluster.size(); ++other) {
      cluster.network().block(place, other);
      cluster.network().block(other, place);
    }
  }
  virtual void on_notice(Place /*place*/, const Notice& /*notice*/) {}
  virtual void provide(Place /*place*/, Resources& /*resources*/) {}

  // For the members that are added next.
  Config settings = [] {
    Config config = Config::of(Profile::lan);
    config.contact.seeds = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
    return config;
  }();
  CountingIdentity crypto;
  SimulatedCluster cluster{{GetParam(), {}}};
  std::map<Place, std::optional<Bytes>> files;
  std::map<Place, std::string> warnings;

 private:
  void take_notice(Place place, const Notice& notice) {
    EXPECT_EQ(notice.as<Defunct>(), nullptr) << describe(notice);
    if (const auto* done = notice.as<CommandDone>()) last_ = *done;
    if (const auto* warning = notice.as<Warning>()) warnings[place] += warning->text + "\n";
    on_notice(place, notice);
    if (notice.as<SaveIdentity>() == nullptr) return;
    cluster.later(place, std::chrono::milliseconds(5),
                  [this, place, file = cluster.node(place).read(ReadIdentityFile{})] {
                    files[place] = file;
                    cluster.command(place, Ask(CommandId{}, IdentitySaved{}));
                  });
  }
  void before_start(Place place, Config&, Resources& resources) override {
    resources.identity = &crypto;
    resources.saved_identity = files[place];
    provide(place, resources);
  }
  void after_start(Place) override {}
  void save(Place, const SaveKeys&) override {}
  void save(Place, const SaveKv&) override {}

  CommandDone last_;
};

}  // namespace hearsay::sim
