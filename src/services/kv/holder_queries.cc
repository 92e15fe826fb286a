#include "services/kv/holder_queries.h"

#include <utility>

namespace hearsay::services::kv {

using component::Context;

namespace {

// "Do you have this write?" (life u32, time u64, writer), and "do you have the same entries?" (their hash u64).
constexpr std::string_view kHaveQuery = "_hearsay_kv_have";
constexpr std::string_view kSameQuery = "_hearsay_kv_same";
constexpr std::size_t kAskedMax = 256;

std::string payload_of(const KvVersion& version) {
  Bytes payload;
  base::ByteWriter out(payload);
  out.u32(version.life);
  out.u64(version.time);
  out.raw(version.writer);
  return std::string(as_text(payload));
}

std::string payload_of(std::uint64_t hash) {
  Bytes payload;
  base::ByteWriter(payload).u64(hash);
  return std::string(as_text(payload));
}

}  // namespace

void HolderQueries::on_command(Context& context, CommandId id, const FindKvHolders& find) {
  const std::string payload = payload_of(find.version);
  if (holds(payload, false)) return ask(context, id, kHaveQuery, payload, find.wanted, find.timeout);
  refuse(context, id,
         {Errc::not_found, "this node has no write " + to_string(find.version), "take the version from an entry"});
}

void HolderQueries::on_command(Context& context, CommandId id, const CompareKv& compare) {
  ask(context, id, kSameQuery, payload_of(store_->tree().all().hash), compare.wanted, compare.timeout);
}

void HolderQueries::ask(Context& context, CommandId id, std::string_view name, std::string payload,
                        const Holders& wanted, Duration timeout) {
  Query query{std::string(name), std::move(payload)};
  query.enough = wanted;
  query.timeout = timeout;
  registry_->on_command(context, Ask(id, std::move(query)));
}

bool HolderQueries::holds(std::string_view payload, bool same) const {
  base::ByteReader in(as_bytes(payload));
  if (same) return in.u64().value_or(0) == store_->tree().all().hash;
  const std::uint32_t life = in.u32().value_or(0);
  const std::uint64_t time = in.u64().value_or(0);
  return store_->has_taken(as_text(in.rest()), life, time);
}

bool HolderQueries::can_answer(Asked& asked) const {
  if (!holds(asked.payload, asked.same)) return false;
  if (asked.same) return true;
  if (!asked.group) asked.group = saving_->group_for(*store_);
  return saving_->has_saved(*asked.group);
}

ServiceRegistry::Reply HolderQueries::on_own_query(std::uint64_t ticket, std::string_view name, ByteView payload) {
  if (name != kHaveQuery && name != kSameQuery) return ServiceRegistry::Reply::none;
  Asked asked{ticket, std::string(as_text(payload)), name == kSameQuery};
  if (can_answer(asked)) return ServiceRegistry::Reply::yes;
  if (asked_.size() >= kAskedMax) asked_.erase(asked_.begin());
  asked_.push_back(std::move(asked));
  return ServiceRegistry::Reply::later;
}

void HolderQueries::answer(Context& context) {
  std::vector<std::uint64_t> answered;
  for (Asked& asked : std::exchange(asked_, {})) {
    if (can_answer(asked)) {
      answered.push_back(asked.ticket);
    } else {
      asked_.push_back(std::move(asked));
    }
  }
  for (const std::uint64_t ticket : answered)
    registry_->on_command(context, Ask(CommandId{}, AnswerQuery{ticket, ""}));
}

}  // namespace hearsay::services::kv
