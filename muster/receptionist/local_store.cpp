#include "muster/receptionist/local_store.hpp"

#include "muster/gossip/own_bounds.hpp"

namespace muster::receptionist {

result<std::unique_ptr<local_store>> local_store::make(const gossip::options& bounds, std::string_view name) {
  if (auto valid = bounds.check(); !valid) return fail(std::move(valid).error());
  if (name.empty() || name.size() > bounds.node_bytes_max) {
    return fail(errc::invalid_argument, "the node's name has {} bytes; it must have 1 to {}", name.size(),
                bounds.node_bytes_max);
  }
  return std::unique_ptr<local_store>{new local_store{bounds, gossip::node_id{name}}};
}

result<void> local_store::add(const gossip::shared_text& key, const gossip::entry& entry) {
  auto checked = gossip::check_own_bounds(bounds_, key, entry, registration_count_);
  if (checked) ++registration_count_;
  return checked;
}

void local_store::remove(const gossip::shared_text&, const gossip::entry&) { --registration_count_; }

}  // namespace muster::receptionist
