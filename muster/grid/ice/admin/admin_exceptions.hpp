#pragma once

#include <exception>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "muster/grid/registry/state/admin_result.hpp"

namespace muster::grid::ice {

/// An `IceGrid::DeploymentException` with the error's message. `IceGrid::Admin` throws it for failures that have no
/// exception of their own.
[[nodiscard]] std::exception_ptr to_deployment_exception(const error& cause);

/// The exception that `IceGrid::Admin` throws for this failure.
[[nodiscard]] std::exception_ptr to_admin_exception(const registry::admin_error& refusal);

/// Combines the two callbacks of an asynchronous Ice dispatch into one callback that takes an `admin_result`.
template <typename Response>
[[nodiscard]] auto reply_callback(Response response, std::function<void(std::exception_ptr)> exception) {
  return [response = std::move(response), exception = std::move(exception)](const auto& outcome) {
    if (!outcome) return exception(to_admin_exception(outcome.error()));
    if constexpr (!std::is_invocable_v<Response>) {
      response(*outcome);
    } else {
      response();
    }
  };
}

/// Like `reply_callback`, but first applies `select`, a member pointer or a function, to the result's value.
template <typename Select, typename Response>
[[nodiscard]] auto reply_callback_selecting(Select select, Response response,
                                            std::function<void(std::exception_ptr)> exception) {
  return reply_callback(
      [select, response = std::move(response)](const auto& value) { response(std::invoke(select, value)); },
      std::move(exception));
}

/// An `IceGrid::PermissionDeniedException` with this reason.
[[nodiscard]] std::exception_ptr to_permission_denied(const std::string& reason);

/// If the exception denies a session, returns its `reason` member as one line; Ice omits that member when it prints
/// the exception. For any other exception, returns `to_text(exception)`.
[[nodiscard]] std::string to_denial_text(const std::exception_ptr& exception);

}  // namespace muster::grid::ice
