#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/change.hpp"

namespace muster::grid::catalog {

namespace {

[[nodiscard]] std::string proxy_summary(const encoded_proxy& proxy) {
  const auto view = proxy.view();
  if (view.is_null()) return "null";
  if (view.has_endpoints()) return fmt::format("`{}' at {}", to_text(view.identity), endpoints_text(view));
  if (view.adapter_id.empty()) return fmt::format("`{}'", to_text(view.identity));
  return fmt::format("`{}' @ `{}'", to_text(view.identity), view.adapter_id);
}

struct describer {
  std::string operator()(const add_object& proposed) const {
    return fmt::format("add object {} of type `{}'", proxy_summary(proposed.proxy), proposed.type);
  }
  std::string operator()(const update_object& proposed) const {
    return fmt::format("update object {}", proxy_summary(proposed.proxy));
  }
  std::string operator()(const remove_object& proposed) const {
    return fmt::format("remove object `{}'", to_text(view_of(proposed.id)));
  }
  std::string operator()(const set_adapter& proposed) const {
    if (proposed.replica_group.empty()) {
      return fmt::format("register adapter `{}' as {}", proposed.id, proxy_summary(proposed.proxy));
    }
    return fmt::format("register adapter `{}' of replica group `{}' as {}", proposed.id, proposed.replica_group,
                       proxy_summary(proposed.proxy));
  }
  std::string operator()(const unset_adapter& proposed) const {
    return fmt::format("deregister adapter `{}'", proposed.id);
  }
  std::string operator()(const remove_adapter& proposed) const {
    return fmt::format("remove adapter or replica group `{}'", proposed.id);
  }
  std::string operator()(const add_application& proposed) const {
    return fmt::format("add application `{}' by `{}'", proposed.descriptor->name, proposed.edit.user);
  }
  std::string operator()(const sync_application& proposed) const {
    return fmt::format("sync application `{}' by `{}'", proposed.descriptor->name, proposed.edit.user);
  }
  std::string operator()(const update_application& proposed) const {
    return fmt::format("update application `{}' by `{}'", proposed.update->name, proposed.edit.user);
  }
  std::string operator()(const remove_application& proposed) const {
    return fmt::format("remove application `{}'", proposed.name);
  }
  std::string operator()(const set_rollout& proposed) const {
    return fmt::format("roll application `{}': {}", proposed.rollout->target->name, progress_text(*proposed.rollout));
  }
  std::string operator()(const record_rollout& proposed) const {
    const auto& record = *proposed.record;
    return fmt::format("record the {} of application `{}': {}", to_string(record.kind), record.applications.front(),
                       progress_text(record));
  }
  std::string operator()(const remove_rollout& proposed) const {
    return fmt::format("undo the rollout of application `{}'", proposed.application);
  }
  std::string operator()(const change_services& proposed) const {
    const auto [action, subject, detail] = summary_of(proposed.edit);
    return fmt::format("{} `{}'{}{}", action, subject, detail.empty() ? "" : ": ", detail);
  }
  std::string operator()(const put_token& proposed) const {
    return fmt::format("add token `{}' (right: {})", proposed.token.name, proposed.token.right);
  }
  std::string operator()(const remove_token& proposed) const { return fmt::format("remove token `{}'", proposed.name); }
};

}  // namespace

std::string describe(const change& proposed) { return std::visit(describer{}, proposed); }

}  // namespace muster::grid::catalog
