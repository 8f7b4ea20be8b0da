#pragma once

#include <future>
#include <memory>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Waits until an actor is registered under the key.
template <typename Message>
[[nodiscard]] actor_ref<Message> await_actor(muster_node& node, const service_key<Message>& key) {
  const auto promise = std::make_shared<std::promise<actor_ref<Message>>>();
  auto future = promise->get_future();
  const auto subscriber =
      node.system().spawn<listing<Message>>("", [promise](auto& self, const listing<Message>& current) {
        if (current.refs.empty()) return;
        promise->set_value(current.refs[0]);
        self.stop();
      });
  node.services().tell(receptionist::subscribe{key, subscriber});
  return future.get();
}

}  // namespace muster::bench
