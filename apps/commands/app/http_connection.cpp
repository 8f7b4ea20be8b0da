#include "apps/commands/app/grid_connection.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/base64.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"

namespace muster::apps::app {
namespace {

class http_connection final : public grid_connection {
 public:
  http_connection(const agent_client& agent, grid::ice::admin_client::purpose purpose)
      : agent_{agent}, reads_at_master_{purpose == grid::ice::admin_client::purpose::for_writing} {}

  result<std::vector<IceGrid::ApplicationInfo>> applications(const std::string& only) override {
    // Read the descriptors from any replica, even a slave. The master's answer can be too large for a slave to forward,
    // and an active slave has every acknowledged change anyway.
    const auto answer = read_for_application(std::bind_front(&agent_client::call, &agent_), "descriptors", only);
    if (!answer) return fail(answer.error());
    if (const auto& peer = agent_.peer(); peer.master.empty() && !reads_at_master_) {
      print_warning("muster app", fmt::format("replica '{}' reaches no master, so its applications may be out of date",
                                              printable(peer.replica)));
    }
    for (const auto& node : answer->at("seen_nodes").as_array()) seen_nodes_.emplace_back(node.as_string());
    std::vector<IceGrid::ApplicationInfo> infos;
    for (const auto& encoded : answer->at("applications").as_array()) {
      auto info = grid::catalog::descriptor::decode_application_info(bytes_from_base64(encoded.as_string()));
      if (!info) return fail(info.error());
      infos.push_back(*std::move(info));
    }
    return infos;
  }

  [[nodiscard]] result<std::vector<std::string>> seen_nodes() const override { return seen_nodes_; }

  [[nodiscard]] result<IceGrid::ApplicationDescriptor> default_templates() const override {
    return call_route("GET", {"templates"}).and_then([](const boost::json::value& answer) {
      return grid::catalog::descriptor::decode_application(bytes_from_base64(operate::field(answer, "descriptor")));
    });
  }

  [[nodiscard]] bool is_inactive(const std::string& server) const override {
    return field_of(server, "state") == "inactive";
  }

  [[nodiscard]] int pid_of(const std::string& server) const override {
    return static_cast<int>(config::parse_integer(field_of(server, "pid")).value_or(0));
  }

  [[nodiscard]] result<void> send(const grid::catalog::change& change, const app_command_line& line,
                                  const std::string& rollout_id) const override {
    return send_by_route(change, line, rollout_id);
  }

  [[nodiscard]] result<grid::front_end::api::response> call(const grid::front_end::api::request& asked) const override {
    if (!reads_at_master_ || asked.method != "GET") return agent_.call(asked);
    const char separator = asked.target.contains('?') ? '&' : '?';
    return agent_.call({asked.method, asked.target + separator + "at=master"});
  }

 private:
  [[nodiscard]] std::string field_of(const std::string& server, std::string_view name) const {
    return operate::field(call_route("GET", {"servers", server}).value_or(nullptr), name);
  }

  const agent_client& agent_;
  const bool reads_at_master_;
  std::vector<std::string> seen_nodes_;
};

}  // namespace

std::unique_ptr<grid_connection> connect_by_http(const agent_client& agent, grid::ice::admin_client::purpose purpose) {
  return std::make_unique<http_connection>(agent, purpose);
}

}  // namespace muster::apps::app
