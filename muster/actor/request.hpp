#pragma once

#include <concepts>
#include <utility>

#include "muster/actor/actor_ref.hpp"

namespace muster {

/// The type of the answer to a request.
template <typename Request>
using reply_of = typename decltype(Request::reply_to)::message_type;

/// A message with a member `actor_ref<Reply> reply_to`.
template <typename T>
concept request_message = std::same_as<decltype(T::reply_to), actor_ref<reply_of<T>>>;

namespace actor_kernel {

/// Returns the `make_request` of an ask, for one call.
template <request_message Request>
[[nodiscard]] auto with_reply_to(Request request) {
  return [request = std::move(request)](const actor_ref<reply_of<Request>>& reply_to) mutable {
    request.reply_to = reply_to;
    return std::move(request);
  };
}

}  // namespace actor_kernel
}  // namespace muster
