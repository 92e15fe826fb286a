#include "agent/checks/service_publisher.h"

#include <algorithm>
#include <utility>

#include "agent/checks/definition.h"
#include "hearsay/state.h"

namespace hearsay::agent {
namespace {

// The notes of the other checks say why the instance is out of service.
bool has_optional_notes(const CheckResult& check) {
  return !check.notes.empty() && check.kind != kMaintenanceCheck && check.kind != kProcessCheck &&
         check.kind != name_of(CheckDefinition::Kind::none);
}

}  // namespace

ServiceInstance ServicePublisher::as_sent(ServiceInstance instance) const {
  if (!leaves_out_notes_ || instance.id.empty()) return instance;
  for (CheckResult& check : instance.checks) {
    if (has_optional_notes(check)) check.notes.clear();
  }
  return instance;
}

// A configured or restored service has no caller who could be refused. That it is found matters more than notes.
bool ServicePublisher::leave_out_notes() {
  // In the order in which they were sent, so that the accepted ones make room for the others.
  std::map<std::uint64_t, ServiceInstance> with_notes;
  for (const auto& [id, told] : told_) {
    const bool is_ours = !id.empty() && !told.is_tentative;
    if (is_ours && std::ranges::any_of(told.instance.checks, has_optional_notes))
      with_notes[told.number] = told.instance;
  }
  if (with_notes.empty()) return false;
  leaves_out_notes_ = true;
  log_.warning(
      "the services do not fit, so the notes of their checks are no longer published; to publish them, "
      "raise state.node_bytes_max on all members, and restart this agent");
  for (const auto& [number, instance] : with_notes) publish(instance);
  return true;
}

void ServicePublisher::publish(const ServiceInstance& whole) {
  const ServiceInstance instance = as_sent(whole);
  const auto told = told_.find(instance.id);
  const bool is_told =
      told != told_.end() && !told->second.was_refused &&
      (instance.id.empty() ? told->second.instance.checks == instance.checks : told->second.instance == instance);
  if (is_told) {
    told->second.is_tentative = false;
  } else {
    send(instance, [this, id = instance.id, health = instance.health](const Result<void>& done) {
      if (done) return;
      // A later one may have been accepted meanwhile.
      const auto latest = told_.find(id);
      if (latest == told_.end() || !latest->second.was_refused) return;
      if (done.error().code == Errc::too_large && !leaves_out_notes_ && !id.empty() && leave_out_notes())
        return publish(latest->second.instance);
      log_refused(id.empty() ? "the list of this member's checks" : "the service \"" + id + "\"", done.error());
      // An earlier description must not say that it is still healthy.
      if (!id.empty() && health == Health::critical) deregister(id);
      failed_(id);
    });
  }
  if (!instance.id.empty()) return;
  health_ = instance.health;
  write_health();
}

void ServicePublisher::try_to_publish(const ServiceInstance& instance, Done done) {
  if (!instance.id.empty()) return send(as_sent(instance), std::move(done), true);
  send(instance, [this, health = instance.health, done = std::move(done)](const Result<void>& sent) {
    if (!sent) return done(sent);
    health_ = health;
    health_done_ = done;
    write_health();
  });
}

// `done` is not called after this object is gone.
void ServicePublisher::send(const ServiceInstance& instance, Done done, bool is_tentative) {
  const std::uint64_t number = ++numbers_;
  told_[instance.id] = {instance, number, is_tentative};
  auto answered = [weak = weak_from_this(), id = instance.id, number,
                   done = std::move(done)](const Result<NodeState>& answer) {
    const auto self = weak.lock();
    if (!self) return;
    if (answer) return done({});
    if (const auto told = self->told_.find(id); told != self->told_.end() && told->second.number == number)
      told->second.was_refused = true;
    done(Failure(answer.error()));
  };
  if (instance.id.empty()) {
    cluster_.ask(PublishMemberChecks{instance.checks}, std::move(answered));
  } else {
    cluster_.ask(RegisterService{instance, true}, std::move(answered));
  }
}

void ServicePublisher::withdraw(const std::string& id) {
  if (told_.erase(id) != 0) deregister(id);
}

void ServicePublisher::deregister(const std::string& id) {
  cluster_.ask(DeregisterService{id, true}, [weak = weak_from_this()](const Result<NodeState>& done) {
    const auto self = weak.lock();
    // not_found: it was never accepted.
    if (self && !done && done.error().code != Errc::not_found)
      self->log_refused("the end of a service", done.error());
  });
}

// One write at a time, so that the answer tells whether the key is ours.
void ServicePublisher::write_health() {
  if (writes_health_) return;
  if (health_ == told_health_.value_or(Health::passing)) {
    if (const Done waiting = std::exchange(health_done_, nullptr)) waiting({});
    return;
  }
  StateWrite write{std::string(state_keys::kHealth), name_of(health_)};
  if (!told_health_) write.if_version = 0;
  writes_health_ = true;
  cluster_.ask(
      WriteState{.writes = {std::move(write)}, .brief = true, .urgent = true},
      [weak = weak_from_this(), health = health_](const Result<NodeState>& done) {
        const auto self = weak.lock();
        if (!self) return;
        self->writes_health_ = false;
        if (done) {
          self->told_health_ = health;
          return self->write_health();
        }
        const bool is_foreign = !self->told_health_ && done.error().code == Errc::wrong_state;
        if (const Done waiting = std::exchange(self->health_done_, nullptr)) {
          if (!is_foreign) return waiting(Failure(done.error()));
          return waiting(fail(Errc::wrong_state,
                              "the value \"health\" of this member was set by hand, and the agent needs it "
                              "for its checks and its maintenance",
                              "delete that value, also from [state.keys] in the configuration"));
        }
        if (is_foreign) return;
        self->log_refused("the health of this member", done.error());
        self->failed_("");
      });
}

// The same reason for many services, or again and again, is one line.
void ServicePublisher::log_refused(const std::string& what, const Error& error) {
  std::string text = describe(error);
  if (text == logged_) return;
  log_.error(what + " is not published: " + text);
  logged_ = std::move(text);
}

}  // namespace hearsay::agent
