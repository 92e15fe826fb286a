// Patterns for names and values of tags that select members: `web`, `web*` or `^web[0-9]+$`.
//
// A plain pattern must match the whole value; '*' stands for any text, and '?' for one byte. A pattern is a regular
// expression if it begins with '^', ends with '$', or has alternatives (web|db), a class ([0-9], \d) or '.+'. It
// may match anywhere in the value, as in filters of queries. "1.2.*" and "[::1]:80" are plain.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/pattern.h"
#include "hearsay/result.h"

namespace hearsay::agent {

class TagPattern {
 public:
  // Errors: invalid_argument, if the regular expression is invalid.
  static Result<TagPattern> read(std::string_view text);
  bool takes(std::string_view value) const;
  const std::string& text() const { return plain_; }

 private:
  std::string plain_;
  std::optional<base::Pattern> expression_;
};

}  // namespace hearsay::agent
