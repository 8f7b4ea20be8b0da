#pragma once

#include <memory>
#include <optional>
#include <string>
#include "muster/grid/agent/agent_driver.hpp"
#include "muster/grid/front_end/consul_backend.hpp"

namespace muster::grid::agent {

/// Implements Consul's HTTP interface for an agent. It answers locally, and forwards only the requests that concern the
/// database.
class agent_backend final : public front_end::consul_backend {
 public:
  agent_backend(agent_driver& agent, const daemon::agent_settings& settings);

  /// Returns the rules that decide which HTTP requests the agent admits. Any thread may call it, as well as `judge`,
  /// `pass_on` and `edit_here`.
  [[nodiscard]] const front_end::api::admission_rules& rules() const noexcept { return rules_; }
  [[nodiscard]] front_end::api::admission judge(const front_end::api::credentials& sender,
                                                front_end::api::right needed) const;
  void pass_on(const front_end::api::credentials& sender, front_end::api::request asked,
               const agent_driver::call_sink& sink) const;
  /// Applies an admitted caller's edit of the instances that this agent owns.
  void edit_here(const front_end::api::credentials& sender, const catalog::service_edit& wanted,
                 const agent_driver::edit_done& done) const;

  void admit(const front_end::api::credentials& sender, front_end::api::right needed,
             front_end::api::authenticator::admission_done done) override;
  [[nodiscard]] front_end::api::admission recheck(const front_end::api::credentials& sender,
                                                  const front_end::api::principal& /*user*/,
                                                  front_end::api::right needed) const override {
    return judge(sender, needed);
  }
  [[nodiscard]] result<bool> can_answer(const front_end::consul::query& asked) override;
  [[nodiscard]] std::shared_ptr<const services::snapshot> current() override;
  [[nodiscard]] freshness age() const override;
  void confirm(const front_end::api::responder& done) override;
  void reload(const front_end::api::responder& done) override;
  void administer(const front_end::api::credentials& sender, const std::string& user, front_end::api::request asked,
                  const front_end::api::responder& done) override;
  void start_service(const services::wake_request& wanted) override { agent_.start_service(wanted); }
  void edit(const front_end::api::credentials& sender, const std::string& user, front_end::api::request asked,
            const catalog::service_edit& wanted, const front_end::api::responder& done) override;

 private:
  [[nodiscard]] result<std::optional<front_end::api::principal>> find_token(std::string_view token) const;

  agent_driver& agent_;
  const std::string address_;  ///< replaces a loopback caller's address in a request that is forwarded to a replica
  const bool runs_programs_;
  const front_end::api::admission_rules rules_;
};

}  // namespace muster::grid::agent
