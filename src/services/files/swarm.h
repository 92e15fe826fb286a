// One member's part in spreading one file: whom to connect to, which piece to ask of whom, and what to tell.
//
// A state machine like Node, but beside it, because pieces must not pass the loop that gossips. It never sees the
// bytes of a file. Its driver moves and checks them: runtime/transfer with sockets and a disk,
// sim/files/file_spread with a model of the lines.
//
// Neighbours tell each other which pieces they have. A member asks each neighbour for the piece that the fewest of
// its neighbours have. If a piece is slow to come, it asks an idle neighbour for it, too. Another zone is asked
// only for pieces that no near neighbour has.
//
// A member with a basis (basis.h) asks for the list of a piece's chunks instead, and its driver then requests the
// ranges that it lacks. Such pieces may be complete in another order than they were asked for.
//
// Invariants: only checked pieces are announced or sent. A peer has one link at most.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/files/link.h"
#include "services/files/neighbours.h"
#include "services/files/rate_limit.h"
#include "services/files/seeding.h"
#include "wire/files.h"

namespace hearsay::services::files {

class Swarm {
 public:
  static constexpr Duration kTick = std::chrono::milliseconds(50);  // on_time is called this often
  static constexpr std::size_t kLinksMax = 32;

  // Connect, and exchange hellos. Answer with on_link or on_dial_failed.
  struct Dial {
    std::string peer;
  };
  struct Send {
    LinkId link = 0;
    wire::FileMessage message;
  };
  // Send this piece after the earlier ones, then call on_sent.
  struct Upload {
    LinkId link = 0;
    std::uint32_t piece = 0;
    std::vector<wire::FileRange> ranges{};  // as in wire::FileRequest; they may exceed the piece
    bool only_chunks = false;               // send the list of its chunks instead
  };
  // No input about this link may follow.
  struct Close {
    LinkId link = 0;
  };
  // A peer says that our copy of this piece is wrong.
  struct Recheck {
    std::uint32_t piece = 0;
  };
  using Action = std::variant<Dial, Send, Upload, Close, Recheck>;

  struct Start {
    Place place;
    PieceSet have;
    bool has_hashes = false;  // the list of the pieces' hashes; true if `have` is not empty
    std::uint32_t piece_bytes = 0;
    bool has_basis = false;
  };
  // `incoming` limits what all swarms of this member ask for, and outlives them.
  Swarm(Time now, Start start, base::Rng rng, RateLimit& incoming);

  void set_peers(Time now, std::vector<Peer> peers);
  void on_link(Time now, LinkId id, const std::string& peer, bool dialled);
  void on_dial_failed(Time now, const std::string& peer) { neighbours_.on_lost(now, peer); }
  void on_closed(Time now, LinkId id);
  // For FileData and FileChunks, only the piece and the time count. False: the peer has broken the protocol, and
  // the link is closed.
  bool on_message(Time now, LinkId id, const wire::FileMessage& message);
  // The piece of the last such message on this link is whole. `good`: it matches its hash, and is kept.
  void on_piece(Time now, LinkId id, bool good);
  void on_sent(LinkId id);
  void on_time(Time now);
  std::vector<Action> take_actions() { return std::exchange(actions_, {}); }

  const PieceSet& have() const { return have_; }
  // For how long no bytes have come although this member wants some.
  Duration quiet(Time now) const { return now - progress_; }
  // True if nothing will happen unless a peer connects.
  bool is_idle() const { return have_.is_full() && links_.empty() && !neighbours_.exports(); }

  // A peer that is left out for a while.
  struct Blame {
    std::string peer;
    bool wrong = false;  // it sent a wrong piece; false: it did not send what it had announced
  };
  std::vector<Blame> take_blames() { return std::exchange(blames_, {}); }

 private:
  bool take(Time now, LinkId id, Link& link, const wire::FileMessage& message);
  bool take_answer(Time now, Link& link, std::uint32_t piece, bool only_chunks);
  bool take_bitmap(Link& link, const wire::FileBitmap& bitmap);
  void note_piece(Link& link, std::uint32_t piece);
  void close(Time now, LinkId id);
  void blame(Time now, LinkId id, bool wrong);
  void dial(Time now);
  void watch_links(Time now);

  // Asks and offers whatever is possible now.
  void pump(Time now);
  void pump(Time now, LinkId id, Link& link);
  std::size_t window_of(const Link& link) const;
  std::optional<std::uint32_t> pick_rarest(const Link& link);
  std::optional<std::uint32_t> pick_late(Time now, const Link& link) const;
  bool uses_chunks(const Link& link, std::uint32_t piece) const;
  void ask(Time now, LinkId id, Link& link, std::uint32_t piece);

  const std::string self_;
  const std::uint32_t piece_bytes_;
  const bool has_basis_;
  base::Rng rng_;
  RateLimit& incoming_;
  Neighbours neighbours_;
  std::optional<Seeding> seeding_;  // only at the origin
  PieceSet have_;
  bool has_hashes_;
  std::uint8_t hashes_asked_ = 0;
  std::vector<std::uint8_t> holders_;  // of each piece, among near links
  std::vector<std::uint8_t> asked_;    // on how many links
  Links links_;
  Time progress_;
  Time told_starving_{};
  Duration piece_time_{};  // the average of all near links
  std::vector<Action> actions_;
  std::vector<Blame> blames_;
};

}  // namespace hearsay::services::files
