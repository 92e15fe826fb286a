#include "runtime/transfer/copy.h"

#include <algorithm>

namespace hearsay::transfer {
namespace {

constexpr Duration kRoomRetry = std::chrono::seconds(2);
constexpr Duration kErrorRetry = std::chrono::seconds(10);
constexpr Duration kQuietTold = std::chrono::seconds(3);
constexpr Duration kStalledAfter = std::chrono::seconds(10);
// A basis is read from end to end. That does not pay if it is so many times larger than what is missing.
constexpr std::uint32_t kBasisFactorMax = 64;

// The versions of this name that may be on the disk, the most similar one first.
std::vector<files::Contents> versions_of(const files::View& view, const std::string& name) {
  std::vector<files::Contents> versions;
  if (const files::Announced* present = view.find(name)) {
    versions = present->earlier;
    versions.push_back(present->record.contents);
  }
  for (const files::Announced& kept : view.kept) {
    if (kept.name == name) versions.push_back(kept.record.contents);
  }
  return versions;
}

std::optional<files::Basis> open_basis(const Store& store, const std::vector<files::Contents>& versions,
                                       std::uint32_t missing_pieces,
                                       const std::shared_ptr<std::atomic<bool>>& cancelled) {
  for (const files::Contents& version : versions) {
    if (version.pieces() > missing_pieces * kBasisFactorMax) continue;
    auto open = store.open_whole(version);
    if (!open) continue;
    const auto fd = std::make_shared<net::Fd>(std::move(open->fd));
    return files::Basis(version.size, [fd, cancelled](std::uint64_t offset, std::span<std::uint8_t> bytes) {
      return !*cancelled && read_at(fd->get(), offset, bytes) == 0;
    });
  }
  return std::nullopt;
}

}  // namespace

Copy::Copy(Context& context, files::Announced file)
    : context_(context), file_(std::move(file)), contents_(file_.record.contents) {}

template <class Work, class Then>
void Copy::in_background(Work work, Then then) {
  context_.in_background([cancelled = cancelled_, work = std::move(work), then = std::move(then)] {
    const auto result = std::make_shared<decltype(work())>(work());
    return [cancelled, result, then] {
      if (!*cancelled) then(*result);
    };
  });
}

void Copy::reset(Phase phase) {
  *cancelled_ = true;
  cancelled_ = std::make_shared<std::atomic<bool>>(false);
  if (exchange_) pieces_here_ = exchange_->swarm().have().count();
  exchange_.reset();
  phase_ = phase;
}

void Copy::on_view(const files::Announced& file) {
  file_ = file;
  if (exchange_) return exchange_->on_view();
  if (phase_ != Phase::whole) return;
  // Another zone may be unable to connect to us, so this side must try as well.
  const std::string& zone = context_.view.self().zone;
  const auto is_far = [&](const auto& other) { return other.zone != zone; };
  if (zone != file_.record.zone || std::ranges::none_of(context_.view.members, is_far)) return;
  const auto peers = files::peers_for(context_.view, contents_);
  if (std::ranges::any_of(peers, [&](const files::Peer& peer) { return !peer.holds && is_far(peer); })) serve();
}

void Copy::look_at_disk() {
  if (phase_ == Phase::syncing) return;
  const bool holds = context_.store->holds(contents_);
  if (holds == is_whole()) return;
  if (!holds)
    context_.log(LogLevel::warning, "file " + file_.name + ": its copy is gone or damaged; it is fetched again");
  reset(holds ? Phase::whole : Phase::waiting);
  pieces_here_ = 0;
  error_.reset();
}

void Copy::on_time() {
  if (!exchange_) return;
  exchange_->on_time();
  if (is_whole() && exchange_->is_idle()) exchange_.reset();
}

void Copy::fetch() {
  if (phase_ != Phase::waiting || context_.now() < retry_at_) return;
  phase_ = Phase::opening;
  in_background(
      [store = context_.store, contents = contents_, versions = versions_of(context_.view, file_.name),
       cancelled = cancelled_] {
        auto part = store->open_part(contents, *cancelled);
        if (part) part->basis = open_basis(*store, versions, contents.pieces() - part->have.count(), cancelled);
        return part;
      },
      [this](Result<OpenFile>& opened) {
        if (!opened) return fail_for_now(opened.error());
        error_.reset();
        const auto open = std::make_shared<OpenFile>(*std::move(opened));
        if (open->have.is_full()) return sync(open);
        phase_ = Phase::fetching;
        exchange(open);
        context_.on_changed();
      });
}

void Copy::pause() {
  if (phase_ == Phase::opening || phase_ == Phase::fetching) reset(Phase::waiting);
}

void Copy::exchange(std::shared_ptr<OpenFile> open) {
  Exchange::Handlers handlers{[this] { sync(exchange_->file()); }, [this] { on_damaged(); },
                              [this](const Error& error) { fail_for_now(error); }};
  exchange_ = std::make_shared<Exchange>(context_, file_, std::move(open), bytes_sent_, std::move(handlers));
  exchange_->on_view();
}

// Peers are served meanwhile.
void Copy::sync(std::shared_ptr<OpenFile> open) {
  phase_ = Phase::syncing;
  open->basis.reset();
  pieces_here_ = contents_.pieces();
  in_background([store = context_.store, contents = contents_,
                 open = std::move(open)] { return store->finish(contents, open->fd.get()); },
                [this](const Result<void>& finished) {
                  if (!finished) return fail_for_now(finished.error());
                  phase_ = Phase::whole;
                  context_.on_changed();
                });
}

void Copy::serve() {
  auto open = context_.store->open_whole(contents_);
  if (open) {
    exchange(std::make_shared<OpenFile>(*std::move(open)));
    context_.on_changed();
  } else if (open.error().code == Errc::invalid_argument) {
    on_damaged();
  }
}

bool Copy::accept(const std::shared_ptr<Connection>& connection, const std::string& peer) {
  if (is_whole() && !exchange_) serve();
  if (!exchange_) return false;
  exchange_->accept(connection, peer);
  return true;
}

void Copy::close_connections() {
  if (exchange_) exchange_->close_all();
}

void Copy::fail_for_now(const Error& error) {
  if (!error_ || error_->code != error.code)
    context_.log(LogLevel::error, "file " + file_.name + " cannot be fetched: " + describe(error));
  reset(Phase::waiting);
  error_ = error;
  retry_at_ = context_.now() + (lacks_room() ? kRoomRetry : kErrorRetry);
  context_.on_changed();
}

void Copy::on_damaged() {
  context_.log(LogLevel::error,
               "file " + file_.name +
                   ": the copy on this disk is damaged, and its bad pieces are fetched again; look "
                   "at the kernel's log for the state of the disk");
  context_.store->demote(contents_);
  reset(Phase::waiting);
  context_.on_changed();
}

bool Copy::is_stalled() const {
  if (phase_ == Phase::fetching) return exchange_->swarm().quiet(context_.now()) >= kStalledAfter;
  return error_.has_value();
}

files::Progress Copy::progress() const {
  if (is_whole()) return {FileInfo::State::held, contents_.size, bytes_sent_};
  const std::uint64_t pieces = exchange_ ? exchange_->swarm().have().count() : pieces_here_;
  files::Progress out{FileInfo::State::coming, std::min(pieces * files::kPieceBytes, contents_.size), bytes_sent_};
  if (error_) {
    out.state = FileInfo::State::stuck;
    out.error = error_->cause;
  } else if (phase_ == Phase::fetching) {
    const Duration quiet = exchange_->swarm().quiet(context_.now());
    if (quiet >= kQuietTold) out.quiet_s = static_cast<std::uint32_t>(quiet / std::chrono::seconds(1));
    out.error = exchange_->error();
  }
  return out;
}

}  // namespace hearsay::transfer
