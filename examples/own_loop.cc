// Two members whose callbacks run on the program's event loop. So it needs no lock, and any release of Boost.Asio
// will do: the library only gets a function that posts work to the loop. docs/embedding.md shows the same with
// other loops.
#include <hearsay/host.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cstdio>
#include <string>

namespace {

std::unique_ptr<hearsay::Host> start(boost::asio::io_context& loop, const std::string& name,
                                     std::vector<std::string> seeds) {
  hearsay::HostOptions options;
  options.config = hearsay::Config::of(hearsay::Profile::local);
  options.config.name = name;
  options.bind = hearsay::parse_address("127.0.0.1:0").value();  // port 0: the system chooses
  options.seeds = std::move(seeds);
  options.deliver = [&loop](auto work) { boost::asio::post(loop, std::move(work)); };
  return hearsay::Host::start(std::move(options)).value();
}

}  // namespace

int main() {
  boost::asio::io_context loop;
  const auto work = boost::asio::make_work_guard(loop);
  auto first = start(loop, "first", {});
  std::unique_ptr<hearsay::Host> second;

  first->on_notice([&](const hearsay::Notice& notice) {
    std::puts(("first: " + describe(notice)).c_str());
    const auto* change = std::get_if<hearsay::MemberChange>(&notice.body);
    if (change == nullptr || change->member.name != "second") return;
    if (change->what == hearsay::MemberChange::What::joined) {
      for (const auto& member : first->members()) {
        std::printf("%s is %s\n", member.name.c_str(), name_of(member.status));
      }
      second->leave([&](const auto&) { second.reset(); });
    }
    if (change->what == hearsay::MemberChange::What::left) loop.stop();
  });
  second = start(loop, "second", {to_string(first->advertised())});
  loop.run();
  first->leave();
}
