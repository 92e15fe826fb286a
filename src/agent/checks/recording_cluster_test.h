// A fake node for tests: notes what it is asked, and answers at once.
#pragma once

#include <any>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/member/cluster.h"
#include "hearsay/catalogue.h"
#include "hearsay/state.h"

namespace hearsay::agent {

class RecordingCluster final : public Cluster {
 public:
  void join(std::vector<std::string>, Done) override {}
  void leave(Done) override {}
  void force_leave(std::string, bool, Done) override {}
  void members(std::function<void(Members, Now)>) override {}
  void info(std::function<void(const NodeInfo&, const SocketCounters&, Now)> done) override {
    NodeInfo info;
    info.self.address = parse_address("10.0.0.1:7946").value();
    done(info, {}, {});
  }
  void history(std::function<void(const std::vector<Notice>&)>) override {}
  void manage_keys(KeyAction, Bytes, bool, Host::KeysDone) override {}
  void why(std::string, std::function<void(const Result<Explanation>&)>) override {}
  void reconfigure(Config, Done) override {}
  std::any read_any(const std::any& question) const override {
    if (known && std::any_cast<ReadService>(&question) != nullptr) return known;
    if (!known || std::any_cast<ListServices>(&question) == nullptr) return {};
    ServiceList list;
    list.services.emplace_back().service = known->service;
    return list;
  }
  std::function<void()> ask_any(std::any command, AnyDone done, AnyPart) override {
    asked.push_back(std::move(command));
    if (!done) return {};
    if (refusal) {
      done(Failure(*refusal));
    } else {
      done(std::make_shared<const std::any>(NodeState{}));
    }
    return {};
  }
  // The latest command of this type; null: there was none.
  template <class T>
  const T* last() const {
    const T* found = nullptr;
    for (const std::any& command : asked) {
      if (const T* typed = std::any_cast<T>(&command)) found = typed;
    }
    return found;
  }

  std::vector<std::any> asked;
  std::optional<Error> refusal;
  std::shared_ptr<const ServiceView> known;  // the only service of the cluster
};

}  // namespace hearsay::agent
