// Requests of Serf's RPC: the reader finds the same requests however the bytes are cut, and their filters can be
// used. The first byte is the size of the pieces.
#include <algorithm>
#include <string>

#include "agent/serf/rpc/filters.h"
#include "fuzz/fuzz.h"
#include "rpc/request.h"

using namespace hearsay;

namespace {

void use_filters(const rpc::Request& request) {
  if (const auto* stream = std::get_if<rpc::Stream>(&request.body)) {
    std::set<std::string> queries;
    const auto filter = agent::serf_rpc::StreamFilter::read(stream->filter);
    if (filter) filter->add_queries(queries);
    if (filter && filter->takes("query", "load")) REQUIRE(queries.contains("load") || queries.contains("*"));
  }
  if (const auto* members = std::get_if<rpc::Members>(&request.body)) {
    Member member;
    member.name = "n1";
    member.tags = {{"role", "web"}};
    if (const auto filter = agent::serf_rpc::MemberFilter::read(*members)) filter->takes(member);
  }
}

std::string read_all(ByteView bytes, std::size_t piece) {
  rpc::RequestReader reader;
  std::string found;
  for (; !bytes.empty(); bytes = bytes.subspan(std::min(piece, bytes.size()))) {
    reader.add(bytes.first(std::min(piece, bytes.size())));
    while (true) {
      const auto request = reader.next();
      if (!request) return found + request.error().cause;
      if (!*request) break;
      found += (*request)->command + " " + std::to_string((*request)->seq) + "\n";
      if (std::holds_alternative<rpc::Unknown>((*request)->body)) return found;
      use_filters(**request);
    }
  }
  return found;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes bytes = fuzz::exact({data + 1, size - 1});
  REQUIRE(read_all(bytes, size) == read_all(bytes, data[0] + 1U));
  return 0;
}
