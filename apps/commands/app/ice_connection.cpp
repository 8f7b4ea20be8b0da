#include "apps/commands/app/grid_connection.hpp"
#include "muster/grid/front_end/api/texts.hpp"

namespace muster::apps::app {
namespace {

class ice_connection final : public grid_connection {
 public:
  explicit ice_connection(const ice::admin_client& session) : session_{session} {}

  result<std::vector<IceGrid::ApplicationInfo>> applications() override { return session_.applications(); }
  [[nodiscard]] result<std::vector<std::string>> seen_nodes() const override { return session_.seen_nodes(); }
  [[nodiscard]] result<IceGrid::ApplicationDescriptor> default_templates() const override {
    return session_.default_templates();
  }
  [[nodiscard]] bool is_inactive(const std::string& server) const override {
    return session_.server_state(server) == IceGrid::ServerState::Inactive;
  }
  [[nodiscard]] int pid_of(const std::string& server) const override { return session_.server_pid(server).value_or(0); }
  [[nodiscard]] result<api::response> call(const api::request& asked) const override { return session_.call(asked); }

  [[nodiscard]] result<void> send(const catalog::change& change, const config::app_command_line& line,
                                  const std::string& rollout_id) const override {
    using restarts = ice::admin_client::restarts;
    using running_rollout = ice::admin_client::running_rollout;
    if (const auto* removal = std::get_if<catalog::remove_application>(&change)) return session_.remove(removal->name);
    // Send a change with --allow-down or --stable through the API route. An old master then rejects these options,
    // whereas it would silently ignore them in an Ice context.
    if (line.allows_down_nodes || !line.stable_time.empty()) return send_by_route(change, line, rollout_id);
    ice::admin_client::waiting wait;
    if (line.waits) wait.emplace();
    if (line.rolls) wait = line.delay.empty() ? api::restart_delay_default : line.delay;
    if (const auto* addition = std::get_if<catalog::add_application>(&change)) {
      return session_.add(*addition->descriptor, wait);
    }
    const auto policy = line.restarts ? restarts::allowed : restarts::avoided;
    return session_.sync(*std::get<catalog::sync_application>(change).descriptor,
                         line.refuses_restarts ? restarts::refused : policy, wait,
                         line.is_forced ? running_rollout::ended : running_rollout::spared, rollout_id);
  }

 private:
  const ice::admin_client& session_;
};

}  // namespace

std::unique_ptr<grid_connection> connect_by_ice(const ice::admin_client& session) {
  return std::make_unique<ice_connection>(session);
}

}  // namespace muster::apps::app
