// What the page and `hearsay top` show: /v1/summary, /v1/timeline, /v1/reach, /v1/spread and /v1/views. It also
// answers the agents of other members when they ask for these.
//
// An agent that nobody looks at keeps its timeline and sends nothing.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/api/router.h"
#include "agent/overview/reach.h"
#include "agent/overview/shared_answers.h"
#include "agent/overview/spread.h"
#include "agent/overview/summary.h"
#include "agent/overview/timeline.h"
#include "hearsay/queries.h"

namespace hearsay::agent::overview {

// Belongs to the loop's thread. The cluster must outlive it.
class Overview : public std::enable_shared_from_this<Overview> {
 public:
  Overview(boost::asio::io_context& loop, Cluster& cluster, std::string name);
  void start(Router& router);

  void on_notice(const Notice& notice);
  // Answers a query named kQuery.
  void answer(const QueryAsked& asked, Time now);

 private:
  void summary(const api::SummaryQuery& request, const ReplyWith<api::Summary>& reply);
  void timeline(const api::TimelineQuery& request, const ReplyWith<api::Timeline>& reply);
  void reach(api::Nothing, const ReplyWith<api::Reach>& reply);
  void spread(const api::SpreadQuery& request, const ReplyWith<api::Spread>& reply);
  void view(const api::MemberName& request, const ReplyWith<api::View>& reply);

  // A function that does nothing once this object is gone.
  template <class Function>
  auto while_alive(Function function);
  void send_report(std::uint64_t ticket);
  void sample_later();

  bool survey_is_due() const;
  void maybe_begin_survey();
  void on_survey(const Result<Round>& round);
  // Calls `then` when the survey is fresh, or has failed.
  void after_survey(const Reply& reply, std::function<void()> then);
  void make_summary(std::function<void(api::Summary, Now)> done);

  void open_stream(const std::string& after, const Reply& reply);
  void send_to_all(const Timeline::Entry& entry);
  // While a stream is open, these keep the survey going and send the summary when it changes.
  void update_within(Duration time);
  void update_readers();

  Cluster& cluster_;
  std::string name_;
  boost::asio::steady_timer sample_timer_;
  Timeline timeline_;
  Incidents incidents_;
  Arrivals arrivals_;
  SharedAnswers spreads_;
  SharedAnswers views_;

  std::optional<Result<Survey>> survey_;
  Clock::time_point survey_due_{};
  bool surveying_ = false;
  std::vector<std::function<void()>> awaiting_survey_;
  std::optional<EqualStores> equal_stores_;

  struct Reader {
    std::shared_ptr<http::EventStream> stream;
    bool has_summary = false;
  };
  std::vector<Reader> readers_;
  boost::asio::steady_timer update_timer_;
  bool is_update_due_ = false;  // the timer runs
  std::string sent_summary_;
  std::set<std::string> published_;  // members with a new state that readers have not been told of
  Clock::time_point published_sent_{};
};

}  // namespace hearsay::agent::overview
