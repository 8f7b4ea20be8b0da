#include "muster/grid/ice/admin/filter_updates.hpp"

#include <utility>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

void filter_updates::update(update_done done) {
  if (!status_) {
    if (done) done(status_);
    return;
  }
  if (done) next_round_callbacks_.push_back(std::move(done));
  is_stale_ = true;
  if (calls_.empty()) begin_round();
}

void filter_updates::begin_round() {
  is_stale_ = false;
  this_round_callbacks_ = std::exchange(next_round_callbacks_, {});
  calls_ = filter_.update(ports_.allocated_entries());
  advance();
}

void filter_updates::advance() {
  if (calls_.empty()) {
    for (const auto& done : std::exchange(this_round_callbacks_, {})) done({});
    if (is_stale_) begin_round();
    return;
  }
  try {
    const auto& call = calls_.front();
    const auto set = sets_.find(call.kind);
    if (set == sets_.end()) return fetch_filter_set_proxy(call.kind);
    if (!set->second) return fail_all("the router offers no filters");
    send(call, set->second->ice_locator(ports_.control->ice_getLocator())
                   ->ice_invocationTimeout(ports_.control->ice_getInvocationTimeout()));
  } catch (const Ice::LocalException&) {
    fail_all(muster::ice::to_text(std::current_exception()));
  }
}

void filter_updates::fetch_filter_set_proxy(registry::session::filter_kind kind) {
  const auto on_fetched = [self = shared_from_this(), kind](const std::shared_ptr<Ice::ObjectPrx>& set) {
    self->ports_.strand.post([self, kind, set] {
      self->sets_.emplace(kind, set);
      self->advance();
    });
  };
  switch (kind) {
    case registry::session::filter_kind::identity:
      ports_.control->identitiesAsync(on_fetched, failure_handler());
      break;
    case registry::session::filter_kind::adapter: ports_.control->adapterIdsAsync(on_fetched, failure_handler()); break;
    case registry::session::filter_kind::category:
      ports_.control->categoriesAsync(on_fetched, failure_handler());
      break;
  }
}

void filter_updates::send(const registry::session::filter_call& call, const std::shared_ptr<Ice::ObjectPrx>& set) {
  const std::function<void()> on_done = [self = shared_from_this()] {
    self->ports_.strand.post([self] {
      self->calls_.erase(self->calls_.begin());
      self->advance();
    });
  };
  const auto on_failed = failure_handler();
  const auto invoke = [&](const auto& typed_set, const auto& items) {
    call.is_add ? typed_set->addAsync(items, on_done, on_failed) : typed_set->removeAsync(items, on_done, on_failed);
  };
  if (call.kind == registry::session::filter_kind::identity) {
    Ice::IdentitySeq identities;
    for (const auto& entry : call.entries) identities.push_back({entry.name, entry.category});
    invoke(Ice::uncheckedCast<Glacier2::IdentitySetPrx>(set), identities);
  } else {
    Ice::StringSeq names;
    for (const auto& entry : call.entries) names.push_back(entry.name);
    invoke(Ice::uncheckedCast<Glacier2::StringSetPrx>(set), names);
  }
}

std::function<void(std::exception_ptr)> filter_updates::failure_handler() {
  return [self = shared_from_this()](const std::exception_ptr& exception) {
    self->ports_.strand.post([self, cause = muster::ice::to_text(exception)] { self->fail_all(cause); });
  };
}

void filter_updates::fail_all(const std::string& cause) {
  status_ = fail(errc::unavailable, "the router's filters cannot be set: {}", cause);
  ports_.on_failed(status_.error());
  for (auto* round : {&this_round_callbacks_, &next_round_callbacks_}) {
    for (const auto& done : std::exchange(*round, {})) done(status_);
  }
}

}  // namespace muster::grid::ice
