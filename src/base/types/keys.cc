#include "hearsay/keys.h"

#include "base/hex.h"
#include "base/listed.h"
#include "base/sha256.h"

namespace hearsay {

namespace {
constexpr std::size_t kBytes = 4;  // of the hash
}  // namespace

bool is_key_fingerprint(std::string_view text) { return text.size() == 2 * kBytes && base::is_hex(text); }

std::string key_fingerprint(ByteView key) {
  const auto hash = base::sha256(key);
  return base::to_hex(ByteView(hash).first(kBytes));
}

void MembersLeftOut::fields(Fields& to) const {
  std::vector<std::string> names;
  std::vector<std::string> reasons;
  for (const LeftOutMember& member : members) {
    names.push_back(member.name);
    reasons.push_back(member.reason);
  }
  to.list("members", names);
  to.list("reasons", reasons);
}

std::string MembersLeftOut::line() const {
  constexpr std::size_t kShown = 100;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < members.size() && i < kShown; ++i)
    names.push_back(members[i].name + " (" + members[i].reason + ")");
  if (members.size() > kShown) names.push_back(std::to_string(members.size() - kShown) + " more");
  return "this change of the keys may lock out " + base::in_words(names);
}

void KeyFigures::fields(Fields& to) const {
  to.list("held", held);
  to.number("differ", differ, "nodes that were heard lately and have other keys than this one");
  to.text("trouble", trouble);
  to.number("rotation_unfinished", rotation_unfinished ? 1 : 0,
            "1: this node has more than one key, so a rotation is running or was interrupted");
}

std::string KeyFigures::line() const {
  if (held.empty()) return "no keys";
  return "keys " + base::in_words(held) + (trouble.empty() ? "" : "; " + trouble);
}

}  // namespace hearsay
