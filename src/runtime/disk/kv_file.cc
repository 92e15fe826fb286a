#include "runtime/disk/kv_file.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/hash.h"
#include "hearsay/rollouts.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"
#include "runtime/disk/kv_connection.h"
#include "runtime/net/socket.h"

namespace hearsay::disk {
namespace {

constexpr std::uint64_t kKvFormat = 1;
// SQLite shrinks the write-ahead log to this size. If the log has more than twice as much, something is wrong.
constexpr off_t kLogKeptBytes = off_t{16} << 20;
constexpr off_t kLogBytesMax = 2 * kLogKeptBytes;

constexpr const char* kSchema = R"(
CREATE TABLE IF NOT EXISTS entries (
  key TEXT PRIMARY KEY,
  value BLOB,                 -- null: deleted, which is remembered for a while
  time INTEGER NOT NULL,      -- of the write: milliseconds since 1970 * 65536 + a counter
  writer TEXT NOT NULL,       -- the member that wrote it
  life INTEGER NOT NULL,      -- of the writer's store
  ends_ms INTEGER NOT NULL,   -- milliseconds since 1970; 0: never
  together INTEGER NOT NULL,  -- 1: others were written with it
  sum INTEGER NOT NULL        -- of this row: hearsay takes a row that others have changed for damaged
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS known (
  writer TEXT NOT NULL,
  life INTEGER NOT NULL,
  until INTEGER NOT NULL,     -- all its writes up to this time are known here, whatever became of them
  later TEXT NOT NULL,        -- and these: the time of each, and of the one before it
  sum INTEGER NOT NULL,
  PRIMARY KEY (writer, life)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS last_held (  -- the row without a writer has the horizon
  writer TEXT NOT NULL,
  life INTEGER NOT NULL,
  time INTEGER NOT NULL,      -- its last value went then; decides which rows of `known` are deleted first
  PRIMARY KEY (writer, life)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS former (
  number INTEGER PRIMARY KEY, -- a later one is greater
  key TEXT NOT NULL,
  value BLOB,                 -- what it was; null: deleted
  time INTEGER NOT NULL,      -- these three are as in `entries`
  writer TEXT NOT NULL,
  life INTEGER NOT NULL,
  ended_ms INTEGER NOT NULL,  -- its time to live was over then; 0: a write deleted it
  sum INTEGER NOT NULL
);
CREATE TABLE IF NOT EXISTS proofs (  -- with identities. Older releases change `entries` and leave these rows
  key TEXT PRIMARY KEY,
  proof BLOB NOT NULL,
  partial INTEGER NOT NULL,   -- 1: other entries of its write may not have arrived
  sum INTEGER NOT NULL        -- of this row and that in `entries`; if it does not fit, the entry has no proof
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS proven (  -- the rows of `former` whose writers were proven
  number INTEGER PRIMARY KEY,
  sum INTEGER NOT NULL        -- as in `former`
);
CREATE TABLE IF NOT EXISTS meta (
  format INTEGER PRIMARY KEY, -- the greatest counts; all have these three columns
  life INTEGER NOT NULL,      -- of this node's store; 0: it has written nothing itself
  sum INTEGER NOT NULL        -- may be text: the sum, a space, and the number of entries
);
)";

constexpr const char* kDeleteOrphans =
    "DELETE FROM proofs WHERE key NOT IN (SELECT key FROM entries);"
    "DELETE FROM proven WHERE number NOT IN (SELECT number FROM former)";

// Files of old versions lack `last_held` and the tables for proofs.
constexpr const char* kSelectEntries =
    "SELECT key, value, time, writer, life, ends_ms, together, sum, NULL, 0, 0 FROM entries";
constexpr const char* kSelectEntriesWithProofs =
    "SELECT key, value, time, writer, life, ends_ms, together, entries.sum, proof, partial, proofs.sum "
    "FROM entries LEFT JOIN proofs USING (key)";
constexpr const char* kSelectFormer =
    "SELECT number, key, value, time, writer, life, ended_ms, sum, 0 FROM former ORDER BY number";
constexpr const char* kSelectFormerWithProofs =
    "SELECT number, key, value, time, writer, life, ended_ms, former.sum, proven.sum = former.sum "
    "FROM former LEFT JOIN proven USING (number) ORDER BY number";
constexpr const char* kSelectKnown = "SELECT writer, life, until, later, sum, 0 FROM known";
constexpr const char* kSelectKnownWithLastHeld =
    "SELECT writer, life, until, later, sum, time FROM known LEFT JOIN last_held USING (writer, life)";

std::int64_t sum_of(const KeptKv& entry) {
  base::Hasher hash;
  hash.add(entry.key);
  hash.add(std::uint64_t{entry.value.has_value()});
  hash.add(entry.value.value_or(""));
  hash.add(entry.version.time);
  hash.add(entry.version.writer);
  hash.add(std::uint64_t{entry.version.life});
  hash.add(entry.ends_ms);
  hash.add(std::uint64_t{entry.together});
  return static_cast<std::int64_t>(hash.value());
}

std::int64_t sum_of_proof(std::int64_t sum_of_entry, std::string_view proof, bool is_partial) {
  base::Hasher hash;
  hash.add(static_cast<std::uint64_t>(sum_of_entry));
  hash.add(proof);
  hash.add(std::uint64_t{is_partial});
  return static_cast<std::int64_t>(hash.value());
}

std::uint64_t ended_ms(const KvUpdate& what) {
  const auto ended = what.ended.value_or(WallTime{}).time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(ended).count());
}

std::int64_t sum_of(const FormerKv& former) {
  base::Hasher hash;
  hash.add(former.number);
  hash.add(static_cast<std::uint64_t>(
      sum_of(KeptKv{former.what.key, former.what.value, former.what.version, ended_ms(former.what)})));
  return static_cast<std::int64_t>(hash.value());
}

std::int64_t sum_of(const KnownKv& known) {
  base::Hasher hash;
  hash.add(known.writer);
  hash.add(std::uint64_t{known.life});
  hash.add(known.until);
  for (const KnownKv::Later& later : known.later) {
    hash.add(later.time);
    hash.add(later.before);
  }
  return static_cast<std::int64_t>(hash.value());
}

std::int64_t sum_of(std::uint64_t format, std::uint32_t life) {
  base::Hasher hash;
  hash.add(format);
  hash.add(std::uint64_t{life});
  return static_cast<std::int64_t>(hash.value());
}

std::string text_of(const std::vector<KnownKv::Later>& all) {
  std::string text;
  for (const KnownKv::Later& later : all)
    text += (text.empty() ? "" : " ") + std::to_string(later.time) + " " + std::to_string(later.before);
  return text;
}

// Malformed text gives fewer entries, which the row's checksum then reveals.
std::vector<KnownKv::Later> later_in(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at < end; ++at) {
    const auto read = std::from_chars(at, end, numbers.emplace_back());
    if (read.ec != std::errc()) return {};
    at = read.ptr;
  }
  std::vector<KnownKv::Later> all;
  for (std::size_t i = 0; i + 1 < numbers.size(); i += 2) all.push_back({numbers[i], numbers[i + 1]});
  return all;
}

// See docs/protocol/rollouts.md. The end of the prefix is the first place with three slashes.
bool is_halt_of_rollout(const KeptKv& entry) {
  return entry.value && is_rollout_key(entry.key) &&
         std::string_view(entry.key).substr(entry.key.find("///")).starts_with("///halt/");
}

// The path as a URI that tells SQLite that nobody changes the file.
std::string unchanging(const std::string& path) {
  std::string uri = "file:";
  for (const char letter : path) {
    if (letter == '%') {
      uri += "%25";
    } else if (letter == '?') {
      uri += "%3f";
    } else if (letter == '#') {
      uri += "%23";
    } else {
      uri += letter;
    }
  }
  return uri + "?immutable=1";
}

}  // namespace

// Reads and verifies the whole file, once.
class KvFile::Reader {
 public:
  Reader(const KvFile& owner, const Connection& file) : owner_(owner), file_(file) {}
  std::int64_t entries() const { return entries_; }

  Result<Pieces> read() {
    // The format comes before the other checks, so that a later version's file is not put aside as damaged. Former
    // values come before the entries, because the store adds entries to them that have ended meanwhile.
    for (const auto step :
         {&Reader::begin, &Reader::read_meta, &Reader::check_pages, &Reader::list_tables, &Reader::read_former,
          &Reader::read_entries, &Reader::check_count, &Reader::read_known, &Reader::read_horizon}) {
      if (const auto done = (this->*step)(); !done) return Failure(done.error());
    }
    return std::move(pieces_);
  }

 private:
  using Statement = Connection::Statement;

  // One transaction, so that all tables show the same moment.
  Result<void> begin() {
    if (!file_.run("PRAGMA cell_size_check=ON; BEGIN")) return failure();
    Statement tables(file_, "SELECT count(*) FROM sqlite_schema");
    if (!tables.next()) return failure();
    // SQLite accepts a file that was truncated to nothing.
    if (tables.number(0) == 0) return owner_.damaged("it is empty");
    return {};
  }

  Result<void> read_meta() {
    Statement row(file_, "SELECT format, life, sum FROM meta ORDER BY format DESC");
    if (row.next()) {
      const std::uint64_t format = row.number(0);
      life_ = static_cast<std::uint32_t>(row.number(1));
      // The checksum comes first, so that a damaged number is not taken for a later format.
      if (row.signed_number(2) != sum_of(format, life_))
        return owner_.damaged("its format is not as it was written");
      if (const std::string sum = row.bytes(2); sum.contains(' '))
        expected_entries_ = sum.substr(sum.find(' ') + 1);
      if (format > kKvFormat) {
        return fail(Errc::wrong_state, "a later version of hearsay has made " + owner_.path_,
                    "start that version; or remove the file, and other members fill a new one");
      }
    }
    add_piece();  // even a store without entries needs its life
    return status();
  }

  Result<void> check_pages() {
    Statement check(file_, "PRAGMA quick_check(1)");
    if (!check.next()) return failure();
    if (const std::string found = check.bytes(0); found != "ok") return owner_.damaged(found);
    return {};
  }

  // Files of old versions lack some tables.
  Result<void> list_tables() {
    Statement row(file_, "SELECT name FROM sqlite_schema");
    while (row.next()) tables_.insert(row.bytes(0));
    return status();
  }

  Result<void> read_former() {
    if (!tables_.contains("former")) return {};
    Statement row(file_, tables_.contains("proven") ? kSelectFormerWithProofs : kSelectFormer);
    while (row.next()) {
      maybe_add_piece(piece_->former.size());
      FormerKv& past = piece_->former.emplace_back();
      past.number = row.number(0);
      past.what.key = row.bytes(1);
      if (!row.is_null(2)) past.what.value = row.bytes(2);
      past.what.version = {row.number(3), row.bytes(4), static_cast<std::uint32_t>(row.number(5))};
      if (row.number(6) != 0) past.what.ended = WallTime(std::chrono::milliseconds(row.number(6)));
      if (row.signed_number(7) != sum_of(past))
        return owner_.damaged("a former value of " + clean_text(past.what.key) + " is not as it was written");
      past.what.is_proven = row.number(8) != 0;
      piece_bytes_ += past.what.key.size() + past.what.value.value_or("").size();
    }
    return status();
  }

  Result<void> read_entries() {
    Statement row(file_, tables_.contains("proofs") ? kSelectEntriesWithProofs : kSelectEntries);
    while (row.next()) {
      maybe_add_piece(piece_->entries.size());
      KeptKv& entry = piece_->entries.emplace_back();
      entry.key = row.bytes(0);
      if (!row.is_null(1)) entry.value = row.bytes(1);
      entry.version = {row.number(2), row.bytes(3), static_cast<std::uint32_t>(row.number(4))};
      entry.ends_ms = row.number(5);
      entry.together = row.number(6) != 0;
      const std::int64_t sum = row.signed_number(7);
      if (sum != sum_of(entry))
        return owner_.damaged("the entry " + clean_text(entry.key) + " is not as it was written");
      // A proof that does not match is not damage: an older release changes the entry, and leaves its proof behind.
      const bool is_partial = row.number(9) != 0;
      if (row.signed_number(10) == sum_of_proof(sum, row.bytes(8), is_partial)) {
        entry.proof = row.bytes(8);
        entry.is_partial = is_partial;
      }
      piece_bytes_ += entry.key.size() + entry.value.value_or("").size() + entry.proof.size();
      ++entries_;
    }
    return status();
  }

  // No checksum reveals a missing row, and its key would count as deleted.
  Result<void> check_count() {
    const std::string found = std::to_string(entries_);
    if (expected_entries_.empty() || expected_entries_ == found) return {};
    return owner_.damaged("the number of its entries is " + found + ", and should be " +
                          clean_text(expected_entries_));
  }

  // These go into the last piece, because a write that is known without its entry counts as deleted.
  Result<void> read_known() {
    Statement row(file_, tables_.contains("last_held") ? kSelectKnownWithLastHeld : kSelectKnown);
    while (row.next()) {
      KnownKv& known = piece_->known.emplace_back();
      known = {row.bytes(0), static_cast<std::uint32_t>(row.number(1)), row.number(2), later_in(row.bytes(3)),
               row.number(5)};
      if (row.signed_number(4) != sum_of(known))
        return owner_.damaged("what is known of " + clean_text(known.writer) + " is not as it was written");
    }
    return status();
  }

  Result<void> read_horizon() {
    if (!tables_.contains("last_held")) return {};
    Statement row(file_, "SELECT time FROM last_held WHERE length(writer) = 0");
    if (row.next()) piece_->horizon = row.number(0);
    return status();
  }

  void add_piece() {
    piece_ = std::make_shared<KvToKeep>();
    piece_->life = life_;
    piece_bytes_ = 0;
    pieces_.push_back(piece_);
  }
  void maybe_add_piece(std::size_t rows) {
    if (rows >= kPieceEntries || piece_bytes_ >= kPieceBytes) add_piece();
  }
  Failure<Error> failure() const { return owner_.make_failure("cannot read ", file_); }
  // Tells whether the rows of the present statement ended because of an error.
  Result<void> status() const {
    if (file_.failed()) return failure();
    return {};
  }

  const KvFile& owner_;
  const Connection& file_;
  std::set<std::string> tables_;
  std::uint32_t life_ = 0;
  std::string expected_entries_;  // empty: the writer did not count them
  std::int64_t entries_ = 0;
  Pieces pieces_;
  std::shared_ptr<KvToKeep> piece_;  // the last of them
  std::size_t piece_bytes_ = 0;
};

class KvFile::Writer {
 public:
  Writer(std::unique_ptr<Connection> file, std::int64_t entries) : file_(std::move(file)), entries_(entries) {}
  const Connection& file() const { return *file_; }

  // False: nothing was saved, and the transaction may still be open.
  bool write(const KvToKeep& what) {
    const std::int64_t before = entries_;
    const bool is_kept =
        begin_.run() && std::ranges::all_of(what.entries, [&](const KeptKv& entry) { return put(entry); }) &&
        std::ranges::all_of(what.forgotten, [&](const auto& key) { return forget(key); }) &&
        ((what.life == life_ && entries_ == before) || write_meta(what.life)) &&
        std::ranges::all_of(what.known, [&](const KnownKv& known) { return put(known); }) &&
        (!what.horizon || put_horizon(*what.horizon)) &&
        std::ranges::all_of(what.former, [&](const FormerKv& former) { return put(former); }) &&
        std::ranges::all_of(what.former_forgotten, [&](auto number) { return forget_former(number); }) &&
        commit_.run();
    if (is_kept) life_ = what.life;
    if (!is_kept) entries_ = before;
    return is_kept;
  }

 private:
  using Statement = Connection::Statement;
  // The number of entries follows the sum. Release 0.3 does not count entries: it reads only the sum, and its first
  // write removes the number.
  bool write_meta(std::uint32_t life) {
    return put_meta_.run(kKvFormat, life, std::to_string(sum_of(kKvFormat, life)) + " " + std::to_string(entries_));
  }
  bool forget(const std::string& key) {
    if (!forget_.run(key)) return false;
    entries_ -= file_->changed_rows();
    return forget_proof_.run(key);
  }
  bool forget_former(std::uint64_t number) { return drop_.run(number) && drop_proven_.run(number); }
  bool put(const KeptKv& entry) {
    if (!forget(entry.key)) return false;
    ++entries_;
    const KvVersion& version = entry.version;
    const std::int64_t sum = sum_of(entry);
    return put_entry_.run(entry.key, entry.value, version.time, version.writer, version.life, entry.ends_ms,
                          std::int64_t{entry.together}, sum) &&
           put_proof(entry, sum);
  }
  bool put_proof(const KeptKv& entry, std::int64_t sum_of_entry) {
    if (entry.proof.empty() && !entry.is_partial) return true;
    return put_proof_.run(entry.key, std::optional(entry.proof), std::int64_t{entry.is_partial},
                          sum_of_proof(sum_of_entry, entry.proof, entry.is_partial));
  }
  bool put(const KnownKv& known) {
    if (known.is_empty())
      return forget_known_.run(known.writer, known.life) && forget_held_.run(known.writer, known.life);
    const std::string later = text_of(known.later);
    return put_known_.run(known.writer, known.life, known.until, later, sum_of(known)) &&
           (known.last_held == 0 || put_held_.run(known.writer, known.life, known.last_held));
  }
  bool put_horizon(std::uint64_t horizon) {
    const std::string nobody;
    const std::uint32_t life = 0;
    return horizon == 0 ? forget_held_.run(nobody, life) : put_held_.run(nobody, life, horizon);
  }
  bool put(const FormerKv& former) {
    const KvUpdate& what = former.what;
    const std::int64_t sum = sum_of(former);
    return put_former_.run(former.number, what.key, what.value, what.version.time, what.version.writer,
                           what.version.life, ended_ms(what), sum) &&
           (!what.is_proven || put_proven_.run(former.number, sum));
  }

  const std::unique_ptr<Connection> file_;
  std::int64_t entries_;               // in the file
  std::optional<std::uint32_t> life_;  // as last written; none: not yet
  Statement begin_{*file_, "BEGIN IMMEDIATE"};
  Statement put_meta_{*file_, "INSERT OR REPLACE INTO meta VALUES (?, ?, ?)"};
  Statement put_entry_{*file_, "INSERT OR REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?)"};
  Statement forget_{*file_, "DELETE FROM entries WHERE key = ?"};
  Statement put_known_{*file_, "INSERT OR REPLACE INTO known VALUES (?, ?, ?, ?, ?)"};
  Statement forget_known_{*file_, "DELETE FROM known WHERE writer = ? AND life = ?"};
  Statement put_held_{*file_, "INSERT OR REPLACE INTO last_held VALUES (?, ?, ?)"};
  Statement forget_held_{*file_, "DELETE FROM last_held WHERE writer = ? AND life = ?"};
  Statement put_former_{*file_, "INSERT OR REPLACE INTO former VALUES (?, ?, ?, ?, ?, ?, ?, ?)"};
  Statement drop_{*file_, "DELETE FROM former WHERE number = ?"};
  Statement put_proof_{*file_, "INSERT OR REPLACE INTO proofs VALUES (?, ?, ?, ?)"};
  Statement forget_proof_{*file_, "DELETE FROM proofs WHERE key = ?"};
  Statement put_proven_{*file_, "INSERT OR REPLACE INTO proven VALUES (?, ?)"};
  Statement drop_proven_{*file_, "DELETE FROM proven WHERE number = ?"};
  Statement commit_{*file_, "COMMIT"};
};

KvFile::KvFile(std::string path, std::string setting) : path_(std::move(path)), setting_(std::move(setting)) {}

KvFile::~KvFile() = default;

Failure<Error> KvFile::damaged(const std::string& how) const {
  return fail(Errc::invalid_argument, path_ + " is damaged: " + how.substr(how.rfind('\n') + 1),
              "restart the node: it puts the file aside, and other members fill a new one");
}

Failure<Error> KvFile::changed_by_others() const {
  return fail(Errc::io, path_ + " was removed or replaced while the node ran",
              "restart the node: it begins with what is there then, and other members add what is missing");
}

// Calls a file damaged only if SQLite or our checksums found that. Other errors may be gone at the next attempt,
// and must not cause an intact file to be put aside.
Failure<Error> KvFile::make_failure(std::string_view cannot, const Connection& file) const {
  const std::string what = std::string(cannot) + path_;
  switch (const int code = file.code(); code & 0xff) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_ERROR:   // its tables differ from ours
    case SQLITE_TOOBIG:  // its rows are larger than ours
      return damaged(file.message());
    case SQLITE_FULL:
      return io_error(what, ENOSPC, setting_);
    case SQLITE_READONLY:
      return io_error(what, EROFS, setting_);
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
    case SQLITE_PROTOCOL:  // many programs are opening it at the same time
      return fail(Errc::timed_out, what + ": another program has locked it",
                  "end that program: `fuser " + path_ + "`");
    case SQLITE_PERM:
      return fail(Errc::io, what + ": this file system refuses to lock files",
                  "mount it so that it can, or choose another " + setting_);
    case SQLITE_NOMEM:
      return io_error(what, ENOMEM, setting_);
    case SQLITE_CANTOPEN:
    case SQLITE_IOERR:
      if (code == SQLITE_IOERR_SHORT_READ || code == SQLITE_IOERR_CORRUPTFS)
        return damaged("the disk does not give all of it back");
      return io_error(what, file.system_error() != 0 ? file.system_error() : EIO, setting_);
    default:
      return fail(Errc::io, what + ": " + file.message(), "try again; if it stays, look at the state of the disk");
  }
}

Result<KvFile::Pieces> KvFile::load() {
  struct stat status{};
  if (::lstat(path_.c_str(), &status) != 0) {
    if (errno == ENOENT) return Pieces();
    return io_error("cannot read " + path_, errno, setting_);
  }
  if (!S_ISREG(status.st_mode)) return damaged("it is a link, or no file");
  auto kept = read();
  is_new_ = !kept;
  return kept;
}

Result<KvFile::Pieces> KvFile::read() {
  {
    const Connection file(path_, SQLITE_OPEN_READWRITE);
    auto kept = read(file);
    if (kept || kept.error().code != Errc::io) return kept;
  }
  // SQLite needs to create a file that readers and writers share, which fails on a full or read-only disk. So no
  // other program has the file open, and we can read it without the shared one.
  struct stat status{};
  const std::string log = path_ + "-wal";
  if (::stat(log.c_str(), &status) == 0 && status.st_size > 0) {
    const Connection file(path_, SQLITE_OPEN_READONLY, "unix-none");
    file.run("PRAGMA locking_mode=EXCLUSIVE");
    return read(file);
  }
  return read(Connection(unchanging(path_), SQLITE_OPEN_READONLY | SQLITE_OPEN_URI));
}

Result<KvFile::Pieces> KvFile::read(const Connection& file) {
  Reader reader(*this, file);
  auto pieces = reader.read();
  if (pieces) entries_ = reader.entries();
  return pieces;
}

Result<void> KvFile::open_to_write() {
  const bool makes = is_new_;
  // We create the file, because SQLite would let others read it.
  const int making = makes ? O_CREAT | O_EXCL : 0;
  if (const net::Fd made(::open(path_.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC | making, 0600)); !made.valid()) {
    if (errno == (makes ? EEXIST : ENOENT)) return changed_by_others();
    return io_error("cannot write " + path_, errno, setting_);
  }
  is_new_ = false;
  auto file = std::make_unique<Connection>(path_, SQLITE_OPEN_READWRITE);
  // Syncs every transaction before it counts as done, and shrinks the log after a large one.
  const std::string limit = "PRAGMA journal_size_limit=" + std::to_string(kLogKeptBytes);
  if (!file->run("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL") || !file->run(limit.c_str()) ||
      !file->run("BEGIN") || !file->run(kSchema) || !file->run(kDeleteOrphans) || !file->run("COMMIT")) {
    auto why = make_failure("cannot write ", *file);
    file.reset();
    // Removes the empty file. At the next start it would count as a lost one.
    if (makes) is_new_ = ::unlink(path_.c_str()) == 0;
    return why;
  }
  writer_ = std::make_unique<Writer>(std::move(file), entries_);
  return {};
}

Result<void> KvFile::write(const KvToKeep& what) {
  auto written = write_once(what);
  const bool may_use_reserve = !written && std::ranges::any_of(what.entries, is_halt_of_rollout);
  while (may_use_reserve && !written && written.error().code == Errc::io && reserve_.release_part())
    written = write_once(what);
  has_rollouts_ = has_rollouts_ || std::ranges::any_of(what.entries, is_rollout_key, &KeptKv::key);
  if (written && has_rollouts_) reserve_.maybe_fill();
  return written;
}

Result<void> KvFile::write_once(const KvToKeep& what) {
  if (writer_ == nullptr) {
    if (auto opened = open_to_write(); !opened) return opened;
  }
  const Connection& file = writer_->file();
  if (file.was_moved()) return changed_by_others();
  if (writer_->write(what)) {
    look_at_log();
    return {};
  }
  auto why = make_failure("cannot write ", file);
  file.run("ROLLBACK");
  return why;
}

// SQLite moves the log's contents into the file, but not beyond what another program still reads.
void KvFile::look_at_log() {
  struct stat log{};
  if (::stat((path_ + "-wal").c_str(), &log) != 0) return;
  if (log.st_size <= kLogKeptBytes) has_warned_ = false;
  if (log.st_size <= kLogBytesMax || has_warned_ || !writer_->file().is_log_held()) return;
  has_warned_ = true;
  warning_ = path_ + "-wal has grown to " + std::to_string(log.st_size >> 20) +
             " MiB and keeps growing, because another " + "program reads " + path_ +
             " in a transaction that does not end: end that program (`fuser " + path_ +
             "` names it, beside this one)";
}

}  // namespace hearsay::disk
