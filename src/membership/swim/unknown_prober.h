// Finds a member that probes this node by name, but is not in its table.
//
// That happens when this node returns to a cluster whose members have all come since it went down, or when a seed
// ends before it has spread the news of a join. This node answers the probes, so the prober has no reason to join
// it, and swim/view_repair listens only to members. Until the next exchange of tables, this node might take itself
// for alone, or end without a farewell.
#pragma once

#include <string>

#include "hearsay/admission.h"
#include "membership/component/context.h"
#include "membership/swim/push_pull.h"

namespace hearsay::swim {

// Between two exchanges, so that forged pings cost little.
inline constexpr Duration kUnknownProberPause = std::chrono::seconds(10);

class UnknownProber {
 public:
  explicit UnknownProber(PushPull& push_pull) : push_pull_(&push_pull) {}

  void on_ping(const component::Context& context, const Address& from, const wire::Ping& ping) {
    if (due_ != kNever || context.now.steady < paused_until_) return;
    if (ping.node != context.config.name || ping.source_node.empty()) return;
    // A newcomer that advertises a wrong address must not get into the table in this way. Its first ping names that
    // address. Members that knew this node's last run may send only short pings, which name none.
    const bool is_plausible = ping.source_addr.empty()
                                  ? has_just_returned(context) || context.members.up() <= 1
                                  : same_ip(Address::from_ip(ping.source_addr, ping.source_port), from);
    if (!is_plausible) return;
    if (context.members.find(ping.source_node).valid() ||
        refuses(context.config.admission, ping.source_node, from, {}))
      return;
    name_ = ping.source_node;
    address_ = from;
    members_before_ = context.members.size();
    due_ = context.after(context.config.swim.gossip_interval);  // gossip may yet bring it
  }
  void on_time(component::Context& context) {
    due_ = kNever;
    if (context.members.find(name_).valid() || !table::is_up(context.members.self_row().verdict)) return;
    // While many join, gossip needs longer. But a node that returns may only have met a remnant of the cluster.
    if (context.members.size() > members_before_ && !has_just_returned(context)) return;
    paused_until_ = context.after(kUnknownProberPause);
    push_pull_->send_table(context, address_);
  }
  Time next_deadline() const { return due_; }

  template <class Archive>
  void fields(Archive& archive) {
    if (address_.valid()) archive(name_, address_, members_before_, due_, paused_until_);
  }

 private:
  static bool has_just_returned(const component::Context& context) {
    const Duration uptime = context.now.steady - context.members.self_row().status_since;
    return component::has_restarted(context) && uptime < std::chrono::minutes(1);
  }

  PushPull* push_pull_;
  std::string name_;
  Address address_;
  std::size_t members_before_ = 0;
  Time due_ = kNever;
  Time paused_until_{};
};

}  // namespace hearsay::swim
