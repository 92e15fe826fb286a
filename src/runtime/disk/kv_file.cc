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
#include "runtime/net/socket.h"

namespace hearsay::disk {
namespace {

constexpr std::uint64_t kKvFormat = 1;
constexpr int kRowBytesMax = 4 << 20;
// How long to wait for a lock of another program. Ordinary backups take none that blocks us.
constexpr int kLockPatienceMs = 1000;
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
CREATE TABLE IF NOT EXISTS meta (
  format INTEGER PRIMARY KEY, -- the greatest counts; all have these three columns
  life INTEGER NOT NULL,      -- of this node's store; 0: it has written nothing itself
  sum INTEGER NOT NULL        -- may be text: the sum, a space, and the number of entries
);
)";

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

class KvFile::Connection {
 public:
  // A prepared statement that can run many times.
  class Statement {
   public:
    Statement(const Connection& file, const char* sql) {
      sqlite3_prepare_v3(file.db_, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement_, nullptr);
    }
    ~Statement() { sqlite3_finalize(statement_); }
    Statement(const Statement&) = delete;
    Statement& operator=(const Statement&) = delete;

    // True if it was done. Always false if the statement could not be prepared.
    template <class... Values>
    bool run(const Values&... values) {
      [[maybe_unused]] int at = 0;  // there may be no values
      const bool is_done = ((bind(++at, values) == SQLITE_OK) && ...) && sqlite3_step(statement_) == SQLITE_DONE;
      sqlite3_reset(statement_);
      return is_done;
    }
    // Moves to the next row. False at the end, and on an error (Connection::failed).
    bool next() { return sqlite3_step(statement_) == SQLITE_ROW; }
    std::uint64_t number(int column) const {
      return static_cast<std::uint64_t>(sqlite3_column_int64(statement_, column));
    }
    std::int64_t signed_number(int column) const { return sqlite3_column_int64(statement_, column); }
    std::string bytes(int column) const {
      const void* data = sqlite3_column_blob(statement_, column);
      const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement_, column));
      return data == nullptr ? std::string() : std::string(static_cast<const char*>(data), size);
    }
    bool is_null(int column) const { return sqlite3_column_type(statement_, column) == SQLITE_NULL; }

   private:
    // The caller keeps `text` alive while the statement runs.
    int bind(int at, const std::string& text) {
      return sqlite3_bind_text(statement_, at, text.data(), static_cast<int>(text.size()), nullptr);
    }
    int bind(int at, const std::optional<std::string>& value) {
      if (!value) return sqlite3_bind_null(statement_, at);
      return sqlite3_bind_blob(statement_, at, value->data(), static_cast<int>(value->size()), nullptr);
    }
    int bind(int at, std::int64_t value) { return sqlite3_bind_int64(statement_, at, value); }
    int bind(int at, std::uint64_t value) { return bind(at, static_cast<std::int64_t>(value)); }
    int bind(int at, std::uint32_t value) { return bind(at, std::int64_t{value}); }

    sqlite3_stmt* statement_ = nullptr;
  };

  Connection(const std::string& path, int flags, const char* system = nullptr) {
    sqlite3_open_v2(path.c_str(), &db_, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, system);
    sqlite3_busy_timeout(db_, kLockPatienceMs);
    sqlite3_limit(db_, SQLITE_LIMIT_LENGTH, kRowBytesMax);
    // Somebody may have put a file here whose schema runs code of its own.
    sqlite3_db_config(db_, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    sqlite3_db_config(db_, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, nullptr);
    sqlite3_db_config(db_, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
    sqlite3_db_config(db_, SQLITE_DBCONFIG_ENABLE_VIEW, 0, nullptr);
  }
  ~Connection() { sqlite3_close_v2(db_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool run(const char* sql) const { return sqlite3_exec(db_, sql, nullptr, nullptr, nullptr) == SQLITE_OK; }
  // The result of the last operation, with SQLite's detailed reason.
  int code() const { return sqlite3_extended_errcode(db_); }
  int changed_rows() const { return sqlite3_changes(db_); }
  bool failed() const { return code() != SQLITE_OK && code() != SQLITE_DONE && code() != SQLITE_ROW; }
  // errno of the last error; 0: unknown. After a failed COMMIT, only SQLite's log file still has it.
  int system_error() const {
    int error = sqlite3_system_errno(db_);
    sqlite3_file* log = nullptr;
    if (error == 0 && sqlite3_file_control(db_, nullptr, SQLITE_FCNTL_JOURNAL_POINTER, &log) == SQLITE_OK &&
        log != nullptr && log->pMethods != nullptr)
      log->pMethods->xFileControl(log, SQLITE_FCNTL_LAST_ERRNO, &error);
    return error;
  }
  std::string message() const { return sqlite3_errmsg(db_); }
  // True if a transaction of another program prevents moving the log's contents into the file.
  bool is_log_held() const {
    int all = 0;
    int taken_over = 0;
    return sqlite3_wal_checkpoint_v2(db_, nullptr, SQLITE_CHECKPOINT_PASSIVE, &all, &taken_over) == SQLITE_OK &&
           taken_over < all;
  }
  bool was_moved() const {
    int moved = 0;
    sqlite3_file_control(db_, nullptr, SQLITE_FCNTL_HAS_MOVED, &moved);
    return moved != 0;
  }

 private:
  sqlite3* db_ = nullptr;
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
        std::ranges::all_of(what.former_forgotten, [&](auto number) { return drop_.run(number); }) && commit_.run();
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
    return true;
  }
  bool put(const KeptKv& entry) {
    if (!forget(entry.key)) return false;
    ++entries_;
    const KvVersion& version = entry.version;
    return put_entry_.run(entry.key, entry.value, version.time, version.writer, version.life, entry.ends_ms,
                          std::int64_t{entry.together}, sum_of(entry));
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
    return put_former_.run(former.number, what.key, what.value, what.version.time, what.version.writer,
                           what.version.life, ended_ms(what), sum_of(former));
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
    Statement former(file,
                     "SELECT number, key, value, time, writer, life, ended_ms, sum FROM former ORDER BY number");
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
      bytes += one.what.key.size() + one.what.value.value_or("").size();
    }
    if (file.failed()) return fault(kCannot, file);
  }
  {
    Statement entries(file, "SELECT key, value, time, writer, life, ends_ms, together, sum FROM entries");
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
      bytes += entry.key.size() + entry.value.value_or("").size();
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
      !file->run("BEGIN") || !file->run(kSchema) || !file->run("COMMIT")) {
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
