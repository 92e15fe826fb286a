#include "hearsay/keys.h"

#include "base/listed.h"
#include "base/sha256.h"

namespace hearsay {

namespace {
constexpr std::size_t kBytes = 4;  // of the hash
constexpr std::string_view kDigits = "0123456789abcdef";
}  // namespace

bool is_key_fingerprint(std::string_view text) {
  return text.size() == 2 * kBytes && text.find_first_not_of(kDigits) == std::string_view::npos;
}

std::string key_fingerprint(ByteView key) {
  const auto hash = base::sha256(key);
  std::string text;
  for (std::size_t i = 0; i < kBytes; ++i) {
    text += kDigits[hash[i] >> 4];
    text += kDigits[hash[i] & 15];
  }
  return text;
}

void KeyFigures::fields(Fields& to) const {
  to.list("held", held);
  to.number("differ", differ, "nodes that were heard lately and have other keys than this one");
  to.text("trouble", trouble);
}

std::string KeyFigures::line() const {
  if (held.empty()) return "no keys";
  return "keys " + base::in_words(held) + (trouble.empty() ? "" : "; " + trouble);
}

}  // namespace hearsay
