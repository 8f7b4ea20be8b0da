#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/front_end/api/messages.hpp"

namespace muster::grid::front_end::api {

/// A request to one of the routes that edit a registered instance. A replica applies it to the database, and an agent
/// to its own instances.
struct instance_request {
  std::string id{};
  std::vector<catalog::service_edit> edits{};  ///< at least one
  std::string_view outcome{};                  ///< a string literal for the answer, such as "registered"
};

/// Parses a request that edits an instance. Returns nullopt if the request is for another route, or has a malformed
/// path or an unknown parameter.
[[nodiscard]] std::optional<result<instance_request>> read_instance_request(const request& asked);

using instance_editor =
    std::function<void(const catalog::service_edit&, const std::function<void(const result<void>&)>&)>;
/// Applies the request's edits in order, and then sends the response through `done`.
void carry_out(instance_request wanted, const instance_editor& edit, const responder& done);

}  // namespace muster::grid::front_end::api
