// Domain names in the form that messages have (RFC 1035, 3.1): each label after its length, and a zero at the end.
// "web.consul" is "\3web\6consul\0".
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hearsay::dns {

inline constexpr std::size_t kLabelBytesMax = 63;
inline constexpr std::size_t kNameBytesMax = 255;  // with all lengths

using Labels = std::vector<std::string_view>;

// From "web.consul", with or without a dot at the end. Empty if this is no name: it has no label, an empty one, one
// that is too long, or too many.
std::string make_name(std::string_view text);
// The labels of a name, or of its beginning. They point into it. REQUIRES: `name` is well-formed.
Labels labels_of(std::string_view name);
// As people write it, with a dot at the end; unusual bytes as "\032".
std::string describe_name(std::string_view name);

// Whether resolvers accept it as the name of a machine: letters, digits, '-' and '_' between dots. It also has to
// be short enough for make_name.
bool is_host_name(std::string_view text);

}  // namespace hearsay::dns
