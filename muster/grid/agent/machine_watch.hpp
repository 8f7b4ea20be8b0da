#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include "muster/grid/agent/agent_driver.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::agent {

/// Checks the agent's address and disk space once a second. It has its own thread, because both checks may hang.
class machine_watch {
 public:
  struct subjects {
    /// The agent's address; it counts as lost only if the machine once had it, which is not the case behind NAT.
    std::string address;
    std::filesystem::path directory;
    /// Optional. It is called every few seconds while the address is lost, and may block.
    std::function<void()> on_address_lost{};
  };

  machine_watch(subjects watched, agent_driver& agent, event_log& log);

  /// The agent's part of `/metrics`. Any thread may call it.
  [[nodiscard]] std::string metrics_text() const;

 private:
  void look();

  const subjects watched_;
  /// Records that the machine has had the agent's address at some time.
  const node::processes::state_file address_file_{watched_.directory / "muster" / "address",
                                                  node::envelope::bare_form::text};
  const bytes address_{watched_.address.begin(), watched_.address.end()};
  agent_driver& agent_;
  event_log& log_;
  bool has_had_address_{false};
  std::uint64_t misses_{0};  ///< consecutive checks that have not found the address
  std::atomic<std::uint64_t> disk_bytes_{0};
  std::atomic<std::uint64_t> disk_free_bytes_{0};
  os::strand strand_{{.name = "agent machine"}};
};

}  // namespace muster::grid::agent
