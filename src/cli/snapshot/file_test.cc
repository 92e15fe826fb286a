#include "cli/snapshot/file.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

// Later releases must read this.
constexpr std::string_view kFormatOne = R"(hearsay-snapshot 1
{"saved_at":"2027-01-01T00:00:00.000Z"}
{"key":"a","value":"1\n","flags":"7","version":"5.0@n1"}
{"key":"a","base64":"/w==","ends_ms":9,"flags":"7","version":"5.0@n1"}
{"contents":"aa"}
{"contents":"bb","bytes":3}

xyz
sha256 74287b715695e9937c3b93a38e95a16985bd1e47c5c22ff2c89c70f1739ee776
)";

Snapshot sample_snapshot() {
  Snapshot snapshot{"2027-01-01T00:00:00.000Z", {}, {{"aa", 0}, {"bb", 3}}};
  snapshot.store["a"] = {{StoredValue{"1\n"}, StoredValue{"\xff", 9}}, "7", "5.0@n1"};
  return snapshot;
}

std::string path_of_descriptor(const net::Fd& fd) { return "/proc/self/fd/" + std::to_string(fd.get()); }

Result<SnapshotReader> open_bytes(std::string_view bytes) {
  const net::Fd file(::memfd_create("snapshot", MFD_CLOEXEC));
  disk::write_all(file.get(), bytes);
  return SnapshotReader::open(path_of_descriptor(file), [](double) {});
}

TEST(SnapshotFile, is_written_and_read_in_format_one) {
  const net::Fd file(::memfd_create("snapshot", MFD_CLOEXEC));
  SnapshotWriter writer(file.get(), "snapshot");
  ASSERT_TRUE(writer.begin(sample_snapshot()) && writer.add("xyz") && writer.finish());
  EXPECT_EQ(disk::read_file(path_of_descriptor(file)).value(), kFormatOne);

  const auto reader = open_bytes(kFormatOne);
  ASSERT_TRUE(reader);
  EXPECT_EQ(reader->snapshot().store, sample_snapshot().store);
  std::string contents;
  EXPECT_TRUE(reader->read_contents("bb", [&](std::string_view part) {
    contents += part;
    return Result<void>();
  }));
  EXPECT_EQ(contents, "xyz");
}

TEST(SnapshotFile, is_refused_if_it_is_cut_or_changed_anywhere) {
  for (std::size_t at = 0; at < kFormatOne.size(); ++at) {
    std::string changed(kFormatOne);
    changed[at] ^= 1;
    EXPECT_FALSE(open_bytes(changed)) << at;
    EXPECT_FALSE(open_bytes(kFormatOne.substr(0, at))) << at;
  }
}

}  // namespace
}  // namespace hearsay::cli
