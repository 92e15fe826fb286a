// Members without sockets, threads or waiting. Three nodes meet in one thread under virtual time, one dies, and the
// others notice. The nodes are real; only the network is replaced, by the class below. Use it as a model for your
// own transport. Tests of cluster logic are shorter with hearsay/testing.h (virtual_time.cc).
#include <hearsay/node.h>

#include <cstdio>
#include <functional>
#include <map>
#include <vector>

using namespace hearsay;
using namespace std::chrono_literals;

class Network {
 public:
  void add(const std::string& name, const std::string& address) {
    Config config = Config::of(Profile::local);
    config.name = name;
    config.advertise = parse_address(address).value();
    auto node = Node::create(config, {.seed = nodes_.size() + 1}, now()).value();
    Node& added = *nodes_.emplace(config.advertise, std::move(node)).first->second;
    perform(config.advertise, added);
  }
  void command(const std::string& address, const Command& command) {
    const Address at = parse_address(address).value();
    input(at, [&](Node& node) { node.on_command(now(), command); });
  }
  void kill(const std::string& address) { nodes_.erase(parse_address(address).value()); }
  const Node& at(const std::string& address) const { return *nodes_.at(parse_address(address).value()); }

  // Runs for `span`: delivers messages in order of arrival, and calls each node at its deadline.
  void run(Duration span) {
    const Time end = time_ + span;
    for (;;) {
      Time next = arrivals_.empty() ? kNever : arrivals_.begin()->first;
      for (const auto& [address, node] : nodes_) next = std::min(next, node->next_deadline());
      if (next > end) break;
      time_ = std::max(time_, next);
      if (!arrivals_.empty() && arrivals_.begin()->first <= time_) {
        const auto arrive = std::move(arrivals_.extract(arrivals_.begin()).mapped());
        arrive();
        continue;
      }
      for (auto& [address, node] : nodes_) {
        if (node->next_deadline() > time_) continue;
        input(address, [&](Node& due) { due.on_time(now()); });
        break;
      }
    }
    time_ = end;
  }

 private:
  static constexpr Duration kLatency = 1ms;
  using End = std::pair<Address, StreamId>;  // a stream as one of its sides knows it

  Now now() const { return {time_, {}}; }

  void input(const Address& at, const std::function<void(Node&)>& give) {
    const auto node = nodes_.find(at);
    if (node == nodes_.end()) return;  // it died in the meantime
    give(*node->second);
    perform(at, *node->second);
  }
  void later(const Address& to, std::function<void(Node&)> give) {
    arrivals_.emplace(time_ + kLatency, [this, to, give = std::move(give)] { input(to, give); });
  }

  void perform(const Address& own, Node& node) {
    // Actions are valid until the node's next input, so the bytes are copied for their delivery.
    for (const Action& action : node.actions()) {
      if (const auto* send = std::get_if<SendDatagram>(&action)) {
        later(send->to,
              [this, own, bytes = to_bytes(send->bytes)](Node& peer) { peer.on_datagram(now(), own, bytes); });
      } else if (const auto* open = std::get_if<OpenStream>(&action)) {
        connect({own, open->stream}, open->to);
      } else if (const auto* write = std::get_if<WriteStream>(&action)) {
        const auto other = other_end_.find({own, write->stream});
        if (other == other_end_.end()) continue;
        const StreamId stream = other->second.second;
        later(other->second.first, [this, stream, bytes = to_bytes(write->bytes)](Node& peer) {
          peer.on_stream(now(), StreamData{stream, bytes});
        });
        arrivals_.emplace(time_ + kLatency, [this, near = End{own, write->stream}] {
          if (!other_end_.contains(near)) return;  // closed in the meantime
          input(near.first, [&](Node& self) { self.on_stream(now(), StreamWritable{near.second}); });
        });
      } else if (const auto* close = std::get_if<CloseStream>(&action)) {
        const auto other = other_end_.extract({own, close->stream});
        if (other.empty()) continue;
        arrivals_.emplace(time_ + kLatency, [this, end = other.mapped()] {
          if (other_end_.erase(end) == 0) return;  // the other side has closed, too
          input(end.first, [&](Node& peer) { peer.on_stream(now(), StreamClosed{end.second, ""}); });
        });
      } else if (const auto* notify = std::get_if<Notify>(&action)) {
        const auto at = std::chrono::duration_cast<std::chrono::milliseconds>(time_.time_since_epoch()).count();
        std::printf("%6lld ms  %s: %s\n", static_cast<long long>(at), to_string(own).c_str(),
                    describe(notify->notice).c_str());
      }
    }
  }

  void connect(const End& near, const Address& to) {
    if (!nodes_.contains(to)) {
      later(near.first, [this, near](Node& self) {
        self.on_stream(now(), StreamFailed{near.second, "refused", NetFault::refused});
      });
      return;
    }
    const End far{to, StreamId{next_accepted_ += 2}};  // accepted streams get odd numbers from the driver
    other_end_[near] = far;
    other_end_[far] = near;
    later(to, [this, near, far](Node& peer) { peer.on_stream(now(), StreamOpened{far.second, near.first, true}); });
    later(near.first,
          [this, near, far](Node& self) { self.on_stream(now(), StreamOpened{near.second, far.first, false}); });
  }

  Time time_{1s};
  std::map<Address, std::unique_ptr<Node>> nodes_;
  std::multimap<Time, std::function<void()>> arrivals_;
  std::map<End, End> other_end_;
  std::uint32_t next_accepted_ = 1;
};

int main() {
  Network network;
  for (const char* name : {"ada", "bob", "cleo"}) {
    network.add(name, std::string("10.0.0.") + (name[0] == 'a' ? "1" : name[0] == 'b' ? "2" : "3"));
  }
  network.command("10.0.0.2", Join{{}, {"10.0.0.1"}});
  network.command("10.0.0.3", Join{{}, {"10.0.0.1"}});
  network.run(5s);
  network.kill("10.0.0.3");
  network.run(30s);

  int failed = 0;
  for (const char* address : {"10.0.0.1", "10.0.0.2"}) {
    for (const Member& member : network.at(address).members()) {
      std::printf("%s sees %s %s\n", address, member.name.c_str(), name_of(member.status));
      failed += member.name == "cleo" && member.status == Status::failed ? 1 : 0;
    }
  }
  return failed == 2 ? 0 : 1;
}
