#include "runtime/transfer/copies.h"

#include <algorithm>
#include <vector>

namespace hearsay::transfer {
namespace {

constexpr std::size_t kFetchedMax = 3;
constexpr std::size_t kStalledMax = 12;
constexpr std::size_t kGreetingsMax = 64;
constexpr std::size_t kConnectionsMax = 256;
constexpr Duration kGreetingMax = std::chrono::seconds(5);
constexpr Duration kDiskLook = std::chrono::seconds(5);
constexpr Duration kStrayTime = std::chrono::minutes(10);

}  // namespace

void Copies::on_view() {
  const Tags& tags = context_.view.self().member.tags;
  Wanted latest;
  for (const files::Announced& file : context_.view.files) {
    const files::Contents& contents = file.record.contents;
    context_.store->unpin(contents.id);
    if (!files::is_wanted(file.record, tags) && !context_.store->holds(contents)) continue;
    const files::Announced*& known = latest[contents];
    if (known == nullptr || known->version < file.version) known = &file;
  }
  add_kept(latest);
  std::erase_if(copies_, [&](const auto& copy) {
    if (latest.contains(copy.first)) return false;
    unused_[copy.first.id] = Time{};
    return true;
  });
  for (const auto& [contents, file] : latest) {
    auto& copy = copies_[contents];
    if (copy == nullptr) copy = std::make_unique<Copy>(context_, *file);
    if (!copy->is_whole()) copy->look_at_disk();
    copy->on_view(*file);
  }
  choose_spares();
}

// Kept files are not verified, so they must not harm announced files: by taking their room, or by naming their id
// with a wrong size, which would truncate the copy.
void Copies::add_kept(Wanted& wanted) const {
  const files::View& view = context_.view;
  if (view.kept.empty()) return;
  std::set<wire::FileHash> taken;
  bool needs_room = false;
  for (const auto& [contents, file] : wanted) {
    taken.insert(contents.id);
    needs_room |= copies_.contains(contents) && copies_.at(contents)->lacks_room();
  }
  for (const files::Announced& file : view.kept) {
    const files::Contents& contents = file.record.contents;
    const auto size_here = context_.store->whole_size(contents.id);
    const auto can_fetch = [&] {
      return !needs_room && files::is_wanted(file.record, view.self().member.tags) &&
             (copies_.contains(contents) || files::count_holders(view, contents, {}) > 0);
    };
    if ((size_here ? size_here == contents.size : can_fetch()) && taken.insert(contents.id).second)
      wanted.emplace(contents, &file);
  }
}

void Copies::choose_spares() {
  for (const files::Contents& spare : context_.store->spares()) unused_[spare.id] = Time{};
  // By id: a record may have the id of another one and a wrong size. Its end must not remove the other's file.
  std::set<wire::FileHash> used;
  for (const auto& [contents, copy] : copies_) used.insert(contents.id);
  std::multimap<KvVersion, files::Contents> by_age;
  for (const files::Announced& file : context_.view.files) {
    const auto before =
        std::ranges::find_if(file.earlier, [&](const auto& earlier) { return context_.store->holds(earlier); });
    if (before != file.earlier.end() && used.insert(before->id).second) by_age.emplace(file.version, *before);
  }
  std::vector<files::Contents> spares;
  for (const auto& [replaced, contents] : by_age) spares.push_back(contents);
  context_.store->set_spares(std::move(spares));
  for (const wire::FileHash& id : used) unused_.erase(id);
}

std::optional<Duration> Copies::on_time() {
  const Time now = context_.now();
  while (!greetings_.empty() && now - greetings_.begin()->second.since >= kGreetingMax)
    refuse(greetings_.begin()->first, true);
  if (now >= next_look_) look_at_disk();
  remove_unused();
  take_turns();
  bool is_active = false, lacks = false;
  for (const auto& [contents, copy] : copies_) {
    copy->on_time();
    is_active |= copy->is_active();
    lacks |= !copy->is_whole();
  }
  if (is_active) return files::Swarm::kTick;
  if (lacks || !greetings_.empty()) return std::chrono::milliseconds(500);
  if (!copies_.empty() || !unused_.empty() || !context_.store->spares().empty()) return kDiskLook;
  return std::nullopt;
}

void Copies::look_at_disk() {
  next_look_ = context_.now() + kDiskLook;
  auto strays = context_.store->ids();
  for (const auto& [contents, copy] : copies_) {
    copy->look_at_disk();
    strays.erase(contents.id);
  }
  for (const wire::FileHash& id : strays) unused_.emplace(id, context_.now() + kStrayTime);
  choose_spares();
  if (context_.store->spares().empty()) return;
  context_.in_background([store = context_.store, then = context_.on_changed] {
    store->trim_spares();
    return then;
  });
}

void Copies::remove_unused() {
  const bool needs_room = std::ranges::any_of(copies_, [](const auto& copy) { return copy.second->lacks_room(); });
  std::erase_if(unused_, [&](const auto& unused) {
    if (!needs_room && context_.now() < unused.second) return false;
    auto blocks = context_.store->remove(unused.first);
    if (!blocks) return false;
    context_.in_background([fd = std::make_shared<net::Fd>(*std::move(blocks))] {
      *fd = net::Fd();
      return [] {};
    });
    return true;
  });
}

void Copies::take_turns() {
  std::vector<Copy*> lacking;
  for (const auto& [contents, copy] : copies_) {
    if (!copy->is_whole()) lacking.push_back(copy.get());
  }
  std::ranges::stable_sort(lacking,
                           [](const Copy* a, const Copy* b) { return a->file().version > b->file().version; });
  std::size_t fetched = 0, stalled = 0;
  for (Copy* copy : lacking) {
    const bool has_turn =
        copy->is_stalled() ? !copy->is_active() || ++stalled <= kStalledMax : ++fetched <= kFetchedMax;
    if (has_turn) {
      copy->fetch();
    } else {
      copy->pause();
    }
  }
}

// ---- connections of others ----

void Copies::accept(net::Fd fd, ByteView first) {
  if (copies_.empty()) return;
  if (greetings_.size() >= kGreetingsMax) refuse(greetings_.begin()->first, true);
  const std::uint64_t number = ++greeted_;
  const auto connection = std::make_shared<Connection>(context_.loop, context_.secrets, context_.aead());
  greetings_.emplace(number, Greeting{connection, context_.now()});
  connection->set_handlers(
      {nullptr, [this, number](const wire::FileMessage& message) { on_hello(number, message); }, nullptr,
       [this, number](const std::string& /*why*/, bool broken) { refuse(number, broken); }});
  connection->accept(std::move(fd), first);
}

void Copies::on_hello(std::uint64_t number, const wire::FileMessage& message) {
  const auto* hello = std::get_if<wire::FileHello>(&message);
  if (hello == nullptr || hello->label != context_.secrets.label || connections() >= kConnectionsMax)
    return refuse(number, true);
  const files::MemberFiles* sender = context_.view.find_member(hello->sender);
  if (sender == nullptr || !sender->is_up() || sender->member.is_self) return refuse(number, true);
  for (const auto& [contents, copy] : copies_) {
    if (contents.id != hello->file || !copy->accept(greetings_.at(number).connection, hello->sender)) continue;
    greetings_.erase(number);
    return;
  }
  refuse(number, false);
}

void Copies::refuse(std::uint64_t number, bool broken) {
  if (broken) ++context_.figures.connections_refused;
  greetings_.extract(number).mapped().connection->close();
}

void Copies::close_connections() {
  while (!greetings_.empty()) refuse(greetings_.begin()->first, false);
  for (const auto& [contents, copy] : copies_) copy->close_connections();
}

files::OwnProgress Copies::progress() const {
  files::OwnProgress all;
  for (const auto& [contents, copy] : copies_) all.emplace(contents, copy->progress());
  for (const files::Contents& spare : context_.store->spares()) all[spare] = {FileInfo::State::held, spare.size};
  return all;
}

std::size_t Copies::connections() const {
  std::size_t count = 0;
  for (const auto& [contents, copy] : copies_) count += copy->connections();
  return count;
}

}  // namespace hearsay::transfer
