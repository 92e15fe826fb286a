// Finds evidence for `hearsay why`. This node's own evidence is in its history. If another node made the
// accusation, only that node has the evidence, so we ask it, if it is a hearsay node. That takes one small datagram
// in each direction. The node that declared the member failed is asked first, because it may know what the member's
// machine answered. If it only learned of the death from another node, that one is asked next. If neither knows
// more, the first accuser is asked, who saw the most.
//
// This node also remembers its own last probes of all members, because first-hand results are the best evidence.
//
// Limits: kInquiriesMax questions at a time, with up to three requests each, and no repetitions. Only the asked
// node may answer. This node gives at most kTestimoniesPerSecond answers, each no larger than a few names.
// asked node alone; at most kTestimoniesPerSecond answers, each no larger than a few names.
#pragma once

#include <string>
#include <vector>

#include "base/per_second.h"
#include "hearsay/command.h"
#include "membership/component/context.h"
#include "membership/component/probe_report.h"
#include "membership/table/history.h"
#include "wire/extension.h"

namespace hearsay::services {

inline constexpr std::size_t kProbesKept = 512;
inline constexpr std::ptrdiff_t kProbesTold = 10;  // for one member
inline constexpr std::size_t kInquiriesMax = 16;
inline constexpr unsigned kTestimoniesPerSecond = 8;

// The node that first accused a member during its last incident, as far as the history goes. It is sorted oldest
// first.
struct Accuser {
  std::string name;   // empty: only this node, or nobody
  Address told_from;  // if the name is unknown: the address that sent the accusation in a push/pull
};
Accuser first_accuser(const std::vector<Notice>& history, std::string_view member, std::string_view self);
// The node that then declared the member failed; empty: none, or this node.
std::string declarer(const std::vector<Notice>& history, std::string_view member, std::string_view self);

class Inquiry {
 public:
  // `history` must outlive this.
  explicit Inquiry(const table::History& history);

  // `known`: what other components know of the member.
  void on_command(component::Context& context, const Why& why, Explanation known);
  void on_message(component::Context& context, MemberId sender, const wire::EvidenceRequest& request);
  void on_message(component::Context& context, MemberId sender, const wire::EvidenceAnswer& answer);
  void on_probe(const component::ProbeReport& report);
  void on_time(component::Context& context);
  Time next_deadline() const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(probes_, next_probe_, numbers_, open_, told_);
  }

 private:
  struct Open {
    std::uint32_t number = 0;
    Explanation told{};
    std::string witness;
    MemberId asked;
    Time deadline{};
    std::optional<Accuser> next{};  // asked last, unless another node knows what the member's machine answered
    bool passed_on = false;         // the present node was named by the previous one
    template <class Archive>
    void fields(Archive& archive) {
      archive(number, told.id, told.member, witness, asked, deadline);
    }
  };
  // Sends the request, or returns the reason why nobody can be asked.
  std::string ask(component::Context& context, Open& open, const Accuser& accuser);
  void ask_last(component::Context& context, Open open, const Accuser& accuser);
  void explain(component::Context& context, Open open, std::optional<Testimony> testimony) const;
  std::vector<OwnProbe> probes_of(const table::MemberTable& members, std::string_view name) const;

  const table::History* history_;
  // A past probe, kept small because there are many.
  struct Past {
    MemberId member;
    MemberId through;
    Time began{};
    Duration took{};
    OwnProbe::Answer answer = OwnProbe::Answer::none;
    std::uint8_t helpers = 0;
    std::uint8_t nacks = 0;
    template <class Archive>
    void fields(Archive& archive) {
      archive(member, through, began, took, answer, helpers, nacks);
    }
  };
  std::vector<Past> probes_;    // a ring buffer
  std::size_t next_probe_ = 0;  // the oldest one, once the buffer is full
  std::uint32_t numbers_ = 0;
  std::vector<Open> open_;
  base::PerSecond told_{kTestimoniesPerSecond};
};

}  // namespace hearsay::services
