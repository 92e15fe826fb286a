// The streams of a simulated cluster: what the kernels at both ends do with a TCP connection.
#include <algorithm>
#include <utility>

#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {

namespace {
// Streams over a node's limit that wait for their turn. Real peers send as soon as they are connected, and are
// read at once. Here a stream is silent for a round trip, and would be closed for others without a fault of its
// own.
constexpr std::size_t kWaitingMax = 512;
// Data lost on a stream is sent again after this time, then after twice that, and so on up to the longest pause.
// Linux does this for some 100 s if the sender has closed the stream.
constexpr Duration kSendAgain = std::chrono::milliseconds(200);
constexpr Duration kSendAgainMax = std::chrono::minutes(1);
// A port forwarder accepts first, and then checks whether anybody is there.
constexpr Duration kForwarderLooks = std::chrono::milliseconds(1);
}  // namespace

void SimulatedCluster::arrive_on(Link& link, bool at_acceptor, std::function<void(Actor&)> input,
                                 std::size_t bytes) {
  if (at_acceptor && !link.admitted) return link.held.push_back(std::move(input));
  Time& latest = link.arrived[at_acceptor ? 1 : 0];
  const Place from = at_acceptor ? link.dialler : link.acceptor;
  const Place to = at_acceptor ? link.acceptor : link.dialler;
  latest = std::max(latest, now_ + network_.delay(from, to, bytes, now_));
  arrive(to, latest - now_, std::move(input));
}

void SimulatedCluster::send_on(const std::shared_ptr<Link>& link, bool to_acceptor,
                               std::function<void(Actor&)> input, std::size_t bytes) {
  auto& unheard = link->unheard[to_acceptor ? 1 : 0];
  const Place from = end_of(*link, !to_acceptor).first;
  const Place to = end_of(*link, to_acceptor).first;
  if (unheard.empty() && !network_.is_blocked(from, to)) {
    return arrive_on(*link, to_acceptor, std::move(input), bytes);
  }
  unheard.push_back(std::move(input));
  if (unheard.size() == 1) send_again(link, to_acceptor, kSendAgain);
}

void SimulatedCluster::send_again(const std::shared_ptr<Link>& link, bool to_acceptor, Duration after) {
  const Place from = end_of(*link, !to_acceptor).first;
  const Place to = end_of(*link, to_acceptor).first;
  arrive(to, after, [this, link, to_acceptor, after, from, to](Actor& actor) {
    actor.heard_nothing = true;
    if (actors_[from].off || after > kSendAgainMax) {
      link->stalled = true;
    } else if (network_.is_blocked(from, to) || network_.is_rejected(from, to)) {
      send_again(link, to_acceptor, 2 * after);
    } else {
      for (auto& input : std::exchange(link->unheard[to_acceptor ? 1 : 0], {})) {
        arrive_on(*link, to_acceptor, std::move(input));
      }
    }
  });
}

void SimulatedCluster::perform(Place place, const OpenStream& open) {
  if (on_connect) on_connect(open.to);
  Address node_address = open.to;
  node_address.port = address_at(place).port;
  const bool is_for_node = open.to == node_address;
  auto to = place_of(node_address);
  if (to && !is_for_node && !actors_[*to].ports.contains(open.to.port)) to.reset();
  const auto failed = [&](Duration after, const char* why, NetFault error) {
    arrive(place, after, [this, place, id = open.stream, why, error](Actor& actor) {
      tell(actor, place, StreamInput{StreamFailed{id, why, error}});
    });
  };
  if (actors_[place].starved) return failed({}, "too many open files", NetFault::own);
  const bool blocked = !to || network_.is_blocked(place, *to) || network_.is_blocked(*to, place);
  if (blocked || (actors_[*to].off && !actors_[*to].forwarded)) {
    return failed(cluster_time(actors_[place], open.deadline) - now_, "no answer in time", NetFault::unreachable);
  }
  const auto there_and_back = [&] { return 2 * network_.delay(place, *to, 0, now_); };
  Actor& acceptor = actors_[*to];
  if (!is_for_node && (!acceptor.ports[open.to.port] || network_.is_rejected(place, *to)))
    return failed(there_and_back(), "connection refused", NetFault::refused);
  const auto opened_and_closed = [&](Duration open_for, const char* why) {
    const Duration after = there_and_back();
    arrive(place, after, [this, place, id = open.stream, peer = open.to](Actor& actor) {
      tell(actor, place, StreamInput{StreamOpened{id, peer, false}});
    });
    arrive(place, after + open_for, [this, place, id = open.stream, why](Actor& actor) {
      tell(actor, place, StreamInput{StreamClosed{id, why}});
    });
  };
  if (!is_for_node || (!listens(acceptor) && acceptor.forwarded)) return opened_and_closed(kForwarderLooks, "");
  if (!listens(acceptor) || network_.is_rejected(place, *to)) {
    return failed(there_and_back(), "connection refused", NetFault::refused);
  }
  const auto stream_fate = network_.open(place, *to);
  if (stream_fate == Network::StreamFate::refused) {
    return failed(there_and_back(), "connection refused", NetFault::refused);
  }
  const bool admitted = acceptor.inbound < acceptor.config.limits.streams_max;
  if (!admitted && acceptor.waiting.size() >= kWaitingMax) {
    return opened_and_closed({}, "reset by the peer");
  }
  auto link = std::make_shared<Link>(Link{place, *to, open.stream, StreamId{2 * ++accepted_ + 1}});
  link->admitted = admitted;
  link->fate = stream_fate;
  if (admitted) {
    ++acceptor.inbound;
  } else {
    acceptor.waiting.push_back(link);
  }
  links_[end_of(*link, false)] = link;
  links_[end_of(*link, true)] = link;
  // The link may hold this function, so it must not hold the link.
  arrive_on(*link, true, [this, at = *to, id = link->acceptor_id, from = address_at(place)](Actor& actor) {
    tell(actor, at, StreamInput{StreamOpened{id, from, true, address_at(at)}});
  });
  link->arrived[0] = link->arrived[1];
  arrive_on(*link, false, [this, link](Actor& actor) {
    if (is_held(*link, false)) {
      tell(actor, link->dialler, StreamInput{StreamOpened{link->dialler_id, address_at(link->acceptor), false}});
    } else {
      actor.heard_nothing = true;
    }
  });
}

void SimulatedCluster::perform(Place place, const WriteStream& write) {
  const auto found = links_.find({place, write.stream.value});
  if (found == links_.end()) return;
  const std::shared_ptr<Link> link = found->second;
  const bool from_dialler = found->first == end_of(*link, false);
  const auto [to, id] = end_of(*link, from_dialler);
  if (link->stalled) return;
  const bool blocked = network_.is_blocked(place, to);
  const bool unknown = !is_held(*link, from_dialler);
  if (!blocked && (network_.is_rejected(place, to) || (unknown && !actors_[to].off))) {
    return close_end(link, !from_dialler, "reset by the peer");
  }
  if (unknown) return;
  Bytes written = to_bytes(write.bytes);
  if (on_stream_write) on_stream_write(place, to, written);
  ByteView bytes = written;
  if (link->fate != Network::StreamFate::well) bytes = bytes.first(bytes.size() / 2);
  if (!bytes.empty()) {
    send_on(
        link, from_dialler,
        [this, at = to, stream = StreamId{id}, copy = to_bytes(bytes)](Actor& actor) {
          tell(actor, at, StreamInput{StreamData{stream, copy}});
        },
        bytes.size());
  }
  if (link->fate == Network::StreamFate::stall) link->stalled = true;
  if (link->fate != Network::StreamFate::reset) return;
  for (const bool at_acceptor : {true, false}) close_end(link, at_acceptor, "reset by the peer");
}

void SimulatedCluster::perform(Place place, const CloseStream& close) {
  const auto found = links_.find({place, close.stream.value});
  if (found == links_.end()) return;
  const std::shared_ptr<Link> link = found->second;
  hang_up(link, found->first == end_of(*link, true), close.abort ? "reset by the peer" : "");
}

SimulatedCluster::End SimulatedCluster::end_of(const Link& link, bool at_acceptor) {
  return at_acceptor ? End{link.acceptor, link.acceptor_id.value} : End{link.dialler, link.dialler_id.value};
}

bool SimulatedCluster::is_held(const Link& link, bool at_acceptor) const {
  const auto found = links_.find(end_of(link, at_acceptor));
  return found != links_.end() && found->second.get() == &link;
}

void SimulatedCluster::drop_end(const std::shared_ptr<Link>& link, bool at_acceptor) {
  links_.erase(end_of(*link, at_acceptor));
  if (!at_acceptor) return;
  Actor& acceptor = actors_[link->acceptor];
  if (!link->admitted) {
    std::erase(acceptor.waiting, link);
    return;
  }
  --acceptor.inbound;
  if (acceptor.waiting.empty()) return;
  const auto next = std::move(acceptor.waiting.front());
  acceptor.waiting.pop_front();
  ++acceptor.inbound;
  next->admitted = true;
  for (auto& input : next->held) arrive_on(*next, true, std::move(input));
  next->held.clear();
}

void SimulatedCluster::close_end(const std::shared_ptr<Link>& link, bool at_acceptor, const char* why) {
  drop_end(link, at_acceptor);
  const auto [place, id] = end_of(*link, at_acceptor);
  arrive_on(*link, at_acceptor, [this, at = place, stream = StreamId{id}, why](Actor& actor) {
    tell(actor, at, StreamInput{StreamClosed{stream, why}});
  });
}

void SimulatedCluster::hang_up(const std::shared_ptr<Link>& link, bool at_acceptor, const char* why) {
  const Place place = end_of(*link, at_acceptor).first;
  const End other = end_of(*link, !at_acceptor);
  drop_end(link, at_acceptor);
  if (link->stalled || actors_[place].off || network_.is_rejected(place, other.first)) return;
  if (!is_held(*link, !at_acceptor)) return;
  if (link->unheard[at_acceptor ? 0 : 1].empty() && !network_.is_blocked(place, other.first)) {
    return close_end(link, !at_acceptor, why);
  }
  send_on(link, !at_acceptor, [this, other, at_acceptor, why](Actor& actor) {
    const auto found = links_.find(other);
    actor.heard_nothing = found == links_.end();
    if (actor.heard_nothing) return;
    drop_end(std::shared_ptr<Link>(found->second), !at_acceptor);
    tell(actor, other.first, StreamInput{StreamClosed{StreamId{other.second}, why}});
  });
}

}  // namespace hearsay::sim
