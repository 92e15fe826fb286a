#include "services/state/published_values.h"

#include <algorithm>

#include "base/glob.h"
#include "hearsay/state_values.h"

namespace hearsay::state {

namespace {

constexpr std::uint64_t kMillion = 1'000'000;

LeftOut::Why why_of(std::uint64_t said) {
  return said == wire::kSaysText ? LeftOut::Why::text
         : said == kIsSilent     ? LeftOut::Why::silent
                                 : LeftOut::Why::nothing;
}

// The error if no member counts.
Error nobody(const Selection& of, const Aggregate& found) {
  if (found.left_out_count == 0 && !of.where.empty()) {
    return {Errc::not_found, "no member that is up is selected" + describe(of).substr(of.key.size()),
            "`hearsay members --state " + of.where[0].first + "` shows what they say; tags are not looked at"};
  }
  const auto text = std::ranges::find(found.left_out, LeftOut::Why::text, &LeftOut::why);
  if (text != found.left_out.end()) {
    return {Errc::invalid_argument,
            "\"" + of.key + "\" is no number: " + text->member + ", for one, publishes a text",
            "numbers are 0 to 1000000000 with at most six decimals, as 0.7; `hearsay members --state " + of.key +
                "` shows texts"};
  }
  return {Errc::not_found, "nobody publishes \"" + of.key + "\"" + describe(of).substr(of.key.size()),
          "`hearsay state get NODE` lists the keys of a member; `hearsay state publish " + of.key +
              "=0.7` publishes one"};
}

}  // namespace

double value_of(std::uint64_t millionths) {
  return static_cast<double>(millionths) / static_cast<double>(kMillion);
}

PublishedValue published_value(const std::string& member, const NodeState* state, const Selection& of) {
  const auto item_of = [&](const std::string& key) -> const StateItem* {
    if (state == nullptr) return nullptr;
    const auto found = std::ranges::find(state->items, key, &StateItem::key);
    return found == state->items.end() ? nullptr : &*found;
  };
  for (const auto& [key, pattern] : of.where) {
    const StateItem* item = item_of(key);
    if (item == nullptr || item->value.size() > kConditionBytesMax || !base::matches(pattern, item->value))
      return {member, wire::kIsElsewhere};
  }
  const StateItem* item = item_of(of.key);
  if (item == nullptr) return {member, wire::kSaysNothing};
  const auto number = read_number(item->value);
  if (!number) return {member, wire::kSaysText};
  return {member, static_cast<std::uint64_t>(*number * static_cast<double>(kMillion) + 0.5), item->age};
}

Result<Aggregate> sum_up(const Selection& of, std::vector<PublishedValue> published) {
  std::ranges::sort(published, {}, &PublishedValue::member);
  Aggregate out;
  out.of = of;
  std::vector<std::uint64_t> numbers;
  std::uint64_t whole = 0;  // in millionths, the sum of all could exceed 64 bits
  std::uint64_t rest = 0;
  for (const PublishedValue& entry : published) {
    if (entry.said == wire::kIsElsewhere) continue;
    if (!wire::is_number(entry.said)) {
      ++out.left_out_count;
      if (out.left_out.size() < kLeftOutToldMax) out.left_out.push_back({entry.member, why_of(entry.said)});
      continue;
    }
    const double value = value_of(entry.said);
    if (numbers.empty() || value < out.min.value) out.min = {value, entry.member};
    if (numbers.empty() || value > out.max.value) out.max = {value, entry.member};
    out.oldest = std::max(out.oldest, entry.age);
    whole += entry.said / kMillion;
    rest += entry.said % kMillion;
    numbers.push_back(entry.said);
  }
  if (numbers.empty()) return Failure(nobody(of, out));
  std::ranges::sort(numbers);
  for (const std::uint64_t number : numbers) out.values.push_back(value_of(number));
  out.count.value = static_cast<double>(numbers.size());
  whole += rest / kMillion;
  out.sum.value = static_cast<double>(whole) + value_of(rest % kMillion);
  out.avg.value = out.sum.value / out.count.value;
  return out;
}

}  // namespace hearsay::state
