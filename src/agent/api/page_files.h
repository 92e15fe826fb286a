// The page of web/ as it was built into the program. cmake/page.cmake writes the definition.
#pragma once

#include <string_view>

namespace hearsay::agent {

struct PageFiles {
  std::string_view html;     // with its script and its style
  std::string_view gzip;     // the same, compressed
  std::string_view hash;     // of `html`
  std::string_view policy;   // the Content-Security-Policy that allows only this script and this style
  std::string_view missing;  // why the program has no page; then all other fields are empty
};

PageFiles page_files();

}  // namespace hearsay::agent
