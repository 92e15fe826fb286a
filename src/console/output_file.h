// A result file that is written completely or not at all. It is created before the work begins, so that errors come
// early. An existing file stays until the new one is complete.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::console {

// A file that a command reads or writes, and the option that named it.
struct NamedFile {
  std::string word;
  std::string path;  // empty: not given
};
// Refuses two results in one file, and a result that would overwrite an input. Errors: invalid_argument.
Result<void> check_apart(const std::vector<NamedFile>& read, const std::vector<NamedFile>& written);

class OutputFile {
 public:
  // Creates an empty file beside `path`. Errors: io, with cause and cure; nothing is left behind.
  static Result<OutputFile> create(const std::string& path);
  OutputFile(OutputFile&& other) noexcept;
  OutputFile& operator=(OutputFile&&) = delete;
  ~OutputFile();  // without commit(), nothing has changed

  // Writes the text, and renames the file to `path`. Errors: io; an existing file is unchanged.
  Result<void> commit(std::string_view text);
  const std::string& path() const { return path_; }

 private:
  OutputFile(std::string path, std::string temporary, int fd)
      : path_(std::move(path)), temporary_(std::move(temporary)), fd_(fd) {}

  std::string path_;
  std::string temporary_;
  int fd_ = -1;
};

}  // namespace hearsay::console
