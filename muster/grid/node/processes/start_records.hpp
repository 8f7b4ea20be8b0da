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
  /// Reuses each of the server's last ports if it is free. Otherwise chooses a free port that is not recorded for any
  /// server. Fails with `unavailable`.
  [[nodiscard]] result<grid_node::start_facts> choose_ports(const std::string& server,
                                                            const descriptor::program_traits& wanted);
  /// Stores the server's record, or deletes it if `facts` has only default values.
  void store(const std::string& server, const grid_node::start_facts& facts);

 private:
  /// Keeps the port `own` if it is nonzero and free, and otherwise replaces it with a free port. `own` points into
  /// `by_server_`, so the caller must hold the lock.
  [[nodiscard]] result<void> renew(const std::string& server, std::uint16_t& own);

  const directory& record_dir_;
  mutable std::mutex mutex_;
  std::map<std::string, grid_node::start_facts> by_server_;
};

}  // namespace muster::os
