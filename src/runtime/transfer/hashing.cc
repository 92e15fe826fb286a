#include "runtime/transfer/hashing.h"

#include <openssl/evp.h>

#include "base/check.h"
#include "runtime/net/own_openssl.h"

namespace hearsay::transfer {

// Our own context always has SHA-256, so these checks fail only without memory, as any allocation would.
Sha256::Sha256() : context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
  CHECK(context_ != nullptr && EVP_DigestInit_ex(context_.get(), net::own_sha256(), nullptr) == 1);
}

void Sha256::add(ByteView bytes) { CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1); }

wire::FileHash Sha256::finish() {
  wire::FileHash hash{};
  CHECK(EVP_DigestFinal_ex(context_.get(), hash.data(), nullptr) == 1);
  CHECK(EVP_DigestInit_ex(context_.get(), nullptr, nullptr) == 1);
  return hash;
}

wire::FileHash hash_of(ByteView bytes) {
  Sha256 sha256;
  sha256.add(bytes);
  return sha256.finish();
}

files::Contents contents_of(std::uint64_t size, ByteView hashes) {
  Bytes head;
  base::ByteWriter(head).u64(size);
  Sha256 sha256;
  sha256.add(head);
  sha256.add(hashes);
  return {size, sha256.finish()};
}

bool matches(ByteView hashes, std::uint32_t piece, ByteView bytes) {
  return same_bytes(hashes.subspan(piece * sizeof(wire::FileHash), sizeof(wire::FileHash)), hash_of(bytes));
}

}  // namespace hearsay::transfer
