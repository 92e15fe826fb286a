#include "agent/api/views.h"

#include <algorithm>

#include "agent/api/cause.h"
#include "api/json.h"
#include "api/text.h"
#include "base/base64.h"
#include "base/utf8.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;
using http::clean_text;

// `there`: the address of the member that the evidence is about.
api::Evidence evidence_view(const Evidence& evidence, const Address& there) {
  api::Evidence out{name_of(evidence.source), evidence.accuser, evidence.confirmers};
  if (evidence.heard_from.valid()) out.heard_from = to_string(evidence.heard_from);
  if (evidence.source == Evidence::Source::own_probe || evidence.direct_probes != 0) {
    out.probes = {evidence.direct_probes, evidence.indirect_probes, evidence.helpers, evidence.nacks,
                  evidence.stream_probe_failed};
  }
  out.local_health = evidence.local_health;
  if (evidence.silent_for != Duration::zero()) out.silent_for_ms = whole_ms(evidence.silent_for);
  out.words = explain(evidence, there);
  return out;
}

api::Probe probe_view(const OwnProbe& probe, Now now) {
  return {time_view(probe.began, now),
          name_of(probe.answer),
          whole_us(probe.took),
          probe.through,
          probe.helpers,
          probe.nacks};
}

api::Testimony testimony_view(const Testimony& said, const Address& there) {
  api::Testimony out{said.witness, said.missing.empty(), said.missing};
  if (!out.available) return out;
  out.verdict = {name_of(said.what), said.incarnation.value, whole_ms(said.age), describe(said.evidence),
                 evidence_view(said.evidence, there)};
  return out;
}

// Writes the fields of a service's notice as JSON.
class JsonFields final : public Fields {
 public:
  explicit JsonFields(json::object& out) : out_(out) {}
  void number(std::string_view name, std::uint64_t value, std::string_view /*help*/) override {
    out_[name] = value;
  }
  void flag(std::string_view name, bool value) override { out_[name] = value; }
  void text(std::string_view name, std::string_view value) override {
    const std::string clean = clean_text(value);
    out_[name] = clean;
    if (clean != value) out_[std::string(name) + "_base64"] = base::to_base64(as_bytes(value));
  }
  void list(std::string_view name, const std::vector<std::string>& values) override {
    out_[name] = api::to_json(values);
  }

 private:
  json::object& out_;
};

}  // namespace

std::optional<std::int64_t> age_view(Time time, Now now) {
  if (time == Time{}) return std::nullopt;
  return whole_ms(std::max(Duration::zero(), now.steady - time));
}

std::optional<std::string> time_view(Time time, Now now) {
  if (time == Time{}) return std::nullopt;
  return api::time_text(now.wall - (now.steady - time));
}

api::Claims claims_view(const NameConflict& conflict) {
  return {to_string(conflict.known), to_string(conflict.claimed), conflict.own, conflict.join_refused};
}

api::CatchUp catch_up_view(const CatchUp& catch_up) {
  api::CatchUp out{name_of(catch_up.what), name_of(catch_up.stage), to_string(catch_up.peer), catch_up.members,
                   catch_up.members_total};
  if (catch_up.what == CatchUp::What::states) {
    out.bytes = catch_up.bytes;
    out.bytes_total = catch_up.bytes_total;
  }
  out.took_ms = whole_ms(catch_up.took);
  out.line = describe(catch_up);
  return out;
}

json::object fields_of(const ServiceReport& report) {
  json::object out;
  JsonFields fields(out);
  report.fields(fields);
  return out;
}

api::ErrorDetail error_view(const Error& error) { return {name_of(error.code), error.cause, error.cure}; }

Error unknown_member(std::string_view name) {
  return {Errc::not_found, "no member is called " + base::in_quotes(name),
          "`hearsay members` lists those that this agent knows"};
}

api::Member member_view(const Member& member, Now now) {
  api::Member out{.name = member.name,
                  .addr = to_string(member.address),
                  .status = name_of(member.status),
                  .tags = member.tags,
                  .incarnation = member.incarnation.value,
                  .life = member.life,
                  .status_since = time_view(member.status_since, now),
                  .status_age_ms = age_view(member.status_since, now),
                  .last_contact = time_view(member.last_contact, now),
                  .last_contact_age_ms = age_view(member.last_contact, now),
                  .intent_time = member.intent_time.value,
                  .zone = member.zone,
                  .unreachable_since = time_view(member.unreachable_since.value_or(Time{}), now),
                  .unreachable_age_ms = age_view(member.unreachable_since.value_or(Time{}), now),
                  .self = member.is_self,
                  .protocol = {member.versions[0], member.versions[1], member.versions[2]},
                  .delegate = {member.versions[3], member.versions[4], member.versions[5]}};
  if (member.excuse)
    out.excuse = {member.excuse->restarts ? "restarts" : "stands_still", time_view(member.excuse->until, now)};
  return out;
}

std::string_view kind_of(const Notice& notice) {
  if (const auto* told = std::get_if<ServiceReport>(&notice.body)) return told->kind();
  if (const auto* change = std::get_if<MemberChange>(&notice.body)) return name_of(change->what);
  if (std::holds_alternative<NameConflict>(notice.body)) return "conflict";
  if (std::holds_alternative<CommandDone>(notice.body)) return "command";
  if (std::holds_alternative<Warning>(notice.body)) return "warning";
  if (std::holds_alternative<KeyAnswer>(notice.body) || std::holds_alternative<KeysChanged>(notice.body))
    return "keys";
  if (std::holds_alternative<LinkChange>(notice.body)) return "link";
  if (std::holds_alternative<Explanation>(notice.body)) return "evidence";
  if (std::holds_alternative<PartOfAnswer>(notice.body)) return "command";
  if (std::holds_alternative<CatchUp>(notice.body)) return "catch_up";
  return "defunct";
}

api::Notice notice_view(const Notice& notice) {
  api::Notice out{
      .at = api::time_text(notice.at.wall), .kind = std::string(kind_of(notice)), .line = describe(notice)};
  if (const auto* change = std::get_if<MemberChange>(&notice.body)) {
    out.member = change->member.name;
    out.addr = to_string(change->member.address);
    out.status = name_of(change->member.status);
    out.incarnation = change->member.incarnation.value;
    out.evidence = evidence_view(change->evidence, change->member.address);
  } else if (const auto* conflict = std::get_if<NameConflict>(&notice.body)) {
    out.member = conflict->name;
    out.claims = claims_view(*conflict);
  } else if (const auto* link = std::get_if<LinkChange>(&notice.body)) {
    out.member = link->link.member;
    out.change = name_of(link->what);
    out.link = link_view(link->link, notice.at);
  }
  if (const auto* explanation = std::get_if<Explanation>(&notice.body)) out.member = explanation->member;
  if (const auto* answer = std::get_if<KeyAnswer>(&notice.body)) out.member = answer->member;
  if (const auto* catch_up = std::get_if<CatchUp>(&notice.body)) out.catch_up = catch_up_view(*catch_up);
  if (const auto* report = std::get_if<ServiceReport>(&notice.body)) out.other.fields = fields_of(*report);
  return out;
}

api::Link link_view(const Link& link, Now now) {
  return {link.member,        to_string(link.address), name_of(link.fault), time_view(link.since, now),
          link.failed_probes, describe(link)};
}

api::Heartbeat heartbeat_view(const HeartbeatView& view) {
  return {.heartbeat = view.heartbeat,
          .silent_for_ms = whole_ms(view.silent_for),
          .increases = view.increases,
          .mean_ms = whole_ms(view.mean),
          .deviation_ms = whole_ms(view.deviation),
          .phi = view.phi,
          .suspect_at_ms = whole_ms(view.suspect_at),
          .failed_at_ms = whole_ms(view.failed_at),
          .suspected_by = view.suspected_by,
          .line = describe(view)};
}

api::Why why_view(const std::vector<Member>& members, const std::vector<Notice>& history, const Explanation& told,
                  const std::optional<CutOff>& cut_off, Now now) {
  const auto is_down = [](const Member& member) {
    return member.status == Status::failed || member.status == Status::left;
  };
  const auto member = std::ranges::find(members, told.member, &Member::name);
  // The living member at the address of one that is down.
  const auto successor = std::ranges::find_if(members, [&](const Member& candidate) {
    return member != members.end() && is_down(*member) && !is_down(candidate) &&
           candidate.address == member->address;
  });
  api::Why out{cause_of(member == members.end() ? nullptr : &*member, history, told, now)};
  if (cut_off) out.cut_off = cut_off_text(*cut_off, now);
  if (member != members.end()) out.member = member_view(*member, now);
  if (successor != members.end()) out.address_taken_by = successor->name;
  if (!told.links.empty()) out.link = link_view(told.links.front(), now);
  for (const Notice& notice : history) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change != nullptr && change->member.name == told.member) out.changes.push_back(notice_view(notice));
  }
  if (told.testimony) out.testimony = testimony_view(*told.testimony, out.member ? member->address : Address{});
  if (told.heartbeat) out.heartbeat = heartbeat_view(*told.heartbeat);
  out.probes = list_view(told.probes, &probe_view, now);
  return out;
}

}  // namespace hearsay::agent
