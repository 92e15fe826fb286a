// What a driver must do for a node. Actions are data in one ordered list; a node calls nothing back.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/notice.h"
#include "hearsay/time.h"

namespace hearsay {

// Send one datagram. If the operating system refuses it, call Node::on_send_failed.
struct SendDatagram {
  Address to;
  ByteView bytes;
};

// Open a stream. The driver answers with StreamOpened or, at the latest at `deadline`, StreamFailed.
struct OpenStream {
  StreamId stream;
  Address to;
  Time deadline;
};

// Write to an open stream. The driver queues what the socket does not take at once, and keeps the order.
// Writes to a stream that is not open (any more) are ignored.
struct WriteStream {
  StreamId stream;
  ByteView bytes;
};

// Close a stream once everything written has been handed to the operating system; `abort` drops the rest and
// resets. No input about this stream may follow.
struct CloseStream {
  StreamId stream;
  bool abort = false;
};

// Resolve a host name and answer with Node::on_reply(call, Resolved).
struct ResolveName {
  CallId call;
  std::string host;
  std::uint16_t port = 0;
};

// Save these keys for the next start, the encrypting one first. Answer with Node::on_reply(call, Saved) when they
// are saved, or cannot be. Only with CryptoConfig::save_keys.
struct SaveKeys {
  CallId call;
  std::vector<Bytes> keys;
};

// Hand the notice to the application.
struct Notify {
  Notice notice;
};

struct KvToKeep;
// Keep this part of the shared configuration for the next start, all of it or nothing. Answer with the command
// KvKept (hearsay/kv.h) once it is safe or cannot be saved. Asked for only with KvConfig::keep.
//
// Drivers of release 0.2 know it as the notice KeepKv. Therefore it is a Notify as well: a std::visit without a
// case for SaveKv takes the one for Notify. But a driver may also ignore all unknown actions. So an empty KeepKv
// with the number 0 follows the first SaveKv, unless KvConfig::handles_save_kv is set. A driver that answers this
// one first gets a Notify in place of each SaveKv.
struct SaveKv : Notify {
  std::shared_ptr<const KvToKeep> what;
};

// Byte views in actions are valid until the next input of the same node, or of another that shares its scratch
// (Resources::scratch).
using Action =
    std::variant<SendDatagram, OpenStream, WriteStream, CloseStream, ResolveName, SaveKeys, Notify, SaveKv>;

}  // namespace hearsay
