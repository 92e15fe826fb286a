// Records all inputs of one node with their times, and a hash of what it did after each: enough to repeat its run.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "hearsay/node.h"
#include "sim/driver/toy_seal.h"

namespace hearsay::sim {

class Recorder {
 public:
  static constexpr std::size_t kInputsMax = 2'000'000;  // later ones are not recorded
  static constexpr std::size_t kBytesMax = std::size_t{256} << 20;

  struct Datagram {
    Address from;
    ByteView bytes;
  };
  struct Answer {
    CallId call;
    Reply reply;
  };
  struct Undelivered {
    Address to;
    NetFault error = NetFault::refused;
  };
  struct Tick {};

  // A node is started with these values. Drops the recording of its previous run.
  void start(const Config& config, const Resources& resources, Now now);
  // The recorded node must take its nonces from here, so that the replay encrypts in the same way.
  NonceSource* nonce_source() { return &nonces_; }
  void hear(Now now, const Datagram& input);
  void hear(Now now, const StreamInput& input);
  void hear(Now now, const Command& input) { add(now, input); }
  void hear(Now now, const Answer& input) { add(now, input); }
  void hear(Now now, const Undelivered& input) { add(now, input); }
  void hear(Now now, Tick input) { add(now, input); }
  // The node's actions after the last input, or after its start.
  void did(std::span<const Action> actions);

  std::size_t inputs() const { return entries_.size(); }
  // All inputs of one kind, in order: StreamOpened, Undelivered, ...
  template <class Kind>
  std::vector<Kind> heard() const {
    std::vector<Kind> all;
    for (const Entry& entry : entries_) {
      if constexpr (std::is_same_v<Kind, Undelivered>) {
        if (const auto* input = std::get_if<Kind>(&entry.input)) all.push_back(*input);
      } else {
        const auto* stream = std::get_if<StreamInput>(&entry.input);
        if (stream != nullptr && std::holds_alternative<Kind>(*stream)) all.push_back(std::get<Kind>(*stream));
      }
    }
    return all;
  }

  // Feeds all inputs to a new node. Returns what it did differently from the recorded one; empty if nothing. If
  // `original` is given and everything was recorded, also compares the final states.
  std::string replay(const Node* original) const;

  static void feed(Node& node, Now now, const Datagram& input) { node.on_datagram(now, input.from, input.bytes); }
  static void feed(Node& node, Now now, const StreamInput& input) { node.on_stream(now, input); }
  static void feed(Node& node, Now now, const Command& input) { node.on_command(now, input); }
  static void feed(Node& node, Now now, const Answer& input) { node.on_reply(now, input.call, input.reply); }
  static void feed(Node& node, Now now, const Undelivered& input) {
    node.on_send_failed(now, input.to, input.error);
  }
  static void feed(Node& node, Now now, Tick) { node.on_time(now); }

 private:
  struct OwnedDatagram {
    Address from;
    Bytes bytes;
  };
  struct OwnedData {
    StreamId stream;
    Bytes bytes;
  };
  using Input = std::variant<OwnedDatagram, OwnedData, StreamInput, Command, Answer, Undelivered, Tick>;
  struct Entry {
    Now now;
    Input input;
    std::uint64_t did = 0;
  };
  void add(Now now, Input input, std::size_t bytes = 0);

  std::optional<Config> config_;
  Resources resources_;
  SeededNonces nonces_{base::Rng(0)};
  Now born_{};
  std::uint64_t did_first_ = 0;
  std::vector<Entry> entries_;
  std::size_t bytes_ = 0;
  bool full_ = false;
};

}  // namespace hearsay::sim
