// A file that is being put: its bytes go into the store, and are hashed on the way.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "runtime/transfer/store.h"
#include "services/files/view.h"

namespace hearsay::transfer {

// Belongs to one thread at a time. Leaves nothing behind unless it was finished.
class Upload {
 public:
  // `size`: none if it is not known yet. Errors: too_large, io.
  static Result<std::unique_ptr<Upload>> begin(std::shared_ptr<Store> store, std::optional<std::uint64_t> size);
  Upload(std::shared_ptr<Store> store, Store::Temporary file, std::optional<std::uint64_t> size)
      : store_(std::move(store)), file_(std::move(file)), size_(size) {}
  ~Upload() { store_->drop(file_); }
  Upload(const Upload&) = delete;
  Upload& operator=(const Upload&) = delete;

  // Errors: invalid_argument (more than its size), too_large, io. After an error, the upload is worthless.
  Result<void> append(ByteView bytes);
  // The record has the contents and the SHA-256. Errors: invalid_argument (less than its size), io.
  Result<files::Record> finish();

 private:
  const std::shared_ptr<Store> store_;
  const Store::Temporary file_;
  const std::optional<std::uint64_t> size_;
  std::uint64_t received_ = 0;
  Sha256 whole_;
  Sha256 piece_;
  Bytes hashes_;
};

// Why this file cannot be announced beside the others; none: it can.
std::optional<Error> validate_put(const files::View& view, const std::string& name, std::uint32_t mode,
                                  const Tags& where);
// The same without the guard against mistyped tags, for a version that the cluster has had before.
std::optional<Error> validate_announcement(const files::View& view, const std::string& name, std::uint32_t mode,
                                           const Tags& where);

}  // namespace hearsay::transfer
