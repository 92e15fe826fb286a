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

// Files of old versions lack the tables for proofs.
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
Failure<Error> KvFile::fault(std::string_view cannot, const Connection& file) const {
  const std::string what = std::string(cannot) + path_;
  switch (const int code = file.code(); code & 0xff) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_ERROR:   // its tables differ from ours
    case SQLITE_TOOBIG:  // its rows are larger than ours
      return damaged(file.message());
    case SQLITE_FULL:
      return io_fault(what, ENOSPC, setting_);
    case SQLITE_READONLY:
      return io_fault(what, EROFS, setting_);
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
    case SQLITE_PROTOCOL:  // many programs are opening it at the same time
      return fail(Errc::timed_out, what + ": another program has locked it",
                  "end that program: `fuser " + path_ + "`");
    case SQLITE_PERM:
      return fail(Errc::io, what + ": this file system refuses to lock files",
                  "mount it so that it can, or choose another " + setting_);
    case SQLITE_NOMEM:
      return io_fault(what, ENOMEM, setting_);
    case SQLITE_CANTOPEN:
    case SQLITE_IOERR:
      if (code == SQLITE_IOERR_SHORT_READ || code == SQLITE_IOERR_CORRUPTFS)
        return damaged("the disk does not give all of it back");
      return io_fault(what, file.system_error() != 0 ? file.system_error() : EIO, setting_);
    default:
      return fail(Errc::io, what + ": " + file.message(), "try again; if it stays, look at the state of the disk");
  }
}

Result<KvFile::Pieces> KvFile::load() {
  struct stat status {};
  if (::lstat(path_.c_str(), &status) != 0) {
    if (errno == ENOENT) return Pieces();
    return io_fault("cannot read " + path_, errno, setting_);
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
  struct stat status {};
  const std::string log = path_ + "-wal";
  if (::stat(log.c_str(), &status) == 0 && status.st_size > 0) {
    const Connection file(path_, SQLITE_OPEN_READONLY, "unix-none");
    file.run("PRAGMA locking_mode=EXCLUSIVE");
    return read(file);
  }
  return read(Connection(unchanging(path_), SQLITE_OPEN_READONLY | SQLITE_OPEN_URI));
}

Result<KvFile::Pieces> KvFile::read(const Connection& file) {
  using Statement = Connection::Statement;
  constexpr const char* kCannot = "cannot read ";
  if (!file.run("PRAGMA cell_size_check=ON; BEGIN")) return fault(kCannot, file);
  {
    Statement tables(file, "SELECT count(*) FROM sqlite_schema");
    if (!tables.next()) return fault(kCannot, file);
    if (tables.number(0) == 0) return damaged("it is empty");
  }
  std::uint32_t life = 0;
  std::string counted;  // empty: the entries were not counted
  {
    Statement meta(file, "SELECT format, life, sum FROM meta ORDER BY format DESC");
    if (meta.next()) {
      life = static_cast<std::uint32_t>(meta.number(1));
      if (meta.signed_number(2) != sum_of(meta.number(0), life))
        return damaged("its format is not as it was written");
      if (const std::string sum = meta.bytes(2); sum.find(' ') != std::string::npos)
        counted = sum.substr(sum.find(' ') + 1);
      if (meta.number(0) > kKvFormat) {
        return fail(Errc::wrong_state, "a later version of hearsay has made " + path_,
                    "start that version; or remove the file, and other members fill a new one");
      }
    }
    if (file.failed()) return fault(kCannot, file);
  }
  {
    Statement check(file, "PRAGMA quick_check(1)");
    if (!check.next()) return fault(kCannot, file);
    if (const std::string found = check.bytes(0); found != "ok") return damaged(found);
  }
  Pieces pieces;
  std::shared_ptr<KvToKeep> piece;
  std::size_t bytes = 0;
  const auto add_piece = [&] {
    piece = std::make_shared<KvToKeep>();
    piece->life = life;
    bytes = 0;
    pieces.push_back(piece);
  };
  add_piece();
  // Files of old versions lack some tables.
  std::set<std::string> tables;
  {
    Statement names(file, "SELECT name FROM sqlite_schema");
    while (names.next()) tables.insert(names.bytes(0));
    if (file.failed()) return fault(kCannot, file);
  }
  // Former values come first, because the store adds entries to them that have ended meanwhile.
  if (tables.contains("former")) {
    Statement former(file, tables.contains("proven") ? kSelectFormerWithProofs : kSelectFormer);
    while (former.next()) {
      if (piece->former.size() >= kPieceEntries || bytes >= kPieceBytes) add_piece();
      FormerKv& one = piece->former.emplace_back();
      one.number = former.number(0);
      one.what.key = former.bytes(1);
      if (!former.is_null(2)) one.what.value = former.bytes(2);
      one.what.version = {former.number(3), former.bytes(4), static_cast<std::uint32_t>(former.number(5))};
      if (former.number(6) != 0) one.what.ended = WallTime(std::chrono::milliseconds(former.number(6)));
      if (former.signed_number(7) != sum_of(one))
        return damaged("a former value of " + clean_text(one.what.key) + " is not as it was written");
      one.what.is_proven = former.number(8) != 0;
      bytes += one.what.key.size() + one.what.value.value_or("").size();
    }
    if (file.failed()) return fault(kCannot, file);
  }
  {
    Statement entries(file, tables.contains("proofs") ? kSelectEntriesWithProofs : kSelectEntries);
    while (entries.next()) {
      if (piece->entries.size() >= kPieceEntries || bytes >= kPieceBytes) add_piece();
      KeptKv& entry = piece->entries.emplace_back();
      entry.key = entries.bytes(0);
      if (!entries.is_null(1)) entry.value = entries.bytes(1);
      entry.version = {entries.number(2), entries.bytes(3), static_cast<std::uint32_t>(entries.number(4))};
      entry.ends_ms = entries.number(5);
      entry.together = entries.number(6) != 0;
      if (entries.signed_number(7) != sum_of(entry))
        return damaged("the entry " + clean_text(entry.key) + " is not as it was written");
      const bool is_partial = entries.number(9) != 0;
      if (entries.signed_number(10) == sum_of_proof(entries.signed_number(7), entries.bytes(8), is_partial)) {
        entry.proof = entries.bytes(8);
        entry.is_partial = is_partial;
      }
      bytes += entry.key.size() + entry.value.value_or("").size() + entry.proof.size();
    }
    if (file.failed()) return fault(kCannot, file);
  }
  std::size_t found = 0;
  for (const auto& one : pieces) found += one->entries.size();
  if (!counted.empty() && counted != std::to_string(found))
    return damaged("the number of its entries is " + std::to_string(found) + ", and should be " +
                   clean_text(counted));
  Statement known(
      file, tables.contains("last_held")
                ? "SELECT writer, life, until, later, sum, time FROM known LEFT JOIN last_held USING (writer, life)"
                : "SELECT writer, life, until, later, sum, 0 FROM known");
  while (known.next()) {
    KnownKv& writer = piece->known.emplace_back();
    writer = {known.bytes(0), static_cast<std::uint32_t>(known.number(1)), known.number(2),
              later_in(known.bytes(3)), known.number(5)};
    if (known.signed_number(4) != sum_of(writer))
      return damaged("what is known of " + clean_text(writer.writer) + " is not as it was written");
  }
  if (file.failed()) return fault(kCannot, file);
  if (tables.contains("last_held")) {
    Statement horizon(file, "SELECT time FROM last_held WHERE length(writer) = 0");
    if (horizon.next()) piece->horizon = horizon.number(0);
    if (file.failed()) return fault(kCannot, file);
  }
  entries_ = static_cast<std::int64_t>(found);
  return pieces;
}

Result<void> KvFile::open_to_write() {
  const bool makes = is_new_;
  // We create the file, because SQLite would let others read it.
  const int making = makes ? O_CREAT | O_EXCL : 0;
  if (const net::Fd made(::open(path_.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC | making, 0600)); !made.valid()) {
    if (errno == (makes ? EEXIST : ENOENT)) return changed_by_others();
    return io_fault("cannot write " + path_, errno, setting_);
  }
  is_new_ = false;
  auto file = std::make_unique<Connection>(path_, SQLITE_OPEN_READWRITE);
  // Syncs every transaction before it counts as done, and shrinks the log after a large one.
  const std::string limit = "PRAGMA journal_size_limit=" + std::to_string(kLogKeptBytes);
  if (!file->run("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL") || !file->run(limit.c_str()) ||
      !file->run("BEGIN") || !file->run(kSchema) || !file->run(kDeleteOrphans) || !file->run("COMMIT")) {
    auto why = fault("cannot write ", *file);
    file.reset();
    // Removes the empty file. At the next start it would count as a lost one.
    if (makes) is_new_ = ::unlink(path_.c_str()) == 0;
    return why;
  }
  writer_ = std::make_unique<Writer>(std::move(file), entries_);
  return {};
}

Result<void> KvFile::write(const KvToKeep& what) {
  if (writer_ == nullptr) {
    if (auto opened = open_to_write(); !opened) return opened;
  }
  const Connection& file = writer_->file();
  if (file.was_moved()) return changed_by_others();
  if (writer_->write(what)) {
    look_at_log();
    return {};
  }
  auto why = fault("cannot write ", file);
  file.run("ROLLBACK");
  return why;
}

// SQLite moves the log's contents into the file, but not beyond what another program still reads.
void KvFile::look_at_log() {
  struct stat log {};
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
