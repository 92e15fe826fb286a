// /v1/queries: asks members, and returns their answers, one by one or all at the end.
#include "hearsay/queries.h"
#include "agent/api/all.h"
#include "agent/api/filter_notes.h"
#include "agent/api/views.h"
#include "api/bytes.h"

namespace hearsay::agent {
namespace {

template <class View, class Report>
View query_view(const Report& report) {
  auto out = api::from_json<View>(fields_of(report));
  out.line = report.line();
  return out;
}

std::vector<std::string> notes_on_tags(const Tags& tags, const std::vector<Member>& members, const QueryEnd& end) {
  std::vector<std::string> notes;
  for (const auto& [key, expression] : tags) {
    if (const auto note = note_on_query_tag(members, key, expression)) notes.push_back(*note);
  }
  if (notes.empty() && end.asked == 0) notes.emplace_back("no member that is up passes all these filters");
  return notes;
}

// Collects the answers, or passes each on at once.
class QueryAnswers {
 public:
  QueryAnswers(ReplyWith<api::QueryResult> reply, bool streams) : reply_(std::move(reply)), streams_(streams) {}

  void add(const QueryReply& said) {
    if (!streams_) return result_.replies.push_back(query_view<api::QueryReply>(said));
    if (open()) stream_->deliver("reply", api::serialize(query_view<api::QueryReply>(said)));
  }

  void fail(const Error& error) {
    // A reader that already got answers sees the end of the stream instead.
    if (!stream_) reply_.fail(error);
    stream_ = nullptr;
  }

  void end(const QueryEnd& end, std::vector<std::string> notes = {}) {
    result_.end = query_view<api::QueryEnd>(end);
    result_.end.notes = std::move(notes);
    if (!streams_) return reply_.send(result_);
    if (open()) stream_->deliver("end", api::serialize(result_.end));
    stream_ = nullptr;
  }

 private:
  bool open() {
    if (!stream_) stream_ = reply_->stream();
    return stream_ != nullptr;
  }
  ReplyWith<api::QueryResult> reply_;
  bool streams_;
  std::shared_ptr<http::EventStream> stream_;
  api::QueryResult result_;
};

void send_query(Cluster& cluster, const api::QueryRequest& request, const ReplyWith<api::QueryResult>& reply) {
  const auto payload = api::bytes_of(request.content);
  if (!payload) return reply.fail(payload.error());
  Query query{request.name, *payload, request.nodes, request.tags};
  query.relays = static_cast<std::uint8_t>(request.relays);
  if (request.timeout_ms != 0) query.timeout = std::chrono::milliseconds(request.timeout_ms);
  const auto answers = std::make_shared<QueryAnswers>(reply, request.stream);
  const auto on_end = [&cluster, answers, tags = request.tags](const Result<QueryEnd>& end) {
    if (!end) return answers->fail(end.error());
    if (tags.empty()) return answers->end(*end);
    cluster.members([answers, tags, ended = *end](const Cluster::Members& members, Now) {
      answers->end(ended, notes_on_tags(tags, *members, ended));
    });
  };
  reply->on_gone(cluster.ask(std::move(query), on_end, [answers](const QueryReply& said) { answers->add(said); }));
}

}  // namespace

void add_query_routes(Router& router, Cluster& cluster) { router.serve(api::kSendQuery, &send_query, cluster); }

}  // namespace hearsay::agent
