// hearsay/c.h: asking and answering queries.
#include <future>

#include "hearsay/queries.h"
#include "runtime/c/copy.h"
#include "runtime/c/handle.h"

namespace hearsay::c {

namespace {

void refuse_if_stopped(const hearsay_host& host) {
  if (host.running->queries_are_stopped)
    throw_no_value({Errc::wrong_state, "the host is being closed, so the query was stopped", ""});
}

Query query_of(const hearsay_query_options& given) {
  Query query{required(given.name, "name"), bytes_of(given.payload, given.payload_bytes, "payload"),
              texts_of(given.members), tags_of(given.tags)};
  query.timeout = from_ms(given.timeout_ms);
  if (given.members != nullptr && query.nodes.empty())
    throw_no_value({Errc::invalid_argument, "the list of members is empty", "give no list if all are to be asked"});
  return query;
}

}  // namespace

extern "C" {

hearsay_code hearsay_query(hearsay_host* host, const hearsay_query_options* options,
                           const hearsay_query_result** result) {
  return call([&] {
    auto& to = cleared(result, "result");
    const Query query = query_of(*required(options, "options"));
    const auto answers = std::make_shared<Tags>();  // belongs to the host's thread until the end
    const auto end = std::make_shared<std::promise<Result<QueryEnd>>>();
    auto ended = end->get_future();
    refuse_if_stopped(*required(host, "host"));
    const auto withdraw = host_of(host).ask(
        query, [end](Result<QueryEnd> outcome) { end->set_value(std::move(outcome)); },
        [answers](const QueryReply& reply) { (*answers)[reply.from] = reply.payload; });
    while (ended.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
      if (host->running->queries_are_stopped) withdraw();
      refuse_if_stopped(*host);
    }
    const QueryEnd summary = ended.get().value();
    Copy copy;
    to = copy.release(hearsay_query_result{copy.entries(*answers), copy.strings(summary.silent), summary.asked});
  });
}

hearsay_code hearsay_stop_queries(hearsay_host* host) {
  return call([&] { required(host, "host")->running->queries_are_stopped = true; });
}

hearsay_code hearsay_take_queries(hearsay_host* host, const char* const* names) {
  return call([&] {
    for (const std::string& name : texts_of(names)) {
      if (name != "*" && name.find_first_of("*,") != std::string::npos)
        throw_no_value({Errc::invalid_argument, "\"" + name + "\" would match only a query of exactly that name",
                        "list the names, or take all with \"*\""});
    }
    host_of(host).ask(TakeQueries{texts_of(names)}, kCallPatience).value();
  });
}

hearsay_code hearsay_answer_query(hearsay_host* host, uint64_t ticket, const void* payload, size_t bytes) {
  return call([&] {
    AnswerQuery answer{ticket};
    if (payload != nullptr || bytes != 0) answer.payload = bytes_of(payload, bytes, "payload");
    host_of(host).ask(std::move(answer), kCallPatience).value();
  });
}

}  // extern "C"

}  // namespace hearsay::c
