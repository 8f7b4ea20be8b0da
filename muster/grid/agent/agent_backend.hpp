#pragma once

#include <memory>
#include <optional>
#include <string>
#include "muster/grid/agent/agent_driver.hpp"
#include "muster/grid/front_end/consul_backend.hpp"

namespace muster::agent_runtime {

/// An agent behind Consul's interface. It answers by itself, except for what concerns the database.
class agent_backend final : public front_end::consul_backend {
 public:
  /// `address` stands for callers on loopback when their requests go to a replica.
  agent_backend(agent_driver& agent, std::string address) : agent_{agent}, address_{std::move(address)} {}

  /// Any thread may call these three.
  [[nodiscard]] static bool is_from_own_machine(const api::credentials& sender);
  /// A sender has the higher of `credentials::granted` and its token's right. As in Consul without ACLs, an unknown
  /// token is ignored where none is needed.
  [[nodiscard]] api::gatekeeper::admission judge(const api::credentials& sender, api::right needed) const;
  void pass_on(const api::credentials& sender, api::request asked, const agent_driver::call_sink& sink) const;

  void admit(const api::credentials& sender, api::right needed, api::gatekeeper::admission_done done) override;
  [[nodiscard]] result<bool> can_answer(const consul::query& asked) override;
  [[nodiscard]] std::shared_ptr<const services::picture> current() override;
  [[nodiscard]] freshness age() const override;
  void confirm(const api::responder& done) override;
  void reload(const api::responder& done) override;
  void start_service(const services::wake_request& wanted) override { agent_.start_service(wanted); }
  void edit(const api::credentials& sender, const std::string& user, api::request asked,
            const catalog::service_edit& wanted, const api::responder& done) override;

 private:
  [[nodiscard]] std::optional<api::principal> owner_of(const api::credentials& sender) const;

  agent_driver& agent_;
  const std::string address_;
};

}  // namespace muster::agent_runtime
