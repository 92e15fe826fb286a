#include "membership/serf/own_queries.h"

#include "base/types/serf_status.h"
#include "membership/serf/key_check.h"
#include "wire/serf_query.h"

namespace hearsay::serf {

using component::Asker;
using component::Context;
using component::Origin;

void OwnQueries::on_query(Context& context, const Origin& origin, const Asker& asker, const wire::Query& query) {
  if (query.name == component::kConflictQuery) return answer_conflict(context, asker, as_text(query.payload));
  const auto action = key_action_of(query.name);
  if (!action) return;
  if (*action == KeyAction::list || (obeys_from_ && query.time >= *obeys_from_))
    return keys_->on_query(context, origin, asker, *action, query.payload);
  if (!obeys_from_ && origin.sealed) ask_for_time(context, asker);
  keys_->refuse_old(context, asker, *action);
}

void OwnQueries::ask_for_time(Context& context, const Asker& asker) {
  if (!component::speaks_hearsay(context, context.members.find(asker.name))) return;
  const Bytes hash = hash_of_known(context.members, keys_->missed());
  Bytes payload;
  base::ByteWriter writer(payload);
  wire::encode(writer, wire::KeyRequest{hash});
  wire::Query query;
  query.id = time_query_;
  query.flags = wire::kDoNotTellOn;
  query.name = key_query_name(KeyAction::list);
  query.payload = payload;
  const Bytes message = queries_->begin(context, query);
  context.out.send_bare(asker.peer, wire::User{message});
}

void OwnQueries::on_response(Context& context, const Origin& origin, const wire::QueryResponse& response) {
  if (vote_ != nullptr && vote_->on_message(context, origin, response)) return;
  if (response.id != time_query_ || !origin.sealed) return rounds_->on_message(context, origin, response);
  const auto answer = wire::decode_key_response(response.payload);
  if (!answer || !answer->standing) return;
  queries_->learn(context, origin, answer->standing->clock);
  on_present();
}

void OwnQueries::answer_conflict(Context& context, const Asker& asker, std::string_view name) {
  if (name == context.config.name) return;  // the node in question must not vote
  Bytes payload;
  base::ByteWriter writer(payload);
  const MemberId id = context.members.find(name);
  if (id.valid()) {
    const auto& row = context.members.row(id);
    wire::ConflictResponse known{name,
                                 context.members.addr(id),
                                 row.port,
                                 wire::decode_tags(context.members.meta(id)),
                                 serf_status_number(table::status_of(row)),
                                 row.versions};
    wire::encode(writer, known);
  } else {
    wire::encode_unknown_member(writer);
  }
  queries_->answer(context, asker, 0, payload);
}

}  // namespace hearsay::serf
