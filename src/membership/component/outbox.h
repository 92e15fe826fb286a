// What components want the driver to do, in order: messages to send, and calls. The router (membership/engine)
// makes the node's actions of it.
//
// Messages are encoded at once, so their views need not stay valid. The memory is reused by the next input.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/scratch.h"
#include "hearsay/action.h"
#include "hearsay/address.h"
#include "hearsay/command.h"
#include "hearsay/counters.h"
#include "hearsay/ids.h"
#include "hearsay/kv.h"
#include "hearsay/notice.h"
#include "hearsay/time.h"
#include "membership/broadcast/rumor_queue.h"
#include "membership/table/member_table.h"
#include "wire/extension.h"
#include "wire/memberlist.h"
#include "wire/state.h"

namespace hearsay::component {

// One input causes at most so many datagrams. More are dropped and counted. Notices and streams have bounds where
// they are made.
inline constexpr std::size_t kDatagramsMax = 8192;
// memberlist's pmax from which a receiver understands the checksum wrapper.
inline constexpr std::uint8_t kCrcProtocol = 5;
// ... and from which it answers pings over TCP.
inline constexpr std::uint8_t kStreamPingProtocol = 3;

// The other side of a datagram.
struct Peer {
  Address to;
  bool crc = false;  // understands the checksum wrapper
  broadcast::Audience audience = broadcast::Audience::all;
  MemberId far{};  // if valid, the datagram is for this member of another zone, and may go through gateways
};
// Straight to the member, in whatever zone it is.
inline Peer direct_peer(const table::MemberTable& members, MemberId id) {
  const auto& row = members.row(id);
  return {members.address(id), row.versions[1] >= kCrcProtocol,
          row.speaks_hearsay ? broadcast::Audience::hearsay : broadcast::Audience::all};
}
inline Peer peer_of(const table::MemberTable& members, MemberId id) {
  Peer peer = direct_peer(members, id);
  if (members.is_far(id)) peer.far = id;
  return peer;
}

// Where the answer to a datagram goes: to the address that its sender names, if that is a member's or on the same
// machine, otherwise to where the datagram came from. It carries rumors only if both are on the same machine. So an
// attacker can neither direct our packets at strangers nor use up retransmissions.
struct ReplyTo {
  Peer peer;
  bool trusted = false;
  bool again = false;  // it got an answer just before: these rumors do not use up retransmissions
};
inline ReplyTo reply_to(const table::MemberTable& members, const Address& from, ByteView named_ip,
                        std::uint16_t named_port) {
  Address named = Address::from_ip(named_ip, named_port);
  if (!named.valid() || named.port == 0) return {{from}, true};
  if (same_ip(named, from)) {
    named.scope = from.scope;  // a link-local address says nothing without its interface
    return {{named}, true};
  }
  return {{members.is_known_address(named) ? named : from}, false};
}

// Who opened a stream: the node itself, or one of its services (services/services.h), counted from 1.
using Owner = std::uint8_t;
inline constexpr Owner kNode = 0;

class Outbox {
 public:
  struct Part {
    std::size_t begin = 0;
    std::size_t bytes = 0;
  };
  struct Datagram {
    Peer peer;
    std::size_t first_part = 0;
    std::size_t parts = 0;
    bool rumors = false;  // fill the rest of the packet with rumors; without parts: send rumors only
    bool again = false;   // they do not use up retransmissions
  };
  struct Request {
    StreamId stream;
    Address to;
    Time deadline;
    Part message;
    Owner owner = kNode;  // who gets the answer
    Time first_byte = kNever;
    bool clear = false;
  };
  struct Answer {
    StreamId stream;
    Part message;
    bool stays = false;  // the stream stays open, without a deadline
  };
  struct Close {
    StreamId stream;
  };
  struct Resolve {
    CallId call;
    std::string host;
    std::uint16_t port;
  };
  using Item = std::variant<Datagram, Request, Answer, Close, Resolve, SaveKeys, SaveKv, Notice>;
  // The memory of one input.
  struct Memory {
    std::vector<Item> items;
    std::vector<Part> parts;
    Bytes arena;
  };

  Outbox(Counters& counters, Memory& memory) : counters_(&counters), memory_(&memory) {}

  // While this object lives, streams are opened for that owner.
  class Working {
   public:
    Working(Outbox& out, Owner owner) : out_(&out), before_(std::exchange(out.owner_, owner)) {}
    ~Working() { out_->owner_ = before_; }
    Working(const Working&) = delete;
    Working& operator=(const Working&) = delete;

   private:
    Outbox* out_;
    Owner before_;
  };

  // These messages in one datagram, in this order, with rumors in what is left of it.
  template <class... Message>
  void send(const Peer& peer, const Message&... messages) {
    datagram(peer, true, false, messages...);
  }
  // The same without rumors.
  template <class... Message>
  void send_bare(const Peer& peer, const Message&... messages) {
    datagram(peer, false, false, messages...);
  }
  template <class Message>
  void reply(const ReplyTo& to, const Message& message) {
    datagram(to.peer, to.trusted, to.again, message);
  }
  // These encoded messages in one datagram, without rumors.
  template <class Encoded>
  void send_encoded(const Peer& peer, std::span<const Encoded> messages) {
    if (!may_send()) return;
    const std::size_t first = memory_->parts.size();
    for (const Encoded& message : messages) memory_->parts.push_back(copied(message));
    put(Datagram{peer, first, messages.size()});
  }
  // Takes back the datagram at this place of items(), and returns its messages.
  std::vector<Bytes> take_back(std::size_t item) {
    const Datagram taken = std::exchange(std::get<Datagram>(memory_->items[item]), {});
    std::vector<Bytes> messages;
    for (std::size_t i = 0; i < taken.parts; ++i) messages.push_back(to_bytes(message(part(taken.first_part + i))));
    return messages;
  }
  // A packet of rumors, if there are any. `extra`: they do not use up retransmissions.
  void send_rumors(const Peer& peer, bool extra = false) { datagram(peer, true, extra); }

  // Opens a stream and sends a request on it. The answer comes as a message with this stream in its origin. Without
  // one, on_stream_end is called. After either, the stream is gone. `first_byte`: the deadline for the beginning of
  // the answer.
  template <class Message>
  StreamId request(const Address& to, Time deadline, const Message& message, Time first_byte = kNever) {
    const StreamId stream{streams_ += 2};
    put(Request{stream, to, deadline, encoded(message), owner_, first_byte});
    return stream;
  }
  // The request that was just made has an encryption of its own, and is for a peer that shares no key with us.
  void leave_request_clear() { std::get<Request>(memory_->items.back()).clear = true; }
  // Answers the request that came on this stream, and closes the stream.
  template <class Message>
  void answer(StreamId stream, const Message& message) {
    put(Answer{stream, encoded(message)});
  }
  // Answers, and leaves the stream open until one side closes it.
  template <class Message>
  void answer_and_stay(StreamId stream, const Message& message) {
    put(Answer{stream, encoded(message), true});
  }
  // The same with a message that is encoded already.
  void answer_encoded(StreamId stream, ByteView message) { put(Answer{stream, copied(message)}); }
  // Closes a stream without an answer. The peer sees no error.
  void close(StreamId stream) { put(Close{stream}); }

  CallId resolve(std::string host, std::uint16_t port) {
    const CallId call{++calls_};
    put(Resolve{call, std::move(host), port});
    return call;
  }
  CallId save_keys(std::vector<Bytes> keys) {
    const CallId call{++calls_};
    put(SaveKeys{call, std::move(keys)});
    return call;
  }
  void save_kv(Now now, std::shared_ptr<const KvToKeep> what) {
    put(SaveKv{Notify{{now, ServiceReport(KeepKv{what})}}, std::move(what)});
  }
  void notify(Notice notice) { put(std::move(notice)); }
  // Makes the node join these peers, without the notices that a command of the application causes.
  void join(std::vector<std::string> peers) { joins_.push_back({CommandId{}, std::move(peers)}); }
  bool wants_joins() const { return !joins_.empty(); }
  std::vector<Join> take_joins() { return std::exchange(joins_, {}); }

  const std::vector<Item>& items() const { return memory_->items; }
  ByteView message(Part part) const { return ByteView(memory_->arena).subspan(part.begin, part.bytes); }
  Part part(std::size_t number) const { return memory_->parts[number]; }
  void clear() {
    base::recycle(memory_->items);
    base::recycle(memory_->parts);
    base::recycle(memory_->arena);
    datagrams_ = 0;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(streams_, calls_);
  }

 private:
  bool may_send() {
    if (++datagrams_ > kDatagramsMax) counters_->add(Count::dropped_output_limit);
    return datagrams_ <= kDatagramsMax;
  }
  template <class... Message>
  void datagram(const Peer& peer, bool rumors, bool again, const Message&... messages) {
    if (!may_send()) return;
    std::vector<Part>& parts = memory_->parts;
    const std::size_t first = parts.size();
    (parts.push_back(encoded(messages)), ...);
    put(Datagram{peer, first, parts.size() - first, rumors, again});
  }
  template <class Message>
  Part encoded(const Message& message) {
    Bytes& arena = memory_->arena;
    const std::size_t begin = arena.size();
    base::ByteWriter writer(arena);
    encode(writer, message);  // found by the message's namespace
    return {begin, arena.size() - begin};
  }
  Part copied(ByteView message) {
    const std::size_t begin = memory_->arena.size();
    base::ByteWriter(memory_->arena).raw(message);
    return {begin, message.size()};
  }
  template <class T>
  void put(T&& item) {
    memory_->items.emplace_back(std::forward<T>(item));
  }

  Counters* counters_;
  Memory* memory_;
  std::uint64_t streams_ = 0;
  std::uint64_t calls_ = 0;
  std::size_t datagrams_ = 0;
  Owner owner_ = kNode;
  std::vector<Join> joins_;
};

}  // namespace hearsay::component
