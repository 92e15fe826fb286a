#include "membership/engine/streams.h"

#include <algorithm>
#include <map>
#include <utility>

namespace hearsay::engine {

namespace {
// All inbound streams together may hold as many bytes as this number of the largest requests.
constexpr std::size_t kLargestRequests = 4;
// On a stream that stays open, only a farewell may come.
constexpr std::size_t kKeptBytesMax = 4096;
// For IPv6, all addresses of a network count as one peer, because a machine can have as many of them as it likes.
constexpr std::size_t kNetworkBytes = 8;

// For the person who joins, to whom "not_opened" says nothing.
std::string why_unread(wire::DecodeError error, bool no_keys) {
  switch (error) {
    case wire::DecodeError::not_opened:
      return no_keys ? "it is encrypted, and this node has no key"
                     : "it is encrypted with a key that this node does not have";
    case wire::DecodeError::plaintext:
      return "it is not encrypted, and this node has a key";
    case wire::DecodeError::wrong_label:
      return "it has another label than this node, or none";
    default:
      return wire::name_of(error);
  }
}

component::RequestError request_error_of(wire::DecodeError error) {
  using component::RequestError;
  if (error == wire::DecodeError::not_opened) return RequestError::unknown_key;
  if (error == wire::DecodeError::plaintext) return RequestError::not_encrypted;
  return error == wire::DecodeError::wrong_label ? RequestError::other_label : RequestError::other;
}

component::RequestError request_error_of(const StreamFailed& failed) {
  using component::RequestError;
  return failed.fault == NetFault::own ? RequestError::own : RequestError::other;
}

std::optional<Streams::Event> with_error(std::optional<Streams::Event> event, component::RequestError error) {
  if (event) event->error = error;
  return event;
}

}  // namespace

void Streams::open(StreamId stream, const Address& to, Time deadline, ByteView frame, component::Owner owner,
                   Time first_byte) {
  auto& state = streams_.emplace(stream, Stream(false)).first->second;
  state.peer = to;
  state.owner = owner;
  state.request = to_bytes(frame);
  const Time first = std::min(deadline, first_byte);
  state.more = deadline - first;
  deadlines_.set(stream, first);
  counters_->add(Count::streams_out);
}

void Streams::connect(StreamId stream, const Address& to, Time deadline, component::Owner owner) {
  open(stream, to, deadline, {}, owner);
  streams_.at(stream).only_connects = true;
}

bool Streams::finish(StreamId stream) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return false;
  leave_place(found->second);
  deadlines_.cancel(stream);
  streams_.erase(found);
  return true;
}

void Streams::leave_place(Stream& stream) {
  if (!stream.takes_place()) return;
  --inbound_;
  let_go(stream.holder);
  held_bytes_ -= std::exchange(stream.held_bytes, 0);
}

void Streams::keep(StreamId stream) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  leave_place(found->second);
  deadlines_.cancel(stream);
  found->second.kept = true;
  found->second.opener = wire::StreamOpener(false);
  found->second.request = {};
  found->second.link.request = {};
  found->second.link.seal.session = 0;
}

void Streams::read_again(StreamId stream) {
  Stream& state = streams_.at(stream);
  state.opener = wire::StreamOpener(state.inbound);
}

std::vector<Streams::Event> Streams::close_if(const std::function<bool(const Link&, bool)>& closes,
                                              std::vector<Action>& actions) {
  std::vector<Event> ends;
  for (auto next = streams_.begin(); next != streams_.end();) {
    const Found found = next++;
    if (!closes(found->second.link, found->second.kept)) continue;
    actions.push_back(CloseStream{found->first});
    if (auto event = end(found, "an identity is no longer valid", component::StreamEnd::closed))
      ends.push_back(*std::move(event));
  }
  return ends;
}

std::optional<Streams::Event> Streams::end(Found found, std::string why, component::StreamEnd how) {
  const StreamId stream = found->first;
  const bool kept = found->second.kept;
  const bool only_connects = found->second.only_connects;
  const bool tell = !found->second.inbound || kept;
  const Address peer = found->second.peer;
  const component::Owner owner = found->second.owner;
  finish(stream);
  if (!tell) return std::nullopt;
  if (!kept && !only_connects) counters_->add(Count::stream_failures);
  Event event{stream, peer, false, true, std::move(why), {}};
  event.how = how;
  event.owner = owner;
  event.only_connects = only_connects;
  return event;
}

std::optional<Streams::Event> Streams::on_input(Now now, const StreamInput& input, std::vector<Action>& actions) {
  if (const auto* opened = std::get_if<StreamOpened>(&input)) return on_opened(now, *opened, actions);
  if (const auto* data = std::get_if<StreamData>(&input)) return on_data(now, *data, actions);
  if (const auto* failed = std::get_if<StreamFailed>(&input)) {
    const auto found = streams_.find(failed->stream);
    if (found != streams_.end())
      return with_error(end(found, failed->why, component::end_of(failed->fault)), request_error_of(*failed));
  }
  if (const auto* closed = std::get_if<StreamClosed>(&input)) {
    const auto found = streams_.find(closed->stream);
    if (found != streams_.end()) {
      const bool declined = closed->why.empty();
      std::optional<Event> event =
          end(found, declined ? "the peer closed the stream without an answer" : closed->why,
              component::StreamEnd::closed);
      if (event) event->declined = declined;
      return with_error(std::move(event), component::RequestError::reset);
    }
  }
  return std::nullopt;
}

std::optional<Streams::Event> Streams::on_opened(Now now, const StreamOpened& opened,
                                                 std::vector<Action>& actions) {
  if (!opened.inbound) {
    const auto found = streams_.find(opened.stream);
    if (found == streams_.end()) {
      actions.push_back(CloseStream{opened.stream, true});
      return std::nullopt;
    }
    if (found->second.only_connects) {
      actions.push_back(CloseStream{opened.stream});
      return end(found, {}, component::StreamEnd::closed);
    }
    counters_->add(Count::stream_bytes_out, found->second.request.size());
    actions.push_back(WriteStream{opened.stream, found->second.request});
    found->second.open = true;
    return std::nullopt;
  }
  Stream stream = make_inbound(opened.peer);
  stream.local = opened.local;
  if (inbound_ >= config_->limits.streams_max && !make_place(stream, actions)) {
    let_go(stream.holder);
    counters_->add(Count::dropped_stream_limit);
    actions.push_back(CloseStream{opened.stream, true});
    return std::nullopt;
  }
  counters_->add(Count::streams_in);
  ++inbound_;
  streams_.emplace(opened.stream, std::move(stream));
  deadlines_.set(opened.stream, later(now.steady, config_->swim.stream_timeout));
  return std::nullopt;
}

std::optional<Streams::Event> Streams::on_data(Now now, const StreamData& data, std::vector<Action>& actions) {
  const auto found = streams_.find(data.stream);
  if (found == streams_.end()) return std::nullopt;
  Stream& stream = found->second;
  if (stream.inbound && stream.kept) {
    counters_->add(Count::dropped_unexpected);
    actions.push_back(CloseStream{data.stream, true});
    return end(found, "it talks where it should be silent", component::StreamEnd::closed);
  }
  stream.heard = now.steady;
  if (const Duration more = std::exchange(stream.more, {}); more > Duration{})
    deadlines_.set(data.stream, later(deadlines_.at(data.stream), more));
  counters_->add(Count::stream_bytes_in, data.bytes.size());
  if (!stream.inbound) stream.opener.expect(stream.link.seal.binding);
  const auto inner = stream.opener.feed(*envelope_, data.bytes);
  if (!inner) {
    const auto error = inner.error();
    const bool inbound = stream.inbound;
    unopened_ = {stream.peer, !inbound, error};
    counters_->add(error == wire::DecodeError::too_large ? Count::dropped_stream_size : wire::counter_of(error));
    const bool lacks_key =
        envelope_->pairs_only && (error == wire::DecodeError::plaintext || error == wire::DecodeError::not_opened);
    // After a hello, the request comes in a new session. A recording cannot do that.
    if (inbound && (lacks_key || error == wire::DecodeError::replayed)) {
      Event event{data.stream, stream.peer, false, false, {}, {}};
      event.unopened = true;
      return event;
    }
    if (inbound) {
      refuse(found, error, actions);
      return std::nullopt;
    }
    actions.push_back(CloseStream{data.stream, true});
    std::string why = lacks_key ? "it has no identity of this cluster"
                                : "its answer cannot be read: " + why_unread(error, envelope_->keyring.empty());
    return with_error(end(found, std::move(why), component::StreamEnd::closed),
                      lacks_key ? component::RequestError::identity : request_error_of(error));
  }
  if (stream.kept && stream.opener.buffered_bytes() > kKeptBytesMax) {
    counters_->add(Count::dropped_stream_size);
    actions.push_back(CloseStream{data.stream, true});
    return end(found, "it talks where a word was expected", component::StreamEnd::closed);
  }
  if (stream.inbound) {
    held_bytes_ -= stream.held_bytes;
    stream.held_bytes = stream.opener.buffered_bytes();
    held_bytes_ += stream.held_bytes;
  }
  if (inner->empty()) {
    keep_within_bytes(actions);
    return std::nullopt;
  }
  Event event{data.stream, stream.peer, stream.opener.sealed(), false, {}, *inner, stream.local};
  event.owner = stream.owner;
  event.key = stream.opener.key();
  event.sealer = stream.opener.sealer();
  event.clear = stream.opener.is_clear();
  return event;
}

void Streams::drop(Found found, Count why, std::vector<Action>& actions) {
  counters_->add(why);
  actions.push_back(CloseStream{found->first, true});
  finish(found->first);
}

Streams::Stream Streams::make_inbound(const Address& peer) {
  Stream stream(true);
  stream.peer = peer;
  Address holder = peer.machine();
  stream.stranger = !members_->is_known_address(holder);
  if (stream.stranger && !peer.is_v4()) {
    std::fill(holder.ip.begin() + kNetworkBytes, holder.ip.end(), std::uint8_t{0});
  }
  stream.holder = holders_.try_emplace(holder).first;
  ++stream.holder->second;
  return stream;
}

void Streams::let_go(Holders::iterator holder) {
  if (--holder->second == 0) holders_.erase(holder);
}

// First a stream of the peer that has the most; among equals a stranger's before a member's; then the one that was
// silent for longest, beginning with those that never sent anything.
Streams::Found Streams::first_to_go(std::size_t bytes_min) {
  auto first = streams_.end();
  for (auto at = streams_.begin(); at != streams_.end(); ++at) {  // by id: the oldest first
    if (!at->second.takes_place() || at->second.held_bytes < bytes_min) continue;
    if (first != streams_.end()) {
      const auto rank = rank_of(at->second), highest = rank_of(first->second);
      if (rank < highest || (rank == highest && at->second.heard >= first->second.heard)) continue;
    }
    first = at;
  }
  return first;
}

bool Streams::make_place(const Stream& newcomer, std::vector<Action>& actions) {
  const auto first = first_to_go(0);
  if (rank_of(first->second) < rank_of(newcomer)) return false;
  drop(first, Count::dropped_stream_limit, actions);
  return true;
}

// Only streams that hold at least half the average can be dropped. So many small ones do not drive out a large
// table, nor a few huge ones the small ones.
void Streams::keep_within_bytes(std::vector<Action>& actions) {
  while (held_bytes_ > kLargestRequests * config_->limits.stream_bytes_max) {
    drop(first_to_go(held_bytes_ / inbound_ / 2), Count::dropped_stream_size, actions);
  }
}

// As in memberlist, the peer is told why, except if the label is wrong: strangers get no answer.
void Streams::refuse(Found found, wire::DecodeError error, std::vector<Action>& actions) {
  const StreamId stream = found->first;
  const bool tell = error == wire::DecodeError::plaintext || error == wire::DecodeError::not_opened;
  if (tell) {
    Bytes message;
    base::ByteWriter writer(message);
    wire::encode(writer,
                 wire::ErrorReply{error == wire::DecodeError::plaintext
                                      ? "this cluster is encrypted and your message is not"
                                      : "your message is encrypted with a key that this node does not have"});
    frame_.clear();
    if (wire::seal_stream(*envelope_, message, false, scratch_, frame_)) {
      counters_->add(Count::stream_bytes_out, frame_.size());
      actions.push_back(WriteStream{stream, frame_});
    }
  }
  actions.push_back(CloseStream{stream, !tell});
  finish(stream);
}

// The packets that have waited are handled first, so a stream may be younger than the pause. Without the limit, a
// silent peer would hold up its owner for as long as the pause has lasted.
void Streams::on_pause(Time now, Duration length) {
  const Time limit = later(now, config_->swim.stream_timeout);
  for (const auto& [stream, state] : streams_) {
    if (state.kept || deadlines_.at(stream) >= limit) continue;
    deadlines_.set(stream, std::min(limit, later(deadlines_.at(stream), length)));
  }
}

std::optional<Streams::Event> Streams::take_expired(Now now, std::vector<Action>& actions) {
  while (const auto due = deadlines_.take_due(now.steady)) {
    const auto found = streams_.find(*due);
    const bool open = found->second.open;
    // A peer that we asked may be answering just now, and would report a reset as an error.
    actions.push_back(CloseStream{*due, found->second.inbound});
    if (auto event = end(found, open ? "no answer in time" : "no connection in time",
                         open ? component::StreamEnd::hangs : component::StreamEnd::unreachable))
      return event;
  }
  return std::nullopt;
}

}  // namespace hearsay::engine
