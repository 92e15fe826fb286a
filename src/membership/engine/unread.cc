#include "membership/engine/unread.h"

#include <algorithm>

#include "base/listed.h"

namespace hearsay::engine {

using component::Context;
using table::MemberTable;

namespace {

// The shortest time between two warnings. Each names all senders.
constexpr Duration kUnreadPause = std::chrono::minutes(1);

// The member at an address. Without a port, the machine's only member.
MemberId member_at(const MemberTable& members, const Address& place) {
  MemberId found;
  for (const MemberId id : members.order()) {
    const Address address = members.address(id);
    if (members.is_self(id) || (place.port != 0 ? !same_place(address, place) : !same_ip(address, place))) continue;
    if (found.valid()) return {};
    found = id;
  }
  return found;
}

std::string name_at(const MemberTable& members, const Address& place) {
  const MemberId member = member_at(members, place);
  if (member.valid()) return std::string(members.name(member));
  return place.port != 0 ? to_string(place) : ip_to_string(place);
}

std::string give(const std::vector<std::string>& names) {
  const bool is_single = names.size() == 1;
  return "Give " + (is_single ? names.front() : "them") +
         " the keys of this node (its keyring file), and restart " + (is_single ? "it" : "them");
}

}  // namespace

void Unread::on_unread(Context& context, const Address& from, By by, wire::DecodeError error) {
  if (error != wire::DecodeError::not_opened && error != wire::DecodeError::plaintext) return;
  const bool plaintext = error == wire::DecodeError::plaintext;
  const Address place = by == By::stream ? from.machine() : from;
  // Anybody can send datagrams and plaintext. An encrypted stream comes from a node that wants to join.
  const bool joins = by == By::answer || (by == By::stream && !plaintext);
  if (!joins && !context.members.is_known_address(place)) return;
  note(context, place, by == By::answer, {context.now.steady, plaintext, {}});
}

void Unread::take_read(Context& context, const Address& from, By by, std::size_t key) {
  if (key != 0) {
    const Address place = by == By::stream ? from.machine() : from;
    return note(context, place, by == By::answer,
                {context.now.steady, false, key_fingerprint(keyring_->keys().at(key))});
  }
  std::erase_if(heard_, [&](const Heard& heard) {
    return (heard.from.port == 0 || by == By::stream ? same_ip(heard.from, from) : same_place(heard.from, from)) ||
           context.now.steady - heard.what.last > kUnreadFor;
  });
}

void Unread::note(Context& context, const Address& place, bool asked, Unreadable what) {
  const Time now = context.now.steady;
  auto entry = std::ranges::find(heard_, place, &Heard::from);
  if (entry == heard_.end() && heard_.size() < kUnreadMax) entry = heard_.insert(entry, Heard{});
  if (entry == heard_.end())
    entry = std::ranges::min_element(heard_, {}, [](const Heard& heard) { return heard.what.last; });
  const bool goes_on = entry->from == place && entry->what.old_key.empty() == what.old_key.empty() &&
                       now - entry->what.last <= kUnreadFor;
  if (!goes_on) *entry = {place, false, now, {}, false};
  entry->asked = entry->asked || asked;
  entry->what = std::move(what);
  // While this node is alone, its failed joins are logged with their reason.
  if (entry->told || now < next_warning_ || context.members.size() == 1 || now - entry->since < kUnreadWarns ||
      !needs_warning(now, context.members, *entry))
    return;
  next_warning_ = context.after(kUnreadPause);
  for (Heard& heard : heard_) heard.told = heard.told || needs_warning(now, context.members, heard);
  context.out.notify(
      {context.now, Warning{describe(groups(now, context.members), context.members, context.counters)}});
}

std::optional<Unreadable> Unread::of(Time now, const MemberTable& members, MemberId member) const {
  if (!members.contains(member) || members.is_self(member)) return std::nullopt;
  const auto& row = members.row(member);
  if (table::status_of(row) == Status::alive) return std::nullopt;
  std::optional<Unreadable> latest;
  for (const Heard& heard : heard_) {
    if (heard.what.last < row.status_since || now - heard.what.last > kUnreadFor) continue;
    if (member_at(members, heard.from) != member) continue;
    if (!latest || heard.what.last > latest->last) latest = heard.what;
  }
  return latest;
}

// During a change of the keys some members still use the old one. That needs a warning only if they do not answer.
bool Unread::needs_warning(Time now, const MemberTable& members, const Heard& heard) const {
  if (now - heard.what.last > kUnreadFor) return false;
  if (heard.what.old_key.empty()) return heard.asked || heard.what.last - heard.since >= kUnreadLasts;
  return of(now, members, member_at(members, heard.from)).has_value();
}

Unread::Groups Unread::groups(Time now, const MemberTable& members) const {
  Groups groups;
  for (const Heard& heard : heard_) {
    if (!needs_warning(now, members, heard)) continue;
    auto& group = heard.what.plaintext         ? groups.plaintext
                  : heard.what.old_key.empty() ? groups.other_key
                                               : groups.old_key;
    const std::string name = name_at(members, heard.from);
    if (std::ranges::contains(group, name)) continue;  // it sent datagrams and opened streams
    group.push_back(name);
    if (!heard.what.old_key.empty()) groups.old = heard.what.old_key;
    groups.since = std::min(groups.since, heard.since);
  }
  return groups;
}

std::string Unread::describe(const Groups& groups, const MemberTable& members, const Counters& counters) const {
  const auto& [other_key, plaintext, old_key, old, since] = groups;
  const auto& keys = keyring_->keys();
  std::size_t with_us = 1;
  bool heard = false;
  for (const MemberId id : members.order()) {
    if (members.is_self(id) || table::status_of(members.row(id)) != Status::alive) continue;
    if (std::ranges::contains(other_key, members.name(id))) continue;
    ++with_us;
    heard = heard || members.row(id).last_contact > since;
  }
  const bool in_majority =
      heard && with_us > groups.size() && 2 * with_us > members.size() - members.count(Status::left);
  const auto advice = [&](const std::vector<std::string>& names) -> std::string {
    if (in_majority) return give(names) + ", unless the keys were last changed there";
    // This node may have taken part in all of the last change, or only in its beginning.
    if (counters[Count::key_changes] != 0)
      return "Find out which side missed the last change of the keys, give it the keyring file of the other, and "
             "restart it";
    return "Give this node the keys of " + (names.size() == 1 ? names.front() : "one of them") +
           " (its keyring file), and restart it, unless the keys were last changed here";
  };
  std::vector<std::string> parts;
  if (!other_key.empty()) {
    const bool is_single = other_key.size() == 1;
    std::vector<std::string> own;
    for (const Bytes& key : keys) own.push_back(key_fingerprint(key));
    parts.push_back(base::listed(other_key) + (is_single ? " uses" : " use") +
                    " a key that this node does not have (it has " + (own.empty() ? "none" : base::in_words(own)) +
                    "). " + advice(other_key));
  }
  if (!plaintext.empty())
    parts.push_back(base::listed(plaintext) + (plaintext.size() == 1 ? " does" : " do") +
                    " not encrypt, and this node reads only encrypted messages. " + give(plaintext));
  if (!old_key.empty() && in_majority) {
    parts.push_back(base::listed(old_key) + " still " + (old_key.size() == 1 ? "uses" : "use") + " the old key " +
                    old + " and cannot be reached, probably without the new key " + key_fingerprint(keys.front()) +
                    ". " + advice(old_key));
  } else if (!old_key.empty()) {
    parts.push_back(base::listed(old_key) + (old_key.size() == 1 ? " uses" : " use") + " the key " + old +
                    " and cannot be reached, probably without this node's key " + key_fingerprint(keys.front()) +
                    ". " + advice(old_key));
  }
  std::string text;
  for (const auto& part : parts) text += (text.empty() ? "" : ". ") + part;
  return text;
}

KeyFigures Unread::figures(Time now, const MemberTable& members, const Counters& counters) const {
  KeyFigures figures;
  for (const Bytes& key : keyring_->keys()) figures.held.push_back(key_fingerprint(key));
  if (heard_.empty()) return figures;
  const Groups differing = groups(now, members);
  figures.differ = static_cast<std::uint32_t>(differing.size());
  figures.trouble = describe(differing, members, counters);
  return figures;
}

}  // namespace hearsay::engine
