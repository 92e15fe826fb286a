#include "agent/checks/machine_judge.h"

#include <algorithm>
#include <format>
#include <utility>

#include "base/duration_text.h"

namespace hearsay::agent {
namespace {

constexpr double kMiB = 1 << 20;
constexpr double kGiB = 1 << 30;
constexpr double kCalmFactor = 1.2;

struct LowMarks {
  double warning;
  double critical;
};

Health judge_left(std::uint64_t left, const LowMarks& marks, Health before) {
  const auto is_below = [&](double mark, Health health) {
    return static_cast<double>(left) < (before >= health ? mark * kCalmFactor : mark);
  };
  if (is_below(marks.critical, Health::critical)) return Health::critical;
  return is_below(marks.warning, Health::warning) ? Health::warning : Health::passing;
}

std::string binary_size_text(std::uint64_t bytes) {
  const auto size = static_cast<double>(bytes);
  return size < kGiB ? std::format("{:.0f} MiB", size / kMiB) : std::format("{:.1f} GiB", size / kGiB);
}

}  // namespace

Probed judge_disk(const DiskFigures& disk, Health before) {
  if (!disk.error.empty()) return {Health::critical, disk.error};
  if (disk.read_only) return {Health::critical, "it is read-only"};
  const auto all = static_cast<double>(disk.bytes);
  const auto inodes = static_cast<double>(disk.inodes);
  const Health space =
      disk.bytes == 0
          ? Health::passing
          : judge_left(disk.bytes_free, {std::min(all * 0.05, kGiB), std::min(all * 0.01, 100 * kMiB)}, before);
  const Health names =
      disk.inodes == 0 ? Health::passing
                       : judge_left(disk.inodes_free,
                                    {std::min(inodes * 0.05, 10'000.0), std::min(inodes * 0.01, 1'000.0)}, before);
  if (names > space) return {names, std::format("{} of {} inodes are free", disk.inodes_free, disk.inodes)};
  return {space, binary_size_text(disk.bytes_free) + " of " + binary_size_text(disk.bytes) + " are free"};
}

Probed judge_memory(const MemoryFigures& memory, Health before) {
  if (memory.bytes == 0) return {Health::passing, "not known"};
  const auto all = static_cast<double>(memory.bytes);
  return {judge_left(memory.bytes_available, {all * 0.05, all * 0.02}, before),
          binary_size_text(memory.bytes_available) + " of " + binary_size_text(memory.bytes) + " are available" +
              (memory.is_group ? " to this control group" : "")};
}

Probed judge_load(const LoadFigures& load, Health before) {
  constexpr double kProgramsMax = 8;  // per processor
  constexpr double kWaitingMax = 50;
  const double calm = before == Health::passing ? 1 : 1 / kCalmFactor;
  const double each = load.average / std::max(load.processors, 1u);
  const bool high = each > kProgramsMax * calm && load.waiting_percent.value_or(100) > kWaitingMax * calm;
  std::string text = std::format("{:.1f} programs for each processor", each);
  if (load.waiting_percent) text += std::format("; one had to wait {:.0f} % of the time", *load.waiting_percent);
  return {high ? Health::warning : Health::passing, std::move(text)};
}

const Probed& SteadyHealth::take(Probed found) {
  const Health last = std::exchange(candidate_, found.health);
  if (!now_ || found.health == now_->health || found.health == last) now_ = std::move(found);
  return *now_;
}

Probed TimerDelays::on_beat(Duration late) {
  constexpr std::size_t kLateMax = 3;
  late_ <<= 1;
  late_[0] = late > std::chrono::seconds(1);
  const std::size_t count = late_.count();
  warns_ = count >= kLateMax || (warns_ && count > 0);
  if (!warns_) return {Health::passing, "it runs in time"};
  return {Health::warning, "it often gets to run more than a second late: the machine is overloaded, or stops it"};
}

Probed ClockJumps::look(const Now& now) {
  constexpr std::chrono::seconds kJumpMin{10};
  constexpr std::chrono::minutes kWarning{5};
  const std::optional<Now> before = std::exchange(before_, now);
  if (before) {
    const Duration jump = (now.wall - before->wall) - (now.steady - before->steady);
    if (jump > kJumpMin || jump < -kJumpMin) {
      jump_ = jump;
      warns_until_ = now.steady + kWarning;
    }
  }
  if (!warns_until_ || now.steady >= *warns_until_) return {Health::passing, "it runs evenly"};
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(jump_ < Duration{} ? -jump_ : jump_);
  return {Health::warning, "it jumped " + std::string(jump_ < Duration{} ? "back" : "forward") + " by " +
                               base::duration_text(seconds)};
}

}  // namespace hearsay::agent
