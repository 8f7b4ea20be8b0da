#pragma once

#include <string_view>

#include "muster/message/required.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster {

/// A `service_key` for services that other nodes use. If T cannot be sent to other nodes, the key does not compile, and
/// the error says why. Define the key once, in a header that the service and its clients share:
///
///     inline const muster::cluster_key<api_message> api_key{"api-service"};
template <typename T>
class cluster_key : public service_key<T> {
 public:
  explicit cluster_key(std::string_view id) : service_key<T>{id} {
    message::require_sendable<T>();
    if constexpr (actor_kernel::is_variant<T> && !named_message<T>) {
      message::required_detail::warn_of_unnamed_variant<T>();
    }
  }
};

}  // namespace muster
