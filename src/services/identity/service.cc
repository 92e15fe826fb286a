#include "services/identity/service.h"

#include <algorithm>
#include <charconv>
#include <functional>

#include "base/listed.h"
#include "services/identity/listing.h"
#include "services/kv/questions.h"
#include "services/leader/questions.h"

namespace hearsay::services::identity {
namespace {

constexpr std::string_view kSavedQuery = "_hearsay_identity";
constexpr std::size_t kOwnChangesKept = 8;
constexpr std::size_t kWatchersMax = 256;

bool can_have_identity(const Config& config, const Resources& resources) {
  return config.family == Family::swim && resources.identity != nullptr && resources.aead != nullptr &&
         resources.nonces != nullptr;
}

std::optional<std::uint64_t> read_id(std::string_view text) {
  std::uint64_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id, 16);
  return wire::id_text(id) == text ? std::optional(id) : std::nullopt;
}

// Decodes the message, and passes it on. False: it is malformed, or `take` says so.
template <class Message, class Take>
bool decode_and(Context& context, ByteView body, Take take) {
  const auto message = wire::decode_identity<Message>(body);
  return readable(context, message) != nullptr && take(*message);
}

// The keys whose signatures others must be able to verify.
std::set<wire::KeyId> needed_keys(const ServiceRegistry& registry, const trust::Records& records, Time now) {
  std::set<wire::KeyId> keys = answer_in<ListLeaderAuthors>(registry.read(ListLeaderAuthors{}, now));
  // When room is short, writers go too. Full writers then countersign their entries.
  if (records.bytes() <= kCrowdedRecordBytes) {
    const auto provers = answer_in<kv::ListProvers>(registry.read(kv::ListProvers{}, now));
    keys.insert(provers.begin(), provers.end());
  }
  return keys;
}

// Keeps Keys::departed. True: it has changed.
bool update_departed(const Context& context, const component::Outcome& outcome, trust::Keys& keys) {
  if (!outcome.accepted() || !context.members.contains(outcome.member) || context.members.is_self(outcome.member))
    return false;
  if (outcome.after == Status::alive)
    return !keys.departed.empty() && keys.departed.erase(context.key_of(outcome.member)) > 0;
  if (outcome.after != Status::left) return false;
  const wire::KeyId key = context.key_of(outcome.member);
  const trust::Holder* holder = keys.records.holder(key);
  return holder != nullptr && holder->is_valid() && !holder->is_ephemeral() && keys.departed.insert(key).second;
}

}  // namespace

Error IdentityService::unable(const Config& config) {
  if (config.family != Family::swim)
    return {Errc::wrong_state, "identities need the swim protocol", "remove the setting family"};
  return {Errc::wrong_state, "this member has no data directory in which to keep an identity",
          "start it with --data-dir (the setting data_dir)"};
}

std::optional<Error> validate_start(const Config& config, const Resources& resources) {
  if (config.invitation.empty() && !resources.saved_identity) return std::nullopt;
  const auto invalid = [](const Error& error) { return Error{Errc::invalid_config, error.cause, error.cure}; };
  if (!can_have_identity(config, resources)) return invalid(IdentityService::unable(config));
  trust::Keys keys(*resources.identity, *resources.aead, *resources.nonces);
  if (resources.saved_identity) {
    if (const auto read = read_file(*resources.saved_identity, keys); !read) return read.error();
  }
  if (!config.invitation.empty() && !keys.is_required()) {
    if (const auto error = fault_of_invitation(config.invitation)) return invalid(*error);
  }
  const wire::Record* own = keys.own_certificate();
  if (own == nullptr || own->name == config.name) return std::nullopt;
  return Error{
      Errc::invalid_config, "the data directory has the identity of " + own->name + ", and this is " + config.name,
      "use that name; or, if the directory is a copy, remove the file \"identity\" from it, and get an invitation"};
}

trust::Keys* IdentityService::open(const Config& config, const Resources& resources) {
  if (!can_have_identity(config, resources)) return nullptr;
  parts_.reset(new Parts{{*resources.identity, *resources.aead, *resources.nonces}, rng_});
  trust::Keys& keys = parts_->keys;
  FileExtras saved = resources.saved_identity ? read_file(*resources.saved_identity, keys).value() : FileExtras{};
  old_invitations_ = std::move(saved.old_invitations);
  parts_->offers.start(std::move(saved.offers), std::bind_front(&IdentityService::certify_with_nonce, this));
  is_invited_ = !config.invitation.empty();
  version_ = keys.version();
  reported_cluster_ = keys.records.cluster();
  reported_owners_ = owner_keys(keys.records);
  return &keys;
}

void IdentityService::run(Context& context, CommandId, const StartIdentities&) {
  members_ = &context.members;
  parts_->absences.start(context.now.steady);
  parts_->invitations.migrate(std::exchange(old_invitations_, {}));
  parts_->joining.use_invitation(context, context.config.invitation);
}

std::string IdentityService::announce(Context& context, const trust::Entry& entry) {
  parts_->spreading.tell(context, entry);
  // A member that lacks an earlier change fetches it together with these.
  if (own_changes_.size() >= kOwnChangesKept) own_changes_.erase(own_changes_.begin());
  return own_changes_.emplace_back(wire::id_text(wire::key_id(entry.hash)));
}

void IdentityService::publish(Context& context, CommandId id, const Result<Signed>& made) {
  if (!made) return refuse(context, id, made.error());
  if (made->entry == nullptr) return done<Certify>(context, id, {made->to_sign});
  parts_->saving.save_and_end<Certify>(context, id, {.id = announce(context, *made->entry)});
}

void IdentityService::run(Context& context, CommandId id, const Certify& certify) {
  // The nonce comes first, because the member that is narrowed needs it to verify the owner's signature.
  if (parts_->offers.is_responsible_for(certify)) return parts_->offers.on_command(context, id, certify);
  certify_with_nonce(context, id, certify);
}

void IdentityService::certify_with_nonce(Context& context, CommandId id, const Certify& certify) {
  parts_->narrowing.on_command(
      context, certify, [this, id, certify](Context& then) { publish(then, id, sign(parts_->keys, certify)); });
}

void IdentityService::run(Context& context, CommandId id, const Revoke& revoke) {
  parts_->narrowing.on_command(context, revoke, [this, id, revoke](Context& then) {
    publish(then, id, sign(parts_->keys, then.config.name, revoke));
  });
}

void IdentityService::run(Context& context, CommandId id, const ChangeOwner& change) {
  // They would ignore all that an added owner signs. A removal is never held up: it protects the others at least.
  const auto outdated = outdated_members(context.members);
  if (change.action == ChangeOwner::Action::add && parts_->keys.is_required() && !outdated.empty())
    return refuse(context, id,
                  {Errc::wrong_state,
                   "these members run release 0.4, which knows only the first owners, or have been down since this "
                   "agent started: " +
                       base::listed(outdated),
                   "upgrade or start them first; `hearsay force-leave` removes one that is gone"});
  publish(context, id, sign(parts_->keys, change));
}

void IdentityService::run(Context& context, CommandId id, const Invite& invite) {
  const auto made = parts_->invitations.make(context, invite);
  if (!made) return refuse(context, id, made.error());
  // One with a single use is of no use to other members, so it need not be handed over at an end.
  if (invite.uses > 1) {
    announce(context, *made->entry);
  } else {
    parts_->spreading.tell(context, *made->entry);
  }
  parts_->saving.save_and_end<Invite>(context, id, made->answer);
}

void IdentityService::run(Context& context, CommandId id, const CancelInvitation& cancel) {
  const auto entry = parts_->invitations.cancel(cancel);
  if (!entry) return refuse(context, id, entry.error());
  announce(context, **entry);
  parts_->saving.save_and_end<CancelInvitation>(context, id, {});
}

void IdentityService::run(Context& context, CommandId id, const WatchIdentityChange& watch) {
  if (parts_->keys.records.find(read_id(watch.id).value_or(0)) == nullptr)
    return refuse(
        context, id,
        {Errc::not_found, "no change of the identities has this ID", "give the ID from a command's answer"});
  registry_->on_command(context, Ask(id, Query{.name = std::string(kSavedQuery),
                                               .payload = watch.id,
                                               .enough = watch.wanted,
                                               .timeout = watch.timeout}));
}

ServiceRegistry::Reply IdentityService::on_own_query(Context& /*context*/, std::string_view /*asker*/,
                                                     std::uint64_t ticket, std::string_view name,
                                                     ByteView payload) {
  const auto id = name == kSavedQuery && parts_ ? read_id(as_text(payload)) : std::nullopt;
  if (!id) return ServiceRegistry::Reply::none;
  if (parts_->keys.records.find(*id) != nullptr && parts_->saving.is_saved()) return ServiceRegistry::Reply::yes;
  if (watches_.size() >= kWatchersMax) watches_.erase(watches_.begin());
  watches_.emplace_back(*id, ticket);
  return ServiceRegistry::Reply::later;
}

void IdentityService::run(Context& context, CommandId id, const IdentitySaved& saved) {
  parts_->saving.on_saved(context, saved.fault);
  std::erase_if(watches_, [&](const auto& watch) {
    const trust::Entry* entry = parts_->keys.records.find(watch.first);
    const bool is_saved = saved.fault.empty() && entry != nullptr && entry->sequence <= written_;
    if (is_saved) registry_->on_command(context, Ask(CommandId{}, AnswerQuery{watch.second, std::string()}));
    return is_saved;
  });
  done<IdentitySaved>(context, id, {});
}

bool IdentityService::on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  using wire::HearsayType;
  const bool is_rumor = type == HearsayType::identity_news;
  // Only a newcomer shares no key with us. The engine has taken every hello that was expected.
  if (!parts_ || origin.is_stream() == is_rumor || (!origin.sealed && type != HearsayType::identity_redeem) ||
      type == HearsayType::identity_hello) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (!is_rumor)
    return origin.answers_us() ? on_answer(context, origin, type, body) : on_request(context, origin, type, body);
  return decode_and<wire::IdentityNews>(context, body, [&](const auto& news) {
    parts_->spreading.on_news(context, origin, news);
    return false;
  });
}

bool IdentityService::on_request(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  if (type == wire::RecordsRequest::kType)
    return decode_and<wire::RecordsRequest>(context, body, [&](const auto& request) {
      parts_->spreading.on_request(context, origin.stream, request);
      return true;
    });
  if (type == wire::AdoptionVisit::kType)
    return decode_and<wire::AdoptionVisit>(context, body, [&](const auto& visit) {
      parts_->adoption.on_visit(context, origin.stream, visit);
      return true;
    });
  if (type == wire::OffersRequest::kType)
    return decode_and<wire::OffersRequest>(context, body, [&](const auto& request) {
      parts_->offers.on_request(context, origin.stream, request);
      return true;
    });
  if (type == wire::ComingRole::kType)
    return decode_and<wire::ComingRole>(context, body, [&](const auto& coming) {
      Narrowing::on_request(context, *registry_, origin, coming);
      return true;
    });
  return decode_and<wire::NewcomerRequest>(context, body, [&](const auto& request) {
    parts_->admitting.on_request(context, origin, request);
    return true;
  });
}

bool IdentityService::on_answer(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  if (type == wire::RecordsAnswer::kType)
    return decode_and<wire::RecordsAnswer>(
        context, body, [&](const auto& answer) { return parts_->spreading.on_answer(context, origin, answer); });
  if (type == wire::AdoptionAnswer::kType)
    return decode_and<wire::AdoptionAnswer>(context, body, [&](const auto& answer) {
      return parts_->adoption.on_answer(context, origin.stream, answer);
    });
  if (type == wire::OffersAnswer::kType)
    return decode_and<wire::OffersAnswer>(context, body, [&](const auto& answer) {
      return parts_->offers.on_answer(context, origin.stream, answer);
    });
  if (type == wire::ComingRoleAnswer::kType)
    return decode_and<wire::ComingRoleAnswer>(context, body, [&](const auto& answer) {
      parts_->narrowing.on_answer(origin.stream, answer);
      return true;
    });
  return decode_and<wire::NewcomerAnswer>(
      context, body, [&](const auto& answer) { return parts_->joining.on_answer(context, origin.stream, answer); });
}

void IdentityService::on_resolved(Context& context, CallId call, const Resolved& resolved) {
  if (parts_) parts_->joining.on_resolved(context, call, resolved);
}

void IdentityService::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!parts_ || !parts_->keys.is_required()) return;
  parts_->absences.on_outcome(context, outcome);
  if (update_departed(context, outcome, parts_->keys)) parts_->saving.save(context);
  if (outcome.accepted() && !context.members.contains(outcome.member)) parts_->retiring.plan_review(context);
}

void IdentityService::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  parts_->spreading.on_stream_end(stream);
  parts_->joining.on_stream_end(context, stream, why);
  parts_->adoption.on_stream_end(context, stream, why);
  parts_->offers.on_stream_end(context, stream);
  parts_->narrowing.on_stream_end(stream);
}

void IdentityService::on_declined(Context& context, StreamId stream, const std::string& why) {
  parts_->adoption.on_declined(context, stream);
  on_stream_end(context, stream, why);  // the stream may belong to another part
}

void IdentityService::on_identities_changed(Context& context) {
  const trust::Keys& keys = parts_->keys;
  if (std::exchange(version_, keys.version()) != keys.version()) parts_->saving.save(context);
  report_changes(context);
  // Not now, because the present input may point to one of them.
  if (keys.records.has_obsolete()) drop_at_ = context.now.steady;
  parts_->retiring.plan_review(context);
  const trust::Holder* own = keys.records.holder(keys.own_id());
  const bool is_shut_out = keys.is_required() && own != nullptr && !own->is_valid();
  if (std::exchange(was_shut_out_, is_shut_out) || !is_shut_out) return;
  const bool is_retired = own->standing == trust::Holder::Standing::retired;
  const std::string state = is_retired ? "retired, as it was revoked or gone for long" : "revoked";
  context.out.notify(
      {context.now, Warning{"this member is " + state +
                            ": nobody hears it, and what it shows is out of date; only a new "
                            "invitation brings it back, by `hearsay join --invitation`, or after you "
                            "have removed the file \"identity\" from its data directory"}});
}

void IdentityService::report_changes(Context& context) {
  const trust::Keys& keys = parts_->keys;
  const trust::Records& records = keys.records;
  // A newcomer does not report the cluster's past.
  const bool is_newcomer = std::exchange(reported_cluster_, records.cluster()) != records.cluster();
  // It is rare, and gives or takes all rights.
  const auto owners = owner_keys(records);
  if (std::exchange(reported_owners_, owners) != owners && !is_newcomer)
    context.out.notify({context.now, Warning{owners.empty() ? "the owners have removed each other, and none is left"
                                                            : "the owners are now " + base::in_words(owners)}});
  for (const trust::Records::Change& change : records.changes()) {
    const trust::Holder& holder = *records.holder(change.key);
    if (is_newcomer && change.key != keys.own_id()) continue;
    if (change.is_new) parts_->absences.on_admitted(context.now.steady, holder.certificate.name);
    context.out.notify(
        {context.now, IdentityChanged{identity_of(records, holder), issuer_name(records, change.by)}});
  }
}

void IdentityService::drop_obsolete() {
  drop_at_ = kNever;
  parts_->keys.drop_obsolete();
  parts_->spreading.forget_former_members();
  parts_->offers.forget_former_members();
  parts_->absences.forget_names_without_identity(parts_->keys.records);
}

void IdentityService::on_time(Context& context) {
  const Time now = context.now.steady;
  if (now >= drop_at_) drop_obsolete();
  parts_->spreading.on_time(context);
  parts_->joining.on_time(context);
  parts_->narrowing.on_time(context, *registry_);
  if (now >= parts_->retiring.next_deadline())
    parts_->retiring.review(context, needed_keys(*registry_, parts_->keys.records, now),
                            answer_in<kv::IsComplete>(registry_->read(kv::IsComplete{}, now)));
  if (now >= parts_->saving.next_deadline()) written_ = parts_->keys.records.last_sequence();
  parts_->saving.on_time(context);
}

Time IdentityService::next_deadline() const {
  return parts_ ? first_of(parts_->saving.next_deadline(), parts_->spreading.next_deadline(),
                           parts_->joining.next_deadline(), parts_->retiring.next_deadline(),
                           parts_->narrowing.next_deadline(), drop_at_)
                : kNever;
}

Identities IdentityService::read(const ReadIdentities& /*question*/, Time now) const {
  if (!parts_ || members_ == nullptr) return {};
  return list_identities(parts_->keys, *members_, WallTime(now.time_since_epoch() + wall_offset_));
}

IdentityRecords IdentityService::read(const ReadIdentityRecords& /*question*/, Time /*now*/) const {
  if (!parts_ || parts_->keys.own_id() == 0) return {};
  const trust::Keys& keys = parts_->keys;
  IdentityRecords all{to_bytes(keys.records.root()), {}, keys.application(self_)};
  for (const auto& [sequence, entry] : keys.records.log()) {
    if (entry.effect != trust::Effect::none) all.records.push_back(entry.bytes);
  }
  return all;
}

Bytes IdentityService::read(const ReadIdentityFile& /*question*/, Time /*now*/) const {
  return parts_ && parts_->keys.own_id() != 0 ? write_file(parts_->keys, parts_->offers.all()) : Bytes();
}

void IdentityService::fill(NodeInfo& info) const {
  if (!parts_ || (parts_->keys.records.root().empty() && !is_invited_)) return;
  const trust::Keys& keys = parts_->keys;
  IdentityFigures figures{.required = keys.is_required() || is_invited_,
                          .unsaved = parts_->saving.has_failed(),
                          .unproven = keys.unproven,
                          .forbidden = keys.forbidden};
  figures.shut_out = figures.required && keys.own_certificate() == nullptr;
  for (const auto& [key, holder] : keys.records.holders()) {
    ++(holder.is_valid() ? figures.valid : figures.revoked);
    if (holder.is_valid() && holder.certificate.admits) ++figures.admitters;
  }
  info.limits.push_back({"identity_bytes", keys.records.bytes(), trust::kCertificateBytesMax});
  info.services.emplace_back(figures);
}

void IdentityService::hash(component::HashArchive& archive) {
  if (Bytes file = read(ReadIdentityFile{}, {}); !file.empty()) archive(file, watches_);
}

}  // namespace hearsay::services::identity
