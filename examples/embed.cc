// A member of a cluster in a few lines. Start two, in two terminals:
//
//   build/release/examples/embed a 127.0.0.1:7001
//   build/release/examples/embed b 127.0.0.1:7002 127.0.0.1:7001
//
// It prints what happens. Press Enter to show the members and leave.
#include <hearsay/host.h>

#include <cstdio>
#include <iostream>
#include <string>

int main(int argc, char** argv) {
  if (argc < 3) {
    std::puts("usage: embed NAME IP:PORT [PEER...]");
    return 2;
  }
  hearsay::HostOptions options;
  options.config = hearsay::Config::of(hearsay::Profile::local);
  options.config.name = argv[1];
  const auto bind = hearsay::parse_address(argv[2]);
  if (!bind) {
    std::cerr << describe(bind.error()) << "\n";
    return 2;
  }
  options.bind = *bind;
  options.seeds = {argv + 3, argv + argc};  // tried until one answers
  options.notices = [](const hearsay::Notice& notice) { std::puts(describe(notice).c_str()); };

  auto started = hearsay::Host::start(std::move(options));
  if (!started) {
    std::cerr << describe(started.error()) << "\n";
    return 1;
  }
  hearsay::Host& host = **started;

  std::string line;
  std::getline(std::cin, line);
  for (const auto& member : host.members()) {
    // Prints a whole line at once, because another thread prints notices.
    std::puts((member.name + " " + to_string(member.address) + " " + name_of(member.status)).c_str());
  }

  host.leave();  // waits until the others know; without it, they report a failure
}
