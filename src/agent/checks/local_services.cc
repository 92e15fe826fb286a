#include "agent/checks/local_services.h"

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <random>
#include <utility>

#include "agent/checks/listeners.h"
#include "agent/checks/machine.h"
#include "agent/checks/probe.h"
#include "agent/checks/saved_services.h"
#include "agent/checks/service_publisher.h"
#include "agent/checks/service_table.h"
#include "agent/published.h"
#include "base/listed.h"
#include "hearsay/catalogue.h"
#include "runtime/net/alarm.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {
namespace {

constexpr Duration kPublishAgainAfter = std::chrono::seconds(10);

std::string directory_of(const std::string& file) {
  const std::size_t slash = file.rfind('/');
  if (file.empty() || slash == 0) return "/";
  return slash == std::string::npos ? "." : file.substr(0, slash);
}

}  // namespace

struct LocalServices::Impl : std::enable_shared_from_this<LocalServices::Impl> {
  Impl(boost::asio::io_context& on, Cluster& to, Log& lines, const std::string& path)
      : loop(on),
        cluster(to),
        log(lines),
        table(std::random_device{}()),
        listeners(on,
                  [this](const std::string& id, bool listens) {
                    table.on_listener(id, listens, clock.now());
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
    publisher = std::make_shared<ServicePublisher>(cluster, log, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->publish_again = later(self->clock.now().steady, kPublishAgainAfter);
      self->alarm->set(Time{});  // settle() finds the next deadline
    });
    table.on_machine(machine.checks());
  }

  void end() {
    alarm->close();
    for (const auto& [number, cancel] : probes) cancel();
    probes.clear();
    if (file && restored) file->save(table.to_save(clock.now()));
  }

  // Brings everything up to date after an input.
  void settle() {
    const Now now = clock.now();
    for (const ServiceTable::Run& run : table.on_time(now)) {
      probes[run.number] =
          probe(loop, run.definition, [weak = weak_from_this(), number = run.number](const Probed& found) {
            const auto self = weak.lock();
            if (!self || self->probes.erase(number) == 0) return;
            self->table.on_result(number, found, self->clock.now());
            self->settle();
          });
    }
    for (const auto& [level, text] : table.take_lines()) log.write(level, text);
    if (table.take_changed() || now.steady >= publish_again) publish();
    const bool saves = file && restored;
    if (saves && table.next_save() <= now.steady) file->save(table.to_save(now));
    alarm->set(first_of(table.next_deadline(), publish_again, saves ? table.next_save() : kNever));
  }

  void publish() {
    publish_again = kNever;
    // Checks that were deregistered or replaced.
    for (auto run = probes.begin(); run != probes.end();) {
      if (table.awaits(run->first)) {
        ++run;
      } else {
        run->second();
        run = probes.erase(run);
      }
    }
    listeners.watch(table.places());
    publisher->publish(table.to_publish());
    publisher->keep([this](const std::string& id) { return table.has(id); });
    publisher->publish_health(table.member_health());
  }

  // Instances may name the address of this member, which can change.
  void learn_address() {
    cluster.info([weak = weak_from_this()](const NodeInfo& info, const SocketCounters&, Now) {
      const auto self = weak.lock();
      if (!self) return;
      self->table.on_address(info.self.address);
      self->listeners.watch(self->table.places());
    });
  }

  // A caller that uses an id of another member learns where it is.
  Result<void> or_elsewhere(Result<void> done, const std::string& id) const {
    if (done || done.error().code != Errc::not_found) return done;
    std::vector<std::string> members;
    for (const ServiceSummary& service : cluster.read(ListServices{}).services) {
      const auto view = cluster.read(ReadService{service.service});
      if (!view) continue;
      for (const FoundInstance& instance : view->instances) {
        if (instance.id == id) members.push_back(instance.member);
      }
    }
    if (members.empty()) return done;
    return fail(Errc::not_found, done.error().cause + " on this member",
                "it is on " + base::listed(members) + ": ask the agent there");
  }

  Result<void> settled(Result<void> done) {
    settle();
    return done;
  }

  boost::asio::io_context& loop;
  Cluster& cluster;
  Log& log;
  net::SystemClock clock;
  ServiceTable table;
  Listeners listeners;
  Machine machine;
  std::optional<ServicesFile> file;
  std::shared_ptr<net::Alarm> alarm;
  std::shared_ptr<ServicePublisher> publisher;
  std::map<std::uint64_t, std::function<void()>> probes;  // running ones, and how to end them
  Time publish_again = kNever;
  bool restored = false;  // before that, the file must not be replaced
};

LocalServices::LocalServices(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::string file)
    : impl_(std::make_shared<Impl>(loop, cluster, log, file)) {
  impl_->begin();
}

LocalServices::~LocalServices() { impl_->end(); }

void LocalServices::configure(const std::vector<ServiceDefinition>& services) {
  const Now now = impl_->clock.now();
  impl_->table.configure(services, now);
  if (!std::exchange(impl_->restored, true) && impl_->file) impl_->table.restore(impl_->file->load(), now);
  impl_->learn_address();
  impl_->settle();
}

Result<void> LocalServices::add(ServiceDefinition service) {
  if (auto fault = fault_of_published(RegisterService{service.instance}, impl_->cluster))
    return Failure(*std::move(fault));
  auto done = impl_->table.add(std::move(service), impl_->clock.now());
  if (done) impl_->learn_address();
  return impl_->settled(std::move(done));
}

Result<void> LocalServices::add_check(const std::string& service, CheckDefinition check) {
  return impl_->settled(impl_->table.add_check(service, std::move(check), impl_->clock.now()));
}

Result<void> LocalServices::remove(const std::string& id) {
  return impl_->settled(impl_->or_elsewhere(impl_->table.remove(id), id));
}

Result<void> LocalServices::remove_check(const std::string& id) {
  return impl_->settled(impl_->table.remove_check(id));
}

Result<void> LocalServices::set_maintenance(const std::string& id, std::optional<std::string> reason) {
  return impl_->settled(impl_->or_elsewhere(impl_->table.set_maintenance(id, std::move(reason)), id));
}

Result<void> LocalServices::report(const std::string& check, Health health, std::string output) {
  return impl_->settled(impl_->table.report(check, health, output, impl_->clock.now()));
}

std::string LocalServices::saving_fault() const { return impl_->file ? impl_->file->fault() : ""; }

std::vector<LocalInstance> LocalServices::instances() const { return impl_->table.instances(); }

std::vector<CheckStatus> LocalServices::member_checks() const { return impl_->table.member_checks(); }

Health LocalServices::member_health() const { return impl_->table.member_health(); }

}  // namespace hearsay::agent
