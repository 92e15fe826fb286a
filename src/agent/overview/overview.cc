#include "agent/overview/overview.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "agent/api/views.h"
#include "agent/overview/other_view.h"
#include "api/text.h"
#include "hearsay/keys.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::agent::overview {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kLookInterval{1};
constexpr std::chrono::milliseconds kLookAfterNews{100};
// A survey that is overdue by so much says nothing about the present.
constexpr std::chrono::seconds kSurveyOverdueMax{5};
constexpr std::size_t kPublishersNamed = 64;

// How long readers share an answer that takes work for each member.
Duration shared_for(const NodeInfo& info) {
  return std::max<Duration>(std::chrono::seconds(1),
                            std::chrono::milliseconds(5) * info.members[static_cast<std::size_t>(Status::alive)]);
}

std::optional<std::string> gap_view(const char* gap) {
  return gap ? std::optional<std::string>(gap) : std::nullopt;
}

}  // namespace

template <class Function>
auto Overview::while_alive(Function function) {
  return [weak = weak_from_this(), function = std::move(function)](const auto&... arguments) {
    if (const auto self = weak.lock()) function(arguments...);
  };
}

Overview::Overview(boost::asio::io_context& loop, Cluster& cluster, std::string name)
    : cluster_(cluster),
      name_(std::move(name)),
      sample_timer_(loop),
      timeline_(api::wall_now()),
      update_timer_(loop) {}

void Overview::start(Router& router) {
  router.serve(api::kGetSummary, &Overview::summary, *this);
  router.serve(api::kGetTimeline, &Overview::timeline, *this);
  router.serve(api::kGetReach, &Overview::reach, *this);
  router.serve(api::kGetSpread, &Overview::spread, *this);
  router.serve(api::kGetView, &Overview::view, *this);
  cluster_.ask(TakeQueries{{std::string(kQuery)}});
  sample_later();
}

// ---- what this agent remembers, and tells others ----

void Overview::on_notice(const Notice& notice) {
  if (const auto* state = notice.as<StateChanged>()) {
    if (!readers_.empty() && published_.size() <= kPublishersNamed) published_.insert(state->member);
    return;
  }
  arrivals_.on_notice(notice);
  const auto* change = notice.as<MemberChange>();
  const auto entry = timeline_.add(notice, change == nullptr ? std::nullopt : incidents_.apply(*change));
  if (!entry) return;
  send_to_all(*entry);
  update_within(kLookAfterNews);
}

void Overview::sample_later() {
  sample_timer_.expires_after(kSampleInterval);
  sample_timer_.async_wait(while_alive([this](const boost::system::error_code& cancelled) {
    if (cancelled) return;
    cluster_.info(while_alive([this](const NodeInfo& info, const SocketCounters&, Now now) {
      send_to_all(timeline_.add_sample(info, now.wall));
    }));
    spreads_.forget_old();
    views_.forget_old();
    if (!surveying_ && Clock::now() > survey_due_ + kSurveyOverdueMax) survey_.reset();
    sample_later();
  }));
}

void Overview::answer(const QueryAsked& asked, Time now) {
  const std::uint64_t ticket = asked.ticket;
  if (ticket == 0) return;
  const auto question = http::parse_json(asked.payload);
  const std::string kind = question ? text_in(field(*question, "ask")) : "";
  if (kind == "reach") {
    send_report(ticket);
  } else if (kind == "members") {
    cluster_.members(while_alive([this, ticket](const Cluster::Members& members, Now then) {
      cluster_.ask(AnswerQuery{ticket, json::serialize(pack_members(*members, then))});
    }));
  } else if (kind == "event" || kind == "key" || kind == "state") {
    cluster_.ask(AnswerQuery{ticket, json::serialize(arrivals_.answer(cluster_, *question, now))});
  } else {
    cluster_.ask(AnswerQuery{ticket});
  }
}

void Overview::send_report(std::uint64_t ticket) {
  cluster_.info(while_alive([this, ticket](const NodeInfo& info, const SocketCounters&, Now now) {
    const auto send = [this, ticket, info](const std::vector<Member>& members, Now then) {
      const auto report = make_report(info, members, cluster_.read(ReadCoordinate{}), then);
      cluster_.ask(AnswerQuery{ticket, json::serialize(report)});
    };
    // In a healthy cluster, a report needs no copy of the members.
    if (info.members[static_cast<std::size_t>(Status::suspect)] == 0 &&
        info.members[static_cast<std::size_t>(Status::failed)] == 0)
      return send({}, now);
    cluster_.members(while_alive([send](const Cluster::Members& members, Now then) { send(*members, then); }));
  }));
}

// ---- the survey and the summary ----

bool Overview::survey_is_due() const { return Clock::now() >= survey_due_; }

void Overview::maybe_begin_survey() {
  if (surveying_ || !survey_is_due()) return;
  if (Clock::now() > survey_due_ + kSurveyOverdueMax) survey_.reset();
  surveying_ = true;
  ask(cluster_, weak_from_this(), "", {{"ask", "reach"}}, [this](const Result<Round>& round) { on_survey(round); });
}

void Overview::on_survey(const Result<Round>& round) {
  surveying_ = false;
  if (round) {
    survey_.emplace(make_survey(*round, equal_stores_));
    survey_due_ = Clock::now() + (*survey_)->interval;
  } else {
    survey_.emplace(Failure(round.error()));
    survey_due_ = Clock::now() + kLookInterval;
  }
  for (const auto& then : std::exchange(awaiting_survey_, {})) then();
  update_within(Duration::zero());
}

void Overview::after_survey(const Reply& reply, std::function<void()> then) {
  maybe_begin_survey();
  if (!surveying_) return then();
  if (awaiting_survey_.size() >= kWaitingMax) return reply->respond(busy_response());
  awaiting_survey_.push_back(std::move(then));
}

void Overview::make_summary(std::function<void(api::Summary, Now)> done) {
  maybe_begin_survey();
  cluster_.info(while_alive([this, done = std::move(done)](const NodeInfo& info, const SocketCounters&, Now) {
    cluster_.members(while_alive([this, done, info](const Cluster::Members& members, Now now) {
      const Survey* survey = survey_ && *survey_ ? &**survey_ : nullptr;
      done(summary_view(*members, incidents_, {info, cluster_.read(ListServices{}).services, survey}), now);
    }));
  }));
}

void Overview::summary(const api::SummaryQuery& request, const ReplyWith<api::Summary>& reply) {
  const auto respond = [this, reply] {
    make_summary([reply](api::Summary out, Now now) {
      out.at = api::time_text(now.wall);
      reply.send(out);
    });
  };
  if (!request.wait) return respond();
  after_survey(reply, respond);
}

void Overview::reach(api::Nothing, const ReplyWith<api::Reach>& reply) {
  after_survey(reply, [this, reply] {
    if (!*survey_) return reply.fail(survey_->error());
    reply->respond({200, "application/json", (*survey_)->body, {}});
  });
}

// ---- questions of readers ----

void Overview::spread(const api::SpreadQuery& request, const ReplyWith<api::Spread>& reply) {
  auto found = find_subject(cluster_, request);
  if (!found) return reply.fail(found.error());
  cluster_.info(while_alive([this, reply, subject = *found](const NodeInfo& info, const SocketCounters&, Now) {
    const Duration interval = shared_for(info);
    const auto make = [this, subject, interval](const SharedAnswers::Done& done) {
      ask(cluster_, weak_from_this(), "", subject.question, [subject, interval, done](const Result<Round>& round) {
        done(round ? response_of(spread_view(subject, *round, interval)) : http::error_response(round.error()));
      });
    };
    spreads_.serve(json::serialize(subject.question), interval, reply, make);
  }));
}

void Overview::view(const api::MemberName& request, const ReplyWith<api::View>& reply) {
  const std::string& name = request.name;
  if (!cluster_.read(ReadMember{name})) return reply.fail(unknown_member(name));
  views_.serve(name, std::chrono::seconds(1), reply, [this, name](const SharedAnswers::Done& done) {
    ask(cluster_, weak_from_this(), name, {{"ask", "members"}}, [done](const Result<Round>& round) {
      if (!round) return done(http::error_response(round.error()));
      auto out = other_view(*round);
      done(out ? response_of(*out) : http::error_response(out.error()));
    });
  });
}

// ---- the timeline and its streams ----

void Overview::timeline(const api::TimelineQuery& request, const ReplyWith<api::Timeline>& reply) {
  if (request.watch) return open_stream(request.last_event_id.value_or(request.after), reply);
  const Timeline::Rest rest = timeline_.after(request.after);
  api::Timeline out{api::time_text(api::wall_now()), api::time_text(timeline_.started()),
                    api::time_text(timeline_.complete_since()), timeline_.last_id(), gap_view(rest.gap)};
  for (const Timeline::Entry& entry : rest.entries) {
    if (entry.event == std::string_view("notice")) {
      out.notices.push_back(api::parse<api::TimelineNotice>(entry.json));
    } else {
      out.samples.push_back(api::parse<api::Sample>(entry.json));
    }
  }
  reply.send(out);
}

void Overview::open_stream(const std::string& after, const Reply& reply) {
  auto stream = reply->stream();
  if (!stream) return;
  const Timeline::Rest rest = after.empty() ? Timeline::Rest{} : timeline_.after(after);
  const bool resumed = !after.empty() && rest.gap == nullptr;
  const api::Hello hello{name_, api::time_text(api::wall_now()), api::time_text(timeline_.started()), resumed,
                         gap_view(rest.gap)};
  // With an id, a reader can resume even if nothing happens until it loses the stream.
  stream->send("hello", api::serialize(hello), resumed ? after : timeline_.last_id());
  if (resumed) {
    for (const Timeline::Entry& entry : rest.entries) stream->send(entry.event, entry.json, entry.id);
  }
  readers_.push_back({std::move(stream)});
  update_within(Duration::zero());
}

void Overview::send_to_all(const Timeline::Entry& entry) {
  for (const Reader& reader : readers_) reader.stream->send(entry.event, entry.json, entry.id);
}

void Overview::update_within(Duration time) {
  if (readers_.empty() || (is_update_due_ && update_timer_.expiry() <= Clock::now() + time)) return;
  is_update_due_ = true;
  update_timer_.expires_after(time);
  update_timer_.async_wait(while_alive([this](const boost::system::error_code& cancelled) {
    if (!cancelled) update_readers();
  }));
}

void Overview::update_readers() {
  is_update_due_ = false;
  std::erase_if(readers_, [](const Reader& reader) { return !reader.stream->open(); });
  if (readers_.empty()) return published_.clear();
  update_within(kLookInterval);
  if (!published_.empty() && Clock::now() >= published_sent_ + kLookInterval) {
    std::vector<std::string> names(published_.begin(), published_.end());
    names.resize(std::min(names.size(), kPublishersNamed));
    send_to_all({"state", "", api::serialize(api::Publishers{names, published_.size() > names.size()})});
    published_.clear();
    published_sent_ = Clock::now();
  }
  make_summary([this](api::Summary out, Now now) {
    const std::string text = api::serialize(out);
    const bool changed = std::exchange(sent_summary_, text) != text;
    out.at = api::time_text(now.wall);
    const std::string data = api::serialize(out);
    for (Reader& reader : readers_) {
      if (!std::exchange(reader.has_summary, true) || changed) reader.stream->send("summary", data);
    }
  });
}

}  // namespace hearsay::agent::overview
