#include "muster/placement/erased_message.hpp"

#include <utility>

namespace muster::placement {

bytes erased_message::to_bytes() {
  constexpr std::size_t small_message_bytes = 128;  // messages up to this size need only one allocation
  byte_writer into;
  into.reserve(small_message_bytes);
  write(into);
  return std::move(into).take();
}

routed_bytes::routed_bytes(std::unique_ptr<actor_kernel::undecoded_message> arrived,
                           const actor_kernel::message_type& decoded_type)
    : message_{std::move(arrived)}, type_{decoded_type} {
  request = message_->request;
  trace = message_->trace;
  is_encoded = outlives_instance = true;
  if (message_->has_credit()) grant_credit();
}

}  // namespace muster::placement
