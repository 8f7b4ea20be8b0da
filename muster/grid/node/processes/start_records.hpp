#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/host.hpp"
#include "muster/grid/node/processes/directory.hpp"

namespace muster::grid::node::processes {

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
  [[nodiscard]] start_facts last_of(const std::string& server) const;
  /// Reuses each of the server's last ports if it is free. Otherwise chooses a free port that is not recorded for any
  /// server. Fails with `unavailable`.
  [[nodiscard]] result<start_facts> choose_ports(const std::string& server,
                                                 const catalog::descriptor::program_traits& wanted);
  /// Stores the server's record, or deletes it if `facts` has only default values.
  void store(const std::string& server, const start_facts& facts);

 private:
  /// Keeps the port `own` if it is nonzero and free, and otherwise replaces it with a free port.
  [[nodiscard]] result<void> renew(const std::string& server, std::uint16_t& own) MUSTER_REQUIRES(mutex_);

  const directory& record_dir_;
  mutable checked_mutex mutex_;
  std::map<std::string, start_facts> by_server_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::node::processes
