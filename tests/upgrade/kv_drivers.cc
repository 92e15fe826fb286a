// Drivers that keep the key-value store, in the ways that releases allowed. Each prints the keys that it was asked
// to save, and how many of its two writes have ended.
#include <hearsay/kv.h>
#include <hearsay/node.h>

#include <cstdio>
#include <utility>

namespace {

using namespace hearsay;

struct Driver {
  void save(const KvToKeep& what) {
    for (const KeptKv& entry : what.entries) saved += entry.key;
    next.emplace_back(Ask(CommandId{}, KvKept{what.number}));
  }
  void count_end(const Notice& notice) {
    const auto* end = std::get_if<CommandDone>(&notice.body);
    if (end != nullptr && end->id != CommandId{} && !end->error) ++ended;
  }
  void hear(const Notice& notice) {
    if (const auto* keep = notice.as<KeepKv>()) save(*keep->what);
    count_end(notice);
  }

  std::vector<Command> next{Ask(CommandId{1}, WriteKv{{{"a", "1"}}}), Ask(CommandId{2}, WriteKv{{{"b", "2"}}})};
  std::string saved;
  int ended = 0;
};

struct CatchAllOf02 : Driver {
  void operator()(const Notify& notify) { hear(notify.notice); }
  void operator()(const auto&) {}
};

struct EveryCaseOf02 : Driver {
  void operator()(const Notify& notify) { hear(notify.notice); }
  void operator()(const SendDatagram&) {}
  void operator()(const OpenStream&) {}
  void operator()(const WriteStream&) {}
  void operator()(const CloseStream&) {}
  void operator()(const ResolveName&) {}
  void operator()(const SaveKeys&) {}
};

struct DriverOf03 : Driver {
  void operator()(const SaveKv& action) { save(*action.what); }
  void operator()(const Notify& notify) { count_end(notify.notice); }
  void operator()(const auto&) {}
};

void drive(auto driver) {
  Config config = Config::of(Profile::local);
  config.name = "n1";
  config.advertise = parse_address("10.0.0.1").value();
  config.kv.keep = true;
  Now now{Time(std::chrono::seconds(1)), WallTime(std::chrono::seconds(1'798'000'000))};
  const auto node = Node::create(config, {.seed = 1}, now).value();
  const auto perform = [&] {
    for (const Action& action : node->actions()) std::visit(driver, action);
  };
  for (int step = 0; step < 100; ++step) {
    for (const Command& command : std::exchange(driver.next, {})) {
      node->on_command(now, command);
      perform();
    }
    now.steady += std::chrono::milliseconds(100);
    node->on_time(now);
    perform();
  }
  std::printf("saved %s, ended %d\n", driver.saved.c_str(), driver.ended);
}

}  // namespace

int main() {
  drive(CatchAllOf02());
  drive(EveryCaseOf02());
  drive(DriverOf03());
}
