// The agent's interface to its node and the node's services. HostCluster implements it with a Host; tests use
// fakes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "hearsay/host.h"

namespace hearsay::agent {

// Called on the loop's thread. Answers come on it as well, at once or later.
class Cluster : public Services {
 public:
  using Done = Host::Done;
  using Members = std::shared_ptr<const std::vector<Member>>;

  virtual ~Cluster() = default;
  virtual void join(std::vector<std::string> peers, Done done) = 0;
  virtual void leave(Done done) = 0;
  virtual void manage_keys(KeyAction action, Bytes key, bool force, Host::KeysDone done) = 0;
  virtual void reconfigure(Config config, Done done) = 0;
  virtual void force_leave(std::string name, bool prune, Done done) = 0;
  // `now` converts steady times of the answer to wall times.
  virtual void members(std::function<void(Members, Now)> done) = 0;
  virtual void info(std::function<void(const NodeInfo&, const SocketCounters&, Now)> done) = 0;
  virtual void history(std::function<void(const std::vector<Notice>&)> done) = 0;
  virtual void why(std::string member, std::function<void(const Result<Explanation>&)> done) = 0;
};

// The host must run on the callers' loop, and outlive this object.
//
// It keeps its own list of members. The host's snapshot may be 50 ms old, and a caller that has just seen a notice
// must not get an older list.
class HostCluster final : public Cluster {
 public:
  explicit HostCluster(Host& host) : host_(host) {}
  // For an agent that ends: passes on the events and writes that it has accepted, and refuses further ones. `done`
  // learns whether another member has the writes.
  void hand_over(std::function<void(bool has_all_writes)> done);

  void join(std::vector<std::string> peers, Done done) override { host_.join(std::move(peers), std::move(done)); }
  // Hands over events and writes first.
  void leave(Done done) override;
  void manage_keys(KeyAction action, Bytes key, bool force, Host::KeysDone done) override {
    host_.manage_keys(action, std::move(key), force, std::move(done));
  }
  void reconfigure(Config config, Done done) override { host_.reconfigure(std::move(config), std::move(done)); }
  void force_leave(std::string name, bool prune, Done done) override {
    host_.force_leave(std::move(name), prune, std::move(done));
  }
  void members(std::function<void(Members, Now)> done) override;
  void info(std::function<void(const NodeInfo&, const SocketCounters&, Now)> done) override;
  void history(std::function<void(const std::vector<Notice>&)> done) override;
  void why(std::string member, std::function<void(const Result<Explanation>&)> done) override {
    host_.why(std::move(member), std::move(done));
  }

  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart part) override;
  std::any read_any(const std::any& question) const override { return host_.read_any(question); }

 private:
  struct Snapshot {
    Members members;
    std::uint64_t version = 0;
    Time at{};
  };
  Host& host_;
  std::shared_ptr<bool> alive_ =
      std::make_shared<bool>(true);  // callbacks hold it weakly, because the host outlives this object
  bool ends_ = false;
  std::shared_ptr<Snapshot> snapshot_ = std::make_shared<Snapshot>();
};

}  // namespace hearsay::agent
