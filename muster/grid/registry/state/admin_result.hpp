#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <Ice/Identity.h>

#include "muster/base/result.hpp"

namespace muster::grid::registry {

/// How an administrator's request failed. `IceGrid::Admin` has an exception for each value.
enum class admin_failure : std::uint8_t {
  refused,  ///< any failure that no other value describes
  locked,   ///< another session holds the lock for updating applications
  object_exists,
  object_unknown,
  adapter_unknown,
  application_unknown,
  server_unknown,
  server_not_started,
  server_not_stopped,
  server_not_signalled,
  node_unknown,
  node_unreachable,
  not_patched,
  replica_unknown,
  replica_unreachable,
  inspection_failed,  ///< a log file or an `Ice.Admin` facet of a process could not be read
};

/// An error, with the name of the object, adapter, server or other item that it concerns.
struct admin_error {
  error cause{};
  admin_failure failure{admin_failure::refused};
  std::string name{};      ///< the item that `failure` refers to; for `locked`, the user who holds the lock
  Ice::Identity object{};  ///< used instead of `name` for objects
  bool is_stored{false};   ///< true if the application's change was stored, although a node could not apply it
};

template <typename T>
using admin_result = std::expected<T, admin_error>;

template <typename T>
using admin_answer = std::function<void(const admin_result<T>&)>;

/// Wraps an error so that it can be returned as a failed `admin_result`.
[[nodiscard]] inline std::unexpected<admin_error> refuse(error cause, admin_failure failure = admin_failure::refused,
                                                         std::string name = {}) {
  return std::unexpected<admin_error>{{std::move(cause), failure, std::move(name)}};
}

/// Wraps the callback of a request to start or stop a server. The wrapper reports success if the server is already in
/// the wanted state.
[[nodiscard]] inline admin_answer<void> accepting_conflict(admin_answer<void> answer) {
  return [answer = std::move(answer)](const admin_result<void>& outcome) {
    outcome || outcome.error().cause.code == errc::conflict ? answer({}) : answer(outcome);
  };
}

/// Joins the first 100 items and appends, for example, "and 7 more". This keeps an error about very many servers small
/// enough for a reply.
[[nodiscard]] std::string join_truncated(std::span<const std::string> items, std::string_view separator);

}  // namespace muster::grid::registry
