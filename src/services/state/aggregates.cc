#include "hearsay/aggregates.h"

#include <algorithm>
#include <charconv>

#include "base/math.h"
#include "services/state/published_values.h"

namespace hearsay {

namespace {

// Prints at most this many decimals, without zeros at the end.
std::string decimal_text(double value, int decimals) {
  char text[400];
  const auto end = std::to_chars(std::begin(text), std::end(text), value, std::chars_format::fixed, decimals).ptr;
  std::string_view shown(text, static_cast<std::size_t>(end - text));
  if (decimals > 0) {
    while (shown.ends_with('0')) shown.remove_suffix(1);
    if (shown.ends_with('.')) shown.remove_suffix(1);
  }
  return std::string(shown);
}

}  // namespace

std::string describe(const Selection& selection) {
  std::string text = selection.key;
  for (const auto& [key, pattern] : selection.where)
    text += (&key == &selection.where[0].first ? " where " : ", ") + key + "=" + pattern;
  return text;
}

std::optional<Error> fault_of(const Selection& selection) {
  for (const std::string& key : keys_of(selection)) {
    if (auto error = fault_of(StateWrite{key, std::nullopt, {}, {}})) return error;
  }
  return std::nullopt;
}

std::vector<std::string> keys_of(const Selection& selection) {
  std::vector<std::string> keys{selection.key};
  for (const auto& condition : selection.where) keys.push_back(condition.first);
  return keys;
}

std::string describe(const Figure& figure) {
  constexpr int kShownDecimals = 6;
  if (figure.error <= 0) return decimal_text(figure.value, kShownDecimals);
  int decimals = 0;  // as many as give the error two digits
  for (double error = figure.error; error < 10 && decimals < kShownDecimals; error *= 10) ++decimals;
  return decimal_text(figure.value, decimals) + " ± " + decimal_text(figure.error, decimals);
}

const char* name_of(LeftOut::Why why) {
  switch (why) {
    case LeftOut::Why::nothing:
      return "nothing";
    case LeftOut::Why::text:
      return "text";
    case LeftOut::Why::silent:
      return "silent";
  }
  return "?";
}

void Aggregate::fields(Fields& to) const {
  to.text("of", describe(of));
  to.text("count", describe(count));
  to.text("sum", describe(sum));
  to.text("avg", describe(avg));
  to.text("min", describe(Figure{min.value}));
  to.text("min_at", min.member);
  to.text("max", describe(Figure{max.value}));
  to.text("max_at", max.member);
}

std::string Aggregate::line() const {
  return "aggregate of " + describe(of) + ": count=" + describe(count) + " sum=" + describe(sum) +
         " avg=" + describe(avg) + " min=" + describe(Figure{min.value}) + " at " + min.member +
         " max=" + describe(Figure{max.value}) + " at " + max.member;
}

Result<Figure> Aggregate::quantile(double share) const {
  if (!(share >= 0 && share <= 1))
    return fail(Errc::invalid_argument, "a quantile is a share of the members",
                "use 0 to 1, as 0.95; 0.5 is the median");
  if (share == 0) return Figure{min.value};
  if (share == 1) return Figure{max.value};
  const auto number = static_cast<double>(values.size());
  const auto value_at = [&](double rank) {  // `rank` counts from 1, and is rounded up
    const double within = std::clamp(rank, 1.0, number);
    const auto whole = static_cast<std::size_t>(within);
    return values[static_cast<double>(whole) < within ? whole : whole - 1];
  };
  const double value = value_at(share * number);
  if (!sampled) return Figure{value};
  // This many of the sampled values are below the true one, within two standard deviations.
  const double ranks = 2 * base::square_root(share * (1 - share) * number) + 1;
  return Figure{value,
                std::max(value_at(share * number + ranks) - value, value - value_at(share * number - ranks))};
}

Result<Aggregate> aggregate(std::span<const Member> members, const std::vector<NodeState>& states,
                            const Selection& of) {
  if (auto error = fault_of(of)) return Failure(*std::move(error));
  std::vector<state::PublishedValue> published;
  for (const Member& member : members) {
    if (member.status == Status::failed || member.status == Status::left) continue;
    const auto state = std::ranges::lower_bound(states, member.name, {}, &NodeState::member);
    const bool known = state != states.end() && state->member == member.name;
    published.push_back(state::published_value(member.name, known ? &*state : nullptr, of));
  }
  return state::sum_up(of, std::move(published));
}

Result<Aggregate> aggregate(const Membership& here, const Selection& of) {
  const MemberList members = here.members();
  return aggregate({members.begin(), members.end()}, here.read(ReadStates{keys_of(of)}), of);
}

}  // namespace hearsay
