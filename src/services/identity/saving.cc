#include "services/identity/saving.h"

#include <utility>

namespace hearsay::services::identity {

void Saving::on_time(Context& context) {
  if (context.now.steady < next_deadline()) return;
  due_ = kNever;
  is_writing_ = true;
  written_ = std::exchange(waiting_, {});
  context.out.notify({context.now, SaveIdentity{}});
}

void Saving::on_saved(Context& context, const std::string& fault) {
  is_writing_ = false;
  std::optional<Error> error;
  if (!fault.empty()) {
    error =
        Error{Errc::io, context.config.name + " cannot save its identities: " + fault, "it tries again every 2 s"};
    due_ = std::min(due_, context.after(std::chrono::seconds(2)));
    if (fault != fault_) context.out.notify({context.now, Warning{hearsay::describe(*error)}});
  }
  fault_ = fault;
  for (const Then& then : std::exchange(written_, {})) then(context, error);
}

}  // namespace hearsay::services::identity
