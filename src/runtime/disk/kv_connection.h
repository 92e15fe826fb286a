// An open SQLite database and its statements, as kv_file.cc needs them.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <optional>
#include <string>

#include "runtime/disk/kv_file.h"

namespace hearsay::disk {

inline constexpr int kRowBytesMax = 4 << 20;
// How long to wait for a lock of another program. Ordinary backups take none that blocks us.
inline constexpr int kLockPatienceMs = 1000;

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

}  // namespace hearsay::disk
