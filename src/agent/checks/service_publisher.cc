#include "agent/checks/service_publisher.h"

#include <utility>

#include "hearsay/state.h"

namespace hearsay::agent {

void ServicePublisher::publish(const std::vector<ServiceInstance>& instances) {
  for (const ServiceInstance& instance : instances) {
    const std::string& id = instance.id;
    if (const auto told = told_.find(id);
        told != told_.end() && !told->second.was_refused && told->second.instance == instance) {
      continue;
    }
    const std::uint64_t number = ++numbers_;
    told_[id] = {instance, number};
    cluster_.ask(RegisterService{instance}, [weak = weak_from_this(), id, number](const Result<NodeState>& done) {
      const auto self = weak.lock();
      if (!self || done) return;
      // A later one may have been sent meanwhile.
      const auto told = self->told_.find(id);
      if (told == self->told_.end() || told->second.number != number) return;
      told->second.was_refused = true;
      self->log_refused("the service \"" + id + "\"", done.error());
      self->failed_();
    });
  }
}

void ServicePublisher::keep(const std::function<bool(const std::string& id)>& is_there) {
  for (auto told = told_.begin(); told != told_.end();) {
    if (is_there(told->first)) {
      ++told;
      continue;
    }
    // not_found: it was never accepted.
    cluster_.ask(DeregisterService{told->first}, [weak = weak_from_this()](const Result<NodeState>& done) {
      const auto self = weak.lock();
      if (self && !done && done.error().code != Errc::not_found)
        self->log_refused("the end of a service", done.error());
    });
    told = told_.erase(told);
  }
}

void ServicePublisher::publish_health(Health health) {
  health_ = health;
  write_health();
}

// One write at a time, so that the answer tells whether the key is ours.
void ServicePublisher::write_health() {
  if (writes_health_ || health_ == told_health_.value_or(Health::passing)) return;
  StateWrite write{std::string(state_keys::kHealth), name_of(health_)};
  if (!told_health_) write.if_version = 0;
  writes_health_ = true;
  cluster_.ask(WriteState{{std::move(write)}},
               [weak = weak_from_this(), health = health_](const Result<NodeState>& done) {
                 const auto self = weak.lock();
                 if (!self) return;
                 self->writes_health_ = false;
                 if (done) {
                   self->told_health_ = health;
                   return self->write_health();
                 }
                 if (!self->told_health_ && done.error().code == Errc::wrong_state)
                   return;  // somebody else has set it
                 self->log_refused("the health of this member", done.error());
                 self->failed_();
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
