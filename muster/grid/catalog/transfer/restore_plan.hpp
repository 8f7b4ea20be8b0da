#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog::transfer {

/// The changes that restore one application, object or external node from a backup.
struct restore_step {
  enum class kind : std::uint8_t { application, object, node };
  /// What a step does. A `skip` makes no changes: it marks an application that an early release stored, but that this
  /// version rejects as invalid.
  enum class action : std::uint8_t { add, change, remove, skip };

  restore_step::kind subject_kind;
  restore_step::action verb;
  std::string subject;
  std::vector<catalog::change> changes;
  std::vector<std::string> removed_parts{};  ///< the parts that a `change` removes, such as "server 'web-3'"

  [[nodiscard]] bool removes() const noexcept { return verb == action::remove || !removed_parts.empty(); }
};

/// Plans the steps that give `current` the applications, objects and external nodes of `saved`, or that restore only
/// `application`. Dynamic adapters, other instances and tokens are not restored. The steps have been tested in this
/// order on a copy of `current`, and removals come as late as possible. Fails if no order works, or if an application
/// has an unfinished rollout that is being undone or whose target is not the saved descriptor.
[[nodiscard]] result<std::vector<restore_step>> plan_restore(const state& current, const state& saved,
                                                             const std::optional<std::string>& application = {});

}  // namespace muster::grid::catalog::transfer
