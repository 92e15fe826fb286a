#include "agent/overview/other_view.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <map>
#include <string>
#include <utility>

#include "agent/api/views.h"
#include "agent/overview/summary.h"
#include "api/json.h"
#include "api/text.h"
#include "base/duration_text.h"
#include "base/utf8.h"
#include "hearsay/queries.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

namespace json = boost::json;

using MembersByName = std::map<std::string, Member>;

// [name, address, status, incarnation, and the ages of status, last contact and unreachability]
json::array pack_member(const Member& member, Now now) {
  return {http::clean_text(member.name),
          to_string(member.address),
          static_cast<unsigned>(member.status),
          member.incarnation.value,
          api::to_json(age_view(member.status_since, now)),
          api::to_json(age_view(member.last_contact, now)),
          api::to_json(age_view(member.unreachable_since.value_or(Time{}), now))};
}

// What a member says of itself is the same everywhere, and is taken from `ours`.
Member unpack_member(const json::value& row, const MembersByName& ours, Now now) {
  const auto time_at = [&](std::size_t index) {
    return item(row, index).is_null() ? Time{} : now.steady - age_in(item(row, index));
  };
  Member member;
  member.name = text_in(item(row, 0));
  if (const auto known = ours.find(member.name); known != ours.end()) {
    member.tags = known->second.tags;
    member.zone = known->second.zone;
    member.versions = known->second.versions;
  }
  if (const auto address = parse_address(text_in(item(row, 1)))) member.address = *address;
  member.status =
      static_cast<Status>(std::min(number_in(item(row, 2)), static_cast<std::uint64_t>(Status::failed)));
  member.incarnation.value = static_cast<decltype(member.incarnation.value)>(number_in(item(row, 3)));
  member.status_since = time_at(4);
  member.last_contact = time_at(5);
  if (!item(row, 6).is_null()) member.unreachable_since = time_at(6);
  return member;
}

std::optional<std::string> standing_in(const MembersByName& members, const std::string& name) {
  const auto found = members.find(name);
  if (found == members.end()) return std::nullopt;
  return found->second.unreachable_since ? "unreachable" : hearsay::name_of(found->second.status);
}

std::vector<api::Difference> differences_view(const MembersByName& ours, const MembersByName& theirs,
                                              bool theirs_is_cut) {
  MembersByName all = theirs;
  if (!theirs_is_cut) all.insert(ours.begin(), ours.end());
  std::vector<api::Difference> out;
  for (const auto& [name, member] : all) {
    const auto here = standing_in(ours, name);
    const auto there = standing_in(theirs, name);
    if (here != there) out.push_back({name, here, there});
  }
  return out;
}

}  // namespace

json::object pack_members(const std::vector<Member>& members, Now now) {
  constexpr std::size_t kRowBytesMax = kQueryStreamBytesMax - 64;
  json::array rows;
  std::size_t bytes = 0;
  for (const bool first : {true, false}) {
    for (const Member& member : members) {
      if ((member.is_self || member.status == Status::suspect || member.status == Status::failed) != first)
        continue;
      json::array row = pack_member(member, now);
      bytes += json::serialize(row).size() + 1;
      if (bytes <= kRowBytesMax) rows.push_back(std::move(row));
    }
  }
  return {{"members", std::move(rows)}, {"more", bytes > kRowBytesMax}};
}

Result<api::View> other_view(const Round& round) {
  if (round.heard.empty() || round.heard.front().what == Heard::What::down)
    return fail(Errc::not_found, "that member is down", "`hearsay members` lists who is there");
  const Heard& heard = round.heard.front();
  const std::string seen_by = http::clean_text(heard.member->name);
  if (heard.what == Heard::What::silent) {
    return fail(Errc::timed_out,
                base::in_quotes(seen_by) + " did not answer within " + base::duration_text(kAnswerTimeout),
                "`hearsay why` and `hearsay reach` show what is known of it");
  }
  if (heard.what == Heard::What::unable) {
    return fail(
        Errc::refused,
        base::in_quotes(seen_by) +
            " cannot say what it sees: it runs Serf, an older hearsay, or a program that embeds the library",
        "ask on its own machine");
  }
  MembersByName ours;
  for (const Member& member : *round.members) ours.emplace(http::clean_text(member.name), member);
  MembersByName theirs;
  for (const json::value& row : list_in(field(heard.answer, "members"))) {
    Member member = unpack_member(row, ours, round.ended);
    member.is_self = member.name == seen_by;
    theirs.emplace(member.name, member);
  }
  const auto members = list_view(theirs, [](const auto& entry) { return entry.second; });
  const bool more = field(heard.answer, "more") == true;
  return api::View{seen_by,
                   api::time_text(round.ended.wall),
                   summary_view(members, {}, {}),
                   list_view(members, &member_view, round.ended),
                   more,
                   differences_view(ours, theirs, more)};
}

}  // namespace hearsay::agent::overview
