#include "agent/access/token.h"

#include <sys/random.h>
#include <algorithm>

#include "runtime/disk/file.h"
#include "runtime/transfer/hashing.h"
#include "services/files/record.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kTokenBytesMin = 16;
constexpr std::size_t kTokenBytesMax = 512;

}  // namespace

Result<std::string> make_token() {
  std::array<wire::FileHash, 2> random{};
  if (::getrandom(random.data(), sizeof random, 0) != sizeof random)
    return fail(Errc::io, "the system has no random numbers", "try again");
  return "hst1-" + services::files::to_hex(random[0]).substr(0, 8) + "-" + services::files::to_hex(random[1]);
}

std::string hash_of_token(std::string_view token) {
  return services::files::to_hex(transfer::hash_of(as_bytes(token)));
}

Result<std::string> read_token(const std::string& path) {
  if (path.empty()) return std::string();
  auto text = disk::read_text_file(path);
  if (!text) return text;
  while (!text->empty() && (text->back() == '\n' || text->back() == '\r')) text->pop_back();
  const bool plain = std::ranges::all_of(*text, [](char c) { return c > ' ' && c <= '~'; });
  if (!plain || text->size() < kTokenBytesMin || text->size() > kTokenBytesMax) {
    return fail(Errc::invalid_argument, "what " + path + " holds is not a token",
                "a token is one word of 16 to 512 letters and digits: `hearsay keygen > " + path + "` makes one");
  }
  return text;
}

}  // namespace hearsay::agent
