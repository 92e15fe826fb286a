#include "sim/faults/faults.h"

#include <array>

#include "base/check.h"

namespace hearsay::sim {

namespace {

using Subject = FaultKind::Subject;
using Lasts = FaultKind::Lasts;
using Extra = FaultKind::Extra;

// In the order of Fault::What.
constexpr std::array<FaultKind, kFaultKinds> kKinds{{
    {"crash", Subject::node, Lasts::no},
    {"restart", Subject::node, Lasts::must},
    {"wipe", Subject::node, Lasts::must},
    {"pause", Subject::node, Lasts::must},
    {"cut", Subject::group, Lasts::must},
    {"one-way", Subject::link, Lasts::must},
    {"leave", Subject::node, Lasts::no},
    {"tags", Subject::node, Lasts::no},
    {"loss", Subject::share, Lasts::must},
    {"flap", Subject::group, Lasts::must, Extra::period},
    {"swizzle", Subject::group, Lasts::must},
    {"slow", Subject::node, Lasts::must, Extra::takes},
    {"jump", Subject::node, Lasts::no, Extra::by},
    {"drift", Subject::node, Lasts::must, Extra::ppm},
    {"corrupt", Subject::share, Lasts::must},
    {"mass-restart", Subject::share, Lasts::must, Extra::window},
    {"join-storm", Subject::count, Lasts::no},
    {"lose-disk", Subject::node, Lasts::no},
    {"write", Subject::node, Lasts::no},
    {"power-off", Subject::node, Lasts::may},
    {"dump", Subject::node, Lasts::no, Extra::takes},
    {"reject", Subject::group, Lasts::must},
    {"event", Subject::node, Lasts::no},
    {"query", Subject::node, Lasts::no},
    {"kv", Subject::node, Lasts::no},
    {"stop", Subject::node, Lasts::may},
    {"crash-on-write", Subject::node, Lasts::must},
    {"power-cut", Subject::share, Lasts::must, Extra::window},
    {"backup", Subject::node, Lasts::no},
    {"restore", Subject::node, Lasts::must},
    {"force-leave", Subject::link, Lasts::no},
    {"prune", Subject::link, Lasts::no},
    {"reload", Subject::node, Lasts::no},
    {"health", Subject::node, Lasts::no},
    {"keys", Subject::node, Lasts::no},
    {"file", Subject::node, Lasts::no},
    {"rollout", Subject::node, Lasts::no},
    {"deadly-rollout", Subject::node, Lasts::must},
    {"churn", Subject::count, Lasts::must},
    {"full-disk", Subject::node, Lasts::must},
}};

constexpr std::size_t kTurnsMax = 100'000;  // of one flapping cut
constexpr std::size_t kLinksMax = 250'000;  // that one swizzle cuts
constexpr std::size_t kNewcomersMax = 10'000;
constexpr std::int64_t kDriftMax = 100'000;  // millionths: ten per cent, far more than any real clock

std::string text(Duration duration) { return std::to_string(duration / std::chrono::seconds(1)) + " s"; }

// Checks whom the fault hits.
void add_subject_errors(const Fault& fault, std::size_t nodes, std::vector<FaultError>& errors) {
  const auto check_node = [&](const char* key, Place place) {
    if (place < nodes) return;
    errors.push_back({key, "there is no node " + std::to_string(place),
                      "with " + std::to_string(nodes) + " nodes the last one is " + std::to_string(nodes - 1)});
  };
  switch (kind_of(fault.what).subject) {
    case Subject::node:
      check_node("node", fault.place);
      break;
    case Subject::group:
      check_node("nodes", fault.place);
      if (fault.other > fault.place)
        errors.push_back({"nodes", "the last node stands before the first", "swap them"});
      if (!fault.against) break;
      check_node("against", fault.against->second);
      if (fault.against->first > fault.against->second) {
        errors.push_back({"against", "the last node stands before the first", "swap them"});
      } else if (fault.against->first <= fault.place && fault.other <= fault.against->second) {
        errors.push_back({"against", "some nodes are on both sides", "name other nodes"});
      }
      break;
    case Subject::link:
      check_node("from", fault.place);
      check_node("to", fault.other);
      if (fault.place != fault.other) break;
      errors.push_back(
          {"to",
           fault.what == Fault::What::one_way ? "a node has no link to itself" : "a node cannot remove itself",
           "choose another node"});
      break;
    case Subject::share:
      if (!(fault.share >= 0 && fault.share <= 1))
        errors.push_back({"share", "it is not in 0 .. 1", "0.1 means 10 %"});
      break;
    case Subject::count:
      if (fault.count < 1 || fault.count > kNewcomersMax) {
        errors.push_back(
            {"count", std::to_string(fault.count) + " new nodes", "choose 1 to " + std::to_string(kNewcomersMax)});
      }
      break;
  }
}

// Checks the further parameter that some kinds of fault have.
void add_extra_errors(const Fault& fault, std::vector<FaultError>& errors) {
  switch (kind_of(fault.what).extra) {
    case Extra::none:
      break;
    case Extra::period:
      if (fault.amount < std::chrono::milliseconds(1)) {
        errors.push_back({"period", "it does not say how long a turn is", "give a time, such as 5s"});
      } else if (fault.lasts / fault.amount > static_cast<std::int64_t>(kTurnsMax)) {
        errors.push_back(
            {"period", "these are over " + std::to_string(kTurnsMax) + " turns", "choose longer ones"});
      }
      break;
    case Extra::takes:
      if (fault.amount <= Duration{} || fault.amount > std::chrono::minutes(1)) {
        errors.push_back({"takes", "that is no time that it may take", "choose up to 1m, such as 20ms"});
      }
      break;
    case Extra::by:
      if (fault.amount == Duration{} || fault.amount > std::chrono::hours(24 * 365) ||
          fault.amount < -std::chrono::hours(24 * 365)) {
        errors.push_back({"by", "the clock is not set to another time", "choose up to a year, such as 1h or -1h"});
      }
      break;
    case Extra::window:
      if (fault.amount < Duration{}) errors.push_back({"window", "it is negative", "0s means all at once"});
      break;
    case Extra::ppm:
      if (fault.ppm == 0 || fault.ppm > kDriftMax || fault.ppm < -kDriftMax) {
        errors.push_back(
            {"ppm", std::to_string(fault.ppm) + " millionths", "choose up to 100000 either way, such as 200"});
      }
      break;
  }
}

}  // namespace

const FaultKind& kind_of(Fault::What what) {
  const auto index = static_cast<std::size_t>(what);
  CHECK(index < kKinds.size());
  return kKinds[index];
}

bool is_for_ever(const Fault& fault) {
  using What = Fault::What;
  if (fault.what == What::power_off || fault.what == What::stop) return fault.lasts == Duration{};
  return fault.what == What::crash || fault.what == What::dump;
}

Duration end_of(const Fault& fault) {
  const Extra extra = kind_of(fault.what).extra;
  return fault.at + fault.lasts + (extra == Extra::window || extra == Extra::takes ? fault.amount : Duration{});
}

std::optional<Fault::What> fault_named(std::string_view name) {
  for (std::size_t i = 0; i < kFaultKinds; ++i) {
    if (name == kKinds[i].name) return static_cast<Fault::What>(i);
  }
  return std::nullopt;
}

std::vector<FaultError> validate_fault(const Fault& fault, std::size_t nodes, Duration duration) {
  std::vector<FaultError> errors;
  const FaultKind& kind = kind_of(fault.what);
  add_subject_errors(fault, nodes, errors);
  if (fault.at < Duration{} || fault.at >= duration) {
    errors.push_back({"at", "it happens at " + text(fault.at), "the run ends after " + text(duration)});
  }
  if (kind.lasts == Lasts::must && fault.lasts <= Duration{}) {
    errors.push_back({"lasts", "it does not say for how long", "give a time, such as 5s"});
  }
  add_extra_errors(fault, errors);
  // A swizzle cuts and heals each link by itself, so its cost grows with the product of both sides.
  if (fault.what == Fault::What::swizzle && fault.place < nodes && fault.other <= fault.place) {
    const std::size_t inside = fault.place - fault.other + 1;
    if (inside * (nodes - inside) > kLinksMax)
      errors.push_back({"nodes", "these are too many links", "choose fewer nodes"});
  }
  for (FaultError& error : errors) error.cause = std::string(kind.name) + ": " + error.cause;
  return errors;
}

}  // namespace hearsay::sim
