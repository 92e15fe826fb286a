#include "http/builder.h"

#include <utility>

#include "http/connection.h"

namespace hearsay::http {
namespace {

constexpr std::chrono::microseconds kBuildSlice{500};
constexpr std::size_t kLargeBuildBytes = 256u << 10;
constexpr std::size_t kLargeBuildsMax = 4;
constexpr std::chrono::seconds kRoomPatience{5};
constexpr std::chrono::seconds kPlacePatience{30};
constexpr std::chrono::milliseconds kTidyInterval{20};
// The readers that one change wakes come within this time.
constexpr std::chrono::seconds kFinishedAge{1};
constexpr std::size_t kFinishedBytesMax = 16u << 20;

}  // namespace

Response no_room_response(std::size_t unread_bytes_max) {
  return error_response(503, "busy",
                        "too many large answers are being built or wait for their readers (the limit is " +
                            std::to_string(unread_bytes_max >> 20) + " MiB)",
                        "ask again in a moment");
}

struct Builder::Build {
  std::string key;
  std::function<BodyWriter()> begin;
  std::vector<std::weak_ptr<Connection>> clients;
  Turns::Clock::time_point asked = Turns::Clock::now();
  bool has_place = false;
  struct Progress {
    BodyWriter write;
    std::vector<Part> parts;
    std::size_t bytes = 0;  // of the parts
    std::string rest;
  };
  Progress progress;

  bool is_wanted() {
    for (; !clients.empty(); clients.pop_back()) {
      const auto client = clients.back().lock();
      if (client && client->mode() == Connection::Mode::handling) return true;
    }
    return false;
  }
};

Builder::Builder(boost::asio::io_context& loop, std::shared_ptr<Turns> turns, std::shared_ptr<Unread> unread,
                 std::size_t unread_bytes_max)
    : turns_(std::move(turns)), unread_(std::move(unread)), unread_bytes_max_(unread_bytes_max), timer_(loop) {}

void Builder::add(std::weak_ptr<Connection> client, std::string key, std::function<BodyWriter()> begin) {
  if (const auto known = finished_.find(key); known != finished_.end())
    return client.lock()->respond(*known->second);
  if (const auto begun = unfinished_.find(key); begun != unfinished_.end())
    return begun->second->clients.push_back(std::move(client));
  const auto build = std::make_shared<Build>();
  build->key = std::move(key);
  build->begin = std::move(begin);
  build->clients.push_back(std::move(client));
  if (!build->key.empty()) unfinished_[build->key] = build;
  schedule(build, false);
}

void Builder::schedule(const std::shared_ptr<Build>& build, bool first) {
  turns_->add(Turns::building, [self = shared_from_this(), build] { self->build_slice(build); }, first);
}

void Builder::build_slice(const std::shared_ptr<Build>& build) {
  if (!build->is_wanted()) return finish(*build, {});
  Build::Progress& progress = build->progress;
  if (!progress.write) progress.write = build->begin();
  const auto until = Turns::Clock::now() + kBuildSlice;
  do {
    const bool has_more = progress.write(progress.rest);
    if (!has_more || progress.rest.size() >= kPieceBytes) {
      progress.bytes += progress.rest.size();
      progress.parts.push_back(std::make_shared<const std::string>(progress.rest));  // without spare capacity
      progress.rest.clear();
    }
    if (!has_more) return finish(*build, {200, "application/json", "", {}, std::move(progress.parts)});
    if (progress.bytes >= kLargeBuildBytes && !build->has_place && (!waiting_.empty() || !take_place(*build))) {
      progress = Build::Progress();
      waiting_.push_back(build);
      return tidy();
    }
  } while (Turns::Clock::now() < until);
  schedule(build, !build->has_place);
}

bool Builder::take_place(Build& build) {
  if (unread_->is_full()) unread_->last_shortage = Turns::Clock::now();
  if (unread_->is_full() || places_taken_ == kLargeBuildsMax) return false;
  ++places_taken_;
  build.has_place = true;
  return true;
}

void Builder::finish(Build& build, Response response) {
  const bool is_built = !response.parts.empty();
  const auto shared = std::make_shared<const Response>(std::move(response));
  unfinished_.erase(build.key);
  if (is_built && !build.key.empty()) {
    if (finished_.empty() || finished_bytes_ > kFinishedBytesMax) {
      finished_.clear();
      finished_bytes_ = 0;
      forget_at_ = Turns::Clock::now() + kFinishedAge;
    }
    finished_[build.key] = shared;
    finished_bytes_ += build.key.size() + build.progress.bytes;
  }
  for (const auto& client : build.clients) {
    const auto answer = [client, shared, has_room = build.has_place] {
      if (const auto there = client.lock()) there->respond(*shared, has_room);
    };
    if (&client == &build.clients.front()) {
      answer();  // so that the bytes count before another build starts
    } else {
      turns_->add(Turns::sending, answer);
    }
  }
  if (build.has_place) --places_taken_;
  if (is_built || build.has_place) tidy();
}

void Builder::tidy() {
  const auto now = Turns::Clock::now();
  if (now >= forget_at_) finished_.clear();
  while (!waiting_.empty()) {
    const auto build = waiting_.front();
    const bool starts = take_place(*build);
    if (!starts && now - build->asked < (unread_->is_full() ? kRoomPatience : kPlacePatience)) break;
    waiting_.pop_front();
    if (starts) {
      schedule(build, false);
    } else {
      finish(*build, no_room_response(unread_bytes_max_));
    }
  }
  if (timer_runs_ || (waiting_.empty() && finished_.empty())) return;
  timer_runs_ = true;
  timer_.expires_after(kTidyInterval);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code&) {
    const auto self = weak.lock();
    if (!self) return;
    self->timer_runs_ = false;
    self->turns_->add(Turns::building, [self] { self->tidy(); });
  });
}

}  // namespace hearsay::http
