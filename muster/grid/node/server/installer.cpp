#include "muster/grid/node/server/installer.hpp"

#include <memory>

namespace muster::grid::node {

pending_step installer::erase_next() {
  auto service = std::move(data_to_erase_.extract(data_to_erase_.begin()).value());
  effects_.log(severity::info, "server_data_erased").with("service", service);
  plan_.reset();
  const auto what = service.empty() ? pending_step::kind::erasing_all : pending_step::kind::erasing;
  return {what, effects_.send_to_host(erase_data{std::move(service)})};
}

pending_step installer::begin(const shared_plan& plan) {
  plan_ = mapped_plan_ = plan;
  failure_.clear();
  if (!effects_.shared.settings.maps_users) return install_as(plan->user);
  return {pending_step::kind::mapping, effects_.call_remote(map_user{plan->user})};
}

pending_step installer::install_as(const std::string& account) {
  if (account != mapped_plan_->user) {
    auto plan = std::make_shared<catalog::descriptor::server_plan>(*mapped_plan_);
    plan->user = account;
    mapped_plan_ = std::move(plan);
  }
  return {pending_step::kind::installing, effects_.send_to_host(install_server{mapped_plan_})};
}

void installer::note_failure(const error& cause, bool has_process) {
  failure_ = cause.message;
  if (std::exchange(reported_failure_, cause.message) == cause.message && has_process) return;
  effects_.log(severity::error, "server_not_installed")
      .with("message", "the node cannot install the server, and will retry: " + cause.message);
}

void installer::retry_if_failed() noexcept {
  if (has_failed()) plan_.reset();
}

void installer::forget() noexcept {
  plan_.reset();
  failure_.clear();
}

}  // namespace muster::grid::node
