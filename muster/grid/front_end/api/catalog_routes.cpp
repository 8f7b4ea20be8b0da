// The routes about replica groups, adapters and well-known objects.

#include <map>

#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/front_end/api/list_page.hpp"

namespace muster::grid::front_end::api {
namespace {

json::value endpoints_or_null(byte_view proxy) {
  const auto view = catalog::trusted_view(proxy);
  return text_or_null(view.has_endpoints() ? catalog::endpoints_text(view) : "");
}

json::object summarise_dynamic_adapter(const catalog::adapter& adapter) {
  return {{"id", text(adapter.id())},
          {"group", text_or_null(adapter.replica_group())},
          {"server", nullptr},
          {"endpoints", endpoints_or_null(adapter.proxy())}};
}

json::object summarise_object(const catalog::object& object) {
  return {{"id", text(to_text(object.identity()))},
          {"type", text(object.type())},
          {"application", text_or_null(object.application())},
          {"adapter", text_or_null(catalog::trusted_view(object.proxy()).adapter_id)},
          {"endpoints", endpoints_or_null(object.proxy())}};
}

}  // namespace

json::object summarise_adapter(const call& asked, const catalog::descriptor::adapter_entry& adapter) {
  const auto* active = asked.state->nodes.activity.adapters.find(adapter.id);
  return {{"id", text(adapter.id)},
          {"group", text_or_null(adapter.replica_group)},
          {"server", text(adapter.server)},
          {"endpoints", active != nullptr ? endpoints_or_null(active->proxy()) : nullptr}};
}

json::object summarise_group(const call& asked, const catalog::replica_group& group) {
  constexpr std::array<std::string_view, 4> policy_names{"random", "round-robin", "ordered", "adaptive"};
  std::size_t available = 0;
  for (const auto& member : group.members) {
    if (asked.state->view.state.services().withdrawals.find(member.id()) == nullptr) ++available;
  }
  for (const auto& member : group.deployed_members) {
    if (services::problems::blocker_of(member.entry, asked.state->view.state, asked.state->nodes).empty()) ++available;
  }
  const auto* deployment = group.deployment.get();
  return {{"id", text(group.id())},
          {"application", text_or_null(deployment != nullptr ? deployment->application->text() : "")},
          {"policy", policy_names.at(deployment != nullptr ? static_cast<std::size_t>(deployment->entry.policy) : 0)},
          {"members", group.members.size() + group.deployed_members.size()},
          {"available", available}};
}

void list_groups(const call& asked) {
  list_page page{asked};
  for (const auto& group : asked.state->view.state.replica_groups()) {
    page.offer(group.id(), [&] { return summarise_group(asked, group); });
  }
  page.answer();
}

void describe_group(const call& asked) {
  const auto* group = asked.state->view.state.find_replica_group(asked.name);
  if (group == nullptr) {
    return asked.refuse({errc::not_found, fmt::format("there is no replica group '{}'", asked.name)});
  }
  std::map<std::string_view, json::object> members;
  for (const auto& member : group->members) members[member.id()] = summarise_dynamic_adapter(member);
  for (const auto& member : group->deployed_members) members[member.id()] = summarise_adapter(asked, member.entry);
  auto out = summarise_group(asked, *group);
  auto& adapters = out["adapters"].emplace_array();
  for (auto& [id, member] : members) adapters.emplace_back(std::move(member));
  out["problems"] = problems_of(asked, "group");
  asked.answer(std::move(out));
}

void list_adapters(const call& asked) {
  list_page page{asked};
  for (const auto& adapter : asked.state->view.state.adapters()) {
    page.offer(adapter.id(), [&] { return summarise_dynamic_adapter(adapter); });
  }
  for (const auto& adapter : asked.state->view.state.deployed_adapters()) {
    page.offer(adapter.id(), [&] { return summarise_adapter(asked, adapter.entry); });
  }
  page.answer();
}

void list_objects(const call& asked) {
  list_page page{asked};
  const auto& stored = asked.state->view.state;
  const auto type = asked.parameter("type");
  if (const auto* objects = type.empty() ? &stored.objects() : stored.find_objects_of_type(type)) {
    for (const auto& object : *objects) {
      page.offer(to_text(object.identity()), [&] { return summarise_object(object); });
    }
  }
  page.answer();
}

}  // namespace muster::grid::front_end::api
