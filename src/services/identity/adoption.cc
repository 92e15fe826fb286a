#include "services/identity/adoption.h"

#include <algorithm>

#include "base/listed.h"
#include "membership/trust/changes.h"
#include "services/identity/signing.h"

namespace hearsay::services::identity {
namespace {

constexpr std::size_t kVisitsMax = 32;

}  // namespace

void Adoption::on_command(Context& context, CommandId id, Round round) {
  if (auto error = validate_admitter(keys_)) return refuse(context, id, *std::move(error));
  if (const auto* entry = keys_.records.requirement()) {
    if (round == Round::require)
      return saving_.save_and_end<RequireIdentities>(context, id, {.id = wire::id_text(wire::key_id(entry->hash))});
    return refuse(
        context, id,
        {Errc::wrong_state, "this cluster requires identities already", "add members with `hearsay invite`"});
  }
  if (command_)
    return refuse(context, id, {Errc::wrong_state, "members are being adopted already", "wait for the end"});
  const CryptoConfig& crypto = context.config.crypto;
  if (context.members.up() > 1 && (crypto.keys.empty() || !crypto.verify_incoming || !crypto.verify_outgoing))
    return refuse(context, id,
                  {Errc::wrong_state, "this cluster is not fully encrypted, so anybody could be adopted",
                   "give it a shared key first (docs/operating.md)"});
  command_ = id;
  errors_.clear();
  begin_round(context, round);
}

void Adoption::begin_round(Context& context, Round round) {
  round_ = round;
  const auto& members = context.members;
  for (const MemberId id : members.order()) {
    std::string name(members.name(id));
    if (!members.is_self(id) && table::is_up(members.row(id).verdict) && !errors_.contains(name))
      waiting_.emplace_back(std::move(name), members.address(id));
  }
  visit_next(context);
}

void Adoption::visit_next(Context& context) {
  for (; !waiting_.empty() && visits_.size() < kVisitsMax; waiting_.pop_back()) {
    wire::AdoptionVisit visit{keys_.records.root()};
    if (round_ != Round::collect) visit.records = keys_.records.all_passed_on();
    visits_[send_request(context, waiting_.back().second, visit)] = waiting_.back().first;
  }
  if (!visits_.empty()) return;
  round_ == Round::collect ? begin_round(context, Round::deliver) : finish(context);
}

void Adoption::on_visit(Context& context, StreamId stream, const wire::AdoptionVisit& visit) {
  if (keys_.is_required())
    return send_answer(context, stream, wire::AdoptionAnswer{.refusal = "it requires identities already"});
  if (keys_.own_id() == 0) keys_.make_own();
  keys_.set_root(visit.root);
  const auto answer = [this, stream](Context& then, const std::optional<Error>& error) {
    if (error) return send_answer(then, stream, wire::AdoptionAnswer{.refusal = error->cause});
    send_answer(then, stream, wire::AdoptionAnswer{keys_.application(then.config.name)});
  };
  if (!spreading_.take(context, 0, visit.records, [this, answer](Context& then) { saving_.save(then, answer); }))
    send_answer(context, stream, wire::AdoptionAnswer{.refusal = "it is busy"});
}

std::string Adoption::adopt(const std::string& member, const wire::AdoptionAnswer& answer) {
  if (!answer.refusal.empty()) return std::string(answer.refusal);
  const auto application = trust::read_application(keys_.crypto, answer.application);
  if (!application || application->name != member) return "another node answers at its address";
  const trust::Records& records = keys_.records;
  const wire::KeyId key = wire::key_id(application->keys.signing);
  if (const wire::Record* held = records.certificate(key); held != nullptr && held->name == member) return {};
  if (records.holders().contains(key))
    return "its keys are old or copied; remove the file \"identity\" from its data directory, and restart it";
  if (round_ != Round::collect) return "it is not adopted yet";
  for (const wire::KeyId old : records.keys_of(member))
    keys_.issue(trust::revocation_for(records, records.certificate(old)->subject.signing));
  return keys_.issue({.subject = application->keys, .name = member}) ? ""
                                                                     : "this member cannot sign its certificate";
}

bool Adoption::on_answer(Context& context, StreamId stream, const wire::AdoptionAnswer& answer) {
  const auto visit = visits_.extract(stream);
  if (visit.empty()) return false;
  if (std::string error = adopt(visit.mapped(), answer); !error.empty()) errors_[visit.mapped()] = std::move(error);
  visit_next(context);
  return true;
}

void Adoption::on_stream_end(Context& context, StreamId stream, const std::string& why) {
  const auto visit = visits_.extract(stream);
  if (visit.empty()) return;
  errors_[visit.mapped()] = why;
  visit_next(context);
}

void Adoption::on_declined(Context& context, StreamId stream) {
  on_stream_end(context, stream, "it has no data directory, or is an older version or Serf");
}

void Adoption::finish(Context& context) {
  const CommandId id = *std::exchange(command_, std::nullopt);
  for (const MemberId member : context.members.order()) {
    const std::string name(context.members.name(member));
    const Status status = table::status_of(context.members.row(member));
    if (status != Status::left && keys_.records.keys_of(name).empty())
      errors_.emplace(name, status == Status::failed ? "it has failed" : "it is not adopted yet");
  }
  std::vector<std::string> missing;
  for (const auto& [name, error] : errors_) missing.push_back(name + " (" + error + ")");
  if (round_ == Round::deliver) return saving_.save_and_end<AdoptMembers>(context, id, {missing});
  if (!missing.empty())
    return refuse(
        context, id,
        {Errc::wrong_state, "this would shut out " + base::listed(missing),
         "fix that and run `hearsay identity adopt`; `hearsay force-leave` removes a member that is gone"});
  const auto entry = issue(keys_, {.kind = wire::Record::Kind::requirement});
  if (!entry) return refuse(context, id, entry.error());
  spreading_.tell(context, **entry);
  saving_.save_and_end<RequireIdentities>(context, id, {.id = wire::id_text(wire::key_id((*entry)->hash))});
}

}  // namespace hearsay::services::identity
