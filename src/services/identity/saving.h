// Asks the driver to save the identity, one write at a time, and continues what has waited for that.
#pragma once

#include <functional>
#include <vector>

#include "hearsay/identity_driver.h"
#include "services/service.h"

namespace hearsay::services::identity {

using component::Context;
using component::Origin;

class Saving {
 public:
  using Then = std::function<void(Context&, const std::optional<Error>& disk_error)>;

  // Saves all changes up to the end of this input. A failed write is repeated, but `then` is called only once.
  void save(const Context& context, Then then = nullptr) {
    if (then) waiting_.push_back(std::move(then));
    due_ = context.now.steady;
  }
  // Ends the command with this answer once that is done.
  template <ServiceCommand T>
  void save_and_end(const Context& context, CommandId id, typename T::Answer answer) {
    save(context, [id, answer](Context& then, const std::optional<Error>& disk_error) {
      disk_error ? refuse(then, id, *disk_error) : done<T>(then, id, answer);
    });
  }
  bool is_saved() const { return due_ == kNever && !is_writing_; }
  bool has_failed() const { return !error_.empty(); }

  Time next_deadline() const { return is_writing_ ? kNever : due_; }
  void on_time(Context& context);
  void on_saved(Context& context, const std::string& disk_error);

 private:
  std::vector<Then> waiting_;
  std::vector<Then> written_;  // these wait for the present write
  Time due_ = kNever;
  bool is_writing_ = false;
  std::string error_;
};

}  // namespace hearsay::services::identity
