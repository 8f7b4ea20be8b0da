// The delivery of changed properties to a running server.

#include "muster/grid/node/server.hpp"

namespace muster::grid_node {

bool server::has_properties_to_deliver() const noexcept {
  return is_running() && !is_outdated_ && (running_plan_ != desired_plan_ || repeats_delivery_);
}

void server::deliver_properties() {
  for (const auto& [facet, values] : property_changes(*running_plan_, *desired_plan_)) {
    for (const auto& [name, value] : values) undelivered_[facet][name] = value;
  }
  running_plan_ = desired_plan_;
  repeats_delivery_ = false;
  delivery_failure_.clear();
  if (!process_.is_null()) {
    for (const auto& [facet, values] : undelivered_) {
      delivery_tickets_.insert(call_remote(set_properties{process_, facet, values}));
    }
  } else if (property_changes(*started_plan_, *desired_plan_).empty()) {
    undelivered_.clear();
  } else {
    log(severity::warning, "properties_not_delivered").with("message", delivery_failure(/*is_strict=*/true));
  }
}

void server::finish_delivery(const call_done& done) {
  if (done.failure) {
    delivery_failure_ = done.failure->message;
    log(severity::warning, "properties_not_delivered").with("message", delivery_failure(/*is_strict=*/true));
  } else if (delivery_tickets_.empty() && delivery_failure_.empty()) {
    undelivered_.clear();
  }
}

std::string server::delivery_failure(bool is_strict) const {
  if (!is_running()) return {};
  std::string cause = delivery_failure_;
  if (has_properties_to_deliver()) cause = "its activation has timed out";
  if (cause.empty() && is_strict && !undelivered_.empty()) cause = "it has no process object";
  return cause.empty() ? cause
                       : fmt::format("the changed properties were not delivered ({}); restart the server", cause);
}

}  // namespace muster::grid_node
