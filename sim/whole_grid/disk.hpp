#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/lineage/position.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/test_machine.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/trust/revocations.hpp"
#include "sim/whole_grid/programs.hpp"

namespace muster::sim::whole_grid {

enum class disk_state : std::uint8_t { sound, full, failing, hanging };

/// How a database has come to its machine.
enum class provenance : std::uint8_t {
  grid,      ///< from the grid's master, or by an operator's word
  accident,  ///< restored or bootstrapped anew, without force
  snapshot,  ///< from a snapshot of a disk, which continues its term
};

/// A replica's folder.
struct database {
  grid::replication::testing::memory_store::copy content{};
  bytes known_agents{};
  bytes machines{};
  bytes revocations{};
  std::vector<std::string> undecided_tails{};

  // For the checker: what the replica has last shown.
  versions programs{};
  grid::lineage::term term{};
  grid::lineage::term damaged_term{};  ///< `term` before the damage; it counts while `term` is none
  whole_grid::provenance provenance{provenance::grid};
  instant last_force{};                  ///< when the administrator has last forced a master of this history
  grid::trust::revocations confirmed{};  ///< the administrator was told that the replica has stored these
};

[[nodiscard]] inline grid::replication::durable_meta meta_of(const database& stored) {
  return stored.content.meta ? grid::replication::decode_meta(*stored.content.meta).value()
                             : grid::replication::durable_meta{};
}

/// The files of a node and its agent.
struct node_folder {
  std::optional<bytes> grid{};
  std::optional<bytes> plans{};
  std::optional<grid::services::agents::stored_snapshot> agent_snapshot{};
  std::map<std::string, bytes> servers{};  ///< the installed ones, with their records for adoption
  bool is_drained{false};
  bytes revocations{};
  grid::trust::revocations confirmed{};  ///< for the checker, as in `database`
};

struct disk {
  disk_state state{disk_state::sound};
  whole_grid::database database{};
  node_folder node{};

  /// What a write that does not hang answers now.
  [[nodiscard]] result<void> write() const {
    if (state == disk_state::full) return fail(errc::storage_full, "No space left on device");
    if (state == disk_state::failing) return fail(errc::io_error, "Input/output error");
    return {};
  }
};

/// Takes the place of `grid::registry::probes::condition_watch`, at its slowest.
class disk_probe {
 public:
  [[nodiscard]] grid::node::protocol::daemon_condition look(const disk& watched, instant now) {
    if (watched.state == disk_state::sound) sound_at_ = now;
    grid::node::protocol::daemon_condition out{.version = "0.9.0"};
    const auto delay =
        seconds{5} + (watched.state == disk_state::hanging ? grid::node::protocol::disk_timeout : duration{});
    if (now < sound_at_.value_or(now) + delay) {
      sound_at_ = sound_at_.value_or(now);
    } else {
      out.disk = watched.state == disk_state::full
                     ? grid::node::protocol::disk_warning{grid::node::protocol::disk_fault::filling, "it is full"}
                     : grid::node::protocol::disk_warning{grid::node::protocol::disk_fault::failing};
    }
    return out;
  }

 private:
  std::optional<instant> sound_at_;
};

}  // namespace muster::sim::whole_grid
