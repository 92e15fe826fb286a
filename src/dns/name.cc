#include "dns/name.h"

#include <algorithm>

namespace hearsay::dns {
namespace {

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

}  // namespace

std::string make_name(std::string_view text) {
  if (text.ends_with('.')) text.remove_suffix(1);
  std::string name;
  name.reserve(text.size() + 2);
  while (true) {
    const std::string_view label = text.substr(0, text.find('.'));
    if (label.empty() || label.size() > kLabelBytesMax) return {};
    name += static_cast<char>(label.size());
    name += label;
    if (label.size() == text.size()) break;
    text.remove_prefix(label.size() + 1);
  }
  name += '\0';
  return name.size() <= kNameBytesMax ? name : std::string();
}

Labels labels_of(std::string_view name) {
  Labels labels;
  labels.reserve(8);
  while (!name.empty() && name[0] != '\0') {
    const auto bytes = static_cast<unsigned char>(name[0]);
    labels.push_back(name.substr(1, bytes));
    name.remove_prefix(std::min<std::size_t>(1U + bytes, name.size()));
  }
  return labels;
}

std::string describe_name(std::string_view name) {
  std::string out;
  for (const std::string_view label : labels_of(name)) {
    for (const char c : label) {
      if (is_letter_or_digit(c) || c == '-' || c == '_') {
        out += c;
        continue;
      }
      const auto byte = static_cast<unsigned char>(c);
      out += '\\';
      for (const int unit : {100, 10, 1}) out += static_cast<char>('0' + byte / unit % 10);
    }
    out += '.';
  }
  return out.empty() ? "." : out;
}

bool is_host_name(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return is_letter_or_digit(c) || c == '-' || c == '_' || c == '.';
  });
}

}  // namespace hearsay::dns
