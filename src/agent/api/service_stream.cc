#include "agent/api/service_stream.h"

#include <string_view>

#include "agent/api/services.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kServiceAheadMax = 128u << 10;

}  // namespace

void ServiceStream::start(const Cluster& cluster, ServiceNews& news, FindInstances wanted,
                          const std::shared_ptr<http::Exchange>& reply) {
  auto stream = reply->stream();
  if (!stream) return;
  const std::shared_ptr<ServiceStream> self(new ServiceStream(cluster, std::move(wanted)));
  self->stream_ = std::move(stream);
  self->end_ =
      news.watch(self->wanted_.service, [weak = std::weak_ptr(self)](const std::string& service, std::uint64_t) {
        const auto there = weak.lock();
        if (!there) return;
        there->changed_.insert(service);
        if (std::exchange(there->is_due_, true)) return;
        there->stream_->in_turn([there] {
          there->is_due_ = false;
          there->send_more();
        });
      });
  if (self->wanted_.service.empty()) {
    for (const ServiceSummary& service : cluster.read(ListServices{}).services)
      self->changed_.insert(service_key(service.service));
  } else {
    self->changed_.insert(service_key(self->wanted_.service));
  }
  self->stream_->on_taken([self] {  // the callback keeps this object alive
    self->ahead_ = 0;
    self->send_more();
  });
}

ServiceStream::~ServiceStream() {
  if (end_) end_();
}

void ServiceStream::send_more() {
  while (ahead_ < kServiceAheadMax && !changed_.empty()) {
    const std::string service = *changed_.begin();
    if (send_changes(service)) changed_.erase(service);
  }
  if (!changed_.empty() || current_) return;
  stream_->deliver("current", "{}");
  current_ = true;
}

bool ServiceStream::send_changes(const std::string& service) {
  const auto view = cluster_.read(ReadService{service});
  std::set<std::pair<std::string_view, std::string_view>> present;
  if (view) {
    for (const FoundInstance& instance : view->instances) {
      if (is_wanted(wanted_, instance)) present.emplace(instance.member, instance.id);
    }
  }
  auto& sent = sent_[service];
  const auto is_full = [this] { return ahead_ >= kServiceAheadMax; };
  // First those that are gone, so that nobody goes on using them.
  std::erase_if(sent, [&](const auto& entry) {
    const auto& [member, id] = entry.first;
    if (is_full() || present.contains({member, id})) return false;
    send({.service = view ? view->service : service, .member = member, .id = id, .deleted = true});
    return true;
  });
  if (is_full()) return false;
  if (present.empty()) {
    sent_.erase(service);
    return true;
  }
  for (const FoundInstance& instance : view->instances) {
    if (!present.contains({instance.member, instance.id})) continue;
    const Sent now{instance.changed, instance.member_health, instance.member_address};
    const auto [before, is_new] = sent.try_emplace({instance.member, instance.id}, now);
    if (!is_new && before->second == now) continue;
    before->second = now;
    send({.service = view->service,
          .member = instance.member,
          .id = instance.id,
          .details = details_view(instance)});
    if (is_full()) return false;
  }
  return true;
}

void ServiceStream::send(const api::InstanceChange& change) {
  const std::string data = api::serialize(change);
  ahead_ += data.size();
  current_ = false;
  stream_->deliver("change", data);
}

}  // namespace hearsay::agent
