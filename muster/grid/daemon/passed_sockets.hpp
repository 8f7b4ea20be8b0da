#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "muster/os/file.hpp"

namespace muster::os {

/// The sockets that a process keeps open across `exec`, for the program that replaces it. During the reload, the kernel
/// queues incoming connections and data. Not thread-safe.
class passed_sockets {
 public:
  /// The sockets that the previous program has left open. Call it before the process opens any.
  [[nodiscard]] static passed_sockets find();

  void add(file_descriptor socket) { sockets_.push_back(std::move(socket)); }
  /// Takes the listening or datagram socket that is bound to this address. If there is none, it closes the sockets with
  /// the same type and port, so that the caller can bind a new one.
  [[nodiscard]] file_descriptor take_bound(int type, const sockaddr* address, std::size_t address_bytes);
  /// Takes the connections that were accepted at this port.
  [[nodiscard]] std::vector<file_descriptor> take_connections(std::uint16_t port);
  /// Lets the sockets survive `exec`. They get numbers from `first_number` on, if the process's limit allows that.
  void keep_open(int first_number);

 private:
  std::vector<file_descriptor> sockets_;
};

}  // namespace muster::os
