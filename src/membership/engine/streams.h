// Streams: one request, one answer, then closed (memberlist net.go handleConn). Frames are decoded and encoded
// here; the components get the messages inside.
//
// The number of inbound streams, the bytes on each and on all of them, and the time of each are bounded. If all
// slots are taken, one stream is closed for the next. So a peer that sends its request at once is served, even if
// others open streams and keep them. One is also closed if they hold too many bytes. first_to_go() chooses it.
//
// A stream that both sides keep open (crash/lifelines) takes no slot and has no deadline.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/timers.h"
#include "hearsay/action.h"
#include "hearsay/config.h"
#include "hearsay/counters.h"
#include "hearsay/node.h"
#include "membership/component/outbox.h"
#include "membership/component/stream_end.h"
#include "membership/table/member_table.h"
#include "wire/envelope.h"
#include "wire/memberlist.h"

namespace hearsay::engine {

class Streams {
 public:
  Streams(const Config& config, const table::MemberTable& members, const wire::Envelope& envelope,
          Counters& counters)
      : config_(&config), members_(&members), envelope_(&envelope), counters_(&counters) {}

  // Opens a stream for a request of ours, and writes `frame`. It ends at `first_byte` if nothing has come by then.
  void open(StreamId stream, const Address& to, Time deadline, ByteView frame,
            component::Owner owner = component::kNode, Time first_byte = kNever);
  // Opens a stream for a service, and closes it as soon as it is connected. Nothing is written or read.
  void connect(StreamId stream, const Address& to, Time deadline, component::Owner owner);
  // What a component should hear of. The view in `message` is valid until this object is called again.
  struct Event {
    StreamId stream;
    Address peer;
    bool sealed = false;
    bool ended = false;  // no message came, and none will; see `why`
    std::string why;
    ByteView message;
    Address local{};  // our address at which the peer reached us
    component::StreamEnd how = component::StreamEnd::closed;
    component::Owner owner = component::kNode;  // if we opened the stream
    std::size_t key = 0;                        // if it was sealed: the number of the key that opened it
    bool only_connects = false;                 // it was opened by connect()
    wire::Sealer sealer{};
    component::RequestError error = component::RequestError::other;
    bool clear = false;     // it is not sealed, so it is either a hello or about an invitation
    bool unopened = false;  // a request for which this node has no pair key; there is no message
    bool declined = false;  // the peer has closed it without an answer, and without an error
  };
  // Handles one input; actions go to `actions`. `now` sets the deadline of inbound streams.
  std::optional<Event> on_input(Now now, const StreamInput& input, std::vector<Action>& actions);
  // The next stream whose deadline has passed.
  std::optional<Event> take_expired(Now now, std::vector<Action>& actions);
  // This process was paused for `length`: what was sent to us meanwhile is still unread.
  void on_pause(Time now, Duration length);
  // Forgets a stream that we have answered or given up. Returns false if there is none.
  bool finish(StreamId stream);
  // Keeps an answered stream open. If we opened it, further messages of the peer are handled like the first one.
  // If the peer opened it, it must not send any more.
  void keep(StreamId stream);

  // The last input could not be read: where it came from, and why.
  struct Unopened {
    Address from;
    bool with_port = false;  // the address that we connected to, not just any port of its machine
    wire::DecodeError error{};
  };
  std::optional<Unopened> take_unopened() { return std::exchange(unopened_, std::nullopt); }

  // What a node with an identity keeps about a stream (pair_links.h).
  struct Link {
    wire::Seal seal;     // of the answer, in either direction
    Bytes request;       // ours, to be sealed again after a hello
    bool clear = false;  // the request is not sealed, and neither is its answer
    std::uint8_t hellos = 0;
  };
  // REQUIRES: knows(stream)
  Link& link(StreamId stream) { return streams_.at(stream).link; }
  // Reads one more message. The view of the last one becomes invalid.
  void read_again(StreamId stream);
  // Closes the streams for which this is true. Returns their ends.
  std::vector<Event> close_if(const std::function<bool(const Link&, bool kept)>& closes,
                              std::vector<Action>& actions);

  bool knows(StreamId stream) const { return streams_.contains(stream); }
  Time next_deadline() const { return deadlines_.next_deadline(); }
  std::size_t size() const { return streams_.size(); }

  template <class Archive>
  void fields(Archive& archive) {
    archive(deadlines_);
  }

 private:
  // The number of inbound streams for each peer; see make_inbound().
  using Holders = std::map<Address, std::size_t>;
  struct Stream {
    explicit Stream(bool inbound_) : inbound(inbound_), opener(inbound_) {}
    bool inbound;
    bool kept = false;
    bool only_connects = false;
    component::Owner owner = component::kNode;
    Address peer;
    Address local;               // inbound: our address that it reached
    Holders::iterator holder{};  // inbound only, as the next two
    bool stranger = false;       // no member is known at its address
    Time heard{};                // latest data; Time{} before the first
    wire::StreamOpener opener;
    Link link;
    Bytes request;      // ours
    bool open = false;  // ... and it has been written
    Duration more{};    // ... and how much longer the answer may take once it has begun
    std::size_t held_bytes = 0;
    bool takes_place() const { return inbound && !kept; }
  };
  using Found = std::map<StreamId, Stream>::iterator;

  std::optional<Event> on_opened(Now now, const StreamOpened& opened, std::vector<Action>& actions);
  std::optional<Event> on_data(Now now, const StreamData& data, std::vector<Action>& actions);
  std::optional<Event> end(Found found, std::string why, component::StreamEnd how);
  void refuse(Found found, wire::DecodeError error, std::vector<Action>& actions);
  // Streams with a higher rank are closed first. The rank is the number of streams that their holder has, and
  // whether it is a stranger.
  static std::pair<std::size_t, bool> rank_of(const Stream& stream) {
    return {stream.holder->second, stream.stranger};
  }
  // Among the inbound streams that hold at least this many bytes.
  Found first_to_go(std::size_t bytes_min);
  // Returns false if the newcomer itself is to be closed. REQUIRES: there are inbound streams.
  bool make_place(const Stream& newcomer, std::vector<Action>& actions);
  void keep_within_bytes(std::vector<Action>& actions);
  Stream make_inbound(const Address& peer);
  void leave_place(Stream& stream);
  void let_go(Holders::iterator holder);
  void drop(Found found, Count why, std::vector<Action>& actions);

  const Config* config_;
  const table::MemberTable* members_;
  const wire::Envelope* envelope_;
  Counters* counters_;
  std::optional<Unopened> unopened_;
  std::map<StreamId, Stream> streams_;
  Holders holders_;
  std::size_t inbound_ = 0;
  std::size_t held_bytes_ = 0;  // of all inbound streams
  base::Timers<StreamId> deadlines_;
  Bytes frame_;
  wire::SealScratch scratch_;
};

}  // namespace hearsay::engine
