// Replaces files so that a crash leaves either the old or the new contents.
#pragma once

#include <string>
#include <string_view>

#include "hearsay/result.h"

namespace hearsay::disk {

// Makes Errc::io from `what`, the system's text for errno `error`, and a cure. `elsewhere` names the setting that
// chooses another place, such as "--data-dir".
Failure<Error> io_error(const std::string& what, int error, std::string_view elsewhere);

// Reads a file that people wrote, such as a configuration or a list of keys. Errors: io, too_large, with the file's
// name and the system's reason.
inline constexpr std::size_t kReadBytesMax = std::size_t{1} << 20;
Result<std::string> read_file(const std::string& path, std::size_t bytes_max = kReadBytesMax);
// The same for text. Drops the byte order mark that some editors put before UTF-8.
Result<std::string> read_text_file(const std::string& path);
// The same for text with commands to run. Errors: also refused, if it belongs neither to this user nor to root, or
// if everybody may write it.
Result<std::string> read_trusted_file(const std::string& path);

// True if all bytes were written; otherwise errno has the reason.
bool write_all(int fd, std::string_view bytes);

// Replaces the file at `path`, or the one that a link there points to. PATH.new is written and synced, then renamed
// over it, and the directory is synced. Only the owner may read the file. Errors: io; the old file is unchanged,
// unless only the last sync failed.
Result<void> replace_file(const std::string& path, std::string_view bytes, std::string_view elsewhere);
// Removes a file, and syncs its directory, so that a power cut does not bring it back. Errors: io.
Result<void> remove_file(const std::string& path, std::string_view elsewhere);
// Whether this file is mounted by itself, as by `docker run -v FILE:FILE`. It cannot be renamed over.
bool is_mounted_file(const std::string& path);
// Renames `from` over `to`. A mounted file is overwritten instead, which is not atomic, and keeps its owner and
// mode. False: errno has the reason.
bool move_over(const std::string& from, const std::string& to);
// For a file that other programs use, too. It is overwritten if it is mounted, if its directory may not be written,
// or with `keep_rights`; then it keeps its owner and mode. Otherwise it is replaced. REQUIRES: blanks may follow
// `json`.
Result<void> save_json_file(const std::string& path, std::string json, bool keep_rights,
                            std::string_view elsewhere);
// Whether this user may write the file or directory at `path`, or else make it. Errors: io.
Result<void> check_writable(const std::string& path, std::string_view elsewhere);
// replace_file in an open directory, without following links. Only the last part of `path` is used, and all of it
// in errors.
Result<void> replace_file_in(int directory, const std::string& path, std::string_view bytes,
                             std::string_view elsewhere);

}  // namespace hearsay::disk
