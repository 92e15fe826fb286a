#include "rpc/request.h"

#include <algorithm>
#include <string_view>
#include <type_traits>
#include <utility>

namespace hearsay::rpc {
namespace {

using wire::field;
using wire::MsgpackReader;

auto into(std::string& target) {
  return [&target](MsgpackReader& in) {
    std::string_view text;
    in.read(text);
    target = text;
  };
}

auto into(std::vector<std::string>& target) {
  return [&target](MsgpackReader& in) {
    target.clear();
    const std::uint64_t count = in.array();
    if (count > kEntriesMax) return in.fail(wire::DecodeError::malformed);
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) into(target.emplace_back())(in);
  };
}

auto into(Tags& target) {
  return [&target](MsgpackReader& in) {
    target.clear();
    const std::uint64_t count = in.map();
    if (count > kEntriesMax) return in.fail(wire::DecodeError::malformed);
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
      std::string key;
      into(key)(in);
      into(target[key])(in);
    }
  };
}

// JavaScript writes five seconds and more as a real number.
auto into(Duration& target) {
  return [&target](MsgpackReader& in) {
    std::int64_t nanoseconds = 0;
    if (const auto head = wire::read_head(in.rest()); head && head->kind == wire::MsgpackHead::Kind::real) {
      double real = 0;
      in.read(real);
      nanoseconds = real > 0 ? static_cast<std::int64_t>(std::min(real, 1e18)) : 0;
    } else {
      in.read(nanoseconds);
    }
    target = Duration(nanoseconds);
  };
}

void read_body(MsgpackReader& in, Handshake& to) { in.record(field("Version", to.version)); }
void read_body(MsgpackReader& in, Auth& to) { in.record(field("AuthKey", into(to.key))); }
void read_body(MsgpackReader& in, Event& to) {
  in.record(field("Name", into(to.name)), field("Payload", into(to.payload)), field("Coalesce", to.coalesce));
}
void read_body(MsgpackReader& in, ForceLeave& to) {
  in.record(field("Node", into(to.node)), field("Prune", to.prune));
}
void read_body(MsgpackReader& in, Join& to) {
  in.record(field("Existing", into(to.peers)), field("Replay", to.replay));
}
void read_body(MsgpackReader& in, Members& to) {
  in.record(field("Tags", into(to.tags)), field("Status", into(to.status)), field("Name", into(to.name)));
}
void read_body(MsgpackReader& in, ChangeTags& to) {
  in.record(field("Tags", into(to.set)), field("DeleteTags", into(to.remove)));
}
void read_body(MsgpackReader& in, Stream& to) { in.record(field("Type", into(to.filter))); }
void read_body(MsgpackReader& in, Monitor& to) { in.record(field("LogLevel", into(to.level))); }
void read_body(MsgpackReader& in, Stop& to) { in.record(field("Stop", to.seq)); }
void read_body(MsgpackReader& in, Query& to) {
  in.record(field("FilterNodes", into(to.nodes)), field("FilterTags", into(to.tags)), field("RequestAck", to.acks),
            field("RelayFactor", to.relays), field("Timeout", into(to.timeout)), field("Name", into(to.name)),
            field("Payload", into(to.payload)));
}
void read_body(MsgpackReader& in, Respond& to) {
  in.record(field("ID", to.id), field("Payload", into(to.payload)));
}
void read_body(MsgpackReader& in, Keys& to) { in.record(field("Key", into(to.key))); }
void read_body(MsgpackReader& in, GetCoordinate& to) { in.record(field("Node", into(to.node))); }
template <class Empty>
  requires std::is_empty_v<Empty>
void read_body(MsgpackReader& /*in*/, Empty& /*to*/) {}

struct CommandForm {
  Request::Body body;
  bool has_body = true;
};

CommandForm form_of(std::string_view command) {
  if (command == "handshake") return {Handshake{}};
  if (command == "auth") return {Auth{}};
  if (command == "event") return {Event{}};
  if (command == "force-leave") return {ForceLeave{}};
  if (command == "join") return {Join{}};
  if (command == "members") return {Members{}, false};
  if (command == "members-filtered") return {Members{}};
  if (command == "tags") return {ChangeTags{}};
  if (command == "stream") return {Stream{}};
  if (command == "monitor") return {Monitor{}};
  if (command == "stop") return {Stop{}};
  if (command == "leave") return {Leave{}, false};
  if (command == "query") return {Query{}};
  if (command == "respond") return {Respond{}};
  if (command == "install-key") return {Keys{KeyAction::install, {}}};
  if (command == "use-key") return {Keys{KeyAction::use, {}}};
  if (command == "remove-key") return {Keys{KeyAction::remove, {}}};
  if (command == "list-keys") return {Keys{}, false};
  if (command == "stats") return {Stats{}, false};
  if (command == "get-coordinate") return {GetCoordinate{}};
  return {Unknown{}, false};
}

auto not_rpc() {
  return fail(Errc::invalid_argument, "it does not speak Serf's RPC",
              "hearsay's own commands use the address of `http`, and peers that of `bind`");
}

}  // namespace

void RequestReader::add(ByteView bytes) {
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(std::exchange(used_, 0)));
  input_.insert(input_.end(), bytes.begin(), bytes.end());
}

Result<std::optional<ByteView>> RequestReader::next_value() {
  if (!scan_) scan_.emplace().expect(1);
  const ByteView rest = ByteView(input_).subspan(used_);
  const auto complete = scan_->advance(rest.first(std::min(rest.size(), kRequestBytesMax)));
  if (!complete) return not_rpc();
  if (!*complete) {
    if (rest.size() < kRequestBytesMax) return std::optional<ByteView>();
    return fail(Errc::too_large, "its request has more than " + std::to_string(kRequestBytesMax) + " bytes",
                "send less");
  }
  const std::size_t size = scan_->offset();
  scan_.reset();
  used_ += size;
  return std::optional(rest.first(size));
}

Result<std::optional<Request>> RequestReader::next() {
  while (true) {
    const auto value = next_value();
    if (!value) return Failure(value.error());
    if (!*value) return std::optional<Request>();
    MsgpackReader in(**value);
    if (begun_) {
      std::visit([&](auto& body) { read_body(in, body); }, begun_->body);
      if (in.ok()) return std::exchange(begun_, std::nullopt);
      return fail(Errc::invalid_argument, "the body of its request \"" + begun_->command + "\" is malformed",
                  "give each field the type that Serf's RPC has for it");
    }
    Request request;
    in.record(field("Command", into(request.command)), field("Seq", request.seq));
    if (!in.ok()) return not_rpc();
    if (request.command.empty()) continue;  // some clients send an empty body where none belongs
    CommandForm form = form_of(request.command);
    request.body = std::move(form.body);
    if (!form.has_body) return std::optional(std::move(request));
    begun_ = std::move(request);
  }
}

}  // namespace hearsay::rpc
