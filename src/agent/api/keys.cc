// /v1/keys lists and changes the keys of the whole cluster (ManageKeys, RotateKeys).
#include <algorithm>
#include <map>

#include "agent/api/all.h"
#include "agent/api/views.h"
#include "base/base64.h"
#include "hearsay/keys.h"

namespace hearsay::agent {
namespace {

struct KeyChange {
  KeyAction action = KeyAction::list;
  Bytes key;
  std::string fingerprint;  // given instead of the key, if some member has it
  bool force = false;
  bool rotates = false;  // then the action is install
};

Result<KeyChange> read_change(const api::KeyChange& request) {
  const std::array given{request.rotate, request.install, request.use, request.remove};
  if (std::count(given.begin(), given.end(), std::nullopt) != 3) {
    return fail(Errc::invalid_argument, "the body is not one change of a key",
                R"(send {"rotate":"KEY"}, {"install":"KEY"}, {"use":"KEY"} or {"remove":"KEY"})");
  }
  const std::string& text =
      **std::ranges::find_if(given, [](const auto& argument) { return argument.has_value(); });
  const KeyAction action = request.use ? KeyAction::use : request.remove ? KeyAction::remove : KeyAction::install;
  if (is_key_fingerprint(text)) return KeyChange{action, {}, text, request.force, request.rotate.has_value()};
  const auto key = base::from_base64(text);
  // The text may be a secret, so the error does not repeat it.
  if (!key)
    return fail(Errc::invalid_argument, "the key is not base64", "use the output of `hearsay keygen` as it is");
  return KeyChange{action, *key, "", request.force, request.rotate.has_value()};
}

struct Known {
  Cluster::Members members;
  std::vector<FormerMember> missed;
};

std::string fingerprint_of(const std::string& text) {
  const auto key = base::from_base64(text);
  return key ? key_fingerprint(*key) : std::string();
}

// All keys, with the members that have and that lack each of them.
std::vector<api::ClusterKey> keys_view(const std::vector<KeyAnswer>& answers) {
  std::map<std::string, api::ClusterKey> keys;
  for (const KeyAnswer& answer : answers) {
    for (const std::string& key : answer.keys) keys[key].holders.push_back(answer.member);
    if (!answer.keys.empty()) ++keys[answer.keys.front()].encrypts_for;
  }
  std::vector<api::ClusterKey> out;
  for (const auto& [key, usage] : keys) {
    out.push_back({key, fingerprint_of(key), usage.holders.size(), usage.encrypts_for, usage.holders});
    for (const KeyAnswer& answer : answers) {
      if (answer.result == KeyAnswer::Result::done && !std::ranges::contains(answer.keys, key))
        out.back().lacking.push_back(answer.member);
    }
  }
  return out;
}

// The members that are known to be down, and are not among the answers.
std::vector<api::AbsentMember> absent_view(const std::vector<KeyAnswer>& answers, const Known& known) {
  std::vector<api::AbsentMember> absent;
  const auto add = [&](const std::string& name, const Address& address, const char* status) {
    if (!std::ranges::contains(answers, name, &KeyAnswer::member))
      absent.push_back({name, to_string(address), status});
  };
  for (const Member& member : *known.members) {
    if (member.status == Status::failed || member.status == Status::left)
      add(member.name, member.address, name_of(member.status));
  }
  for (const FormerMember& member : known.missed) add(member.name, member.address, "missed");
  return absent;
}

api::KeyRound round_view(KeyAction action, const std::vector<KeyAnswer>& answers, const Known& known) {
  api::KeyRound out{.asked = answers.size()};
  for (const KeyAnswer& answer : answers) {
    const bool is_silent = answer.result == KeyAnswer::Result::silent;
    ++(is_silent ? out.silent : answer.result == KeyAnswer::Result::done ? out.done : out.failed);
    api::KeyAnswer row{answer.member, name_of(answer.result), answer.message};
    if (action == KeyAction::list) row.keys = answer.keys;
    const auto member = std::ranges::find(*known.members, answer.member, &Member::name);
    if (is_silent) row.restarts = member != known.members->end() && member->excuse && member->excuse->restarts;
    out.members.push_back(std::move(row));
  }
  return out;
}

api::KeysChanged rotation_view(const std::string& fingerprint, const std::vector<RotateKeys::Part>& steps,
                               const Result<RotateKeys::Answer>& done, const Known& known) {
  api::Rotation rotation{fingerprint};
  std::vector<KeyAnswer> holders;
  for (const RotateKeys::Part& step : steps) {
    rotation.steps.push_back({name_of(step.action), round_view(step.action, step.answers, known),
                              absent_view(step.answers, known), std::nullopt, step.fingerprint});
    std::ranges::copy_if(step.answers, std::back_inserter(holders),
                         [](const KeyAnswer& answer) { return answer.result == KeyAnswer::Result::done; });
  }
  api::KeysChanged out{.action = "rotate", .rotation = std::move(rotation), .absent = absent_view(holders, known)};
  if (done) {
    for (const LeftOutMember& member : done->left_out)
      out.rotation->left_out.push_back({member.name, member.reason});
  } else {
    out.error = error_view(done.error());
    if (done.error().code == Errc::refused) out.rotation->steps.back().error = out.error;
  }
  return out;
}

void with_known(Cluster& cluster, std::function<void(const Known&)> use) {
  cluster.info([&cluster, use = std::move(use)](const NodeInfo& info, const SocketCounters&, Now) {
    cluster.members([use, missed = info.missed](const Cluster::Members& members, Now) { use({members, missed}); });
  });
}

// If any member was asked, the status is 200, and "error" says what is still missing.
template <class Answer>
void run_key_round(Cluster& cluster, const KeyChange& change, const ReplyWith<Answer>& reply) {
  const auto on_end = [&cluster, reply, action = change.action](const auto& done, const auto& answers) {
    if (answers.empty() && !done) return reply.fail(done.error());
    with_known(cluster, [=](const Known& known) {
      Answer out{name_of(action), round_view(action, answers, known)};
      out.absent = absent_view(answers, known);
      if (!done) out.error = error_view(done.error());
      if constexpr (std::is_same_v<Answer, api::KeyList>) {
        out.keys = keys_view(answers);
        out.rotation_unfinished = out.keys.size() > 1;
      }
      reply.send(out);
    });
  };
  cluster.manage_keys(change.action, change.key, change.force, on_end);
}

void list_keys(Cluster& cluster, api::Nothing, const ReplyWith<api::KeyList>& reply) {
  run_key_round(cluster, {}, reply);
}

// A rotation continues if the client goes away.
void apply_key_change(Cluster& cluster, const KeyChange& change, const ReplyWith<api::KeysChanged>& reply) {
  if (!change.rotates) return run_key_round(cluster, change, reply);
  const auto steps = std::make_shared<std::vector<RotateKeys::Part>>();
  cluster.ask(
      RotateKeys{change.key, change.force},
      [&cluster, reply, steps, name = key_fingerprint(change.key)](const Result<RotateKeys::Answer>& done) {
        if (steps->empty() && !done) return reply.fail(done.error());
        with_known(cluster, [=](const Known& known) { reply.send(rotation_view(name, *steps, done, known)); });
      },
      [steps](const RotateKeys::Part& step) { steps->push_back(step); });
}

void change_keys(Cluster& cluster, const api::KeyChange& request, const ReplyWith<api::KeysChanged>& reply) {
  const auto read = read_change(request);
  if (!read) return reply.fail(read.error());
  if (read->fingerprint.empty()) return apply_key_change(cluster, *read, reply);
  const auto find_key = [&cluster, change = *read, reply](const auto& done, const auto& answers) mutable {
    for (const KeyAnswer& answer : answers) {
      for (const std::string& key : answer.keys) {
        if (fingerprint_of(key) == change.fingerprint) change.key = *base::from_base64(key);
      }
    }
    if (!change.key.empty()) return apply_key_change(cluster, change, reply);
    if (answers.empty() && !done) return reply.fail(done.error());
    reply.fail({Errc::not_found, "no member holds a key " + change.fingerprint, "`hearsay keys list` names them"});
  };
  cluster.manage_keys(KeyAction::list, {}, false, find_key);
}

}  // namespace

void add_key_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListKeys, &list_keys, cluster);
  router.serve(api::kChangeKeys, &change_keys, cluster);
}

}  // namespace hearsay::agent
