// Messages between hearsay nodes: a decoded message gives the same bytes when encoded again.
#include "fuzz/again.h"
#include "wire/announcements.h"
#include "wire/extension.h"

using namespace hearsay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  if (const auto extension = wire::decode_extension(bytes)) {
    Bytes once;
    base::ByteWriter out(once);
    wire::encode(out, *extension);
    REQUIRE(fuzz::same(once, ByteView(bytes).first(wire::kExtensionBytes)));
  }
  const ByteView told = wire::summary_in(bytes);
  if (const auto summary = wire::decode_table_summary(told)) {
    Bytes once;
    base::ByteWriter out(once);
    wire::encode(out, *summary);
    REQUIRE(once.size() <= told.size() && fuzz::same(once, told.first(once.size())));
  }
  fuzz::again(bytes, wire::decode_view_pull(bytes));
  fuzz::again(bytes, wire::decode_rumor_announcement(bytes));
  fuzz::again(bytes, wire::decode_rumor_request(bytes));
  fuzz::again(bytes, wire::decode_evidence_request(bytes));
  fuzz::again(bytes, wire::decode_evidence(bytes));
  return 0;
}
