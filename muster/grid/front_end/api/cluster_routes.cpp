// The routes about the cluster of actors that this replica has joined.

#include <set>
#include <utility>
#include "muster/grid/front_end/api/list_page.hpp"

namespace muster::grid::front_end::api {
namespace {

void refuse_without_cluster(const call& asked) {
  asked.refuse({errc::not_found,
                "this replica has joined no cluster of actors; set its properties cluster.name and cluster.seeds"});
}

json::object summarise_key(const catalog::named<services::cluster_key>& key,
                           const std::set<std::string_view>& unreachable_nodes) {
  std::size_t actors = 0;
  std::size_t unreachable = 0;
  json::array nodes;
  for (const auto& [node, count] : key.value.actors_by_node) {
    actors += count;
    if (unreachable_nodes.contains(node)) unreachable += count;
    nodes.emplace_back(text(node));
  }
  return {{"key", text(key.name)},
          {"type", text(key.value.type)},
          {"actors", actors},
          {"unreachable", unreachable},
          {"nodes", std::move(nodes)}};
}

void answer_keys(const call& asked, bool (*is_wanted)(const services::cluster_key&)) {
  if (!asked.state->cluster) return refuse_without_cluster(asked);
  std::set<std::string_view> unreachable_nodes;
  for (const auto& member : *asked.state->cluster->members) {
    if (member.state == "unreachable") unreachable_nodes.insert(member.name);
  }
  list_page page{asked};
  for (const auto& key : asked.state->cluster->keys) {
    if (is_wanted(key.value)) page.offer(key.name, [&] { return summarise_key(key, unreachable_nodes); });
  }
  page.answer();
}

}  // namespace

json::array members_of(const call& asked) {
  json::array out;
  if (!asked.state->cluster) return out;
  for (const auto& member : *asked.state->cluster->members) {
    json::array roles;
    for (const auto& role : member.roles) roles.emplace_back(text(role));
    out.emplace_back(json::object{{"name", text(member.name)},
                                  {"state", member.state},
                                  {"address", text(member.address)},
                                  {"roles", std::move(roles)}});
  }
  return out;
}

void list_members(const call& asked) {
  asked.state->cluster ? asked.answer(members_of(asked)) : refuse_without_cluster(asked);
}

void list_keys(const call& asked) {
  answer_keys(asked, [](const services::cluster_key&) { return true; });
}

void list_singletons(const call& asked) {
  answer_keys(asked, [](const services::cluster_key& key) { return key.is_singleton; });
}

}  // namespace muster::grid::front_end::api
