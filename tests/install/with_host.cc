// Uses the installed hearsay::host: two hosts on loopback, with ports that the system chose. One joins the other.
#include <hearsay/host.h>

#include <cstdio>
#include <memory>

namespace {

std::unique_ptr<hearsay::Host> start(const char* name) {
  hearsay::Config config = hearsay::Config::of(hearsay::Profile::local);
  config.name = name;
  auto host = hearsay::Host::start({.config = config, .bind = hearsay::parse_address("127.0.0.1:0", 0).value()});
  if (!host) {
    std::fprintf(stderr, "%s: %s\n", name, host.error().cause.c_str());
    return nullptr;
  }
  return std::move(*host);
}

}  // namespace

int main() {
  const auto first = start("first");
  const auto second = start("second");
  if (!first || !second) return 1;

  const auto joined = second->join({hearsay::to_string(first->bound())});
  if (!joined) return std::fprintf(stderr, "join: %s\n", describe(joined.error()).c_str()), 1;
  for (const auto& member : second->members()) {
    std::printf("%s %s %s\n", member.name.c_str(), hearsay::to_string(member.address).c_str(),
                hearsay::name_of(member.status));
  }
  const bool good = second->info().members[static_cast<int>(hearsay::Status::alive)] == 2;
  return second->leave() && good ? 0 : 1;
}
