#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "muster/actor/kernel/work_metrics.hpp"
#include "muster/placement/key_target.hpp"
#include "muster/placement/options.hpp"
#include "muster/placement/slots.hpp"

namespace muster::placement {

/// A *key* identifies an actor within its region. The key of an entity is its id; a singleton has `singleton_key`.
inline constexpr std::size_t key_bytes_max = 255;
inline constexpr std::string_view singleton_key = "instance";

/// The parts of a `region` that never change. A region manages one singleton or one kind of entities on this node.
struct region_setup {
  /// Counts a message that was rejected before it reached a mailbox.
  void record_refusal(request_outcome reason) const;

  std::shared_ptr<actor_kernel::kernel_state> kernel;
  layout kind{};  ///< singleton or entities
  std::string name;
  std::string path;  ///< the path of the `region_actor`, which is the same on all nodes
  placement_options options;
  key_target::accepted_types types;
  actor_kernel::work_metrics* metrics{nullptr};
  actor_kernel::ask_metrics* asks{nullptr};
};

}  // namespace muster::placement
