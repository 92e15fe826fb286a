#include "runtime/transfer/upload.h"

#include <algorithm>

#include "base/size_text.h"
#include "runtime/disk/file.h"

namespace hearsay::transfer {
namespace {

Failure<Error> too_large_a_file(const std::string& size) {
  return fail(Errc::too_large, "the file has " + size + "; the limit is 64 GiB", "split it");
}

}  // namespace

Result<std::unique_ptr<Upload>> Upload::begin(std::shared_ptr<Store> store, std::optional<std::uint64_t> size) {
  if (size > kFileSizeMax) return too_large_a_file(base::size_text(*size));
  auto file = store->make_temporary();
  if (!file) return Failure(file.error());
  auto upload = std::make_unique<Upload>(store, *std::move(file), size);
  if (auto room = store->reserve(upload->file_.fd.get(), size.value_or(0)); !room) return Failure(room.error());
  return upload;
}

Result<void> Upload::append(ByteView bytes) {
  const std::uint64_t after = received_ + bytes.size();
  if (size_ && after > *size_)
    return fail(Errc::invalid_argument, "the file is longer than it was said to be", "put it again");
  if (after > kFileSizeMax) return too_large_a_file("no end");
  if (auto room = store_->reserve(file_.fd.get(), after); !room) return room;
  if (const int error = write_at(file_.fd.get(), received_, bytes); error != 0)
    return disk::io_error("cannot write the copy", error, "directory for files");
  whole_.add(bytes);
  while (!bytes.empty()) {
    const std::size_t taken =
        std::min<std::size_t>(bytes.size(), files::kPieceBytes - received_ % files::kPieceBytes);
    piece_.add(bytes.first(taken));
    bytes = bytes.subspan(taken);
    received_ += taken;
    if (received_ % files::kPieceBytes == 0) base::ByteWriter(hashes_).raw(piece_.finish());
  }
  return {};
}

Result<files::Record> Upload::finish() {
  if (size_ && received_ != *size_) {
    return fail(Errc::invalid_argument,
                "only " + std::to_string(received_) + " of " + std::to_string(*size_) + " bytes have come",
                "put it again");
  }
  if (received_ % files::kPieceBytes != 0) base::ByteWriter(hashes_).raw(piece_.finish());
  const files::Record record{contents_of(received_, hashes_), whole_.finish()};
  if (auto kept = store_->adopt(file_, record.contents, hashes_); !kept) return Failure(kept.error());
  return record;
}

std::optional<Error> validate_put(const files::View& view, const std::string& name, std::uint32_t mode,
                                  const Tags& where) {
  if (auto error = validate_announcement(view, name, mode, where)) return error;
  const files::Announced* present = view.find(name);
  const auto has_tags = [&](const files::MemberFiles& holder) {
    return std::ranges::includes(holder.member.tags, where);
  };
  if (present == nullptr || present->record.where == where || std::ranges::any_of(view.members, has_tags))
    return std::nullopt;
  return Error{Errc::invalid_argument, "no member has these tags, so all would lose the present " + name,
               "compare them with the tags in `hearsay members`"};
}

std::optional<Error> validate_announcement(const files::View& view, const std::string& name, std::uint32_t mode,
                                           const Tags& where) {
  if (auto error = fault_of_file_name(name)) return error;
  if (auto error = files::validate_where(where)) return error;
  if (mode > 0777)
    return Error{Errc::invalid_argument, "the mode is above 777",
                 "special bits do not travel; in a program, write it in octal: 0755"};
  const auto& all = view.files;
  if (view.find(name) != nullptr) return std::nullopt;
  for (const files::Announced& file : all) {
    if (!name.starts_with(file.name + "/") && !file.name.starts_with(name + "/")) continue;
    return Error{Errc::invalid_argument,
                 "there is a file \"" + file.name + "\", and a name cannot be a folder, too",
                 "choose another name, or delete that file"};
  }
  if (all.size() < kFileNamesMax) return std::nullopt;
  return Error{Errc::too_large, "there are " + std::to_string(all.size()) + " files already, which is the limit",
               "delete some, or put many small files into one archive"};
}

}  // namespace hearsay::transfer
