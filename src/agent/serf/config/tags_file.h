// Serf's file of tags: a JSON object of texts. It is read with the configuration, and written when tags are
// changed at run time, so that a Serf agent can continue with it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/log/background_writer.h"
#include "agent/log/log.h"
#include "hearsay/member.h"
#include "hearsay/result.h"

namespace hearsay::agent {

// A missing file has no tags. Errors: io, too_large, invalid_argument.
Result<Tags> read_tags_file(const std::string& path, std::vector<std::string>& warnings);

// Writes in its own thread, and logs failures. The destructor waits up to two seconds for that thread.
class TagsFile {
 public:
  TagsFile(std::string path, Log& log);
  ~TagsFile();
  TagsFile(const TagsFile&) = delete;
  TagsFile& operator=(const TagsFile&) = delete;

  void write(const Tags& tags);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
  BackgroundWriter writer_;
};

}  // namespace hearsay::agent
