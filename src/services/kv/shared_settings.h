// Finds members whose kv.signers or kv.siblings differ from ours. Hashes of both travel with each view. A cluster
// that uses neither sends none, and so do members before version 0.4.
#pragma once

#include <optional>
#include <string>

#include "membership/component/context.h"
#include "services/kv/store.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

class SharedSettings {
 public:
  explicit SharedSettings(const KvConfig& config) { configure(config); }

  void configure(const KvConfig& config);
  std::optional<wire::KvView::Settings> to_send() const;
  // Warns of a difference, at most once in ten minutes.
  void on_view(component::Context& context, const wire::KvView& theirs);
  // Refuses to replace a signed value by an unsigned one while another member has other signers. That member would
  // keep the signed value, and the two would read different ones.
  std::optional<Error> validate_setting(const Store& store, const KvChange& change, Time now) const;

 private:
  wire::KvView::Settings ours_;
  bool others_have_some_ = false;
  std::string other_signers_at_;  // the latest member that had them
  Time other_signers_until_{};
  Time next_warning_{};
};

}  // namespace hearsay::services::kv
