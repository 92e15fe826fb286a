// How agents ask each other what they see: a query that only hearsay nodes get, with JSON in question and answer.
// Older agents and programs that embed the library report at once that no answer comes (docs/decisions/0052).
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/member/cluster.h"

namespace hearsay::agent::overview {

using Clock = std::chrono::steady_clock;

inline constexpr std::string_view kQuery = "_hearsay_overview";
inline constexpr std::chrono::seconds kAnswerTimeout{3};

// What came from one member.
struct Heard {
  enum class What : std::uint8_t {
    answered,
    silent,
    unable,  // it runs Serf, an older release, or a program that embeds the library
    down,
  };
  const Member* member = nullptr;
  What what = What::down;
  boost::json::value answer{};
  Clock::time_point at{};  // of the answer
};
const char* name_of(Heard::What what);

struct Round {
  Cluster::Members members;  // at its end
  Now ended{};
  std::vector<Heard> heard;  // by name; without those that joined meanwhile
};

// Asks one member, or all if `member` is empty. Errors: those of Query. `done` is not called if `owner` is gone,
// which must not outlive the cluster.
void ask(Cluster& cluster, const std::weak_ptr<void>& owner, const std::string& member,
         const boost::json::object& question, std::function<void(const Result<Round>&)> done);

inline bool is_up(const Member& member) { return member.status != Status::failed && member.status != Status::left; }
std::int64_t ms_of(Duration duration);

// These read what another member sent. A value that is missing, or has another type, is null, empty or 0.
const boost::json::value& field(const boost::json::value& object, std::string_view key);
const boost::json::value& item(const boost::json::value& list, std::size_t index);
const boost::json::array& list_in(const boost::json::value& value);
std::string text_in(const boost::json::value& value);
std::uint64_t number_in(const boost::json::value& value);
// From milliseconds; at most ten years.
Duration age_in(const boost::json::value& value);

}  // namespace hearsay::agent::overview
