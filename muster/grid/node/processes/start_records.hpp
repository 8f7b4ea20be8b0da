#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/host.hpp"
#include "muster/grid/node/processes/directory.hpp"

namespace muster::os {

/// Whether a program of this machine listens on the TCP port at a loopback address.
[[nodiscard]] bool is_taken_on_loopback(std::uint16_t port);

/// Keeps the `start_facts` of each server's last start in a file `<port> <error offset> [<name> <port>]...`, and
/// chooses ports. Failures to write are ignored: the server then gets other ports after the node's next start. Any
/// thread may call it.
class start_records {
 public:
  explicit start_records(const directory& record_dir) : record_dir_{record_dir} {}

  /// Reads all records. Call it first.
  [[nodiscard]] result<void> load();
  [[nodiscard]] grid_node::start_facts last_of(const std::string& server) const;
  /// Each port is the server's last one if that is free, and otherwise a free one that no server has had last. Fails
  /// with `unavailable`.
  [[nodiscard]] result<grid_node::start_facts> choose_ports(const std::string& server,
                                                            const descriptor::program_traits& wanted);
  /// Default values delete the record.
  void store(const std::string& server, const grid_node::start_facts& facts);

 private:
  /// `own` is in `by_server_`. Call it under the lock.
  [[nodiscard]] result<void> renew(const std::string& server, std::uint16_t& own);

  const directory& record_dir_;
  mutable std::mutex mutex_;
  std::map<std::string, grid_node::start_facts> by_server_;
};

}  // namespace muster::os
