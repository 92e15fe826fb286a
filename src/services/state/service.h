// The service of published values (hearsay/state.h). StateSync does the work.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "hearsay/readiness.h"
#include "services/service.h"
#include "services/state/sync.h"

namespace hearsay::services {

class StateService final : public Service {
 public:
  StateService(const Config& config, base::Rng rng) : sync_(rng, config) {}

  void on_command(Context& context, CommandId id, const WriteState& write) { sync_.on_command(context, id, write); }
  void on_command(Context& context, CommandId id, const WatchState& watch) { sync_.on_command(context, id, watch); }
  std::optional<NodeState> read(const ReadState& question, Time now) const;
  std::vector<NodeState> read(const ReadStates& question, Time now) const;
  bool read(const ReadStateOverflow& /*question*/, Time /*now*/) const { return sync_.overflows(); }

  void meet(ServiceRegistry& registry) override { sync_.meet(registry); }
  bool on_withdraw(Context& /*context*/, CommandId command) override { return sync_.on_withdraw(command); }
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) override;
  void on_stream_end(Context& context, StreamId stream, const std::string& /*why*/) override {
    sync_.on_stream_end(context, stream);
  }
  void compare_with(Context& context, MemberId peer) override { sync_.compare_with(context, peer); }
  Copy copy_from(Context& context, MemberId peer) override { return sync_.copy_from(context, peer); }
  void forget_copy() override { sync_.forget_copy(); }
  void on_outcome(Context& context, const component::Outcome& outcome) override {
    sync_.on_outcome(context, outcome);
  }
  void on_identities_changed(Context& context) override { sync_.on_identities_changed(context); }
  void on_time(Context& context) override { sync_.on_time(context); }
  Time next_deadline() const override { return sync_.next_deadline(); }

  void on_reconfigured(const Config& config) override { sync_.configure(config); }
  void fill(NodeInfo& info) const override;
  void hash(component::HashArchive& archive) override { archive(sync_); }

 private:
  template <class Message>
  bool from_member(Context& context, const Origin& origin, const wire::Decoded<Message>& message) {
    component::hear(context, origin, message, sync_);
    return false;
  }

  StateSync sync_;
};

}  // namespace hearsay::services
