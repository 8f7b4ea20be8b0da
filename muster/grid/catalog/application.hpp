#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/counted.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"
#include "muster/grid/catalog/interned.hpp"
#include "muster/grid/catalog/rollout.hpp"

namespace muster::grid::catalog {

struct former_version;
/// An application's former versions, oldest first; see versions.hpp.
using version_history = std::vector<std::shared_ptr<const former_version>>;

/// A stored application. Its *entries* are the servers, adapters, replica groups and objects that it defines.
struct application final : counted<application> {
  application(ref<interned> in_name, std::shared_ptr<const IceGrid::ApplicationInfo> in_info,
              std::shared_ptr<const descriptor::contents> in_expanded, std::uint64_t in_row_key,
              std::shared_ptr<const catalog::rollout> in_rollout = nullptr, version_history in_history = {},
              std::optional<update_strategy> in_strategy = {})
      : name{std::move(in_name)},
        info{std::move(in_info)},
        expanded{std::move(in_expanded)},
        owned{expanded},
        row_key{in_row_key},
        rollout{std::move(in_rollout)},
        history{std::move(in_history)},
        strategy{in_strategy} {}
  application(const application& other, std::shared_ptr<const descriptor::contents> owned_contents)
      : name{other.name},
        info{other.info},
        expanded{other.expanded},
        owned{std::move(owned_contents)},
        row_key{other.row_key},
        rollout{other.rollout},
        history{other.history},
        strategy{other.strategy} {}

  [[nodiscard]] std::string_view id() const noexcept { return name->text(); }

  ref<interned> name;
  std::shared_ptr<const IceGrid::ApplicationInfo> info;  ///< the descriptor, its creator and last editor
  std::shared_ptr<const descriptor::contents> expanded;  ///< all entries, with templates and variables expanded
  /// The entries of `expanded` that are in effect. An entry is left out if its name is taken, for example by another
  /// application (ownership.hpp). `owned->problems` reports the entries left out.
  std::shared_ptr<const descriptor::contents> owned;
  std::uint64_t row_key;
  /// The unfinished rollout, usually null. For each server that the rollout has already updated, `expanded` contains
  /// the new version.
  std::shared_ptr<const catalog::rollout> rollout;
  version_history history;
  std::optional<update_strategy> strategy;  ///< the stored value; `strategy_of` returns the effective strategy
};

}  // namespace muster::grid::catalog
