#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "muster/grid/node/host.hpp"
#include "muster/grid/node/processes/directory.hpp"

namespace muster::os {

/// Whether a program of this machine listens on the TCP port at a loopback address.
[[nodiscard]] bool is_taken_on_loopback(std::uint16_t port);

/// Keeps the `start_facts` of each server's last start in a file `<port> <error offset>`, and chooses ports. Failures
/// to write are ignored: the server then gets another port after the node's next start. Any thread may call it.
class start_records {
 public:
  explicit start_records(const directory& record_dir) : record_dir_{record_dir} {}

  /// Reads all records. Call it first.
  [[nodiscard]] result<void> load();
  [[nodiscard]] grid_node::start_facts last_of(const std::string& server) const;
  /// Returns the server's last port if that is free. Otherwise it takes a free one that no other server has had last.
  /// Fails with `unavailable`.
  [[nodiscard]] result<std::uint16_t> choose_port(const std::string& server);
  /// Default values delete the record.
  void store(const std::string& server, const grid_node::start_facts& facts);

 private:
  const directory& record_dir_;
  mutable std::mutex mutex_;
  std::map<std::string, grid_node::start_facts> by_server_;
};

}  // namespace muster::os
