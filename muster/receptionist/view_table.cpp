#include "muster/receptionist/view_table.hpp"

#include <utility>

namespace muster::receptionist {

using cluster::view_state;

view_state view_table::of_followed(const any_key& key) {
  // The longest key that a guest subscribes to at its gateway. No member accepts a longer key, and the gateway could
  // not decode the request.
  constexpr std::size_t key_bytes_max = std::size_t{32} * 1024;
  const view_state state = state_;
  if (state == view_state::cut_off || key.id().size() > key_bytes_max) return state;
  const auto [is_whole, is_new] = followed_.with([&](auto& keys) {
    const auto [found, is_added] = keys.try_emplace(key, false);
    return std::pair{found->second, is_added};
  });
  if (is_new) source_.follow(key.text());
  return is_whole ? state : view_state::gathering;
}

void view_table::lower(const cluster::registration_update& update) {
  if (update.view && update.view != view_state::complete) state_ = *update.view;
  for (const auto& followed : update.followed_keys) {
    if (!followed.second) followed_.with([&](auto& keys) { keys.erase(any_key{followed.first}); });
  }
}

void view_table::raise(const cluster::registration_update& update) {
  for (const auto& followed : update.followed_keys) {
    if (followed.second) followed_.with([&](auto& keys) { keys[any_key{followed.first}] = true; });
  }
  if (update.view) state_ = *update.view;
}

}  // namespace muster::receptionist
