// Reads HostOptions::invitation_file again, because a secret may be renewed while the agent waits with an old one.
#include "hearsay/identity.h"
#include "runtime/disk/file.h"
#include "runtime/host/core.h"

namespace hearsay::host {

void Core::watch_invitation_file() {
  constexpr auto kPause = std::chrono::seconds(2);
  invitation_timer_.expires_after(kPause);
  invitation_timer_.async_wait(lifetime_.guard([this](const boost::system::error_code& cancelled) {
    if (cancelled || pooled_->node().read(ReadIdentities{}).required) return;
    // While it is being replaced, the file may be missing or empty for a moment.
    if (const auto text = disk::read_file(invitation_file_); text && !text->empty())
      pooled_->command(Ask(CommandId{}, UseInvitation{*text}));
    watch_invitation_file();
  }));
}

}  // namespace hearsay::host
