#include "agent/checks/local_services.h"

#include <sys/resource.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <deque>
#include <fstream>
#include <map>
#include <random>
#include <set>
#include <utility>

#include "agent/checks/machine.h"
#include "agent/checks/member_alias.h"
#include "agent/checks/port_watch.h"
#include "agent/checks/probe.h"
#include "agent/checks/saved_services.h"
#include "agent/checks/service_publisher.h"
#include "agent/checks/service_table.h"
#include "base/listed.h"
#include "hearsay/catalogue.h"
#include "runtime/net/alarm.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {
namespace {

constexpr Duration kPublishAgainAfter = std::chrono::seconds(10);
// An agent that has just started may not know the target of an alias yet. Until then, the saved health stays.
constexpr Duration kAliasTargetAwaited = std::chrono::seconds(5);

// Empty without a file.
std::string directory_of(const std::string& file) {
  if (file.empty()) return "";
  const std::size_t slash = file.rfind('/');
  return slash == std::string::npos ? "." : file.substr(0, std::max<std::size_t>(slash, 1));
}

// The other half is for gossip and for clients.
std::size_t descriptors_for_checks() {
  rlimit limit{1024, 1024};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<std::size_t>(std::clamp<rlim_t>(limit.rlim_cur / 2, 1, SIZE_MAX));
}

// Empty: the system does not say.
std::string id_of_boot() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id;
}

}  // namespace

struct LocalServices::Impl : std::enable_shared_from_this<LocalServices::Impl> {
  Impl(boost::asio::io_context& on, Cluster& to, Log& lines, const std::string& path)
      : loop(on),
        cluster(to),
        log(lines),
        table(std::random_device{}(), descriptors_for_checks()),
        ports(on,
              [this](const std::string& id, Listening found) {
                table.on_listener(id, found, clock.now());
                settle();
              }),
        machine(on, directory_of(path), [this] {
          table.on_machine(machine.checks());
          settle();
        }) {
    if (!path.empty()) file.emplace(path, log);
  }

  void begin() {
    alarm = std::make_shared<net::Alarm>(loop, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->settle();
    });
    alarm->start();
    publisher = std::make_shared<ServicePublisher>(cluster, log, [weak = weak_from_this()](const std::string& id) {
      const auto self = weak.lock();
      if (!self) return;
      self->unpublished.insert(id);
      self->publish_again = std::min(self->publish_again, later(self->clock.now().steady, kPublishAgainAfter));
      self->alarm->set(Time{});  // settle() finds the next deadline
    });
  }

  void end() {
    alarm->close();
    for (const auto& [number, cancel] : probes) cancel();
    probes.clear();
    if (file && restored) file->save(table.to_save(boot, clock.now()));
  }

  // Brings everything up to date after an input.
  void settle() {
    const Now now = clock.now();
    if (now.steady >= publish_again) {
      publish_again = kNever;
      for (const std::string& id : std::exchange(unpublished, {})) table.mark_changed(id);
    }
    for (const std::string& id : table.changed()) watch_port(id, now);
    for (const ServiceTable::Run& run : table.on_time(now)) start(run);
    for (const std::uint64_t run : table.take_ended()) {
      if (const auto cancel = probes.extract(run)) cancel.mapped()();
    }
    for (const auto& [level, text] : table.take_lines()) log.write(level, text);
    // The member is first, so that none of its instances looks healthier than it is.
    for (const std::string& id : table.take_changed()) {
      if (id != on_trial) publish(id);
    }
    const bool saves = file && restored;
    if (saves && table.next_save() <= now.steady) file->save(table.to_save(boot, now));
    alarm->set(first_of(table.next_deadline(), publish_again, saves ? table.next_save() : kNever));
  }

  void watch_port(const std::string& id, Now now) {
    const ServiceEntry* entry = table.find(id);
    if (entry == nullptr) return;
    const ServiceInstance& instance = entry->definition.instance;
    if (const auto found = ports.watch(id, instance.address, instance.port)) table.on_listener(id, *found, now);
  }

  void start(const ServiceTable::Run& run) {
    if (run.definition.is_alias()) return follow_member(run);
    probes[run.number] =
        probe(loop, run.definition, [weak = weak_from_this(), number = run.number](const Probed& found) {
          const auto self = weak.lock();
          if (!self || self->probes.erase(number) == 0) return;
          self->table.on_result(number, found, self->clock.now());
          self->settle();
        });
  }

  // Posted, because members() may answer at once, and settle() must not call itself.
  void follow_member(const ServiceTable::Run& run) {
    boost::asio::post(loop, [weak = weak_from_this(), run] {
      const auto self = weak.lock();
      if (!self) return;
      self->cluster.members([weak, run](const Cluster::Members& members, Now) {
        if (const auto again = weak.lock()) again->finish_alias(run, *members);
      });
    });
  }

  void finish_alias(const ServiceTable::Run& run, const std::vector<Member>& members) {
    const Now now = clock.now();
    const auto found = find_aliased_health(run.definition, members, cluster);
    const Health if_unknown = now.steady - started < kAliasTargetAwaited ? run.health : Health::critical;
    table.on_result(run.number, {found.value_or(if_unknown), describe_aliased(run.definition, found)}, now);
    settle();
  }

  void publish(const std::string& id) {
    if (table.find(id) == nullptr) {
      ports.forget(id);
      publisher->withdraw(id);
    } else if (const auto instance = table.to_publish(id)) {
      publisher->publish(*instance);
    }
  }

  // A change is published first, and enters the table only if that worked. So a refused one leaves nothing behind.
  // The id under which a program's check is listed.
  std::string listed_id(const std::string& check) const {
    const std::string renamed = std::string(kRenamedCheckId) + check;
    return is_reserved_check_id(check) && table.owner_of(renamed) ? renamed : check;
  }

  // Changes take turns, because each must be tried with the effects of those before it.
  void submit(ServiceChange change, Done done) {
    waiting.emplace_back(std::move(change), std::move(done));
    try_waiting();
  }

  void try_waiting() {
    while (!on_trial && !waiting.empty()) {
      const auto instance = table.preview(waiting.front().first, clock.now());
      if (!instance) {
        answer_first(Failure(instance.error()));
        continue;
      }
      on_trial = instance->id;
      publisher->try_to_publish(*instance, [weak = weak_from_this()](const Result<void>& published) {
        if (const auto self = weak.lock()) self->on_tried(published);
      });
    }
  }

  void on_tried(const Result<void>& published) {
    table.mark_changed(*std::exchange(on_trial, std::nullopt));
    answer_first(settled(published ? table.apply(std::move(waiting.front().first), clock.now()) : published));
    try_waiting();
  }

  void answer_first(const Result<void>& result) {
    const Done done = std::move(waiting.front().second);
    waiting.pop_front();
    done(result);
  }

  Result<void> settled(Result<void> done) {
    settle();
    return done;
  }

  boost::asio::io_context& loop;
  Cluster& cluster;
  Log& log;
  const std::string boot = id_of_boot();
  net::SystemClock clock;
  const Time started = clock.now().steady;
  ServiceTable table;
  PortWatch ports;
  Machine machine;
  std::optional<ServicesFile> file;
  std::shared_ptr<net::Alarm> alarm;
  std::shared_ptr<ServicePublisher> publisher;
  std::map<std::uint64_t, std::function<void()>> probes;  // running ones, and how to end them
  std::deque<std::pair<ServiceChange, Done>> waiting;
  std::optional<std::string> on_trial;  // the entry of the first waiting change, while that is being published
  std::set<std::string> unpublished;
  Time publish_again = kNever;
  bool restored = false;  // before that, the file must not be replaced
};

LocalServices::LocalServices(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::string file)
    : impl_(std::make_shared<Impl>(loop, cluster, log, file)) {
  impl_->begin();
}

LocalServices::~LocalServices() { impl_->end(); }

void LocalServices::set_address(const Address& advertised) { impl_->ports.set_member(advertised); }

void LocalServices::configure(const std::vector<ServiceDefinition>& services,
                              std::vector<std::string> critical_machine_checks, const SeparateChecks& checks) {
  const Now now = impl_->clock.now();
  impl_->table.set_critical_machine_checks(std::move(critical_machine_checks));
  impl_->table.configure(services, now, checks);
  if (!std::exchange(impl_->restored, true) && impl_->file)
    impl_->table.restore(impl_->file->load(), impl_->boot, now);
  impl_->settle();
}

void LocalServices::add(ServiceDefinition service, OtherChecks others, Done done) {
  impl_->submit(Registration{std::move(service), others}, std::move(done));
}

void LocalServices::add_check(std::string service, CheckDefinition check, Done done) {
  impl_->submit(AddedCheck{std::move(service), std::move(check)}, std::move(done));
}

void LocalServices::set_maintenance(const std::string& id, std::optional<std::string> reason, Done done) {
  if (!reason) return done(impl_->settled(impl_->table.end_maintenance(id)));
  // A drain is not saved, so it must not replace a maintenance.
  if (*reason == kDrains) reason = maintenance(id).value_or(*reason);
  impl_->submit(Maintenance{id, *std::move(reason)}, std::move(done));
}

Result<void> LocalServices::remove(const std::string& id) { return impl_->settled(impl_->table.remove(id)); }

Result<void> LocalServices::remove_check(const std::string& id) {
  return impl_->settled(impl_->table.remove_check(impl_->listed_id(id)));
}

Result<void> LocalServices::report(const std::string& check, Health health, std::string output) {
  return impl_->settled(impl_->table.report(impl_->listed_id(check), health, output, impl_->clock.now()));
}

std::vector<std::string> LocalServices::services_of(const std::string& id) const {
  std::vector<std::string> out;
  if (const ServiceEntry* entry = impl_->table.find(id)) out.push_back(entry->definition.instance.service);
  for (const auto& [change, done] : impl_->waiting) {
    const auto* registration = std::get_if<Registration>(&change);
    if (registration == nullptr) continue;
    const ServiceInstance& coming = registration->service.instance;
    if ((coming.id.empty() ? coming.service : coming.id) == id) out.push_back(coming.service);
  }
  return out;
}

std::vector<std::string> LocalServices::owners_of_check(const std::string& id) const {
  std::vector<std::string> checks = impl_->table.renamed_ttl_checks(impl_->listed_id(id));
  checks.insert(checks.begin(), impl_->listed_id(id));
  std::vector<std::string> owners;
  for (const std::string& check : checks) {
    if (auto owner = impl_->table.owner_of(check)) owners.push_back(*std::move(owner));
  }
  return owners;
}

void LocalServices::hide_ids(bool hide) { impl_->table.hides_ids = hide; }

Error LocalServices::or_elsewhere(const Error& error, const std::string& id) const {
  if (error.code != Errc::not_found || impl_->table.hides_ids) return error;
  std::vector<std::string> members;
  for (const ServiceSummary& service : impl_->cluster.read(ListServices{}).services) {
    const auto view = impl_->cluster.read(ReadService{service.service});
    if (!view) continue;
    for (const FoundInstance& found : view->instances) {
      if (found.id == id) members.push_back(found.member);
    }
  }
  if (members.empty()) return error;
  return {Errc::not_found, error.cause + " on this member",
          "it is on " + base::listed(members) + ": ask the agent there"};
}

std::string LocalServices::saving_error() const { return impl_->file ? impl_->file->error() : ""; }

std::vector<LocalInstance> LocalServices::instances() const { return impl_->table.instances(); }

std::optional<LocalInstance> LocalServices::instance(const std::string& id) const {
  const ServiceEntry* entry = id.empty() ? nullptr : impl_->table.find(id);
  if (entry == nullptr) return std::nullopt;
  return entry->local();
}

std::optional<std::string> LocalServices::maintenance(const std::string& id) const {
  const ServiceEntry* entry = impl_->table.find(id);
  return entry == nullptr ? std::nullopt : entry->maintenance;
}

std::vector<CheckStatus> LocalServices::member_checks() const { return impl_->table.member_checks(); }

std::vector<CheckStatus> LocalServices::machine_checks() const { return impl_->table.machine_checks(); }

Health LocalServices::member_health() const { return worst_of(member_checks()); }

}  // namespace hearsay::agent
