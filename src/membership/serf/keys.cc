#include "membership/serf/keys.h"

#include <algorithm>

#include "base/base64.h"
#include "membership/serf/key_check.h"
#include "wire/encoded.h"
#include "wire/refusal.h"

namespace hearsay::serf {

using component::Asker;
using component::Context;
using component::Origin;
using wire::KeyResponse;
using wire::Keyring;

namespace {

constexpr std::pair<KeyAction, std::string_view> kQueries[] = {{KeyAction::list, "_serf_list-keys"},
                                                               {KeyAction::install, "_serf_install-key"},
                                                               {KeyAction::use, "_serf_use-key"},
                                                               {KeyAction::remove, "_serf_remove-key"}};

KeyResponse refused(std::string why) { return {false, std::move(why), {}, {}}; }

}  // namespace

std::string_view key_query_name(KeyAction action) {
  for (const auto& [known, name] : kQueries) {
    if (known == action) return name;
  }
  return {};
}

std::optional<KeyAction> key_action_of(std::string_view query) {
  for (const auto& [action, name] : kQueries) {
    if (name == query) return action;
  }
  return std::nullopt;
}

KeyPlan plan_key_change(const Keyring& held, KeyAction action, ByteView key) {
  if (held.empty()) return {held, false, "No keyring to modify (encryption not enabled)"};
  KeyPlan plan{held, false, {}};
  Keyring::Change change = Keyring::Change::no_change;
  if (action == KeyAction::install) change = plan.keyring.add(key);
  if (action == KeyAction::use) change = plan.keyring.use(key);
  if (action == KeyAction::remove) change = plan.keyring.remove(key);
  switch (change) {
    case Keyring::Change::done:
      plan.changed = true;
      break;
    case Keyring::Change::no_change:
      break;
    case Keyring::Change::bad_key:
      plan.refusal = "key size must be 16, 24 or 32 bytes";
      break;
    case Keyring::Change::absent:
      plan.refusal = "Requested key is not in the keyring";
      break;
    case Keyring::Change::is_primary:
      plan.refusal = "Removing the primary key is not allowed";
      break;
    case Keyring::Change::full:
      plan.refusal =
          "the keyring is full: it holds " + std::to_string(Keyring::kKeysMax) + " keys, remove old ones";
      break;
  }
  return plan;
}

const char* Keys::why_not() const {
  if (envelope_->keyring.empty()) return "encryption is not enabled";
  if (!envelope_->verify_outgoing) return "this node sends in plaintext (crypto.verify_outgoing is off)";
  return "";
}

void Keys::on_query(Context& context, const Origin& origin, const Asker& asker, KeyAction action,
                    ByteView payload) {
  const auto request = wire::decode_key_request(payload);
  Change change{action, request ? to_bytes(request->key) : Bytes(), asker};
  if (!request) {
    context.counters.add(wire::counter_of(request.error()));
    return answer(context, change, refused("the key query cannot be read"));
  }
  if (!envelope_->keyring.empty() && !envelope_->verify_outgoing)
    return answer(context, change, refused(why_not()));
  if (!envelope_->keyring.empty() && !origin.sealed) {
    return answer(context, change, refused("the key query came unencrypted"));
  }
  if (action != KeyAction::list) {
    if (asker.time < changes_from_ && asker.id != latest_query_) return refuse_old(context, asker, action);
    changes_from_ = std::max(changes_from_, LamportTime{asker.time.value + 1});
    latest_query_ = asker.id;
  }
  queue(context, std::move(change));
}

void Keys::refuse_old(Context& context, const Asker& asker, KeyAction action) {
  context.counters.add(Count::dropped_replays);
  KeyResponse response = refused(wire::old_query_refusal());
  response.standing = wire::KeyStanding{queries_->reading()};
  answer(context, {action, {}, asker}, std::move(response));
}

void Keys::change_own(Context& context, KeyAction action, ByteView key) {
  own_.reset();
  Change change{action, to_bytes(key), {}, ++tickets_};
  if (action != KeyAction::list) {
    changes_from_ = queries_->reading();
    latest_query_.reset();
  }
  queue(context, std::move(change));
}

void Keys::queue(Context& context, Change change) {
  if (change.action == KeyAction::list && change.key.empty())
    return answer(context, change, listed(context, change));
  if (waiting_.size() == kKeyChangesMax) {
    context.counters.add(Count::dropped_key_changes);
    return answer(context, change, refused("too many key changes wait to be saved: try again later"));
  }
  waiting_.push_back(std::move(change));
  advance(context);
}

void Keys::advance(Context& context) {
  while (!waiting_.empty() && call_ == CallId{}) {
    const Change& change = waiting_.front();
    KeyPlan plan = plan_key_change(envelope_->keyring, change.action, change.key);
    if (plan.changed && context.config.crypto.save_keys) {
      planned_ = std::move(plan.keyring);
      call_ = context.out.save_keys(planned_.keys());
      return;
    }
    const Change done = std::move(waiting_.front());
    waiting_.pop_front();
    if (done.action == KeyAction::list) {
      answer(context, done, listed(context, done));
    } else if (plan.changed) {
      commit(context, done, std::move(plan.keyring));
    } else {
      answer(context, done, {plan.refusal.empty(), plan.refusal, {}, {}});
    }
  }
}

void Keys::on_reply(Context& context, CallId call, const std::string& error) {
  if (call_ == CallId{} || call != call_) return;
  call_ = {};
  const Change change = std::move(waiting_.front());
  waiting_.pop_front();
  if (error.empty()) {
    commit(context, change, std::move(planned_));
  } else {
    answer(context, change, refused("the keyring cannot be saved: " + error));
  }
  advance(context);
}

void Keys::commit(Context& context, const Change& change, Keyring keyring) {
  envelope_->keyring = std::move(keyring);
  context.counters.add(Count::key_changes);
  context.out.notify(
      {context.now, KeysChanged{change.action, change.asker ? change.asker->name : context.config.name,
                                static_cast<std::uint32_t>(envelope_->keyring.keys().size())}});
  answer(context, change, {true, {}, {}, {}});
}

void Keys::answer(Context& context, const Change& change, KeyResponse response) {
  if (!change.asker) {
    if (change.ticket == tickets_) own_ = std::move(response);
    return;
  }
  if (context.now.steady > change.asker->deadline) return;  // the disk was too slow, and the query has ended
  queries_->answer(context, *change.asker, 0, wire::encoded(response));
}

KeyResponse Keys::listed(const Context& context, const Change& change) const {
  const auto& held = envelope_->keyring.keys();
  if (held.empty()) return refused("Keyring is empty (encryption not enabled)");
  KeyResponse response{true, {}, {}, base::to_base64(held.front())};
  for (const Bytes& key : held) response.keys.push_back(base::to_base64(key));
  const auto fits = [&] {
    return !change.asker || queries_->fits(context, *change.asker, wire::encoded(response));
  };
  if (!change.key.empty()) {
    response.standing = wire::KeyStanding{queries_->reading(), turn_, context.config.crypto.save_keys};
    wire::KeyStanding& standing = *response.standing;
    if (change.key != hash_of_known(context.members, missed())) list_known(context.members, missed(), standing);
    while (!standing.up.empty() && !fits()) standing.up.pop_back();
    while (!standing.down.empty() && !fits()) standing.down.pop_back();
  }
  while (!response.keys.empty() && !fits()) {
    response.keys.pop_back();
    response.message = "truncated key list response, showing first " + std::to_string(response.keys.size()) +
                       " of " + std::to_string(held.size()) + " keys";
  }
  return response;
}

}  // namespace hearsay::serf
