#include "agent/serf/rpc/filters.h"

#include <algorithm>

#include "hearsay/queries.h"
#include "rpc/response.h"

namespace hearsay::agent::serf_rpc {
namespace {

constexpr std::size_t kTagFiltersMax = 32;
constexpr std::size_t kStreamFiltersMax = 256;
constexpr std::string_view kStreamEvents[] = {"member-join", "member-leave", "member-failed", "member-update",
                                              "member-reap", "user",         "query",         "*"};

Result<base::Pattern> anchored(const std::string& expression) {
  if (auto pattern = base::Pattern::compile("^" + expression + "$")) return *std::move(pattern);
  return fail(Errc::invalid_argument, "\"" + expression.substr(0, 100) + "\" is not a supported regular expression",
              "use . [a-z] \\d ( | ) * + ? {2}, at most 510 bytes");
}

}  // namespace

Result<MemberFilter> MemberFilter::read(const rpc::Members& request) {
  if (request.tags.size() > kTagFiltersMax) {
    return fail(Errc::invalid_argument, "it filters by " + std::to_string(request.tags.size()) + " tags",
                "use at most " + std::to_string(kTagFiltersMax));
  }
  MemberFilter filter;
  for (const auto& [expression, target] :
       {std::pair(&request.name, &filter.name_), {&request.status, &filter.status_}}) {
    if (expression->empty()) continue;
    auto pattern = anchored(*expression);
    if (!pattern) return Failure(pattern.error());
    *target = *std::move(pattern);
  }
  for (const auto& [tag, expression] : request.tags) {
    auto pattern = anchored(expression);
    if (!pattern) return Failure(pattern.error());
    filter.tags_.emplace_back(tag, *std::move(pattern));
  }
  return filter;
}

bool MemberFilter::takes(const Member& member) const {
  if (name_ && !name_->found_in(member.name)) return false;
  if (status_ && !status_->found_in(rpc::status_word(member.status))) return false;
  return std::ranges::all_of(tags_, [&](const auto& wanted) {
    const auto tag = member.tags.find(wanted.first);
    return wanted.second.found_in(tag == member.tags.end() ? std::string_view() : std::string_view(tag->second));
  });
}

std::optional<StreamFilter> StreamFilter::read(std::string_view text) {
  if (text.empty()) text = "*";
  StreamFilter filter;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    std::string_view event = text.substr(begin, end - begin);
    std::string_view name;
    if (event.starts_with("user:") || event.starts_with("query:")) {
      name = event.substr(event.find(':') + 1);
      event = event.substr(0, event.find(':'));
    }
    if (std::ranges::count(kStreamEvents, event) == 0 || filter.wanted_.size() == kStreamFiltersMax)
      return std::nullopt;
    filter.wanted_.push_back({std::string(event), std::string(name)});
    begin = end + 1;
  }
  return filter;
}

bool StreamFilter::takes(std::string_view event, std::string_view name) const {
  return std::ranges::any_of(wanted_, [&](const Wanted& filter) {
    return filter.event == "*" || (filter.event == event && (filter.name.empty() || filter.name == name));
  });
}

Needs StreamFilter::needs() const {
  Needs out;
  for (const auto& [event, name] : wanted_) {
    const Scope::Extent extent = name.empty() ? Scope::prefix : Scope::exact;
    if (event == "*" || event == "user") out.push_back({Mode::read, {Resource::event, name, extent}});
    if (event == "*" || event == "query") out.push_back({Mode::read, {Resource::query, name, extent}});
    if (event != "user" && event != "query") out.push_back({Mode::read, {Resource::members}});
  }
  return out;
}

void StreamFilter::add_queries(std::set<std::string>& names) const {
  for (const Wanted& filter : wanted_) {
    if (filter.event != "*" && filter.event != "query") continue;
    // A Serf agent may ask a name that TakeQueries refuses.
    names.insert(fault_of_query_name(filter.name) ? "*" : filter.name);
  }
}

}  // namespace hearsay::agent::serf_rpc
