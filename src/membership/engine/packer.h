// Makes packets from messages: stays within the byte budget, adds rumors, compresses, encrypts, labels.
#pragma once

#include "hearsay/config.h"
#include "hearsay/sent.h"
#include "membership/broadcast/rumor_queue.h"
#include "membership/component/outbox.h"
#include "membership/engine/scratch.h"
#include "wire/envelope.h"
#include "wire/extension.h"

namespace hearsay::engine {

// The largest message that a gossip packet of this node can hold.
std::size_t rumor_bytes_max(const wire::Envelope& envelope, const Config& config);

class Packer {
 public:
  Packer(const Config& config, const wire::Envelope& envelope, broadcast::RumorQueue& rumors, Counters& counters)
      : config_(&config), envelope_(&envelope), rumors_(&rumors), counters_(&counters) {
    base::ByteWriter writer(cluster_);
    if (!config.cluster.empty()) wire::encode_cluster(writer, config.cluster);
  }

  // The packet for one datagram of the outbox; empty if there is nothing to send. `transmits` is how often a rumor
  // is sent. The view points into the scratch's buffers.
  ByteView pack(const component::Outbox& out, const component::Outbox::Datagram& datagram, unsigned transmits,
                Scratch& scratch, const wire::Seal& seal = {});

  void count(ByteView message);
  const Sent& sent() const { return sent_; }

 private:
  const Config* config_;
  const wire::Envelope* envelope_;
  broadcast::RumorQueue* rumors_;
  Counters* counters_;
  Sent sent_;
  Bytes cluster_;  // the first part of every datagram for hearsay nodes; empty if the cluster has no name
};

}  // namespace hearsay::engine
