#include "runtime/transfer/exchange.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/disk/file.h"

namespace hearsay::transfer {
namespace {

using files::Swarm;

constexpr Duration kHelloMax = std::chrono::seconds(5);
constexpr Duration kTroubleShown = std::chrono::seconds(40);

Swarm::Start start_of(const Context& context, const files::Announced& file, const OpenFile& open) {
  const files::MemberFiles& self = context.view.self();
  const files::Record& record = file.record;
  const auto number = base::load_big<std::uint64_t>(record.contents.id.data());
  return {{number, self.member.name, self.zone, record.origin, record.zone},
          open.have,
          open.hashes.has_value(),
          static_cast<std::uint32_t>(std::min<std::uint64_t>(record.contents.size, files::kPieceBytes))};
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

wire::FileHello Exchange::hello() const {
  return {contents_.id, context_.view.self().member.name, context_.secrets.label};
}

files::LinkId Exchange::add(const std::shared_ptr<Connection>& connection, const std::string& peer) {
  const files::LinkId id = next_link_++;
  links_.emplace(id, Link{connection, peer});
  connection->set_handlers({[this, id] { links_.at(id).connection->send(hello()); },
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
  connection->send(hello());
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
  if (!why.empty() && trouble().empty() && swarm_.quiet(context_.now()) > std::chrono::seconds(2))
    set_trouble("no connection to " + link.peer + ": " + why);
}

void Exchange::perform() {
  for (const Swarm::Blame& blame : swarm_.take_blames()) {
    set_trouble(blame.peer + (blame.wrong ? " sent wrong bytes" : " did not send what it had announced"));
    context_.log(LogLevel::warning, "file " + name_ + ": " + trouble_ + "; it is left out for a while" +
                                        (blame.wrong ? ", and checks its copy. Look at its disk and memory" : ""));
  }
  for (const Swarm::Action& action : swarm_.take_actions()) {
    if (const auto* to = std::get_if<Swarm::Dial>(&action)) {
      dial(to->peer);
    } else if (const auto* send = std::get_if<Swarm::Send>(&action)) {
      links_.at(send->link).connection->send(send->message);
    } else if (const auto* upload = std::get_if<Swarm::Upload>(&action)) {
      links_.at(upload->link).uploads.push_back(upload->piece);
      queue_turn(upload->link);
    } else if (const auto* close = std::get_if<Swarm::Close>(&action)) {
      links_.extract(close->link).mapped().connection->close();
    } else {
      recheck(std::get<Swarm::Recheck>(action).piece);
    }
  }
}

void Exchange::set_trouble(std::string trouble) {
  trouble_ = std::move(trouble);
  trouble_at_ = context_.now();
}

std::string Exchange::trouble() const { return context_.now() - trouble_at_ < kTroubleShown ? trouble_ : ""; }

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
    if (trouble_.starts_with("no connection to " + link.peer + ":")) trouble_.clear();
    swarm_.on_link(context_.now(), id, link.peer, true);
  } else if (swarm_.on_message(context_.now(), id, message)) {
    if (const auto* data = std::get_if<wire::FileData>(&message)) on_data(id, link, *data);
  }
  perform();
}

void Exchange::on_data(files::LinkId id, Link& link, const wire::FileData& data) {
  const std::uint32_t size = contents_.bytes_of(data.piece);
  if (data.offset != link.piece.size() || data.bytes.size() > size - data.offset) {
    ++context_.figures.connections_refused;
    return lose(id, "");
  }
  context_.figures.bytes_received += data.bytes.size();
  link.piece.reserve(size);
  link.piece.insert(link.piece.end(), data.bytes.begin(), data.bytes.end());
  if (link.piece.size() < size) return;
  const bool good = verify_piece(data.piece, link.piece);
  if (!good) ++context_.figures.wrong_pieces;
  const auto kept = good ? write_piece(data.piece, link.piece) : Result<void>();
  link.piece.clear();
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
  if (error != 0) return disk::io_fault("cannot write a piece", error, "directory for files");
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
  const std::uint32_t piece = link.uploads.front();
  const std::uint32_t count = std::min(most, contents_.bytes_of(piece) - link.offset);
  context_.part.resize(count);
  if (piece == wire::kHashListPiece) {
    std::ranges::copy(ByteView(*file_->hashes).subspan(link.offset, count), context_.part.begin());
  } else if (read_at(file_->fd.get(), std::uint64_t{piece} * files::kPieceBytes + link.offset, context_.part) !=
             0) {
    notify([](const Handlers& handlers) { handlers.damaged(); });
    return 0;
  }
  link.connection->send(wire::FileData{piece, link.offset, context_.part});
  link.connection->flush();
  context_.figures.bytes_sent += count;
  bytes_sent_ += count;
  link.offset += count;
  if (link.offset == contents_.bytes_of(piece)) {
    link.offset = 0;
    link.uploads.pop_front();
    swarm_.on_sent(id);
  }
  queue_turn(id);
  return count;
}

}  // namespace hearsay::transfer
