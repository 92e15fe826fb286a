#include "hearsay/leader.h"

#include <array>

#include "base/utf8.h"

namespace hearsay {

namespace {

std::optional<Error> validate_word(std::string_view what, std::string_view word, std::size_t bytes_max,
                                   std::string_view forbidden, const std::string& cure) {
  const std::string the(what);
  if (word.empty()) return Error{Errc::invalid_argument, the + " is empty", cure};
  if (word.size() > bytes_max) {
    return Error{Errc::invalid_argument,
                 the + " is " + std::to_string(word.size()) + " bytes long, of which " + std::to_string(bytes_max) +
                     " are allowed",
                 cure};
  }
  if (!base::is_printable(word) || word.find_first_of(forbidden) != std::string_view::npos)
    return Error{Errc::invalid_argument, the + " holds a character that it may not", cure};
  return std::nullopt;
}

}  // namespace

const char* name_of(Leader::State state) {
  constexpr std::array kNames{"leads", "lapsed", "resigned", "gone"};
  return kNames[static_cast<std::size_t>(state)];
}

void LeaderChanged::fields(Fields& to) const {
  to.text("name", leader.name);
  to.text("address", leader.address);
  to.number("epoch", leader.epoch);
  to.text("member", leader.member);
  to.text("state", name_of(leader.state));
  if (!leader.rival.empty()) to.text("rival", leader.rival);
}

std::string LeaderChanged::line() const {
  const std::string who = leader.address + " epoch=" + std::to_string(leader.epoch) + " says=" + leader.member;
  std::string line = "leader " + leader.name + (leader.leads() ? " is " + who : " is nobody, was " + who);
  if (!leader.leads()) line += std::string(" ") + name_of(leader.state);
  return leader.rival.empty() ? line : line + " conflict=" + leader.rival;
}

void LeaderFigures::fields(Fields& to) const {
  to.number("names", names, "names that have or had a leader");
  to.number("leaderless", leaderless, "names that had a leader and have none now");
  to.number("lost", lost, "names whose leader has lapsed or gone within the last hour, and has no successor");
  to.number("conflicts_total", conflicts, "epochs that two leaders have claimed");
}

std::string LeaderFigures::line() const {
  return std::to_string(names) + " names have or had a leader, " + std::to_string(leaderless) + " have none now";
}

std::optional<Error> fault_of_leader_name(std::string_view name) {
  return validate_word("the name of what is led", name, kLeaderNameBytesMax, " /",
                       "use 1 to " + std::to_string(kLeaderNameBytesMax) +
                           " bytes without spaces and slashes, for example \"scheduler\"");
}

std::optional<Error> fault_of_leader_address(std::string_view address) {
  if (address.starts_with('-'))
    return Error{Errc::invalid_argument,
                 "the leader's address begins with a dash: programs would take it for an option",
                 "give for example \"10.0.0.5:9000\""};
  return validate_word("the leader's address", address, kLeaderAddressBytesMax, " ",
                       "use 1 to " + std::to_string(kLeaderAddressBytesMax) +
                           " bytes without spaces, for example \"10.0.0.5:9000\"");
}

}  // namespace hearsay
