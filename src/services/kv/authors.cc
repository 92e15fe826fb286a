#include "services/kv/authors.h"

#include <algorithm>
#include <set>

namespace hearsay::services::kv {

using component::Context;

bool is_full_writer(const Context& context, MemberId member) {
  if (context.keys == nullptr) return true;
  const wire::Record* certificate = context.keys->records.certificate(context.key_of(member));
  return certificate != nullptr && trust::allows_all_keys(certificate->role);
}

std::vector<MemberId> full_writers(const Context& context) {
  const table::MemberTable& members = context.members;
  std::vector<MemberId> found;
  for (const auto some : {members.nearby(), members.order()}) {
    for (const MemberId id : some) {
      if (!members.is_self(id) && table::is_up(members.row(id).verdict) && !members.is_unreachable(id) &&
          is_full_writer(context, id))
        found.push_back(id);
    }
    if (!found.empty()) break;
  }
  return found;
}

void sign_news(const Context& context, Bytes& message) {
  constexpr std::size_t kTypeBytes = 3;
  if (context.keys != nullptr)
    base::ByteWriter(message).raw(context.keys->prove(trust::Purpose::kv, ByteView(message).subspan(kTypeBytes)));
}

bool is_permitted(const Context& context, ByteView body, const wire::KvNews& news) {
  if (context.keys == nullptr) return true;
  const std::size_t end = body.size() - std::min(body.size(), wire::kProofBytes);
  const wire::Record* author =
      context.keys->author(trust::Purpose::kv, body.first(end), body.subspan(end), news.records.front().writer);
  return author != nullptr && context.keys->is_confirmed(context.now.steady, *author) &&
         std::ranges::all_of(news.records, [&](const auto& one) {
           return context.keys->permits(*author, trust::kv_subject(one.key));
         });
}

Vouched keep_permitted(const Context& context, const component::Origin& origin,
                       std::vector<wire::KvRecord>& records) {
  if (context.keys == nullptr) return Vouched::all_writes;
  if (origin.sender == nullptr || !context.keys->is_confirmed(context.now.steady, *origin.sender)) {
    records.clear();
    return Vouched::too_little;
  }
  if (trust::allows_all_keys(origin.sender->role)) return Vouched::all_writes;
  std::erase_if(records, [&](const wire::KvRecord& one) { return one.writer != origin.sender->name; });
  std::set<std::uint64_t> refused;  // the entries of a write count together or not at all
  for (const wire::KvRecord& one : records) {
    if (!trust::allows(origin.sender->role, trust::kv_subject(one.key))) refused.insert(one.time);
  }
  std::erase_if(records, [&](const wire::KvRecord& one) { return refused.contains(one.time); });
  return refused.empty() ? Vouched::own_writes : Vouched::too_little;
}

}  // namespace hearsay::services::kv
