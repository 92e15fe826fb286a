// Members with hostile tags: all copies of a key are still at different members, and the moved ranges lead from an
// empty ring to the complete one.
#include <limits>
#include <set>

#include "fuzz/fuzz.h"
#include "hearsay/ring.h"

using namespace hearsay;

// Lines of "NAME<tab>WEIGHT<tab>TOKENS<tab>ZONE". Missing fields set no tag.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static constexpr std::string_view kTags[] = {"", "ring.weight", "ring.tokens", "zone"};
  std::vector<Member> members(1);
  std::size_t field = 0;
  for (const char letter : as_text({data, size})) {
    if (letter == '\n' && members.size() < 16) {
      members.emplace_back();
      field = 0;
    } else if (letter == '\t' && field < 3) {
      ++field;
    } else if (field == 0) {
      members.back().name += letter;
    } else {
      members.back().tags[std::string(kTags[field])] += letter;
    }
  }
  const RingMap map(members, {.replicas = 3, .tokens = 8, .slots = size % 2 == 0 ? 0u : 64u});
  std::set<const Member*> owners;
  for (const auto& owner : map.owners("key")) REQUIRE(owners.insert(owner.get()).second);
  std::uint64_t next = 0;
  for (const MovedRange& range : moved({}, map)) {
    REQUIRE(range.first == next && range.last >= range.first && !range.to.empty());
    next = std::uint64_t{range.last} + 1;
  }
  REQUIRE(next == (owners.empty() ? 0 : std::uint64_t{1} << 32));
  return 0;
}
