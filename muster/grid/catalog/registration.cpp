#include "muster/grid/catalog/registration.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::catalog {
namespace {

struct edit_summariser {
  edit_summary operator()(const register_instance& edit) const {
    const auto& instance = edit.wanted.instance;
    return {"register_instance", instance.id,
            fmt::format("{} at {}", instance.name, authority_of(edit.wanted.address(), instance.port))};
  }
  edit_summary operator()(const deregister_instance& edit) const {
    return {"deregister_instance", edit.id, edit.reason};
  }
  edit_summary operator()(const put_check& edit) const {
    return {"register_check", edit.check.definition.id, edit.instance};
  }
  edit_summary operator()(const remove_check& edit) const { return {"deregister_check", edit.id}; }
  edit_summary operator()(const report_check& edit) const {
    return {"change_health", edit.id, std::string{to_string(edit.status)}};
  }
  edit_summary operator()(const set_check_output& edit) const { return {"change_output", edit.id}; }
  edit_summary operator()(const set_maintenance& edit) const {
    return {edit.reason ? "begin_maintenance" : "end_maintenance", edit.instance, edit.reason.value_or("")};
  }
  edit_summary operator()(const judge_adapter& edit) const {
    constexpr std::array<std::string_view, 3> actions{"restore_adapter", "withdraw_adapter", "expire_adapter"};
    return {actions.at(static_cast<std::size_t>(edit.verdict)), edit.id, edit.reason};
  }
  edit_summary operator()(const register_external& edit) const {
    return {"register_external", edit.host.name, edit.instance ? edit.instance->instance.id : ""};
  }
  edit_summary operator()(const deregister_external& edit) const {
    return {"deregister_external", edit.host, edit.instance.empty() ? edit.check : edit.instance};
  }
};

}  // namespace

std::optional<health> parse_health(std::string_view name) {
  const auto* found = std::ranges::find(health_names, name);
  return found != health_names.end() ? std::optional{static_cast<health>(found - health_names.begin())} : std::nullopt;
}

const service_check* registration::find_check(std::string_view id) const noexcept {
  const auto found = std::ranges::find_if(checks, [&](const auto& check) { return check.definition.id == id; });
  return found != checks.end() ? &*found : nullptr;
}

const service_check* worst_of(const std::vector<service_check>& checks) noexcept {
  const auto found = std::ranges::max_element(checks, {}, [](const service_check& check) {
    return std::pair{check.last.status, check.definition.kind == check_kind::maintenance};
  });
  return found != checks.end() ? &*found : nullptr;
}

edit_summary summary_of(const service_edit& edit) { return std::visit(edit_summariser{}, edit); }

std::string authority_of(std::string_view host, std::uint16_t port) {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

}  // namespace muster::grid::catalog
