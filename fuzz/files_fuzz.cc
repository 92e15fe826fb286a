// Everything that peers say about files: each message, alone and to a swarm; chunks to a basis; announcements; keep
// lists; published progress.
#include <algorithm>
#include <cstdlib>

#include "fuzz/fuzz.h"
#include "services/files/basis.h"
#include "services/files/chunks.h"
#include "services/files/swarm.h"
#include "services/files/view.h"

using namespace hearsay;
using namespace hearsay::services::files;

namespace {

// The input is the basis, too. What is missing must make a valid request.
void check_chunks(ByteView bytes, const wire::FileChunks& list) {
  const Basis basis(bytes.size(), [bytes](std::uint64_t offset, std::span<std::uint8_t> to) {
    std::ranges::copy(bytes.subspan(offset, to.size()), to.begin());
    return true;
  });
  std::size_t size = 0;
  for (const wire::FileChunk& chunk : list.chunks) size += chunk.size;
  Bytes piece(std::min<std::size_t>(size, kPieceBytes)), request;
  const auto missing = basis.fill(list, piece);
  if (!missing) return;
  base::ByteWriter out(request);
  wire::encode(out, wire::FileRequest{list.piece, *missing});
  if (!wire::decode_file_message(request)) std::abort();
}

void check_message(ByteView bytes) {
  const auto message = wire::decode_file_message(bytes);
  if (!message) return;
  if (const auto* list = std::get_if<wire::FileChunks>(&*message)) check_chunks(bytes, *list);
  Bytes again;
  base::ByteWriter out(again);
  wire::encode(out, *message);
  if (!as_text(bytes).starts_with(as_text(again))) std::abort();
}

void check_texts(std::string_view text) {
  const auto record = decode_record(text);
  if (record && decode_record(encode(*record)) != record) std::abort();
  View view{{{"app", Record{}, {}}},
            {{Member{}, "", "v1", ""}, {Member{}, "", std::string(text), std::string(text)}}};
  view.members[0].member.is_self = true;
  if (status_of(view, "app", {})->line().empty()) std::abort();
}

// Steps: a byte with the link and the length, then the message.
void check_swarm(ByteView bytes, bool is_origin) {
  constexpr std::uint32_t kPieces = 13;
  Time now = Time(std::chrono::hours(1));
  RateLimit limit;
  Swarm swarm(now,
              {{1, "m", "", is_origin ? "m" : "0"},
               is_origin ? PieceSet::full(kPieces) : PieceSet(kPieces),
               is_origin,
               1,
               true},
              base::Rng(1), limit);
  swarm.set_peers(now, {{"0"}, {"1"}, {"2"}, {"3", "far"}});
  LinkId links[4] = {}, made = 0;
  for (base::ByteReader in(bytes); !in.empty();) {
    const unsigned step = *in.u8();
    LinkId& link = links[step % 4];
    const auto message = wire::decode_file_message(in.raw(step / 4 % 16).value_or(ByteView()));
    if (link == 0) {
      swarm.on_link(now, link = ++made, std::to_string(step % 4), step >= 128);
    } else if (!message) {
      swarm.on_time(now += std::chrono::seconds(1));
    } else if (swarm.on_message(now, link, *message) && (std::holds_alternative<wire::FileData>(*message) ||
                                                         std::holds_alternative<wire::FileChunks>(*message))) {
      swarm.on_piece(now, link, step < 192);
    }
    for (const Swarm::Action& action : swarm.take_actions()) {
      if (const auto* close = std::get_if<Swarm::Close>(&action))
        std::ranges::replace(links, close->link, LinkId{0});
      const auto* upload = std::get_if<Swarm::Upload>(&action);
      if (upload != nullptr && upload->piece != wire::kHashListPiece && !swarm.have().has(upload->piece))
        std::abort();
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes = fuzz::exact({data, size});
  check_message(bytes);
  check_chunks(bytes, {0, cut_chunks(bytes)});
  check_texts(as_text(bytes));
  for (const bool is_origin : {false, true}) check_swarm(bytes, is_origin);
  return 0;
}
