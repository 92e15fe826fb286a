// What a node says about itself in both membership protocols.
#pragma once

#include <utility>

#include "membership/component/context.h"

namespace hearsay::component {

// Claims this node's address, incarnation (or generation) and meta.
inline void announce(Context& context, Incarnation incarnation, ByteView meta) {
  const Config& config = context.config;
  Claim claim{table::AliveClaim{config.name, incarnation, config.advertise.ip_view(), config.advertise.port, meta,
                                context.members.our_versions()},
              {}};
  claim.kind = Claim::Kind::own;
  claim.evidence.source = Evidence::Source::self;
  context.submit(std::move(claim));
}

// A ping to `node`, answered to our address. Its views belong to the caller, or live as long as this node.
inline wire::Ping ping(const Context& context, SeqNo seq, std::string_view node, ByteView extension = {}) {
  const MemberId self = context.members.self();
  return {seq,      node, context.members.addr(self), context.members.self_row().port, context.members.name(self),
          extension};
}

// Claims that this node leaves on purpose, because the application asked for it.
inline void announce_departure(Context& context) {
  const Incarnation own{context.members.self_row().incarnation};
  Claim claim{table::DeadClaim{context.config.name, own, context.config.name}, {}};
  claim.kind = Claim::Kind::own;
  claim.evidence.source = Evidence::Source::command;
  context.submit(std::move(claim));
}

}  // namespace hearsay::component
