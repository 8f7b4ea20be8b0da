#pragma once

#include <functional>
#include <string>
#include <string_view>
#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/messages.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/front_end/consul/query.hpp"

/// The part of Consul's HTTP interface that is service discovery (docs/reference/consul.md).
namespace muster::grid::front_end::consul {

inline constexpr std::string_view path_prefix = "/v1/";

/// A Consul request that has been matched to its route, with its parameters parsed.
struct routed_request {
  api::right right{api::right::read};
  std::string token{};  ///< from the query parameter `token`
  query read{};
  /// Builds the edit from the request's body. It is unset for a read.
  std::function<result<catalog::service_edit>(std::string_view body)> edit_from{};
  bool is_reload{false};
  bool renews_check{false};      ///< the route is one by which a program reports that its TTL check passes
  std::string node_to_forget{};  ///< the node that a `force-leave` request removes
};

/// Matches a request to its route, and checks its parameters. On failure, the error is the HTTP response to send.
[[nodiscard]] std::expected<routed_request, api::response> route(const api::request& asked,
                                                                 std::string_view datacenter);

/// The value of the header `Allow` for a target that `route` has refused with 405.
[[nodiscard]] std::string_view allowed_methods(std::string_view target);

/// Returns a callback that converts the outcome of `edit` to Consul's response, and passes that to `done`.
[[nodiscard]] std::function<void(const result<void>&)> answer_with(api::responder done,
                                                                   const catalog::service_edit& edit);
[[nodiscard]] api::response refusal_of(const error& cause);
/// Makes the response for a request whose body or parameters `routed_request::edit_from` has rejected.
[[nodiscard]] api::response refusal_of_body(const error& cause);
/// Turns an error into Consul's form, which is plain text.
[[nodiscard]] api::response as_plain_text(api::response answer);

}  // namespace muster::grid::front_end::consul
