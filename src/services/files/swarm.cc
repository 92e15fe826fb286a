#include "services/files/swarm.h"

#include <algorithm>
#include <set>

namespace hearsay::services::files {
namespace {

constexpr std::size_t kRequestsWanted = 8;  // on all near links together
constexpr std::size_t kNearWindowMax = 4;
constexpr std::size_t kFarRequestsWanted = 16;
constexpr std::size_t kFarWindowMax = 8;
constexpr std::uint32_t kOwedMax = 64;
constexpr std::size_t kPiecesCompared = 64;
constexpr std::uint32_t kLagPieces = 32;
constexpr int kLateFactor = 2;
constexpr Duration kStarvingAfter = std::chrono::milliseconds(700);
constexpr Duration kSilenceMax = std::chrono::seconds(3);
constexpr Duration kFarSilenceMax = std::chrono::seconds(10);
constexpr Duration kSilentBan = std::chrono::seconds(10);
constexpr Duration kWrongBan = std::chrono::seconds(30);  // time for the peer to repair its copy
// A finished link stays for a while, so that the origin remembers that its pieces are out.
constexpr Duration kLinger = std::chrono::seconds(3);

void add_to_average(Duration& average, Duration value) {
  average = average == Duration{} ? value : (3 * average + value) / 4;
}

}  // namespace

Swarm::Swarm(Time now, Start start, base::Rng rng, RateLimit& incoming)
    : self_(start.place.self),
      piece_bytes_(start.piece_bytes),
      has_basis_(start.has_basis),
      rng_(rng),
      incoming_(incoming),
      neighbours_(start.place, rng.fork("neighbours")),
      have_(std::move(start.have)),
      has_hashes_(start.has_hashes),
      holders_(have_.size()),
      asked_(have_.size()),
      progress_(now) {
  if (have_.is_full() && start.place.origin == self_) seeding_.emplace(have_.size());
}

// ---- links ----

void Swarm::set_peers(Time now, std::vector<Peer> peers) {
  std::vector<LinkId> gone;
  for (const auto& [id, link] : links_) {
    if (neighbours_.find(link.peer) != nullptr && std::ranges::count(peers, link.peer, &Peer::name) == 0)
      gone.push_back(id);
  }
  neighbours_.set_peers(std::move(peers));
  for (const LinkId id : gone) close(now, id);
  dial(now);
  pump(now);
}

void Swarm::dial(Time now) {
  std::set<std::string> linked;
  bool lags = false;
  for (const auto& [id, link] : links_) {
    linked.insert(link.peer);
    // A neighbour with the whole file says nothing about our pace.
    lags |= !link.far && !link.has.is_full() && link.has.count() > have_.count() + kLagPieces;
  }
  auto changes = neighbours_.next(now, linked, have_.is_full() ? std::nullopt : std::optional(quiet(now)), lags);
  for (std::string& peer : changes.dial) actions_.emplace_back(Dial{std::move(peer)});
  const auto dropped =
      std::ranges::find_if(links_, [&](const auto& entry) { return entry.second.peer == changes.drop; });
  if (dropped != links_.end()) close(now, dropped->first);
}

void Swarm::on_link(Time now, LinkId id, const std::string& peer, bool dialled) {
  const auto other = std::ranges::find_if(links_, [&](const auto& entry) { return entry.second.peer == peer; });
  // If both have dialled at once, both keep the connection of the smaller name.
  const bool is_spare = other != links_.end() && other->second.dialled != dialled && dialled != (self_ < peer);
  if (is_spare || neighbours_.is_banned(now, peer) || (other == links_.end() && links_.size() >= kLinksMax)) {
    if (dialled) neighbours_.on_lost(now, peer);
    actions_.emplace_back(Close{id});
    return;
  }
  if (other != links_.end()) close(now, other->first);
  if (dialled) neighbours_.on_connected(peer);
  Link& link =
      links_.emplace(id, Link{peer, neighbours_.is_far(peer), dialled, PieceSet(have_.size())}).first->second;
  const bool hides = seeding_ && !link.far;
  actions_.emplace_back(Send{id, wire::FileBitmap{hides ? link.has.bits() : have_.bits()}});
}

void Swarm::close(Time now, LinkId id) {
  actions_.emplace_back(Close{id});
  on_closed(now, id);
}

void Swarm::on_closed(Time now, LinkId id) {
  const auto gone = links_.extract(id);
  if (gone.empty()) return;
  const Link& link = gone.mapped();
  for (const Link::Pending& request : link.asked)
    --(request.piece == wire::kHashListPiece ? hashes_asked_ : asked_[request.piece]);
  for (std::uint32_t piece = 0; piece < have_.size() && !link.far; ++piece) {
    if (link.has.has(piece)) --holders_[piece];
  }
  if (seeding_) seeding_->on_closed(link);
  neighbours_.on_lost(now, link.peer);
}

void Swarm::blame(Time now, LinkId id, bool wrong) {
  const std::string peer = links_.at(id).peer;
  neighbours_.ban(now + (wrong ? kWrongBan : kSilentBan), peer);
  blames_.push_back({peer, wrong});
  close(now, id);
}

void Swarm::on_time(Time now) {
  if (!incoming_.allows(now)) progress_ = now;  // it is our own choice to wait
  watch_links(now);
  dial(now);
  pump(now);
  if (have_.is_full() || quiet(now) < kStarvingAfter || now - told_starving_ < kStarvingAfter) return;
  told_starving_ = now;
  for (const auto& [id, link] : links_) {
    if (link.asked.empty()) actions_.emplace_back(Send{id, wire::FileStarving{}});
  }
}

void Swarm::watch_links(Time now) {
  std::vector<LinkId> silent;
  std::vector<LinkId> finished;
  for (auto& [id, link] : links_) {
    if (seeding_) seeding_->expire(now, link);
    if (!link.asked.empty() && now - link.heard >= (link.far ? kFarSilenceMax : kSilenceMax)) {
      (have_.is_full() ? finished : silent).push_back(id);
    } else if (have_.is_full() && link.has.is_full()) {
      if (link.idle_since == Time{}) link.idle_since = now;
      if (now - link.idle_since >= kLinger) finished.push_back(id);
    }
  }
  for (const LinkId id : silent) blame(now, id, false);
  for (const LinkId id : finished) close(now, id);
}

// ---- messages ----

bool Swarm::on_message(Time now, LinkId id, const wire::FileMessage& message) {
  Link& link = links_.at(id);
  if (!take(now, id, link, message)) {
    close(now, id);
    return false;
  }
  if (!std::holds_alternative<wire::FileData>(message) && !std::holds_alternative<wire::FileChunks>(message))
    pump(now, id, link);
  return true;
}

bool Swarm::take(Time now, LinkId id, Link& link, const wire::FileMessage& message) {
  if (const auto* data = std::get_if<wire::FileData>(&message)) return take_answer(now, link, data->piece, false);
  if (const auto* list = std::get_if<wire::FileChunks>(&message)) return take_answer(now, link, list->piece, true);
  if (std::holds_alternative<wire::FileCanChunk>(message)) return !std::exchange(link.can_chunk, true);
  if (const auto* bitmap = std::get_if<wire::FileBitmap>(&message)) return take_bitmap(link, *bitmap);
  if (const auto* have = std::get_if<wire::FileHave>(&message)) {
    if (have->piece >= have_.size()) return false;
    note_piece(link, have->piece);
    return true;
  }
  const auto is_ours = [&](std::uint32_t piece) {
    return piece == wire::kHashListPiece ? has_hashes_ : piece < have_.size() && have_.has(piece);
  };
  const auto owe = [&](Upload upload) {
    if (!is_ours(upload.piece) || ++link.owed > kOwedMax) return false;
    actions_.emplace_back(std::move(upload));
    return true;
  };
  if (const auto* request = std::get_if<wire::FileRequest>(&message))
    return owe({id, request->piece, request->ranges});
  if (const auto* request = std::get_if<wire::FileChunksRequest>(&message))
    return request->piece != wire::kHashListPiece && owe({id, request->piece, {}, true});
  if (const auto* wrong = std::get_if<wire::FileWrong>(&message)) {
    if (is_ours(wrong->piece)) actions_.emplace_back(Recheck{wrong->piece});
    return false;  // one check for each connection
  }
  if (!std::holds_alternative<wire::FileStarving>(message)) return false;
  if (seeding_) Seeding::on_starving(link);
  return true;
}

// Moves the request to the front, where on_piece finds it.
bool Swarm::take_answer(Time now, Link& link, std::uint32_t piece, bool only_chunks) {
  const auto request = std::ranges::find(link.asked, piece, &Link::Pending::piece);
  if (request == link.asked.end() || (!uses_chunks(link, piece) && (only_chunks || request != link.asked.begin())))
    return false;
  request->only_chunks = only_chunks;
  std::rotate(link.asked.begin(), request, request + 1);
  link.heard = progress_ = now;
  return true;
}

bool Swarm::take_bitmap(Link& link, const wire::FileBitmap& bitmap) {
  const auto pieces = PieceSet::of_bits(bitmap.bits, have_.size());
  if (!pieces) return false;
  for (std::uint32_t piece = 0; piece < have_.size(); ++piece) {
    if (pieces->has(piece)) note_piece(link, piece);
  }
  return true;
}

void Swarm::note_piece(Link& link, std::uint32_t piece) {
  if (link.has.has(piece)) return;
  link.has.add(piece);
  if (!link.far) ++holders_[piece];
  if (seeding_) seeding_->on_have(link, piece);
}

void Swarm::on_sent(LinkId id) { --links_.at(id).owed; }

void Swarm::on_piece(Time now, LinkId id, bool good) {
  Link& link = links_.at(id);
  const Link::Pending request = link.asked.front();
  if (!good) {
    actions_.emplace_back(Send{id, wire::FileWrong{request.piece}});
    return blame(now, id, true);
  }
  link.asked.pop_front();
  neighbours_.on_piece_from(link.peer);
  if (request.piece == wire::kHashListPiece) {
    --hashes_asked_;
    has_hashes_ = true;
    return pump(now);
  }
  --asked_[request.piece];
  // Compared with pieces from our own disk, all others would seem late, and be fetched twice.
  if (!request.only_chunks) {
    add_to_average(link.piece_time, now - request.since);
    if (!link.far) add_to_average(piece_time_, now - request.since);
  }
  if (!have_.has(request.piece)) {
    have_.add(request.piece);
    for (const auto& [other, unused] : links_) actions_.emplace_back(Send{other, wire::FileHave{request.piece}});
  }
  pump(now, id, link);
}

// ---- asking ----

void Swarm::pump(Time now) {
  // The first link would get all that the limit allows, so another one is first each time.
  std::vector<LinkId> order;
  for (const auto& [id, link] : links_) order.push_back(id);
  rng_.shuffle(std::span(order));
  for (const LinkId id : order) pump(now, id, links_.at(id));
}

void Swarm::pump(Time now, LinkId id, Link& link) {
  while (seeding_ && !link.far && link.offers.size() < window_of(link)) {
    const auto piece = seeding_->offer(now, link, holders_);
    if (!piece) break;
    actions_.emplace_back(Send{id, wire::FileHave{*piece}});
  }
  if (have_.is_full() || link.has.count() == 0 || (link.far && !neighbours_.may_cross())) return;
  if (!has_hashes_) {
    if (hashes_asked_ < 2 && link.asked.empty()) ask(now, id, link, wire::kHashListPiece);
    return;
  }
  while (link.asked.size() < window_of(link) && incoming_.allows(now)) {
    auto piece = pick_rarest(link);
    if (!piece && link.asked.empty()) piece = pick_late(now, link);
    if (!piece) return;
    ask(now, id, link, *piece);
  }
}

// Few requests keep the choice fresh. But a line must not idle while the next request is on its way.
std::size_t Swarm::window_of(const Link& link) const {
  if (link.far) {
    const auto far = std::ranges::count_if(links_, [](const auto& entry) { return entry.second.far; });
    return std::clamp<std::size_t>(kFarRequestsWanted / static_cast<std::size_t>(far), 1, kFarWindowMax);
  }
  return std::clamp<std::size_t>(kRequestsWanted / links_.size(), 1, kNearWindowMax);
}

// Compares only some pieces, from a random place on. Ties are broken at random.
std::optional<std::uint32_t> Swarm::pick_rarest(const Link& link) {
  std::optional<std::uint32_t> best;
  std::size_t compared = 0;
  std::uint64_t ties = 0;
  link.has.each_not_in(have_, static_cast<std::uint32_t>(rng_.bounded(have_.size())), [&](std::uint32_t piece) {
    if (asked_[piece] != 0 || (link.far && holders_[piece] != 0)) return true;
    if (!best || holders_[piece] < holders_[*best]) {
      best = piece;
      ties = 1;
    } else if (holders_[piece] == holders_[*best] && rng_.bounded(++ties) == 0) {
      best = piece;
    }
    return ++compared < kPiecesCompared;
  });
  return best;
}

// A piece that has been on its way on another link for much longer than this link would need.
std::optional<std::uint32_t> Swarm::pick_late(Time now, const Link& link) const {
  const Duration usual = std::max(link.piece_time, piece_time_);
  if (link.far || usual == Duration{}) return std::nullopt;
  for (const auto& [id, other] : links_) {
    for (const Link::Pending& request : other.asked) {
      if (request.piece == wire::kHashListPiece || now - request.since < kLateFactor * usual) continue;
      if (asked_[request.piece] < 3 && link.has.has(request.piece) && !have_.has(request.piece))
        return request.piece;
    }
  }
  return std::nullopt;
}

bool Swarm::uses_chunks(const Link& link, std::uint32_t piece) const {
  return has_basis_ && link.can_chunk && piece != wire::kHashListPiece;
}

void Swarm::ask(Time now, LinkId id, Link& link, std::uint32_t piece) {
  if (link.asked.empty()) link.heard = now;
  link.asked.push_back({piece, now});
  if (uses_chunks(link, piece)) {
    actions_.emplace_back(Send{id, wire::FileChunksRequest{piece}});
  } else {
    actions_.emplace_back(Send{id, wire::FileRequest{piece}});
  }
  if (piece == wire::kHashListPiece) {
    ++hashes_asked_;
  } else {
    ++asked_[piece];
    incoming_.take(now, piece_bytes_, 2 * kTick);
  }
}

}  // namespace hearsay::services::files
