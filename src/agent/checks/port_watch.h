// Watches the ports of this agent's instances, and tells within a fifth of a second when a listener goes or comes.
// So a service whose process ended is found long before its next check, whatever user it runs as, and without a
// connection to it.
//
// It compares the kernel's list of listeners with the previous one, so instances cost nothing while nothing
// changes.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/checks/listening.h"

namespace hearsay::agent {

// Belongs to the loop's thread.
class PortWatch {
 public:
  // Called from the loop, never from one of the functions below.
  using Changed = std::function<void(const std::string& id, Listening)>;
  PortWatch(boost::asio::io_context& loop, Changed changed);
  ~PortWatch();
  PortWatch(const PortWatch&) = delete;
  PortWatch& operator=(const PortWatch&) = delete;

  void set_member(const Address& advertised);
  // Begins or continues to watch an instance, and returns what is known. None: nothing yet, or it has no port.
  std::optional<Listening> watch(const std::string& id, const std::string& address, std::uint16_t port);
  void forget(const std::string& id);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
