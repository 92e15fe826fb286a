#include "services/identity/service.h"

#include <algorithm>
#include <charconv>

#include "base/base64.h"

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

std::string issuer_of(const trust::Records& records, const wire::Record& record) {
  const auto issuer = records.holders().find(wire::key_id(record.issuer));
  return issuer == records.holders().end() ? "" : issuer->second.best->record.name;
}

Identity identity_of(const trust::Records& records, const trust::Records::Holder& holder) {
  const wire::Record& best = holder.best->record;
  Identity identity{best.name,          wire::id_text(wire::key_id(best.subject.signing)),
                    best.role,          best.admits,
                    !holder.is_valid(), issuer_of(records, best)};
  for (const auto* one : holder.certificates) {
    if (one->record.invitation != 0) identity.invitation = wire::id_text(one->record.invitation);
  }
  return identity;
}

}  // namespace

Error IdentityService::unable(const Config& config) {
  if (config.family != Family::swim)
    return {Errc::wrong_state, "identities need the swim protocol", "remove the setting family"};
  return {Errc::wrong_state, "this member has no data directory in which to keep an identity",
          "start it with --data-dir (the setting data_dir)"};
}

std::optional<Error> fault_at_start(const Config& config, const Resources& resources) {
  if (config.invitation.empty() && !resources.saved_identity) return std::nullopt;
  const auto invalid = [](const Error& fault) { return Error{Errc::invalid_config, fault.cause, fault.cure}; };
  if (!can_have_identity(config, resources)) return invalid(IdentityService::unable(config));
  trust::Keys keys(*resources.identity, *resources.aead, *resources.nonces);
  if (resources.saved_identity) {
    if (const auto read = read_file(*resources.saved_identity, keys); !read) return read.error();
  }
  if (!config.invitation.empty() && !keys.is_required()) {
    if (const auto fault = fault_of_invitation(config.invitation)) return invalid(*fault);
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
  if (resources.saved_identity) parts_->invitations.saved = read_file(*resources.saved_identity, keys).value();
  is_invited_ = !config.invitation.empty();
  version_ = keys.version();
  reported_cluster_ = keys.records.cluster();
  reported_ = keys.records.log().size();
  return &keys;
}

void IdentityService::publish(Context& context, CommandId id, const Result<Signed>& made) {
  if (!made) return refuse(context, id, made.error());
  if (made->entry == nullptr) return done<Certify>(context, id, {made->to_sign});
  parts_->spreading.tell(context, *made->entry);
  // A member that lacks an earlier change fetches it together with these.
  if (own_changes_.size() >= kOwnChangesKept) own_changes_.erase(own_changes_.begin());
  own_changes_.push_back(wire::id_text(wire::key_id(made->entry->hash)));
  parts_->saving.save_and_end<Certify>(context, id, {.id = own_changes_.back()});
}

void IdentityService::run(Context& context, CommandId id, const WatchIdentityChange& watch) {
  if (!parts_->keys.records.find(read_id(watch.id).value_or(0)))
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
  if (parts_->keys.records.find(*id) && parts_->saving.is_saved()) return ServiceRegistry::Reply::yes;
  if (watches_.size() >= kWatchersMax) watches_.erase(watches_.begin());
  watches_.emplace_back(*id, ticket);
  return ServiceRegistry::Reply::later;
}

void IdentityService::run(Context& context, CommandId id, const IdentitySaved& saved) {
  parts_->saving.on_saved(context, saved.fault);
  std::erase_if(watches_, [&](const auto& watch) {
    const bool is_saved =
        saved.fault.empty() && parts_->keys.records.find(watch.first).value_or(SIZE_MAX) < written_;
    if (is_saved) registry_->on_command(context, Ask(CommandId{}, AnswerQuery{watch.second, std::string()}));
    return is_saved;
  });
  done<IdentitySaved>(context, id, {});
}

bool IdentityService::on_message(Context& context, const Origin& origin, wire::HearsayType type, ByteView body) {
  using wire::HearsayType;
  const auto message = wire::decode_identity_message(body);
  if (readable(context, message) == nullptr) return false;
  if (!parts_ || origin.is_stream() == (type == HearsayType::identity_news) ||
      (!origin.sealed && type != HearsayType::identity_redeem)) {
    context.counters.add(Count::dropped_unexpected);
    return false;
  }
  if (type == HearsayType::identity_pull) return parts_->spreading.on_pull(context, origin, *message);
  if (origin.answers_us())
    return type == HearsayType::identity_adopt ? parts_->adoption.on_answer(context, origin.stream, *message)
                                               : parts_->joining.on_answer(context, origin.stream, *message);
  if (type == HearsayType::identity_news) parts_->spreading.on_news(context, *message);
  if (type == HearsayType::identity_adopt) parts_->adoption.on_visit(context, origin.stream, *message);
  if (type == HearsayType::identity_redeem) parts_->invitations.on_request(context, origin, *message);
  return origin.is_stream();
}

void IdentityService::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  parts_->spreading.on_stream_end(stream);
  parts_->joining.on_stream_end(context, stream, why);
  parts_->adoption.on_stream_end(context, stream, why);
}

void IdentityService::on_identities_changed(Context& context) {
  const trust::Keys& keys = parts_->keys;
  if (std::exchange(version_, keys.version()) != keys.version()) parts_->saving.save(context);
  const auto& log = keys.records.log();
  // A newcomer does not report the cluster's past.
  if (std::exchange(reported_cluster_, keys.records.cluster()) != keys.records.cluster())
    reported_ = log.empty() ? 0 : log.size() - 1;
  for (; reported_ < log.size(); ++reported_) report(context, log[reported_].record);
  const bool is_shut_out =
      keys.is_required() && keys.records.holders().contains(keys.own_id()) && keys.own_certificate() == nullptr;
  if (!std::exchange(was_shut_out_, is_shut_out) && is_shut_out)
    context.out.notify({context.now, Warning{"this member is revoked: nobody hears it, and what it shows is out of "
                                             "date; only a new invitation brings it back"}});
}

void IdentityService::report(Context& context, const wire::Record& record) const {
  const trust::Records& records = parts_->keys.records;
  const auto holder = records.holders().find(wire::key_id(record.subject.signing));
  if (holder == records.holders().end()) return;
  context.out.notify(
      {context.now, IdentityChanged{identity_of(records, holder->second), issuer_of(records, record)}});
}

void IdentityService::on_time(Context& context) {
  parts_->spreading.on_time(context);
  parts_->joining.on_time(context);
  if (context.now.steady >= parts_->saving.next_deadline()) written_ = parts_->keys.records.log().size();
  parts_->saving.on_time(context);
}

Time IdentityService::next_deadline() const {
  return parts_ ? first_of(parts_->saving.next_deadline(), parts_->spreading.next_deadline(),
                           parts_->joining.next_deadline())
                : kNever;
}

Identities IdentityService::read(const ReadIdentities& /*question*/, Time now) const {
  if (!parts_) return {};
  const trust::Keys& keys = parts_->keys;
  Identities all{keys.is_required()};
  if (keys.records.holders().contains(keys.own_id())) all.own_key = wire::id_text(keys.own_id());
  for (const IdentityKey& owner : keys.records.owners()) all.owners.push_back(base::to_base64(owner));
  for (const auto& [key, holder] : keys.records.holders()) all.members.push_back(identity_of(keys.records, holder));
  std::ranges::sort(all.members, {}, [](const Identity& one) { return std::tie(one.name, one.revoked, one.key); });
  all.invitations = parts_->invitations.open(WallTime(now.time_since_epoch() + wall_offset_));
  return all;
}

Bytes IdentityService::read(const ReadIdentityFile& /*question*/, Time /*now*/) const {
  return parts_ && parts_->keys.own_id() != 0 ? write_file(parts_->keys, parts_->invitations.saved) : Bytes();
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
    if (holder.is_valid() && holder.best->record.admits) ++figures.admitters;
  }
  info.limits.push_back({"identity_bytes", keys.records.bytes(), trust::kCertificateBytesMax});
  info.services.emplace_back(figures);
}

void IdentityService::hash(component::HashArchive& archive) {
  if (Bytes file = read(ReadIdentityFile{}, {}); !file.empty()) archive(file, watches_);
}

}  // namespace hearsay::services::identity
