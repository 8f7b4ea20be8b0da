#include "muster/placement/key_endpoint.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {
namespace {

std::string path_of_key(std::string_view parent, std::string_view key) {
  std::string path;
  path.reserve(parent.size() + 1 + key.size());
  path.append(parent).append(1, '/').append(key);
  return path;
}

}  // namespace

key_endpoint::key_endpoint(std::shared_ptr<dispatcher> region_dispatcher, std::string_view key)
    : endpoint{path_of_key(region_dispatcher->setup().path, key), any_incarnation, std::hash<std::string_view>{}(key)},
      dispatcher_{std::move(region_dispatcher)},
      key_{std::string_view{path()}.substr(path().size() - key.size())},
      slot_{slot_of(dispatcher_->setup().kind, key)} {}

actor_node key_endpoint::node() const { return kernel().node(); }

const actor_kernel::kernel_state& key_endpoint::kernel() const noexcept { return *dispatcher_->setup().kernel; }

actor_kernel::erased_acceptor key_endpoint::find_acceptor(const actor_kernel::message_type& type) const noexcept {
  return dispatcher_->setup().find_acceptor(type);
}

actor_kernel::tell_outcome key_endpoint::send(erased_message_ptr& item, actor_kernel::on_refusal refusal_mode) {
  const auto outcome = dispatcher_->send(*this, item);
  if (outcome != actor_kernel::tell_outcome::accepted && refusal_mode == actor_kernel::on_refusal::dead_letter) {
    publish_dead_letter(*item, outcome);
  }
  return outcome;
}

void key_endpoint::publish_dead_letter(const erased_message& item, actor_kernel::tell_outcome outcome) {
  dispatcher_->setup().kernel->dead_letter_sink().publish(actor_kernel::refs::any(this), *item.type(),
                                                          actor_kernel::reason_of(outcome));
}

}  // namespace muster::placement
