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

namespace muster::grid::catalog {

/// A rolling update, which updates an application's servers one at a time. Until it ends, the application keeps its old
/// descriptor, and only the servers updated so far (the *switched* servers) use `target`.
struct rollout {
  struct step {
    std::string server;
    bool was_running{false};  ///< whether the server was running when the rollout began
  };

  std::shared_ptr<const IceGrid::ApplicationDescriptor> target{};  ///< the new descriptor; never null
  duration delay{};           ///< the time between withdrawing a server from discovery and stopping it
  std::vector<step> steps{};  ///< the added and changed servers
  std::size_t switched{0};    ///< the first `switched` servers in `steps` use the new descriptor
  std::string failure{};      ///< why the rollout is being undone; empty while it goes forward
  duration stable_time{};     ///< how long each updated server must stay healthy
  /// If set, it becomes the application's strategy when the rollout completes.
  std::optional<update_strategy> strategy{};
};

/// Encodes a rollout. The first byte is the version of the format.
[[nodiscard]] bytes encode(const rollout& value);
/// Decodes a rollout, even from untrusted input. Fails with `corrupt` or `incompatible`.
[[nodiscard]] result<std::shared_ptr<const rollout>> decode_rollout(byte_view input);

/// Expands an application's templates and variables during a rollout. Servers that the rollout has already updated come
/// from its new descriptor, and the others from `stored`. If `rolling` is null, expands only `stored`.
[[nodiscard]] descriptor::contents expand_during(const IceGrid::ApplicationDescriptor& stored, const rollout* rolling);

/// Checks that an update can be rolled out one server at a time. Fails with `conflict` if an adapter id or an object
/// moves to another server or group, because it would then have two owners or none during the rollout.
[[nodiscard]] result<void> check_can_roll(const descriptor::contents& before, const descriptor::contents& after);

/// Describes the progress, for example "2 of 3 servers have the new descriptor".
[[nodiscard]] std::string progress_text(const rollout& value);

}  // namespace muster::grid::catalog
