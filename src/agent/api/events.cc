// /v1/events: sends user events, and lists recent ones.
#include "hearsay/events.h"
#include "agent/api/all.h"
#include "agent/api/views.h"
#include "agent/api/waiting.h"
#include "api/bytes.h"

namespace hearsay::agent {
namespace {

void list_events(Cluster& cluster, api::Nothing, const ReplyWith<api::EventList>& reply) {
  const auto view = [](const UserEvent& event) { return api::from_json<api::UserEvent>(fields_of(event)); };
  reply.send({list_view(cluster.read(ReadEvents{}), view)});
}

void send_event(Cluster& cluster, const api::EventRequest& request, const ReplyWith<api::EventSent>& reply) {
  const auto payload = api::bytes_of(request.content);
  const auto wait = read_wait(request.waiting);
  if (!payload || !wait) return reply.fail(payload ? wait.error() : payload.error());
  cluster.ask(FireEvent{request.name, *payload, request.coalesce}, [&cluster, reply, wait](const auto& fired) {
    if (!fired) return reply.fail(fired.error());
    if (!wait->wanted) return reply.send({fired->time.value, fired->crowded});
    const WatchEvent watch{fired->time, *wait->wanted, wait->timeout};
    reply->on_gone(cluster.ask(watch, [reply, fired](const Result<QueryEnd>& end) {
      reply.send({fired->time.value, fired->crowded, wait_view(end, "heard it")});
    }));
  });
}

}  // namespace

void add_event_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListEvents, &list_events, cluster);
  router.serve(api::kSendEvent, &send_event, cluster);
}

}  // namespace hearsay::agent
