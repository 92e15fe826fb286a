#include "agent/overview/shared_answers.h"

#include <algorithm>
#include <utility>

namespace hearsay::agent::overview {

http::Response busy_response() {
  return http::error_response(503, "busy", "readers ask this agent too many different questions",
                              "ask again in a few seconds");
}

void SharedAnswers::serve(const std::string& question, Duration interval, const Reply& reply,
                          const std::function<void(Done)>& make, int tries) {
  constexpr int kBurst = 4;
  constexpr int kTriesMax = 20;
  constexpr std::chrono::milliseconds kTryPause{250};
  forget_old();
  if (const auto known = answers_.find(question); known != answers_.end()) {
    Shared& shared = known->second;
    if (shared.response) return reply->respond(*shared.response);
    if (shared.waiting.size() >= kWaitingMax) return reply->respond(busy_response());
    return shared.waiting.push_back(reply);
  }
  const auto now = Clock::now();
  const Duration cost = interval / 2;
  if (paid_until_ > now + (kBurst - 1) * cost) {
    if (tries == kTriesMax) return reply->respond(busy_response());
    return reply->on_late(kTryPause, [this, question, interval, reply, make, tries] {
      serve(question, interval, reply, make, tries + 1);
    });
  }
  paid_until_ = std::max(paid_until_, now) + cost;
  answers_[question].waiting.push_back(reply);
  make([this, question, interval](const http::Response& response) {
    Shared& shared = answers_[question];
    shared.response = response;
    shared.until = Clock::now() + interval;
    for (const Reply& reader : std::exchange(shared.waiting, {})) reader->respond(response);
  });
}

void SharedAnswers::forget_old() {
  std::erase_if(answers_, [now = Clock::now()](const auto& entry) { return entry.second.until <= now; });
}

}  // namespace hearsay::agent::overview
