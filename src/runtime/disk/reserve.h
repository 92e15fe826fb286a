// A file that holds a little room on a disk, for a write that must succeed when something else has filled it.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>

namespace hearsay::disk {

class Reserve {
 public:
  static constexpr off_t kBytes = off_t{1} << 20;

  explicit Reserve(std::string path) : path_(std::move(path)) {}

  // Gives the file its whole size, unless that would take much of the room that is left.
  void maybe_fill();
  // Gives a part back to the disk. Not all at once, because whatever has filled the disk takes the rest. False:
  // nothing is left.
  bool release_part();

 private:
  const std::string path_;
  bool is_whole_ = false;
};

}  // namespace hearsay::disk
