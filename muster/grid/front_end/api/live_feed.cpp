#include "muster/grid/front_end/api/live_feed.hpp"

#include <set>

#include "muster/base/json_output.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

constexpr duration refresh_interval = std::chrono::milliseconds{100};
/// How often an idle stream gets a heartbeat. It keeps proxies from closing the stream, and lets each side notice that
/// the other has gone.
constexpr duration heartbeat_interval = std::chrono::seconds{3};

live_feed::event_text make_event(std::string_view name, const json::object& content) {
  return std::make_shared<const std::string>(fmt::format("event: {}\ndata: {}\n\n", name, serialize_json(content)));
}

/// Edits one collection of the snapshot, such as "servers", and records the differences.
class collection_editor {
 public:
  collection_editor(std::string_view name, json::object& snapshot, json::object& differences)
      : name_{name}, items_{snapshot.at(name).as_object()}, differences_{differences} {}

  /// Adds or replaces the item with this key. A null `item` removes it.
  void set(std::string_view key, json::value item) {
    if (auto* members = item.if_object()) {
      for (const auto* drifting : {"age_s", "uptime_s"}) members->erase(drifting);
    }
    const auto* known = items_.if_contains(key);
    if (known != nullptr ? *known == item : item.is_null()) return;
    differences_.emplace(name_, json::object{}).first->value().as_object()[key] = item;
    if (item.is_null()) {
      items_.erase(key);
    } else {
      items_[key] = std::move(item);
    }
  }

  /// Replaces the whole collection. An item's key is the values of `key_members`, joined by slashes.
  void replace_all(json::array items, std::initializer_list<std::string_view> key_members) {
    std::set<std::string> stale;
    for (const auto& known : items_) stale.emplace(known.key());
    for (auto& item : items) {
      std::string key;
      for (const auto member : key_members) key.append(key.empty() ? "" : "/").append(item.at(member).as_string());
      stale.erase(key);
      set(key, std::move(item));
    }
    for (const auto& key : stale) set(key, nullptr);
  }

 private:
  std::string_view name_;
  json::object& items_;
  json::object& differences_;
};

template <typename Map>
void add_changed_ids(std::set<std::string_view>& ids, const Map& before, const Map& after) {
  deployment::observation::for_each_difference(before, after, [&](const auto* old_record, const auto* record) {
    ids.insert((record != nullptr ? record : old_record)->id());
  });
}

}  // namespace

instant live_feed::turn() {
  if (subscribers_.empty() && newcomers_.empty()) {
    shown_ = nullptr;
    snapshot_.clear();
    snapshot_event_ = nullptr;
    return instant_never;
  }
  if (strand_.now() < refresh_at_) return refresh_at_;
  refresh_at_ = instant_never;
  with_replicas({replica_, replica_.runtime.current()}, [this](json::array replicas) {
    strand_.post([this, replicas = std::move(replicas)]() mutable { refresh(std::move(replicas)); });
  });
  return refresh_at_;
}

void live_feed::refresh(json::array replicas) {
  if (const auto differences = take_differences(std::move(replicas)); !differences.empty()) {
    snapshot_event_ = nullptr;
    if (!subscribers_.empty()) broadcast(make_event("change", differences));
  } else if (strand_.now() >= heartbeat_at_) {
    broadcast(std::make_shared<const std::string>(":\n\n"));
  }
  for (auto& send : std::exchange(newcomers_, {})) {
    if (!snapshot_event_) snapshot_event_ = make_event("picture", snapshot_);
    if (send(snapshot_event_)) subscribers_.push_back(std::move(send));
  }
  refresh_at_ = strand_.now() + refresh_interval;
}

json::object live_feed::take_differences(json::array replicas) {
  if (!shown_) {
    shown_ = std::make_shared<const registry::published_state>();
    for (const auto* name : {"problems", "notices", "replicas", "nodes", "applications", "servers", "groups",
                             "services", "members", "restarts"}) {
      snapshot_[name].emplace_object();
    }
  }
  const call view{replica_, replica_.runtime.current()};
  const auto before = std::exchange(shown_, view.state);
  const auto& stored = shown_->view.state;
  json::object differences;
  const auto edit = [&](std::string_view name) { return collection_editor{name, snapshot_, differences}; };

  edit("notices").replace_all(notices_of(view, replicas), {"kind"});
  edit("replicas").replace_all(std::move(replicas), {"name"});
  // The replicas' reports hold their problems, and the master's also says which rollouts are running.
  const bool has_update = !before->problems.is_same_as(shown_->problems) || before->replicas != shown_->replicas ||
                          before->master_name != shown_->master_name;
  if (has_update) edit("problems").replace_all(problems_of(view), {"kind", "subject_type", "subject"});
  const bool has_new_applications = !before->view.state.applications().is_same_as(stored.applications());
  if (has_new_applications || has_update) edit("applications").replace_all(applications_of(view), {"name"});

  edit("restarts").replace_all(restarts_of(view), {"id"});
  std::set<std::string_view> servers;
  add_changed_ids(servers, before->view.state.servers(), stored.servers());
  add_changed_ids(servers, before->nodes.servers, shown_->nodes.servers);
  add_changed_ids(servers, before->nodes.leaving_servers, shown_->nodes.leaving_servers);
  deployment::observation::for_each_changed(before->nodes.usage, shown_->nodes.usage, [&](auto, const auto* report) {
    if (report == nullptr) return;
    for (const auto& [id, usage] : report->value.servers) servers.insert(id);
  });
  for (const auto id : servers) {
    const auto* server = stored.find_server(id);
    edit("servers").set(text(id), server != nullptr ? json::value(summarise_server(view, server->entry)) : nullptr);
  }

  std::set<std::string_view> groups;
  add_changed_ids(groups, before->view.state.replica_groups(), stored.replica_groups());
  deployment::observation::for_each_changed(before->view.state.services().withdrawals, stored.services().withdrawals,
                                            [&](auto id, const auto*) {
                                              if (const auto* adapter = stored.find_adapter(id)) {
                                                groups.insert(adapter->replica_group());
                                              }
                                            });
  if (has_new_applications || !servers.empty() ||
      !before->nodes.activity.nodes.is_same_as(shown_->nodes.activity.nodes)) {
    edit("nodes").replace_all(nodes_of(view), {"name"});
    for (const auto& application : stored.applications()) {
      for (const auto& group : application.owned->replica_groups) groups.insert(group.id);
    }
  }
  for (const auto id : groups) {
    const auto* group = stored.find_replica_group(id);
    edit("groups").set(text(id), group != nullptr ? json::value(summarise_group(view, *group)) : nullptr);
  }
  if (before->cluster != shown_->cluster) edit("members").replace_all(members_of(view), {"name"});
  deployment::observation::for_each_changed(
      before->services.by_name, shown_->services.by_name, [&](auto key, const auto* service) {
        const bool is_listed = service != nullptr && !service->value.is_built_in();
        edit("services").set(key, is_listed ? json::value(summarise_service(service->value)) : nullptr);
      });
  return differences;
}

void live_feed::broadcast(const event_text& event) {
  heartbeat_at_ = strand_.now() + heartbeat_interval;
  std::erase_if(subscribers_, [&](const subscriber& send) { return !send(event); });
}

}  // namespace muster::grid::front_end::api
