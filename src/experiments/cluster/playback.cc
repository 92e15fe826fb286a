#include "experiments/cluster/playback.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <string_view>
#include <utility>

#include "agent/api/page_files.h"
#include "agent/api/views.h"
#include "hearsay/zones.h"
#include "http/json.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::experiments {
namespace {

bool is_named_by(const sim::Fault& fault, sim::Place place) {
  const auto subject = sim::kind_of(fault.what).subject;
  if (subject == sim::FaultKind::Subject::group) return place >= fault.other && place <= fault.place;
  if (subject == sim::FaultKind::Subject::link) return place == fault.other || place == fault.place;
  return subject == sim::FaultKind::Subject::node && place == fault.place;
}

sim::Place pick_observer(const sim::ClusterPlan& plan) {
  for (sim::Place place = 0; place < plan.nodes; ++place) {
    if (std::ranges::none_of(plan.faults, [place](const sim::Fault& fault) { return is_named_by(fault, place); }))
      return place;
  }
  return 0;
}

boost::json::value status_in(const std::map<std::string, Status>& statuses, const std::string& name) {
  const auto found = statuses.find(name);
  if (found == statuses.end()) return nullptr;
  return boost::json::string(hearsay::name_of(found->second));
}

// Without a "<", no text can end the element.
std::string data_element(const boost::json::object& data) {
  std::string element = R"(<script type="application/json" id="run">)";
  for (const char c : boost::json::serialize(data)) element += c == '<' ? "\\u003c" : std::string(1, c);
  return element + "</script>\n";
}

}  // namespace

Result<void> Playback::check_page() {
  const std::string_view missing = agent::page_files().missing;
  if (missing.empty()) return {};
  return fail(Errc::wrong_state, "hearsay was built without its page: " + std::string(missing),
              "install nodejs and npm and build it again, or use --report");
}

Playback::Playback(const sim::ClusterPlan& plan) : observer_(pick_observer(plan)) {
  for (sim::Place place = 0; place < plan.nodes; ++place) {
    if (plan.joined || place == observer_) first_[sim::name_of(place)] = Status::alive;
  }
  latest_ = first_;
}

sim::Watch Playback::watch() {
  sim::Watch watch;
  watch.notice = [this](Duration at, bool joining, sim::Place place, const Notice& notice) {
    if (place != observer_) return;
    if (const auto* change = notice.as<MemberChange>()) return on_change(at, joining, *change);
    const std::string_view kind = agent::kind_of(notice);
    if (joining || (kind != "link" && kind != "zone")) return;
    boost::json::object out{{"kind", kind}, {"line", http::clean_text(describe(notice))}};
    if (const auto* zone = notice.as<ZoneChanged>()) {
      out["name"] = http::clean_text(zone->zone);
      out["cut_off"] = zone->cut_off;
      if (zone->members > 0) out["since_ms"] = agent::whole_ms(at - (notice.at.wall - zone->since));
    }
    add(at, std::move(out));
  };
  watch.fault = [this](Duration at, const std::string& what) {
    add(at, {{"kind", "fault"}, {"line", http::clean_text(what)}});
  };
  watch.datagram = [this](Duration at, bool joining, sim::Place from, sim::Place to, ByteView bytes, bool lost) {
    if (joining || (from != observer_ && (to != observer_ || lost))) return;
    const auto second = static_cast<std::size_t>(at / std::chrono::seconds(1));
    traffic_.resize(std::max(traffic_.size(), second + 1));
    (from == observer_ ? traffic_[second].bytes_out : traffic_[second].bytes_in) += bytes.size();
  };
  return watch;
}

void Playback::on_change(Duration at, bool joining, const MemberChange& change) {
  const Member& member = change.member;
  const auto apply = [&](std::map<std::string, Status>& statuses) {
    statuses[member.name] = member.status;
    if (change.what == MemberChange::What::forgotten) statuses.erase(member.name);
  };
  if (joining) {
    apply(first_);
  } else {
    add(at, {{"kind", hearsay::name_of(change.what)},
             {"line", ""},
             {"member", member.name},
             {"status", hearsay::name_of(member.status)},
             {"before", status_in(latest_, member.name)},
             {"words", explain(change.evidence, member.address)}});
  }
  apply(latest_);
}

void Playback::add(Duration at, boost::json::object notice) {
  if (notices_.size() == kNoticesMax) {
    full_at_ = std::min(full_at_, at);
    return;
  }
  notice["ms"] = at / std::chrono::milliseconds(1);
  notices_.push_back(std::move(notice));
}

std::string Playback::html(const ClusterRun& run) const {
  boost::json::array members;
  for (sim::Place place = 0; place < sim::nodes_in_all(run.plan); ++place) {
    const auto zone = std::ranges::find_if(run.plan.zones, [place](const sim::Zone& candidate) {
      return place >= candidate.first && place <= candidate.last;
    });
    members.push_back(
        boost::json::object{{"name", sim::name_of(place)},
                            {"addr", to_string(sim::address_of(place))},
                            {"zone", zone == run.plan.zones.end() ? "" : http::clean_text(zone->name)},
                            {"status", status_in(first_, sim::name_of(place))}});
  }
  boost::json::array traffic;
  for (const Traffic& second : traffic_)
    traffic.push_back(boost::json::object{{"bytes_in", second.bytes_in}, {"bytes_out", second.bytes_out}});
  const boost::json::object data{
      {"seen_by", sim::name_of(observer_)},
      {"command", http::clean_text(run.command)},
      {"duration_ms", std::min(run.report.measured, full_at_) / std::chrono::milliseconds(1)},
      {"is_cut", full_at_ < run.report.measured},
      {"members", std::move(members)},
      {"notices", notices_},
      {"traffic", std::move(traffic)}};
  std::string page(agent::page_files().html);
  return page.insert(page.find("<script>"), data_element(data));
}

}  // namespace hearsay::experiments
