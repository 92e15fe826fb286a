// Kinds of settings: how to parse a value from a file or a flag, and how to print it. `get` returns the field of a
// configuration.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "agent/settings.h"
#include "agent/text.h"
#include "agent/words.h"
#include "base/size_text.h"

namespace hearsay::agent {

using Read = std::optional<Complaint>;

Read to_complaint(const std::optional<Error>& error);
// The given value, for messages.
std::string given_text(const Given& given);
// `kind`: "a duration, such as \"500ms\"". The part before the comma names the kind, the rest shows how to write
// it.
Read not_a(const Given& given, std::string_view kind);

// Marks a setting of one text as a secret. `value` returns that text.
Setting as_secret(Setting setting, std::function<std::string(const AgentConfig&)> value);

template <class Get>
auto copies(Get get) {
  return [=](AgentConfig& to, const AgentConfig& from) { get(to) = get(from); };
}

template <class Get>
Setting text(std::string_view key, std::string_view kind, Get get) {
  return {key, kind,
          [=](AgentConfig& config, const Given& given) -> Read {
            const auto* value = std::get_if<std::string>(&given.value);
            if (value == nullptr) return not_a(given, kind);
            get(config) = *value;
            return std::nullopt;
          },
          [=](const AgentConfig& config) { return toml_text(get(config)); }, copies(get)};
}

template <class Get>
Setting flag(std::string_view key, Get get) {
  constexpr std::string_view kKind = "true or false";
  return {key, kKind,
          [=](AgentConfig& config, const Given& given) -> Read {
            if (const auto* value = std::get_if<bool>(&given.value)) {
              get(config) = *value;
              return std::nullopt;
            }
            const auto* word = std::get_if<std::string>(&given.value);
            const auto value = word == nullptr ? std::nullopt : to_flag(*word);
            if (!value) return not_a(given, kKind);
            get(config) = *value;
            return std::nullopt;
          },
          [=](const AgentConfig& config) { return get(config) ? "true" : "false"; }, copies(get)};
}

template <class Get>
Setting number(std::string_view key, Get get) {
  constexpr std::string_view kKind = "a whole number";
  return {key, kKind,
          [=](AgentConfig& config, const Given& given) -> Read {
            auto& field = get(config);
            using T = std::remove_reference_t<decltype(field)>;
            std::optional<std::int64_t> value;
            if (const auto* direct = std::get_if<std::int64_t>(&given.value)) value = *direct;
            if (const auto* word = std::get_if<std::string>(&given.value)) value = to_number<std::int64_t>(*word);
            if (!value) return not_a(given, kKind);
            if (*value < 0 || *value > std::int64_t{std::numeric_limits<T>::max()}) {
              return Complaint{std::to_string(*value) + " is out of range",
                               "choose 0 to " + std::to_string(std::numeric_limits<T>::max())};
            }
            field = static_cast<T>(*value);
            return std::nullopt;
          },
          [=](const AgentConfig& config) { return std::to_string(get(config)); }, copies(get)};
}

template <class Get>
Setting duration(std::string_view key, Get get) {
  constexpr std::string_view kKind = "a duration, such as \"500ms\", \"30s\" or \"24h\"";
  return {key, kKind,
          [=](AgentConfig& config, const Given& given) -> Read {
            const auto* word = std::get_if<std::string>(&given.value);
            const auto value = word == nullptr ? std::nullopt : parse_duration(*word);
            if (!value) {
              auto complaint = not_a(given, kKind);
              if (const auto* bare = std::get_if<std::int64_t>(&given.value)) {
                complaint->cure =
                    "say the unit: \"" + std::to_string(*bare) + "s\" or \"" + std::to_string(*bare) + "ms\"";
              }
              return complaint;
            }
            get(config) = *value;
            return std::nullopt;
          },
          [=](const AgentConfig& config) { return toml_text(duration_text(get(config))); }, copies(get)};
}

// 0, or at least `least`. `ending` may follow the unit: "/s".
template <class Get>
Setting size(std::string_view key, std::string_view ending, std::uint64_t least, Get get) {
  constexpr std::string_view kKind = "a number of bytes, such as 1000000, \"50MB\" or \"2GiB\"";
  return {key, kKind,
          [=](AgentConfig& config, const Given& given) -> Read {
            std::string word;
            if (const auto* direct = std::get_if<std::int64_t>(&given.value)) word = std::to_string(*direct);
            if (const auto* written = std::get_if<std::string>(&given.value)) word = *written;
            if (word.ends_with(ending)) word.resize(word.size() - ending.size());
            if (word.ends_with("Mb") || word.ends_with("Gb") || word.ends_with("Kb"))
              return Complaint{given_text(given) + " may mean bits",
                               "say it in bytes, with a capital B: 100 Mbit are \"12.5MB\""};
            const auto value = base::parse_size(word);
            // Without a unit, "1.000" may mean a thousand.
            if (!value || (*value < 1000 && word.find('.') != std::string::npos && to_number<double>(word)))
              return not_a(given, kKind);
            using T = std::remove_reference_t<decltype(get(config))>;
            if (static_cast<T>(*value) != *value) {
              return Complaint{given_text(given) + " is out of range",
                               "choose 0 to " + std::to_string(std::numeric_limits<T>::max())};
            }
            if (*value != 0 && *value < least)
              return Complaint{given_text(given) + " is too little",
                               "choose at least " + base::size_text(least) + ", or 0"};
            get(config) = static_cast<T>(*value);
            return std::nullopt;
          },
          [=](const AgentConfig& config) { return std::to_string(get(config)); }, copies(get)};
}

template <class Get>
Setting fraction(std::string_view key, Get get) {
  constexpr std::string_view kKind = "a number";
  return {key, kKind,
          [=](AgentConfig& config, const Given& given) -> Read {
            std::optional<double> value;
            if (const auto* direct = std::get_if<double>(&given.value)) value = *direct;
            if (const auto* whole = std::get_if<std::int64_t>(&given.value)) value = static_cast<double>(*whole);
            if (const auto* word = std::get_if<std::string>(&given.value)) value = to_number<double>(*word);
            if (!value) return not_a(given, kKind);
            get(config) = *value;
            return std::nullopt;
          },
          [=](const AgentConfig& config) {
            std::string out = std::to_string(get(config));
            while (out.back() == '0') out.pop_back();
            return out.back() == '.' ? out + '0' : out;
          },
          copies(get)};
}

template <class Enum, std::size_t N, class Get>
Setting choice(std::string_view key, std::string_view kind, std::array<Enum, N> values, Get get) {
  return {key, kind,
          [=](AgentConfig& config, const Given& given) -> Read {
            const auto* word = std::get_if<std::string>(&given.value);
            std::array<std::string_view, N> names;
            std::ranges::transform(values, names.begin(), [](Enum value) { return name_of(value); });
            const std::string_view meant = word == nullptr ? std::string_view() : find_word(*word, names);
            if (!meant.empty()) {
              get(config) = values[static_cast<std::size_t>(std::ranges::find(names, meant) - names.begin())];
              return std::nullopt;
            }
            const std::string_view near = word == nullptr ? std::string_view() : closest(*word, names);
            return Complaint{given_text(given) + " is not one of " + std::string(kind),
                             near.empty() ? "choose one of them" : "did you mean \"" + std::string(near) + "\"?"};
          },
          [=](const AgentConfig& config) { return toml_text(name_of(get(config))); }, copies(get)};
}

template <class Get>
Setting list(std::string_view key, std::string_view kind, Get get) {
  return {key, kind,
          [=](AgentConfig& config, const Given& given) -> Read {
            const auto* values = std::get_if<std::vector<std::string>>(&given.value);
            if (values == nullptr) return not_a(given, kind);
            auto& field = get(config);
            for (const auto& value : *values) {
              if (value.empty()) return Complaint{"an entry is empty", "remove it"};
            }
            field.insert(field.end(), values->begin(), values->end());
            return std::nullopt;
          },
          [=](const AgentConfig& config) {
            std::string out = "[";
            for (const auto& value : get(config)) out += (out.size() > 1 ? ", " : "") + toml_text(value);
            return out + "]";
          },
          copies(get)};
}

}  // namespace hearsay::agent
