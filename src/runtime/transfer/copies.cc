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
  std::map<files::Contents, const files::Announced*> latest;
  for (const files::Announced& file : context_.view.files) {
    const files::Contents& contents = file.record.contents;
    context_.store->unpin(contents.id);
    if (!files::is_wanted(file.record, tags) && !context_.store->holds(contents)) continue;
    const files::Announced*& known = latest[contents];
    if (known == nullptr || known->version < file.version) known = &file;
  }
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
  // A record may have the id of another one and a wrong size. Its end must not remove the other's file.
  for (const auto& [contents, copy] : copies_) unused_.erase(contents.id);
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
  if (!copies_.empty() || !unused_.empty()) return kDiskLook;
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
}

void Copies::remove_unused() {
  std::map<std::string, wire::FileHash> last_whole;
  std::set<wire::FileHash> awaited;  // old versions whose new one is not whole yet
  for (const files::Announced& file : context_.view.files) {
    const auto copy = copies_.find(file.record.contents);
    const auto old = last_whole_.find(file.name);
    if (copy == copies_.end()) continue;
    if (copy->second->is_whole()) {
      last_whole[file.name] = file.record.contents.id;
    } else if (old != last_whole_.end()) {
      awaited.insert(last_whole[file.name] = old->second);
    }
  }
  last_whole_ = std::move(last_whole);
  const bool needs_room = std::ranges::any_of(copies_, [](const auto& copy) { return copy.second->lacks_room(); });
  std::erase_if(unused_, [&](const auto& unused) {
    if (!needs_room && (context_.now() < unused.second || awaited.contains(unused.first))) return false;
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
  return all;
}

std::size_t Copies::connections() const {
  std::size_t count = 0;
  for (const auto& [contents, copy] : copies_) count += copy->connections();
  return count;
}

}  // namespace hearsay::transfer
