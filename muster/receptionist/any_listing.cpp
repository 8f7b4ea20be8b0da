#include "muster/receptionist/any_listing.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/receptionist/row_resolver.hpp"

namespace muster {

namespace {

/// The placeholder message type of actors whose real type is unknown. Users cannot send it.
struct no_message {};

any_ref ref_of(const receptionist::row& registration) {
  const receptionist::row_resolver& resolver = *registration.origin->resolver;
  if (!registration.origin->is_own) {
    return message::remote_ref_of<no_message>(resolver.system(), resolver.address_of(registration));
  }
  using namespace actor_kernel;
  if (ref_target_ptr target =
          resolver.system()->find(registration.path.view(), actor_incarnation{registration.incarnation})) {
    return refs::any(std::move(target));
  }
  return refs::any(
      ref_target_ptr{new typed_stopped_target<no_message>{resolver.system(), resolver.address_of(registration)}});
}

}  // namespace

std::vector<any_listing::entry> any_listing::entries() const {
  std::vector<entry> out;
  if (!rows_) return out;
  out.reserve(rows_->size());
  rows_->for_each([&](const receptionist::row& registration) {
    out.push_back({ref_of(registration), std::string{registration.type.view()}, rows_->is_reachable(registration)});
  });
  return out;
}

}  // namespace muster
