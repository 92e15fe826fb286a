// Reads single values of a plan. If a value is wrong, each reader leaves the target unchanged and says why;
// otherwise it returns nothing. Texts are always accepted, because a command line has nothing else.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"
#include "agent/config/settings.h"
#include "hearsay/time.h"
#include "settings/types.h"

namespace hearsay::experiments {

using MaybeError = std::optional<agent::ValueError>;

// As in the file: texts in quotes.
std::string value_text(const agent::Given& given);
// As on a command line; lists with commas.
std::string plain_text(const agent::Given& given);
// "12 is not a duration; write a duration, such as ...". A kind is a noun, with an example after a comma.
MaybeError not_a(const agent::Given& given, std::string_view kind);

// "a, b" split by ',' is "a" and "b". An empty text gives one empty text.
std::vector<std::string> split(std::string_view text, char by);

MaybeError read_duration(const agent::Given& given, Duration& into);
MaybeError read_share(const agent::Given& given, double& into);
MaybeError read_flag(const agent::Given& given, bool& into);
MaybeError read_number(const agent::Given& given, double& into);

template <class T>
MaybeError read_count(const agent::Given& given, T& into) {
  settings::Texts unused;
  return settings::read_unsigned({given, settings::number(into).type, unused}, into);
}

}  // namespace hearsay::experiments
