// Files, and their uploads.
#pragma once

#include "api/types/common.h"

namespace hearsay::api {

// The most that one request brings or fetches.
inline constexpr std::size_t kFilePartBytes = std::size_t{4} << 20;

HEARSAY_STRUCT(FileName, "Selects one file.",
  (Text, name, "Its name, which may contain slashes.", kInPath, kSubject));

HEARSAY_STRUCT(FileDeletion, "A file to delete.",
  (Text, name, "Its name, which may contain slashes.", kInPath, kSubject),
  (WaitParameters, waiting, "", kInline),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(FileQuery, "Selects files.",
  (Text, prefix, "Only names that begin with this.", kOmitEmpty, kSubjectPrefix),
  (Optional<bool>, count,
   "`false` leaves out `members` and `held`, and is cheap enough to ask often.", kOmitEmpty));

HEARSAY_STRUCT(FileInfo, "A file of the cluster.",
  (Text, name, "Its name."),
  (Count, size, "Its size in bytes."),
  (Text, mode, "Its permissions, such as `644`."),
  (Text, sha256, "The hash of its contents."),
  (Text, id, "Names its contents, for `/v1/file-contents`."),
  (Text, origin, "The member on which it was put."),
  (Map<Text>, where, "Only members with these tags fetch it."),
  (Text, put_at, "When it was put."),
  (Text, state,
   "On this agent: `held`, `coming`, `stuck` (it cannot take it now) or `unwanted` (it has other tags, or holds "
   "no files)."),
  (Count, bytes_here, "How much of it this agent has."),
  (Count, bytes_sent, "How much of it this agent has sent since its start."),
  (Text, trouble, "Why it does not arrive, or empty."),
  (Optional<Count>, held, "In a list: how many members have it.", kOmitEmpty),
  (Optional<Count>, members, "In a list: how many should have it.", kOmitEmpty),
  (Text, version, "Its version, for `If-Match`.", kOmitEmpty));

HEARSAY_STRUCT(FileList, "Files of the cluster.",
  (List<FileInfo>, files, "Sorted by name."));

HEARSAY_STRUCT(FileHistory, "The versions of a file that this agent has seen.",
  (List<FileInfo>, versions, "The present one first. An earlier one that this agent lacks is `unwanted`."));

HEARSAY_STRUCT(FileRollback, "Selects the file to roll back.",
  (Text, name, "Its name, such as `web/app`.", kSubject),
  (bool, signed_, "The caller signs and writes its announcement.", kOmitEmpty),
  (Optional<Text>, to, "The version's SHA-256, or at least its first four digits. Default: the last good version of its rollout, or the previous one.", kOmitEmpty),
  (WaitFor, waiting, "", kInline),
  (Int, ttl_ms, "Delete it after this time, unless it is put again.", kOmitEmpty, range(0, kTtlMsMax)),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(Lacking, "A member that lacks a file.",
  (Text, member, "Its name."),
  (Count, percent, "How much it has."),
  (Text, trouble, "Why the rest does not arrive, or empty."));

HEARSAY_STRUCT(FileStatus, "Who has a file.",
  (FileInfo, file, "The file."),
  (Count, members, "How many members are up and should have it."),
  (Count, held, "How many of them have it."),
  (List<Lacking>, lacking, "The rest of them."),
  (Count, others, "Not counted: members that hold no files."),
  (Count, failed, "Not counted: failed members."),
  (Text, line, "A summary for people."));

HEARSAY_STRUCT(FileRange, "Selects a part of a file's contents.",
  (Text, id, "The `id` of a file.", kInPath),
  (Count, offset, "The first byte.", kOmitEmpty));

HEARSAY_STRUCT(FilePut, "A small file.",
  (Text, name, "Its name, which may contain slashes.", kInPath, kSubject),
  (Optional<Text>, mode, "Its permissions. Default: `644`.", kOmitEmpty),
  (List<Text>, where, "Only members with this tag fetch it: `role=web`.", kOmitEmpty),
  (Text, contents, "Its contents, up to 4 MiB.", kWholeBody),
  (WaitParameters, waiting, "", kInline),
  (Optional<Duration>, ttl, "Delete it after this time, such as `1h`, unless it is put again.", kOmitEmpty),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(FileStored, "The agent has a new file.",
  (Optional<FileInfo>, file, "The file, unless it must be signed.", kOmitEmpty),
  (Text, key, "For a signed upload: the key that announces it.", kOmitEmpty),
  (Text, value, "For a signed upload: the value to sign and write.", kOmitEmpty),
  (Optional<WaitResult>, wait, "With `wait`: how the waiting ended.", kOmitEmpty));

HEARSAY_STRUCT(UploadRequest, "A file that comes in parts.",
  (Text, name, "Its name, such as `web/app`.", kSubject),
  (Optional<Count>, size, "Its size. If it is given, the space is reserved at once.", kOmitEmpty),
  (Optional<Text>, mode, "Its permissions. Default: `644`.", kOmitEmpty),
  (Map<Text>, where, "Only members with these tags fetch it.", kOmitEmpty),
  (bool, signed_, "The caller signs and writes its announcement.", kOmitEmpty),
  (WaitFor, waiting, "", kInline),
  (Int, ttl_ms, "Delete it after this time, unless it is put again.", kOmitEmpty, range(0, kTtlMsMax)),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(UploadBegun, "An upload waits for its parts.",
  (Text, upload, "Its ID."));

HEARSAY_STRUCT(UploadId, "Selects one upload.",
  (Text, id, "The ID of an upload.", kInPath));

HEARSAY_STRUCT(UploadEnd, "An upload that has all its parts.",
  (Text, id, "The ID of an upload.", kInPath),
  (WaitParameters, waiting, "", kInline, kInQuery),
  (Optional<Duration>, ttl, "Delete it after this time, such as `1h`, unless it is put again.", kOmitEmpty),
  (Preconditions, only_if, "", kInline));

HEARSAY_STRUCT(UploadPart, "The next part of a file.",
  (Text, id, "The ID of an upload.", kInPath),
  (Count, offset, "How many bytes were sent before."),
  (Text, contents, "Up to 4 MiB.", kWholeBody));

HEARSAY_STRUCT(UploadProgress, "A part is written.",
  (Count, received, "The offset of the next part."));

}  // namespace hearsay::api
