// /v1/keys lists and changes the keys of the whole cluster (ManageKeys, RotateKeys).
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <map>

#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "base/base64.h"
#include "hearsay/keys.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kExample =
    R"({"rotate":"KEY"}, {"install":"KEY"}, {"use":"KEY"} or {"remove":"KEY"}, with "force":true if need be)";

struct KeyChange {
  KeyAction action = KeyAction::list;
  Bytes key;
  std::string fingerprint;  // given instead of the key, if some member has it
  bool force = false;
  bool rotates = false;  // then the action is install
};

Result<KeyChange> read_change(const std::string& body) {
  const auto wrong = [](const std::string& cause) {
    return fail(Errc::invalid_argument, cause, std::string("send ") + kExample);
  };
  const auto parsed = http::parse_body(body);
  if (!parsed) return wrong(parsed.error().cause);
  KeyChange change;
  for (const auto& entry : parsed->get_object()) {
    const std::string_view name(entry.key().data(), entry.key().size());
    if (name == "force" && entry.value().is_bool()) {
      change.force = entry.value().get_bool();
      continue;
    }
    KeyAction action = KeyAction::list;
    for (const KeyAction known : {KeyAction::install, KeyAction::use, KeyAction::remove}) {
      if (name == name_of(known)) action = known;
    }
    change.rotates = name == "rotate";
    if (change.rotates) action = KeyAction::install;
    if (action == KeyAction::list || change.action != KeyAction::list || !entry.value().is_string()) {
      return wrong("the body is not one change of a key");
    }
    const std::string text(entry.value().get_string());
    change.action = action;
    if (is_key_fingerprint(text)) {
      change.fingerprint = text;
      continue;
    }
    auto key = base::from_base64(text);
    // The text may be a secret, so the error does not repeat it.
    if (!key)
      return fail(Errc::invalid_argument, "the key is not base64", "use the output of `hearsay keygen` as it is");
    change.key = std::move(*key);
  }
  if (change.action == KeyAction::list) return wrong("the body names no change");
  return change;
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
json::array keys_view(const std::vector<KeyAnswer>& answers) {
  struct Held {
    std::vector<std::string> by;
    std::uint64_t encrypts_for = 0;
  };
  std::map<std::string, Held> held;
  for (const KeyAnswer& answer : answers) {
    for (std::size_t i = 0; i < answer.keys.size(); ++i) {
      Held& one = held[http::clean_text(answer.keys[i])];
      one.by.push_back(answer.member);
      if (i == 0) ++one.encrypts_for;
    }
  }
  json::array out;
  for (const auto& [key, one] : held) {
    std::vector<std::string> lacking;
    for (const KeyAnswer& answer : answers) {
      if (answer.result == KeyAnswer::Result::done && std::ranges::find(one.by, answer.member) == one.by.end())
        lacking.push_back(answer.member);
    }
    out.push_back(json::object{{"key", key},
                               {"fingerprint", fingerprint_of(key)},
                               {"held_by", one.by.size()},
                               {"encrypts_for", one.encrypts_for},
                               {"holders", list_view(one.by)},
                               {"lacking", list_view(lacking)}});
  }
  return out;
}

// The members that are known to be down, and are not among the answers.
json::array absent_view(const std::vector<KeyAnswer>& answers, const Known& known) {
  json::array absent;
  const auto add = [&](const std::string& name, const Address& address, const char* status) {
    const auto answer = std::ranges::find(answers, name, &KeyAnswer::member);
    if (answer == answers.end())
      absent.push_back(
          json::object{{"name", http::clean_text(name)}, {"addr", to_string(address)}, {"status", status}});
  };
  for (const Member& member : *known.members) {
    if (member.status == Status::failed || member.status == Status::left)
      add(member.name, member.address, name_of(member.status));
  }
  for (const FormerMember& member : known.missed) add(member.name, member.address, "missed");
  return absent;
}

json::object report_view(KeyAction action, const Result<std::uint32_t>& done, const std::vector<KeyAnswer>& answers,
                         const Known& known) {
  std::map<KeyAnswer::Result, std::uint64_t> counts;
  json::array members;
  for (const KeyAnswer& answer : answers) {
    ++counts[answer.result];
    json::object row{{"name", http::clean_text(answer.member)},
                     {"result", name_of(answer.result)},
                     {"message", http::clean_text(answer.message)}};
    if (action == KeyAction::list) row["keys"] = list_view(answer.keys);
    const auto member = std::ranges::find(*known.members, answer.member, &Member::name);
    if (answer.result == KeyAnswer::Result::silent)
      row["restarts"] = member != known.members->end() && member->excuse && member->excuse->restarts;
    members.push_back(std::move(row));
  }
  json::object out{{"action", name_of(action)}, {"asked", answers.size()}};
  for (const auto result : {KeyAnswer::Result::done, KeyAnswer::Result::failed, KeyAnswer::Result::silent}) {
    out[name_of(result)] = counts[result];
  }
  out["members"] = std::move(members);
  if (action == KeyAction::list) {
    json::array keys = keys_view(answers);
    out["rotation_unfinished"] = keys.size() > 1;
    out["keys"] = std::move(keys);
  }
  out["absent"] = absent_view(answers, known);
  out["error"] = nullptr;
  if (!done) out["error"] = error_view(done.error());
  return out;
}

json::object rotation_view(const std::string& fingerprint, const std::vector<RotateKeys::Part>& steps,
                           const Result<RotateKeys::Answer>& done, const Known& known) {
  json::array views;
  std::vector<KeyAnswer> holders;
  for (const RotateKeys::Part& step : steps) {
    json::object view = report_view(step.action, std::uint32_t{0}, step.answers, known);
    view["fingerprint"] = step.fingerprint;
    if (!done && &step == &steps.back() && done.error().code == Errc::refused)
      view["error"] = error_view(done.error());
    views.push_back(std::move(view));
    std::ranges::copy_if(step.answers, std::back_inserter(holders),
                         [](const KeyAnswer& answer) { return answer.result == KeyAnswer::Result::done; });
  }
  json::array left_out;
  if (done) {
    for (const LeftOutMember& member : done->left_out)
      left_out.push_back(
          json::object{{"name", http::clean_text(member.name)}, {"reason", http::clean_text(member.reason)}});
  }
  json::object out{{"action", "rotate"}, {"fingerprint", fingerprint}};
  out["steps"] = std::move(views);
  out["absent"] = absent_view(holders, known);
  out["left_out"] = std::move(left_out);
  out["error"] = nullptr;
  if (!done) out["error"] = error_view(done.error());
  return out;
}

class KeysApi final : public RouteGroup {
 public:
  explicit KeysApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    // With the keys, anybody can become a member and change anything. So reading them needs the right to change.
    const auto as_for_changes = [](const auto&) { return Right::change; };
    return {
        {"GET", "/v1/keys", [this](const auto&, const auto&, Reply reply) { manage({}, reply); }, as_for_changes},
        {"POST", "/v1/keys", [this](const auto& request, const auto&, Reply reply) {
           const auto change = read_change(request.body);
           if (!change) return reply->respond(http::error_response(change.error()));
           if (change->fingerprint.empty()) return manage(*change, reply);
           find(*change, reply);
         }}};
  }

 private:
  // Finds the key with this fingerprint among the members' keys, then makes the change.
  void find(KeyChange change, const Reply& reply) {
    cluster_.manage_keys(
        KeyAction::list, {}, false,
        [this, change = std::move(change), reply](const Result<std::uint32_t>& done,
                                                  const std::vector<KeyAnswer>& answers) mutable {
          for (const KeyAnswer& answer : answers) {
            for (const std::string& key : answer.keys) {
              if (fingerprint_of(key) == change.fingerprint) change.key = *base::from_base64(key);
            }
          }
          if (!change.key.empty()) return manage(change, reply);
          if (answers.empty() && !done) return reply->respond(http::error_response(done.error()));
          reply->respond(http::error_response(Error{Errc::not_found, "no member holds a key " + change.fingerprint,
                                                    "`hearsay keys list` names them"}));
        });
  }

  // If any member was asked, the status is 200, and the answer lists the result of each. "error" says what is still
  // missing.
  void manage(const KeyChange& change, const Reply& reply) {
    if (change.rotates) return rotate(change, reply);
    cluster_.manage_keys(change.action, change.key, change.force,
                         [this, reply, action = change.action](const Result<std::uint32_t>& done,
                                                               const std::vector<KeyAnswer>& answers) {
                           if (answers.empty() && !done) return reply->respond(http::error_response(done.error()));
                           with_known([=](const Known& known) {
                             reply->respond(http::ok_json(report_view(action, done, answers, known)));
                           });
                         });
  }

  // The rotation continues if the client goes away.
  void rotate(const KeyChange& change, const Reply& reply) {
    const auto steps = std::make_shared<std::vector<RotateKeys::Part>>();
    cluster_.ask(
        RotateKeys{change.key, change.force},
        [this, reply, steps, name = key_fingerprint(change.key)](const Result<RotateKeys::Answer>& done) {
          if (steps->empty() && !done) return reply->respond(http::error_response(done.error()));
          with_known(
              [=](const Known& known) { reply->respond(http::ok_json(rotation_view(name, *steps, done, known))); });
        },
        [steps](const RotateKeys::Part& step) { steps->push_back(step); });
  }

  void with_known(std::function<void(const Known&)> use) {
    cluster_.info([this, use = std::move(use)](const NodeInfo& info, const SocketCounters&, Now) {
      cluster_.members([use, missed = info.missed](const Cluster::Members& members, Now) {
        use({members, missed});
      });
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_keys_api(Cluster& cluster) { return std::make_unique<KeysApi>(cluster); }

}  // namespace hearsay::agent
