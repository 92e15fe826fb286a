#include "runtime/disk/vote_file.h"

#include <unistd.h>

#include <boost/json/value.hpp>
#include <cerrno>
#include <utility>

#include "hearsay/leader.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::disk {

namespace {

constexpr std::uint64_t kVoteFormat = 1;

std::optional<std::uint64_t> vote_number(const boost::json::object& object, const char* key, std::uint64_t max) {
  const auto* value = object.if_contains(key);
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0) return std::nullopt;
  const auto number = static_cast<std::uint64_t>(value->get_int64());
  return number <= max ? std::optional(number) : std::nullopt;
}

std::optional<std::string> vote_text(const boost::json::value* value) {
  if (value == nullptr || !value->is_string()) return std::nullopt;
  return std::string(value->get_string().data(), value->get_string().size());
}

std::optional<KeptVote> vote_in(const boost::json::object& object) {
  const auto epoch = vote_number(object, "epoch", kEpochMax);
  const auto candidate = vote_text(object.if_contains("voted_for"));
  const auto lease_ms = vote_number(object, "lease_ms", kVoteLeaseMax / std::chrono::milliseconds(1));
  const auto number = vote_number(object, "voters_number", UINT32_MAX);
  const auto* voters = object.if_contains("voters");
  if (!epoch || !candidate || !lease_ms || !number || voters == nullptr || !voters->is_array()) return std::nullopt;
  KeptVote vote{
      *epoch, *candidate, std::chrono::milliseconds(*lease_ms), {{}, static_cast<std::uint32_t>(*number)}};
  for (const auto& voter : voters->get_array()) vote.voters.names.push_back(vote_text(&voter).value_or(""));
  if (vote.lease < kVoteLeaseMin || fault_of_voters(vote.voters)) return std::nullopt;
  return vote;
}

}  // namespace

VoteFile::VoteFile(const std::string& data_dir, const std::string& election, std::string member)
    : path_(data_dir + "/vote-" + election + ".json"), member_(std::move(member)) {}

Result<std::optional<KeptVote>> VoteFile::load() const {
  if (::access(path_.c_str(), F_OK) != 0 && errno == ENOENT) return std::nullopt;
  const auto text = read_file(path_);
  if (!text) return Failure(text.error());
  const char* const cure = "the voter learns the epoch from the others, and replaces it";
  const auto json = parse_json(*text);
  const boost::json::object* object = json ? json->if_object() : nullptr;
  const auto format = object == nullptr ? std::nullopt : vote_number(*object, "format", UINT64_MAX);
  if (format > kVoteFormat) {
    return fail(Errc::wrong_state, path_ + " was written by a later version of hearsay",
                "run that version; or delete the file and reload, and the voter learns the epoch from the others");
  }
  auto vote = format == kVoteFormat ? vote_in(*object) : std::nullopt;
  if (!vote) return fail(Errc::invalid_argument, path_ + " is damaged", cure);
  if (vote_text(object->if_contains("member")) != member_)
    return fail(Errc::invalid_argument, path_ + " has the vote of another member", cure);
  return vote;
}

Result<void> VoteFile::save(const KeptVote& vote) const {
  boost::json::array voters;
  for (const std::string& voter : vote.voters.names) voters.emplace_back(voter);
  const boost::json::object object{{"format", kVoteFormat},
                                   {"member", member_},
                                   {"epoch", vote.epoch},
                                   {"voted_for", clean_text(vote.candidate)},
                                   {"lease_ms", vote.lease / std::chrono::milliseconds(1)},
                                   {"voters", std::move(voters)},
                                   {"voters_number", vote.voters.number}};
  return replace_file(path_, pretty(object) + "\n", "--data-dir");
}

Result<VoteFile::ForJoin> VoteFile::load_for_join() const {
  const auto vote = load();
  if (vote) return ForJoin{*vote};
  if (vote.error().code != Errc::invalid_argument) return Failure(vote.error());
  return ForJoin{std::nullopt, describe(vote.error())};
}

VoteKept VoteFile::keep(const KeepVote& request) const {
  const auto saved = save(request.vote);
  return {request.name, request.number, saved ? "" : describe(saved.error())};
}

}  // namespace hearsay::disk
