// How the public types of hearsay/files.h describe themselves.
#include <algorithm>

#include "base/size_text.h"
#include "hearsay/files.h"

namespace hearsay {

const char* name_of(FileInfo::State state) {
  switch (state) {
    case FileInfo::State::held:
      return "held";
    case FileInfo::State::coming:
      return "coming";
    case FileInfo::State::stuck:
      return "stuck";
    case FileInfo::State::unwanted:
      return "unwanted";
  }
  return "?";
}

std::optional<Error> fault_of(const FileLimits& limits) {
  if (limits.rate == 0 || limits.rate >= kFileRateMin) return std::nullopt;
  return Error{Errc::invalid_config, std::to_string(limits.rate) + " bytes a second are too few for files",
               "choose at least " + base::size_text(kFileRateMin) + ", or 0 for no limit"};
}

std::string FileStatus::line() const {
  constexpr std::size_t kNamedMax = 3;
  std::string errors;
  std::size_t with_errors = 0;
  std::uint32_t least = 100, most = 0;
  for (const Lacking& laggard : lacking) {
    if (laggard.trouble.empty()) {
      least = std::min(least, laggard.percent);
      most = std::max(most, laggard.percent);
    } else if (++with_errors <= kNamedMax) {
      errors += "; " + laggard.member + ": " + laggard.trouble;
    }
  }
  std::string text = std::to_string(held) + " of " + std::to_string(members) + (held == 1 ? " has it" : " have it");
  if (const std::size_t moving = lacking.size() - with_errors; moving > 0) {
    text += "; " + std::to_string(moving) + (moving == 1 ? " is at " : " are at ") + std::to_string(least) +
            (least == most ? "" : ".." + std::to_string(most)) + " %";
  }
  text += errors;
  if (with_errors > kNamedMax) text += "; " + std::to_string(with_errors - kNamedMax) + " more with trouble";
  if (failed > 0) text += "; not counted: " + std::to_string(failed) + " failed";
  if (others > 0)
    text += (failed > 0 ? ", " : "; not counted: ") + std::to_string(others) + " that cannot hold files";
  return text;
}

void FileArrived::fields(Fields& to) const {
  to.text("name", file.name);
  to.number("size", file.size);
  to.text("sha256", file.sha256);
  to.text("origin", file.origin);
}

std::string FileArrived::line() const {
  return "the file " + file.name + " is here: " + base::size_text(file.size) + ", put on " + file.origin;
}

void FileFigures::fields(Fields& to) const {
  to.number("held", held, "files that are whole on this member");
  to.number("lacking", lacking, "files that this member should have, and does not have yet");
  to.number("stuck", stuck, "lacking files that it cannot take, for example because its disk is full");
  to.number("connections", connections, "open connections for pieces of files");
  to.number("bytes_held", bytes_held, "bytes of the whole files");
  to.number("bytes_sent_total", bytes_sent, "bytes of pieces sent since the start");
  to.number("bytes_received_total", bytes_received, "bytes of pieces received since the start");
  to.number("bytes_reused_total", bytes_reused,
            "bytes of pieces taken from other versions on this disk since the start");
  to.number("wrong_pieces_total", wrong_pieces, "pieces received since the start that did not match their hash");
  to.number("connections_refused_total", connections_refused,
            "connections for files ended since the start: broken, with another key, or too many");
}

std::string FileFigures::line() const {
  return std::to_string(held) + " held (" + base::size_text(bytes_held) + "), " + std::to_string(lacking) +
         " lacking; sent " + base::size_text(bytes_sent) + ", received " + base::size_text(bytes_received);
}

}  // namespace hearsay
