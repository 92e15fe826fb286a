// The files that a TLS client needs.
#pragma once

#include <string>

namespace hearsay::http {

// PEM files. They are read again for each connection, so a renewed certificate is used at once.
struct TlsFiles {
  std::string ca_file;    // the authorities that sign servers' certificates; empty: those of this system
  std::string cert_file;  // our certificate and the intermediate ones; empty: none
  std::string key_file;
  std::string ca_setting = "ca_file";  // what errors call the setting or option for ca_file

  bool operator==(const TlsFiles&) const = default;
};

}  // namespace hearsay::http
