#include "agent/api/views.h"

#include <algorithm>

#include "agent/api/cause.h"
#include "agent/text.h"
#include "base/base64.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;
using http::clean_text;

std::int64_t whole_ms(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

json::array names_view(const std::vector<std::string>& names) {
  json::array out;
  for (const auto& name : names) out.emplace_back(clean_text(name));
  return out;
}

// `there`: the address of the member that the evidence is about.
json::object evidence_view(const Evidence& evidence, const Address& there) {
  json::object out;
  out["source"] = name_of(evidence.source);
  if (!evidence.accuser.empty()) out["accuser"] = clean_text(evidence.accuser);
  if (!evidence.confirmers.empty()) out["confirmers"] = names_view(evidence.confirmers);
  if (evidence.heard_from.valid()) out["heard_from"] = to_string(evidence.heard_from);
  if (evidence.source == Evidence::Source::own_probe || evidence.direct_probes != 0) {
    out["direct_probes"] = evidence.direct_probes;
    out["indirect_probes"] = evidence.indirect_probes;
    out["helpers"] = names_view(evidence.helpers);
    out["nacks"] = evidence.nacks;
    out["stream_probe_failed"] = evidence.stream_probe_failed;
  }
  out["local_health"] = evidence.local_health;
  if (evidence.silent_for != Duration::zero()) out["silent_for_ms"] = whole_ms(evidence.silent_for);
  if (const auto words = explain(evidence, there); !words.empty()) out["words"] = clean_text(words);
  return out;
}

json::object probe_view(const OwnProbe& probe, Now now) {
  json::object out;
  out["at"] = time_view(probe.began, now);
  out["answer"] = name_of(probe.answer);
  out["took_us"] = std::chrono::duration_cast<std::chrono::microseconds>(probe.took).count();
  if (!probe.through.empty()) out["through"] = clean_text(probe.through);
  out["helpers"] = probe.helpers;
  out["nacks"] = probe.nacks;
  return out;
}

json::object testimony_view(const Testimony& said, const Address& there) {
  json::object out;
  out["witness"] = clean_text(said.witness);
  out["available"] = said.missing.empty();
  if (!said.missing.empty()) {
    out["missing"] = clean_text(said.missing);
    return out;
  }
  out["what"] = name_of(said.what);
  out["incarnation"] = said.incarnation.value;
  out["age_ms"] = whole_ms(said.age);
  out["line"] = clean_text(describe(said.evidence));
  out["evidence"] = evidence_view(said.evidence, there);
  return out;
}

// Writes the fields of a service's notice as JSON.
class JsonFields final : public Fields {
 public:
  explicit JsonFields(json::object& out) : out_(out) {}
  void number(std::string_view name, std::uint64_t value, std::string_view /*help*/) override {
    out_[text_view(name)] = value;
  }
  void flag(std::string_view name, bool value) override { out_[text_view(name)] = value; }
  void text(std::string_view name, std::string_view value) override {
    const std::string clean = clean_text(value);
    out_[text_view(name)] = clean;
    if (clean != value) out_[std::string(name) + "_base64"] = base::to_base64(as_bytes(value));
  }
  void list(std::string_view name, const std::vector<std::string>& values) override {
    out_[text_view(name)] = list_view(values);
  }

 private:
  json::object& out_;
};

}  // namespace

json::value age_view(Time time, Now now) {
  if (time == Time{}) return nullptr;
  return whole_ms(std::max(Duration::zero(), now.steady - time));
}

// A steady time as a readable wall time; null for "never".
json::value time_view(Time time, Now now) {
  if (time == Time{}) return nullptr;
  return json::value(time_text(now.wall - (now.steady - time)).c_str());
}

json::object conflict_view(const NameConflict& conflict) {
  json::object out;
  out["member"] = clean_text(conflict.name);
  out["known"] = to_string(conflict.known);
  out["claimed"] = to_string(conflict.claimed);
  out["own"] = conflict.own;
  out["join_refused"] = conflict.join_refused;
  return out;
}

json::object catch_up_view(const CatchUp& catch_up) {
  json::object out;
  out["what"] = name_of(catch_up.what);
  out["stage"] = name_of(catch_up.stage);
  out["peer"] = to_string(catch_up.peer);
  out["members"] = catch_up.members;
  out["members_total"] = catch_up.members_total;
  if (catch_up.what == CatchUp::What::states) {
    out["bytes"] = catch_up.bytes;
    out["bytes_total"] = catch_up.bytes_total;
  }
  out["took_ms"] = whole_ms(catch_up.took);
  out["line"] = describe(catch_up);
  return out;
}

void add_fields(const ServiceReport& told, json::object& out) {
  JsonFields fields(out);
  told.fields(fields);
}

json::object error_view(const Error& error) {
  return {{"code", name_of(error.code)},
          {"cause", http::clean_text(error.cause)},
          {"cure", http::clean_text(error.cure)}};
}

json::object tags_view(const Tags& tags) {
  json::object out;
  for (const auto& [key, value] : tags) out[clean_text(key)] = clean_text(value);
  return out;
}

json::object setting_view(const SettingInForce& setting) {
  json::object out;
  out["key"] = setting.key;
  out["value"] = clean_text(setting.value);
  out["source"] = setting.source;
  out["where"] = clean_text(setting.where);
  out["reload"] = setting.reload;
  return out;
}

json::array list_view(const std::vector<std::string>& texts) {
  json::array out;
  for (const auto& text : texts) out.emplace_back(clean_text(text));
  return out;
}

json::object member_view(const Member& member, Now now) {
  json::object out;
  out["name"] = clean_text(member.name);
  out["addr"] = to_string(member.address);
  out["status"] = name_of(member.status);
  out["tags"] = tags_view(member.tags);
  out["incarnation"] = member.incarnation.value;
  out["life"] = member.life ? json::value(*member.life) : json::value();
  out["status_since"] = time_view(member.status_since, now);
  out["status_age_ms"] = age_view(member.status_since, now);
  out["last_contact"] = time_view(member.last_contact, now);
  out["last_contact_age_ms"] = age_view(member.last_contact, now);
  out["intent_time"] = member.intent_time.value;
  if (member.excuse) {
    out["excuse"] = json::object{{"reason", member.excuse->restarts ? "restarts" : "stands_still"},
                                 {"until", time_view(member.excuse->until, now)}};
  }
  out["zone"] = member.zone;
  out["unreachable_since"] = time_view(member.unreachable_since.value_or(Time{}), now);
  out["unreachable_age_ms"] = age_view(member.unreachable_since.value_or(Time{}), now);
  out["self"] = member.is_self;
  const auto& v = member.versions;
  out["protocol"] = json::object{{"min", v[0]}, {"max", v[1]}, {"version", v[2]}};
  out["delegate"] = json::object{{"min", v[3]}, {"max", v[4]}, {"version", v[5]}};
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

json::object notice_view(const Notice& notice) {
  json::object out;
  out["at"] = time_text(notice.at.wall);
  out["kind"] = text_view(kind_of(notice));
  if (const auto* change = std::get_if<MemberChange>(&notice.body)) {
    out["member"] = clean_text(change->member.name);
    out["line"] = clean_text(describe(notice));
    out["addr"] = to_string(change->member.address);
    out["status"] = name_of(change->member.status);
    out["incarnation"] = change->member.incarnation.value;
    out["evidence"] = evidence_view(change->evidence, change->member.address);
    return out;
  }
  if (const auto* conflict = std::get_if<NameConflict>(&notice.body)) {
    for (auto& field : conflict_view(*conflict)) out.insert(std::move(field));
  } else if (const auto* link = std::get_if<LinkChange>(&notice.body)) {
    out["member"] = clean_text(link->link.member);
    out["change"] = name_of(link->what);
    out["link"] = link_view(link->link, notice.at);
  } else if (const auto* told = std::get_if<Explanation>(&notice.body)) {
    out["member"] = clean_text(told->member);
  } else if (const auto* told_by_service = std::get_if<ServiceReport>(&notice.body)) {
    add_fields(*told_by_service, out);
  } else if (const auto* catch_up = std::get_if<CatchUp>(&notice.body)) {
    out["catch_up"] = catch_up_view(*catch_up);
  }
  if (const auto* answer = std::get_if<KeyAnswer>(&notice.body)) out["member"] = clean_text(answer->member);
  out["line"] = clean_text(describe(notice));
  return out;
}

json::object link_view(const Link& link, Now now) {
  json::object out;
  out["member"] = clean_text(link.member);
  out["addr"] = to_string(link.address);
  out["fault"] = name_of(link.fault);
  out["since"] = time_view(link.since, now);
  out["failed_probes"] = link.failed_probes;
  out["line"] = clean_text(describe(link));
  return out;
}

json::object heartbeat_view(const HeartbeatView& view) {
  const auto ms = [](Duration duration) { return duration / std::chrono::milliseconds(1); };
  json::object out;
  out["heartbeat"] = view.heartbeat;
  out["silent_for_ms"] = ms(view.silent_for);
  out["increases"] = view.increases;
  out["mean_ms"] = ms(view.mean);
  out["deviation_ms"] = ms(view.deviation);
  out["phi"] = view.phi;
  out["suspect_at_ms"] = ms(view.suspect_at);
  out["failed_at_ms"] = ms(view.failed_at);
  json::array suspected_by;
  for (const auto& name : view.suspected_by) suspected_by.push_back(json::string(clean_text(name)));
  out["suspected_by"] = std::move(suspected_by);
  out["line"] = clean_text(describe(view));
  return out;
}

json::object why_view(const std::vector<Member>& members, const std::vector<Notice>& history,
                      const Explanation& told, const std::optional<CutOff>& cut_off, Now now) {
  const auto is_down = [](const Member& one) { return one.status == Status::failed || one.status == Status::left; };
  const auto member = std::ranges::find(members, told.member, &Member::name);
  // The living member at the address of one that is down.
  const auto successor = std::ranges::find_if(members, [&](const Member& one) {
    return member != members.end() && is_down(*member) && !is_down(one) && one.address == member->address;
  });
  json::object out;
  out["cause"] = clean_text(cause_of(member == members.end() ? nullptr : &*member, history, told, now));
  out["cut_off"] = cut_off ? json::value(json::string(cut_off_text(*cut_off, now))) : json::value();
  out["member"] = member == members.end() ? json::value() : member_view(*member, now);
  out["address_taken_by"] = successor == members.end() ? json::value() : json::string(clean_text(successor->name));
  out["link"] = told.links.empty() ? json::value() : link_view(told.links.front(), now);
  json::array changes;
  for (const Notice& notice : history) {
    const auto* change = std::get_if<MemberChange>(&notice.body);
    if (change != nullptr && change->member.name == told.member) changes.push_back(notice_view(notice));
  }
  out["changes"] = std::move(changes);
  const Address there = member == members.end() ? Address{} : member->address;
  out["testimony"] = told.testimony ? testimony_view(*told.testimony, there) : json::value();
  if (told.heartbeat) out["heartbeat"] = heartbeat_view(*told.heartbeat);
  json::array probes;
  for (const OwnProbe& probe : told.probes) probes.push_back(probe_view(probe, now));
  out["probes"] = std::move(probes);
  return out;
}

}  // namespace hearsay::agent
