// /v1/state: the published values of all nodes, and changes of this node's.
#include <algorithm>

#include "agent/api/all.h"
#include "agent/api/json_list.h"
#include "agent/api/preconditions.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/bytes.h"
#include "hearsay/state.h"

namespace hearsay::agent {
namespace {

Result<std::vector<StateWrite>> read_writes(const api::StateChange& request) {
  constexpr const char* kCure =
      R"(send for example {"set":{"load":"0.7"},"delete":["old"],"if_version":{"load":7}})";
  std::vector<StateWrite> writes;
  for (const auto& [key, value] : request.set)
    writes.push_back({key, value, std::chrono::milliseconds(request.ttl_ms), {}});
  for (const std::string& key : request.delete_) writes.push_back({key, std::nullopt, {}, {}});
  auto versions = request.if_version;
  for (StateWrite& write : writes) {
    if (const auto version = versions.extract(write.key)) write.if_version = version.mapped();
  }
  if (!versions.empty())
    return fail(Errc::invalid_argument, "\"if_version\" names a key that is not written", kCure);
  if (writes.empty()) return fail(Errc::invalid_argument, "the body writes nothing", kCure);
  return writes;
}

api::State state_view(const NodeState& state) {
  api::State out{state.member, state.generation, state.version};
  for (const StateItem& item : state.items) {
    const auto ttl = std::chrono::ceil<std::chrono::milliseconds>(item.ttl);
    out.keys[item.key] = {item.value, api::base64_unless_text(item.value), item.version, ttl.count()};
  }
  return out;
}

// The latest version among these writes. If a write changed nothing, it counts with the version of the earlier
// write.
std::uint64_t version_of(const std::vector<StateWrite>& writes, const NodeState& after) {
  std::uint64_t latest = 0;
  for (const StateWrite& write : writes) {
    if (!write.value) return after.version;  // a deletion always changes the state
    const auto item = std::ranges::find(after.items, write.key, &StateItem::key);
    if (item != after.items.end()) latest = std::max(latest, item->version);
  }
  return latest;
}

void list_states(Cluster& cluster, const api::StateQuery& request, const ReplyWith<api::StateList>& reply) {
  reply.send_slices([&cluster, keys = request.key] {
    if (!keys.empty()) return sliced({}, &api::StateList::states, cluster.read(ReadStates{keys}), &state_view);
    // A copy of everything would take too long. No key is empty, so this reads only who has a state.
    const auto view = [&cluster](const NodeState& owner) {
      const auto state = cluster.read(ReadState{owner.member});
      return state ? std::optional(state_view(*state)) : std::nullopt;
    };
    return sliced({}, &api::StateList::states, cluster.read(ReadStates{{std::string()}}), view);
  });
}

void get_state(Cluster& cluster, const api::MemberName& request, const ReplyWith<api::State>& reply) {
  if (const auto state = cluster.read(ReadState{request.name})) return reply.send(state_view(*state));
  // A member that has published nothing has an empty state.
  cluster.members([reply, request](const Cluster::Members& members, Now) {
    if (std::ranges::find(*members, request.name, &Member::name) != members->end())
      return reply.send({request.name});
    reply.fail(unknown_member(request.name));
  });
}

class StateWriter {
 public:
  explicit StateWriter(Cluster& cluster) : cluster_(cluster) {}

  // Checks everything that could prevent waiting before it writes.
  void change(const api::StateChange& request, const ReplyWith<api::StateWritten>& reply) {
    const auto writes = read_writes(request);
    const auto wait = read_wait(request.waiting);
    if (!writes || !wait) return reply.fail(writes ? wait.error() : writes.error());
    if (!has_any(request.only_if)) return take_turn(*writes, *wait, reply);
    cluster_.info([this, all = *writes, only_if = request.only_if, wait, reply](
                      const NodeInfo& now, const SocketCounters&, Now) mutable {
      for (StateWrite& write : all) {
        const auto own = cluster_.read(ReadState{now.self.name, {write.key}});
        const std::uint64_t version = own && !own->items.empty() ? own->items.front().version : 0;
        const auto tag = version == 0 ? std::nullopt : std::optional(std::to_string(version));
        if (!check_preconditions(only_if, write.key, tag, reply)) return;
        if (!write.if_version) write.if_version = version;  // another write may come first
      }
      take_turn(all, *wait, reply);
    });
  }

 private:
  using Turn = std::shared_ptr<void>;

  void take_turn(const std::vector<StateWrite>& writes, const Wait& wait,
                 const ReplyWith<api::StateWritten>& reply) {
    if (!wait.wanted) return write(writes, wait, reply, nullptr);
    if (std::cmp_greater(turns_.use_count(), kStateWatchesMax)) {
      return reply.fail({Errc::wrong_state,
                         std::to_string(kStateWatchesMax) + " requests wait already; nothing was written",
                         "wait until one of them ends, or write without waiting"});
    }
    const Turn turn = std::make_shared<Turn>(turns_);
    cluster_.info([this, writes, wait, reply, turn](const NodeInfo& now, const SocketCounters&, Now) {
      if (!now.has_left) return write(writes, wait, reply, turn);
      reply.fail({Errc::wrong_state, "this node has left: nobody is told of its state; nothing was written",
                  "join again first"});
    });
  }

  void write(const std::vector<StateWrite>& writes, const Wait& wait, const ReplyWith<api::StateWritten>& reply,
             const Turn& turn) {
    cluster_.ask(WriteState{writes}, [this, writes, wait, reply, turn](const Result<NodeState>& after) {
      if (!after) return reply.fail(after.error());
      const api::StateWritten out{after->member, after->generation, version_of(writes, *after)};
      wait_for_state(cluster_, out.version, wait, reply,
                     [turn, send = then_send(out, reply)](const auto& result) { send(result); });
    });
  }

  Cluster& cluster_;
  const Turn turns_ = std::make_shared<bool>();  // each request that waits, or will wait, has one copy
};

}  // namespace

void add_state_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListStates, &list_states, cluster);
  router.serve(api::kGetState, &get_state, cluster);
  router.serve(api::kChangeState, &StateWriter::change, router.own<StateWriter>(cluster));
}

}  // namespace hearsay::agent
