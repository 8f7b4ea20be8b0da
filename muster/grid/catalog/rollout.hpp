#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::catalog {

/// An update of an application that reaches its servers one at a time. Until it ends, the application keeps its
/// descriptor, and only the *switched* servers follow `target`.
struct rollout {
  struct step {
    std::string server;
    bool was_running{false};  ///< when the rollout began
  };

  std::shared_ptr<const IceGrid::ApplicationDescriptor> target{};  ///< never null
  duration delay{};                           ///< the time between withdrawing a server from discovery and stopping it
  std::vector<step> steps{};                  ///< the added and changed servers
  std::size_t switched{0};                    ///< how many of `steps` are switched, counted from the first
  std::string failure{};                      ///< why the rollout is being undone; empty while it goes forward
  duration stable_time{};                     ///< how long each switched server must stay healthy
  std::optional<update_strategy> strategy{};  ///< if set, the application gets it together with `target`
};

/// The first byte is the version of the format.
[[nodiscard]] bytes encode(const rollout& value);
/// Fails with `corrupt` or `incompatible`. Any input is safe.
[[nodiscard]] result<std::shared_ptr<const rollout>> decode_rollout(byte_view input);

/// The entries that are in effect. `rolling` may be null.
[[nodiscard]] descriptor::contents expand_during(const IceGrid::ApplicationDescriptor& stored, const rollout* rolling);

/// Fails with `conflict` if an adapter id or an object moves to another server or group. During the rollout, both or
/// neither of them would have it.
[[nodiscard]] result<void> check_can_roll(const descriptor::contents& before, const descriptor::contents& after);

/// Such as "2 of 3 servers have the new descriptor".
[[nodiscard]] std::string progress_text(const rollout& value);

}  // namespace muster::catalog
