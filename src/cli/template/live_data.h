// Answers the questions of templates from an agent, keeps the answers, and notices when one is outdated.
#pragma once

#include <map>
#include <memory>

#include "cli/client/api_client.h"
#include "cli/template/data.h"

namespace hearsay::cli {

class LiveTemplateData {
 public:
  enum class Use : std::uint8_t { once, watching };
  LiveTemplateData(ApiClient client, Use use);
  ~LiveTemplateData();
  LiveTemplateData(const LiveTemplateData&) = delete;
  LiveTemplateData& operator=(const LiveTemplateData&) = delete;

  // Errors: unreachable (the agent is down, or is not ready); refused.
  Result<SharedTemplateAnswer> ask(const TemplateQuestion& question);
  bool may_have_changed() const;
  // Whether a stream has ended since the last call, as it does when the agent restarts.
  bool take_lost_stream();
  // Until this is called, each question has one answer. It also ends the watches that nobody needs any more. False:
  // nothing has changed.
  bool forget_changed();

 private:
  class Watch;
  struct Known {
    std::unique_ptr<Watch> watch;
    std::optional<Result<SharedTemplateAnswer>> answer;
  };
  const ApiClient client_;
  const Use use_;
  std::map<TemplateQuestion, Known> known_;
};

}  // namespace hearsay::cli
