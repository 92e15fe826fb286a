// Accepts the ways in which people write values: LAN for lan, push_pull for push-pull, and lists with commas or
// spaces.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/member.h"

namespace hearsay::agent {

// The word that the text stands for; empty: none. Ignores case, and the difference between '-' and '_'.
std::string_view find_word(std::string_view text, std::span<const std::string_view> words);

// Accepts "true", "yes", "on" and "1", and their opposites; none: it is no such word.
std::optional<bool> to_flag(std::string_view text);

// Makes a list of two from "a, b", "a;b", "a b" and ["a", "b"]. Only in the last form may entries contain
// separators.
std::vector<std::string> split_list(std::string_view text);
// Whether a text looks like ["a", "b"].
bool is_written_list(std::string_view text);
// Reads { role = "web" }, as --print-config writes it. None: the text is anything else.
std::optional<Tags> read_written_table(std::string_view text);
// Splits a list of peers. Loki and Mimir write "dns+NAME" for all addresses of a name, which NAME means here.
std::vector<std::string> split_peers(std::string_view text);

}  // namespace hearsay::agent
