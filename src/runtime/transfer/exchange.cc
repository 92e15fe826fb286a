#include "runtime/transfer/exchange.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/disk/file.h"
#include "services/files/chunks.h"

namespace hearsay::transfer {
namespace {

using files::Swarm;

constexpr std::uint32_t kListedChunkBytes = 10;
constexpr Duration kHelloMax = std::chrono::seconds(5);
constexpr Duration kErrorShown = std::chrono::seconds(40);

Swarm::Start start_of(const Context& context, const files::Announced& file, const OpenFile& open) {
  const files::MemberFiles& self = context.view.self();
  const files::Record& record = file.record;
  const auto number = base::load_big<std::uint64_t>(record.contents.id.data());
  return {{number, self.member.name, self.zone, record.origin, record.zone},
          open.have,
          open.hashes.has_value(),
          static_cast<std::uint32_t>(std::min<std::uint64_t>(record.contents.size, files::kPieceBytes)),
          open.basis.has_value()};
}

// REQUIRES: the first range has so many bytes.
void drop_first_bytes(std::vector<wire::FileRange>& ranges, std::uint32_t count) {
  ranges.front().offset += count;
  ranges.front().size -= count;
  if (ranges.front().size == 0) ranges.erase(ranges.begin());
}

}  // namespace

Exchange::Exchange(Context& context, const files::Announced& file, std::shared_ptr<OpenFile> open,
                   std::uint64_t& bytes_sent, Handlers handlers)
    : context_(context),
      name_(file.name),
      contents_(file.record.contents),
      file_(std::move(open)),
      bytes_sent_(bytes_sent),
      handlers_(std::move(handlers)),
      swarm_(context.now(), start_of(context, file, *file_), base::Rng(net::random_seed()), context.incoming) {}

Exchange::~Exchange() {
  for (const auto& [id, link] : links_) link.connection->close();
}

void Exchange::on_view() {
  swarm_.set_peers(context_.now(), files::peers_for(context_.view, contents_));
  perform();
}

void Exchange::on_time() {
  const Time now = context_.now();
  std::vector<files::LinkId> late;
  for (const auto& [id, link] : links_) {
    if (link.dialled != kNever && now - link.dialled >= kHelloMax) late.push_back(id);
  }
  for (const files::LinkId id : late) lose(id, "no answer");
  swarm_.on_time(now);
  perform();
}

void Exchange::close_all() {
  while (!links_.empty()) lose(links_.begin()->first, "");
}

// ---- connections ----

void Exchange::greet(Connection& connection) const {
  connection.send(wire::FileHello{contents_.id, context_.view.self().member.name, context_.secrets.label});
  connection.send(wire::FileCanChunk{});
}

files::LinkId Exchange::add(const std::shared_ptr<Connection>& connection, const std::string& peer) {
  const files::LinkId id = next_link_++;
  links_.emplace(id, Link{connection, peer});
  connection->set_handlers({[this, id] { greet(*links_.at(id).connection); },
                            [this, id](const wire::FileMessage& message) { on_message(id, message); },
                            [this, id] { queue_turn(id); },
                            [this, id](const std::string& why, bool broken) {
                              if (broken) ++context_.figures.connections_refused;
                              lose(id, why);
                            }});
  return id;
}

void Exchange::dial(const std::string& peer) {
  const files::MemberFiles* member = context_.view.find_member(peer);
  if (member == nullptr) return swarm_.on_dial_failed(context_.now(), peer);
  const auto connection = std::make_shared<Connection>(context_.loop, context_.secrets, context_.aead());
  links_.at(add(connection, peer)).dialled = context_.now();
  connection->dial(context_.bound, member->member.address);
}

void Exchange::accept(const std::shared_ptr<Connection>& connection, const std::string& peer) {
  const files::LinkId id = add(connection, peer);
  greet(*connection);
  swarm_.on_link(context_.now(), id, peer, false);
  perform();
}

void Exchange::lose(files::LinkId id, const std::string& why) {
  const auto gone = links_.extract(id);
  const Link& link = gone.mapped();
  link.connection->close();
  if (link.dialled == kNever) return swarm_.on_closed(context_.now(), id);
  swarm_.on_dial_failed(context_.now(), link.peer);
  // At first, peers refuse because they have not heard of the file yet.
  if (!why.empty() && error().empty() && swarm_.quiet(context_.now()) > std::chrono::seconds(2))
    set_error("no connection to " + link.peer + ": " + why, link.peer);
}

void Exchange::lose_broken(files::LinkId id) {
  ++context_.figures.connections_refused;
  lose(id, "");
}

void Exchange::perform() {
  for (const Swarm::Blame& blame : swarm_.take_blames()) {
    set_error(blame.peer + (blame.wrong ? " sent wrong bytes" : " did not send what it had announced"));
    context_.log(LogLevel::warning, "file " + name_ + ": " + error_ + "; it is left out for a while" +
                                        (blame.wrong ? ", and checks its copy. Look at its disk and memory" : ""));
  }
  for (const Swarm::Action& action : swarm_.take_actions()) {
    if (const auto* to = std::get_if<Swarm::Dial>(&action)) {
      dial(to->peer);
    } else if (const auto* send = std::get_if<Swarm::Send>(&action)) {
      links_.at(send->link).connection->send(send->message);
    } else if (const auto* upload = std::get_if<Swarm::Upload>(&action)) {
      links_.at(upload->link).uploads.push_back(*upload);
      queue_turn(upload->link);
    } else if (const auto* close = std::get_if<Swarm::Close>(&action)) {
      links_.extract(close->link).mapped().connection->close();
    } else {
      recheck(std::get<Swarm::Recheck>(action).piece);
    }
  }
}

void Exchange::set_error(std::string error, std::string unreachable_peer) {
  error_ = std::move(error);
  unreachable_peer_ = std::move(unreachable_peer);
  error_at_ = context_.now();
}

std::string Exchange::error() const { return context_.now() - error_at_ < kErrorShown ? error_ : ""; }

void Exchange::notify(std::function<void(const Handlers&)> call) {
  ++untold_;
  asio::post(context_.loop, [weak = weak_from_this(), call = std::move(call)] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    --self->untold_;
    call(self->handlers_);
  });
}

// ---- receiving ----

void Exchange::on_message(files::LinkId id, const wire::FileMessage& message) {
  Link& link = links_.at(id);
  if (link.dialled != kNever) {
    const auto* said = std::get_if<wire::FileHello>(&message);
    if (said == nullptr || said->file != contents_.id || said->sender != link.peer ||
        said->label != context_.secrets.label)
      return lose(id, "another node answers there");
    link.dialled = kNever;
    if (link.peer == unreachable_peer_) error_.clear();
    swarm_.on_link(context_.now(), id, link.peer, true);
  } else if (swarm_.on_message(context_.now(), id, message)) {
    if (const auto* data = std::get_if<wire::FileData>(&message)) on_data(id, link, *data);
    if (const auto* list = std::get_if<wire::FileChunks>(&message)) on_chunks(id, link, *list);
  }
  perform();
}

Exchange::Arriving& Exchange::arriving_on(Link& link, std::uint32_t piece) {
  if (const auto known = link.arriving.find(piece); known != link.arriving.end()) return known->second;
  Arriving& arriving = link.arriving[piece];
  if (!buffers_.empty()) {
    arriving.bytes = std::move(buffers_.back());
    buffers_.pop_back();
  }
  arriving.bytes.resize(contents_.bytes_of(piece));
  arriving.missing.push_back({0, contents_.bytes_of(piece)});
  return arriving;
}

void Exchange::on_chunks(files::LinkId id, Link& link, const wire::FileChunks& list) {
  if (link.arriving.contains(list.piece)) return lose_broken(id);
  const std::uint32_t size = contents_.bytes_of(list.piece);
  context_.figures.bytes_received += list.chunks.size() * kListedChunkBytes;
  if (swarm_.have().has(list.piece)) {
    context_.incoming.give_back(size);
    return swarm_.on_piece(context_.now(), id, true);
  }
  Arriving& arriving = arriving_on(link, list.piece);
  auto missing = file_->basis->fill(list, arriving.bytes);
  if (!missing) return lose_broken(id);
  arriving.missing = *std::move(missing);
  arriving.reused_bytes = size;
  for (const wire::FileRange& range : arriving.missing) arriving.reused_bytes -= range.size;
  context_.incoming.give_back(arriving.reused_bytes);
  if (arriving.missing.empty()) return finish_piece(id, link, list.piece);
  link.connection->send(wire::FileRequest{list.piece, arriving.missing});
}

void Exchange::on_data(files::LinkId id, Link& link, const wire::FileData& data) {
  Arriving& arriving = arriving_on(link, data.piece);
  const wire::FileRange next = arriving.missing.front();
  if (data.offset != next.offset || data.bytes.size() > next.size) return lose_broken(id);
  context_.figures.bytes_received += data.bytes.size();
  std::copy(data.bytes.begin(), data.bytes.end(), arriving.bytes.data() + data.offset);
  drop_first_bytes(arriving.missing, static_cast<std::uint32_t>(data.bytes.size()));
  if (arriving.missing.empty()) finish_piece(id, link, data.piece);
}

void Exchange::finish_piece(files::LinkId id, Link& link, std::uint32_t piece) {
  Arriving& arriving = link.arriving.at(piece);
  const bool good = verify_piece(piece, arriving.bytes);
  if (!good && std::exchange(arriving.reused_bytes, 0) > 0) {
    arriving.missing.push_back({0, contents_.bytes_of(piece)});
    context_.incoming.take(context_.now(), contents_.bytes_of(piece), {});
    return link.connection->send(wire::FileRequest{piece});
  }
  if (!good) ++context_.figures.wrong_pieces;
  if (arriving.reused_bytes > 0 && !swarm_.have().has(piece))
    context_.figures.bytes_reused += arriving.reused_bytes;
  const auto kept = good ? write_piece(piece, arriving.bytes) : Result<void>();
  buffers_.push_back(std::move(arriving.bytes));
  link.arriving.erase(piece);
  if (!kept) {
    notify([error = kept.error()](const Handlers& handlers) { handlers.write_failed(error); });
    return lose(id, "");
  }
  const bool was_whole = swarm_.have().is_full();
  swarm_.on_piece(context_.now(), id, good);
  if (!was_whole && swarm_.have().is_full()) notify([](const Handlers& handlers) { handlers.whole(); });
}

bool Exchange::verify_piece(std::uint32_t piece, ByteView bytes) const {
  if (piece == wire::kHashListPiece) return contents_of(contents_.size, bytes) == contents_;
  return matches(*file_->hashes, piece, bytes);
}

Result<void> Exchange::write_piece(std::uint32_t piece, ByteView bytes) {
  if (piece == wire::kHashListPiece) {
    if (file_->hashes) return {};
    file_->hashes = to_bytes(bytes);
    return context_.store->keep_hashes(contents_, bytes);
  }
  if (swarm_.have().has(piece)) return {};
  const int error = write_at(file_->fd.get(), std::uint64_t{piece} * files::kPieceBytes, bytes);
  if (error != 0) return disk::io_error("cannot write a piece", error, "directory for files");
  return {};
}

// ---- sending ----

void Exchange::recheck(std::uint32_t piece) {
  if (piece == wire::kHashListPiece) return;  // they were checked when they were read
  Bytes bytes(contents_.bytes_of(piece));
  if (read_at(file_->fd.get(), std::uint64_t{piece} * files::kPieceBytes, bytes) != 0 ||
      !verify_piece(piece, bytes))
    notify([](const Handlers& handlers) { handlers.damaged(); });
}

void Exchange::queue_turn(files::LinkId id) {
  Link& link = links_.at(id);
  if (link.uploads.empty() || link.connection->is_blocked() || std::exchange(link.has_turn, true)) return;
  context_.sender.add([weak = weak_from_this(), id](std::uint32_t most) -> std::uint32_t {
    const auto self = weak.lock();
    return self != nullptr && self->links_.contains(id) ? self->send_part(id, most) : 0;
  });
}

std::uint32_t Exchange::send_part(files::LinkId id, std::uint32_t most) {
  Link& link = links_.at(id);
  link.has_turn = false;
  Swarm::Upload& upload = link.uploads.front();
  const std::uint32_t piece = upload.piece;
  if (upload.ranges.empty()) upload.ranges.push_back({0, contents_.bytes_of(piece)});
  const wire::FileRange range = upload.ranges.front();
  if (range.offset + range.size > contents_.bytes_of(piece)) {
    lose_broken(id);
    return 0;
  }
  std::uint32_t count = upload.only_chunks ? range.size : std::min(most, range.size);
  if (context_.part.size() < count) context_.part.resize(count);
  const auto part = std::span(context_.part).first(count);
  if (piece == wire::kHashListPiece) {
    std::ranges::copy(ByteView(*file_->hashes).subspan(range.offset, count), part.begin());
  } else if (read_at(file_->fd.get(), std::uint64_t{piece} * files::kPieceBytes + range.offset, part) != 0) {
    notify([](const Handlers& handlers) { handlers.damaged(); });
    return 0;
  }
  drop_first_bytes(upload.ranges, count);
  if (upload.only_chunks) {
    auto chunks = files::cut_chunks(part);
    count = static_cast<std::uint32_t>(chunks.size()) * kListedChunkBytes;
    link.connection->send(wire::FileChunks{piece, std::move(chunks)});
  } else {
    link.connection->send(wire::FileData{piece, range.offset, part});
  }
  link.connection->flush();
  context_.figures.bytes_sent += count;
  bytes_sent_ += count;
  if (upload.ranges.empty()) {
    link.uploads.pop_front();
    swarm_.on_sent(id);
  }
  queue_turn(id);
  return count;
}

}  // namespace hearsay::transfer
