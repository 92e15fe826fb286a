// The services of one node. Passes each command, message and stream to its service, and combines their deadlines
// into one.
#pragma once

#include <any>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "services/events/events.h"
#include "services/queries/queries.h"
#include "services/service.h"

namespace hearsay::services {

class Services final : public ServiceRegistry {
 public:
  using Context = component::Context;
  using Origin = component::Origin;

  // Creates the services that are switched on. `rng`: that of the node; each service gets its own.
  Services(const Config& config, const base::Rng& rng);
  Services(const Services&) = delete;
  Services& operator=(const Services&) = delete;

  // Passes the command to its service (all.cc). Ends it if there is none.
  void on_command(Context& context, const Ask& ask) override;
  void on_command(Context& context, const Withdraw& withdraw);
  Reply on_own_query(Context& context, std::string_view asker, std::uint64_t ticket, std::string_view name,
                     ByteView payload) override;
  void on_first_values(Context& context, std::string_view member, MemberId peer) override;
  void on_published(Context& context, std::string_view member, const std::vector<std::string>& keys) override;
  void on_kv_changed(Context& context, const std::vector<std::string>& keys) override;
  Copy copy_from(Context& context, MemberId peer) override;
  void forget_copies() override;
  void request_probe(MemberId member) override { requested_probe_ = member; }
  // Invalid: there is none.
  MemberId take_requested_probe() { return std::exchange(requested_probe_, {}); }
  std::any read(const std::any& question, Time now) const override;
  // False: no service here has this type of message. `done`: the result of Service::on_message.
  bool on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body, bool& done);
  // The same for Serf's messages, which both protocols carry. `payload` begins with Serf's type.
  bool on_serf(Context& context, const Origin& origin, ByteView payload, bool& done);
  // The answer to a request of this service. False: it is no answer, and the stream ends without one.
  bool on_answer(Context& context, component::Owner owner, const Origin& origin, ByteView payload);
  // A stream that this service opened has ended.
  void on_stream_end(Context& context, component::Owner owner, StreamId stream, const std::string& why);
  void on_declined(Context& context, component::Owner owner, StreamId stream, const std::string& why);
  void on_connect_end(Context& context, component::Owner owner, StreamId stream, component::StreamEnd how);
  void on_resolved(Context& context, CallId call, const Resolved& resolved);
  void compare_with(Context& context, MemberId peer);
  void on_zone_changed(Context& context);
  // Loads this node's identity. Null: it cannot have one.
  trust::Keys* open_identity(const Config& config, const Resources& resources);
  void on_identities_changed(Context& context);
  void on_outcome(Context& context, const component::Outcome& outcome);
  void on_probe(Context& context, const component::ProbeReport& report);
  component::AckPayload ack_payload() const { return in_acks_; }
  void on_time(Context& context);
  Time next_deadline();
  void on_reconfigured(const Config& config);
  void fill(NodeInfo& info) const;
  void hash(component::HashArchive& archive);

  // Two services that Serf's layer uses.
  Queries& queries() { return *queries_; }
  const Events& events() const { return *events_; }
  void merge_events(Context& context, const Origin& origin, LamportTime time,
                    const std::vector<wire::SerfEvents>& told);

 private:
  struct Slot {
    const Entry* entry;
    std::unique_ptr<Service> service;
    // Its next deadline, as long as it has had no input since. So for an idle node, no service needs to be asked.
    Time next = kNever;
    bool asked = false;
  };
  struct FoundHandler {
    const Handler* handler = nullptr;  // null: no service that is switched on handles this type
    std::size_t slot = 0;
  };
  FoundHandler find_handler(const std::type_info& type) const;
  static Time next_of(Slot& slot);
  // Calls `work` for a service, which then owns the streams that it opens.
  template <class Work>
  auto let(Context& context, std::size_t place, Work work);

  std::vector<Slot> slots_;
  Queries* queries_ = nullptr;
  Events* events_ = nullptr;
  std::size_t events_slot_ = 0;
  MemberId requested_probe_;
  component::AckPayload in_acks_;            // the data that a service adds to acks
  std::array<std::uint8_t, 256> of_type_{};  // for each type of message: the slot of its service, from 1; 0: none
};

}  // namespace hearsay::services
