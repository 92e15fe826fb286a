// Reads HostOptions::invitation_file again, because a secret may be renewed while the agent waits with an old one.
#include "hearsay/identity.h"
#include "runtime/disk/file.h"
#include "runtime/host/core.h"

namespace hearsay::host {

void Core::watch_invitation_file() {
  constexpr auto kPause = std::chrono::seconds(2);
  invitation_timer_.expires_after(kPause);
  invitation_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self == nullptr || cancelled || self->stopping_) return;
    if (self->pooled_->node().read(ReadIdentities{}).required) return;
    // While it is being replaced, the file may be missing or empty for a moment.
    if (const auto text = disk::read_file(self->invitation_file_); text && !text->empty())
      self->pooled_->command(Ask(CommandId{}, UseInvitation{*text}));
    self->watch_invitation_file();
  });
}

}  // namespace hearsay::host
