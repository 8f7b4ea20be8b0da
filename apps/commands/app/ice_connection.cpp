#include "apps/commands/app/grid_connection.hpp"
#include "muster/grid/front_end/api/texts.hpp"

namespace muster::apps::app {
namespace {

class ice_connection final : public grid_connection {
 public:
  explicit ice_connection(registry_login& login) : login_{login} {}

  // It reads all, because a `DeploymentException` from the master would not tell that a name is taken.
  result<std::vector<IceGrid::ApplicationInfo>> applications(const std::string& /*only*/) override {
    return login_.ask(read, std::mem_fn(&grid::ice::admin_client::applications));
  }
  [[nodiscard]] result<std::vector<std::string>> seen_nodes() const override {
    return login_.ask(read, std::mem_fn(&grid::ice::admin_client::seen_nodes));
  }
  [[nodiscard]] result<IceGrid::ApplicationDescriptor> default_templates() const override {
    return login_.ask(read, std::mem_fn(&grid::ice::admin_client::default_templates));
  }
  [[nodiscard]] bool is_inactive(const std::string& server) const override {
    return login_.ask(read, [&](const auto& session) { return session.server_state(server); }) ==
           IceGrid::ServerState::Inactive;
  }
  [[nodiscard]] int pid_of(const std::string& server) const override {
    return login_.ask(read, [&](const auto& session) { return session.server_pid(server); }).value_or(0);
  }
  [[nodiscard]] result<grid::front_end::api::response> call(const grid::front_end::api::request& asked) const override {
    return login_.call(asked);
  }

  [[nodiscard]] result<void> send(const grid::catalog::change& change, const app_command_line& line,
                                  const std::string& rollout_id) const override {
    // Send a change with --allow-down or --stable through the API route. An old master then rejects these options,
    // whereas it would silently ignore them in an Ice context.
    if ((line.allows_down_nodes || !line.stable_time.empty()) &&
        !std::holds_alternative<grid::catalog::remove_application>(change)) {
      return send_by_route(change, line, rollout_id);
    }
    const auto send = [&](const auto& session) { return send_to(session, change, line, rollout_id); };
    return login_.ask(peer_watch::request_kind::change, send)
        .transform_error(std::bind_front(with_advice_on_outcome, "applications"));
  }

 private:
  static constexpr auto read = peer_watch::request_kind::read;

  static result<void> send_to(const grid::ice::admin_client& session, const grid::catalog::change& change,
                              const app_command_line& line, const std::string& rollout_id) {
    using restarts = grid::ice::admin_client::restarts;
    using running_rollout = grid::ice::admin_client::running_rollout;
    if (const auto* removal = std::get_if<grid::catalog::remove_application>(&change)) {
      return session.remove(removal->name);
    }
    grid::ice::admin_client::waiting wait;
    if (line.waits) wait.emplace();
    if (line.rolls) wait = line.delay.empty() ? grid::front_end::api::restart_delay_default : line.delay;
    if (const auto* addition = std::get_if<grid::catalog::add_application>(&change)) {
      return session.add(*addition->descriptor, wait);
    }
    const auto policy = line.restarts ? restarts::allowed : restarts::staggered;
    return session.sync(*std::get<grid::catalog::sync_application>(change).descriptor,
                        line.refuses_restarts ? restarts::refused : policy, wait,
                        line.is_forced ? running_rollout::ended : running_rollout::spared, rollout_id);
  }

  registry_login& login_;
};

}  // namespace

std::unique_ptr<grid_connection> connect_by_ice(registry_login& login) {
  return std::make_unique<ice_connection>(login);
}

}  // namespace muster::apps::app
