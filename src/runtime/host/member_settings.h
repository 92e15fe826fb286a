// The settings of a member with sockets and a disk, whether an agent runs it, or a program in C or Python.
#pragma once

#include <optional>
#include <string>

#include "hearsay/host.h"
#include "settings/setting.h"

namespace hearsay::host {

struct MemberConfig {
  Config node;  // advertise is invalid until it is derived from the bound address
  Profile profile = Profile::lan;
  Address bind;                     // invalid: all addresses
  std::string advertise_interface;  // node.advertise is the address of this interface; empty: of none
  std::string advertise_host;       // the host name that node.advertise was looked up from; empty: none
  settings::Texts join;
  std::string data_dir;
  bool rejoin = true;
  bool kv_on_disk = true;
  std::string keyring_file;
  std::string invitation_file;
};

// Includes the rows of settings/node_settings.
settings::Settings member_settings(MemberConfig& c);
// Sets the defaults of the last profile among these values. Call it before they are read.
void apply_profile(const std::vector<settings::Given>& values, MemberConfig& config);
// The settings that were changed from their defaults, but have no effect without another one.
std::vector<ConfigFault> idle_settings(MemberConfig config);
HostOptions host_options(const MemberConfig& config);

}  // namespace hearsay::host
