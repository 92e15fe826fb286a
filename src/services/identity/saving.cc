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

void Saving::on_saved(Context& context, const std::string& disk_error) {
  is_writing_ = false;
  std::optional<Error> error;
  if (!disk_error.empty()) {
    error = Error{Errc::io, context.config.name + " cannot save its identities: " + disk_error,
                  "it tries again every 2 s"};
    due_ = std::min(due_, context.after(std::chrono::seconds(2)));
    if (disk_error != error_) context.out.notify({context.now, Warning{hearsay::describe(*error)}});
  }
  error_ = disk_error;
  for (const Then& then : std::exchange(written_, {})) then(context, error);
}

}  // namespace hearsay::services::identity
