#include "muster/receptionist/any_listing.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/actor/stopped_endpoint.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/receptionist/row_resolver.hpp"

namespace muster {

namespace {

/// The placeholder message type of actors whose real type is unknown. Users cannot send it.
struct no_message {};

any_ref ref_of(const receptionist::row& listed) {
  const receptionist::row_resolver& resolver = *listed.origin->resolver;
  if (!listed.origin->is_own) return message::remote_ref_of<no_message>(resolver.system(), resolver.address_of(listed));
  using namespace actor_kernel;
  if (endpoint_ptr found = resolver.system()->find(listed.path.view(), actor_incarnation{listed.incarnation})) {
    return refs::any(std::move(found));
  }
  return refs::any(endpoint_ptr{new stopped_endpoint<no_message>{resolver.system(), resolver.address_of(listed)}});
}

}  // namespace

std::vector<any_listing::entry> any_listing::entries() const {
  std::vector<entry> out;
  if (!rows_) return out;
  out.reserve(rows_->size());
  rows_->for_each([&](const receptionist::row& listed) {
    out.push_back({ref_of(listed), std::string{listed.type.view()}, rows_->is_reachable(listed)});
  });
  return out;
}

}  // namespace muster
