#include "muster/grid/ice/locate/icegrid_client.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include "muster/base/mutex.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/locator/requests.hpp"

namespace muster::grid::ice {
namespace {

bool has_moved(const locator::view& view, const std::string& node) {
  const auto* found = view.activity.nodes.find(node);
  return found != nullptr && found->presence != locator::node_presence::awaited;
}

/// Whether an adapter that has migrated to Muster is a good answer to a lookup: it is active and healthy on a
/// responsive node, or it can start soon.
bool serves_well(const locator::activity& activity, const catalog::descriptor::adapter_entry& adapter) {
  if (activity.adapters.find(adapter.id) == nullptr) return starts_soon(activity.startability_of(adapter));
  return !activity.is_failing(adapter.id) &&
         activity.nodes.find(adapter.node)->presence == locator::node_presence::responsive;
}

/// Carries out one call of `find_unmigrated`. It asks IceGrid for only as many adapters at a time as are still needed,
/// because a lookup makes IceGrid start the adapter's server.
class unmigrated_search : public std::enable_shared_from_this<unmigrated_search> {
 public:
  struct member {
    std::string id;
    bool has_moved{false};
    bool is_active{false};  ///< the adapter is active under Muster; false if it could only be started, which may fail
  };

  unmigrated_search(icegrid_client& icegrid, registry::replica_runtime& runtime, std::vector<std::string> order,
                    std::vector<member> members, std::size_t wanted, locator::encoding version,
                    std::function<void(unmigrated_adapters)> done)
      : icegrid_{icegrid},
        runtime_{runtime},
        members_{std::move(members)},
        missing_{wanted},
        found_{{}, std::move(order)},
        version_{version},
        done_{std::move(done)} {}

  void advance() {
    std::vector<std::string> asked;
    mutex_lock lock{mutex_};
    for (; next_ < members_.size() && asked.size() < missing_; ++next_) {
      if (!members_[next_].has_moved) asked.push_back(members_[next_].id);
      if (members_[next_].is_active) --missing_;
    }
    awaited_ = asked.size();
    if (asked.empty()) {
      auto found = found_;
      std::stable_partition(found.order.begin(), found.order.end(),
                            [this](const std::string& id) MUSTER_REQUIRES(mutex_) { return !stale_.contains(id); });
      lock.unlock();
      return done_(std::move(found));
    }
    const bool has_other = std::ranges::any_of(members_, &member::has_moved) || !found_.active.empty();
    lock.unlock();
    for (const auto& id : asked)
      ask(id, has_other ? icegrid_client::wait_limit::brief : icegrid_client::wait_limit::full);
  }

 private:
  void ask(const std::string& id, icegrid_client::wait_limit wait) {
    bytes params;
    const auto start = locator::begin_encapsulation(params, version_);
    locator::append_string(params, id);
    locator::end_encapsulation(params, start);
    // Abandon the call once the adapter's node has migrated to Muster. Otherwise IceGrid may wait a minute for the
    // icegridnode, which has stopped.
    const auto is_here = [&runtime = runtime_, id] {
      const auto state = runtime.current();
      const auto* adapter = state->view.state.find_deployed_adapter(id);
      return adapter != nullptr && has_moved(state->view, adapter->entry.node);
    };
    icegrid_.call({"Locator", "findAdapterById", Ice::OperationMode::Nonmutating, std::move(params), is_here}, wait,
                  [self = shared_from_this(), id, is_here](const std::optional<icegrid_client::answer>& answer) {
                    self->take(id, is_here() ? std::nullopt : answer);
                  });
  }

  void take(const std::string& id, const std::optional<icegrid_client::answer>& answer) {
    const auto reply = locator::read_proxy(answer && answer->is_ok ? byte_view{answer->body} : byte_view{});
    {
      const mutex_guard lock{mutex_};
      if (reply && reply->params.has_endpoints()) {
        found_.active.set(catalog::adapter::make(id, /*replica_group=*/{}, reply->params.content(), /*row_key=*/0));
        if (answer && answer->is_stale) {
          stale_.insert(id);
        } else {
          --missing_;
        }
      }
      if (--awaited_ != 0) return;
    }
    advance();
  }

  icegrid_client& icegrid_;
  registry::replica_runtime& runtime_;
  const std::vector<member> members_;
  checked_mutex mutex_;
  std::size_t next_ MUSTER_GUARDED_BY(mutex_){0};
  std::size_t missing_ MUSTER_GUARDED_BY(mutex_);
  std::size_t awaited_ MUSTER_GUARDED_BY(mutex_){0};
  unmigrated_adapters found_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string> stale_ MUSTER_GUARDED_BY(mutex_);
  const locator::encoding version_;
  const std::function<void(unmigrated_adapters)> done_;
};

class peer_finder final : public Ice::Object {
 public:
  peer_finder(std::shared_ptr<Ice::Object> servant, icegrid_client& icegrid)
      : servant_{std::move(servant)}, icegrid_{icegrid} {}

  bool _iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) override {
    // Mark the start of the parameters, so that they can be read twice. The next `startOver` rewinds to this mark.
    incoming.startOver();
    const Ice::Byte* first = nullptr;
    Ice::Int size = 0;
    incoming.readParamEncaps(first, size);
    const byte_view params{first, static_cast<std::size_t>(size)};
    if (!is_from_peer(current, params)) {
      incoming.startOver();
      return servant_->_iceDispatch(incoming, current);
    }
    icegrid_.call(
        {current.id.name == "Query" ? "Query" : "Locator",
         current.operation,
         current.mode,
         {params.begin(), params.end()}},
        icegrid_client::wait_limit::full,
        [pending = IceInternal::IncomingAsync::create(incoming)](const std::optional<icegrid_client::answer>& answer) {
          if (!answer) {
            return fail_dispatch(*pending, {errc::unavailable,
                                            "IceGrid does not answer at Muster.Registry.IceGrid.Locator; check that "
                                            "icegridregistry runs at that address"});
          }
          pending->writeParamEncaps(answer->body.data(), static_cast<Ice::Int>(answer->body.size()), answer->is_ok);
          pending->completed();
        });
    return false;
  }

 private:
  static bool is_from_peer(const Ice::Current& current, byte_view params) {
    if (current.ctx.contains(icegrid_client::loop_guard)) return false;
    if (current.operation == "findAllObjectsByType") {
      return unwrap(locator::read_string(params)).params == "::IceGrid::InternalRegistry";
    }
    if (current.operation != "findObjectById") return false;
    const auto wanted = unwrap(locator::read_identity(params)).params;
    return wanted.category == current.id.category && wanted.name.starts_with("InternalRegistry-");
  }

  const std::shared_ptr<Ice::Object> servant_;
  icegrid_client& icegrid_;
};

class registration_relay final : public Ice::BlobjectArrayAsync {
 public:
  registration_relay(std::shared_ptr<Ice::BlobjectArrayAsync> servant, icegrid_client& icegrid,
                     registry::replica_runtime& runtime)
      : servant_{std::move(servant)}, icegrid_{icegrid}, runtime_{runtime} {}

  void ice_invokeAsync(std::pair<const Ice::Byte*, const Ice::Byte*> in,
                       std::function<void(bool, const std::pair<const Ice::Byte*, const Ice::Byte*>&)> response,
                       std::function<void(std::exception_ptr)> on_failure, const Ice::Current& current) override {
    const auto unmigrated = unmigrated_server_of(current, muster::ice::to_view(in));
    if (!unmigrated) return servant_->ice_invokeAsync(in, response, on_failure, current);
    const bytes params{in.first, in.second};
    icegrid_.call({"LocatorRegistry", current.operation, current.mode, params}, icegrid_client::wait_limit::full,
                  [=, this](const std::optional<icegrid_client::answer>& answer) {
                    if (answer && answer->is_ok) return response(/*ok=*/true, muster::ice::to_range(answer->body));
                    const auto note_loss = [=, this] {
                      if (unmigrated->is_starting) icegrid_.note_lost_registration(unmigrated->server, answer);
                    };
                    const auto on_answer = [=](bool is_ok, const auto& body) {
                      if (!is_ok) note_loss();
                      response(is_ok, body);
                    };
                    const auto on_own_failure = [=](const std::exception_ptr& failure) {
                      note_loss();
                      on_failure(failure);
                    };
                    // IceGrid did not accept the registration, so try Muster. The server's node may already have
                    // migrated, and only lost its session for a moment.
                    servant_->ice_invokeAsync(muster::ice::to_range(params), on_answer, on_own_failure, current);
                  });
  }

 private:
  struct registrant {
    std::string server;
    bool is_starting;  ///< false if the server is unregistering its endpoints
  };

  [[nodiscard]] std::optional<registrant> unmigrated_server_of(const Ice::Current& current, byte_view params) const {
    const bool has_group = current.operation == "setReplicatedAdapterDirectProxy";
    const bool is_process = current.operation == "setServerProcessProxy";
    const bool registers = has_group || is_process || current.operation == "setAdapterDirectProxy";
    if (!registers || current.ctx.contains(icegrid_client::loop_guard)) return std::nullopt;
    const auto wanted = unwrap(has_group ? locator::read_replicated_adapter_registration(params)
                                         : locator::read_adapter_registration(params))
                            .params;
    const auto state = runtime_.current();
    const auto& view = state->view;
    const auto* adapter = is_process ? nullptr : view.state.find_deployed_adapter(wanted.adapter_id);
    if (!is_process && adapter == nullptr) return std::nullopt;
    const std::string id{is_process ? wanted.adapter_id : std::string_view{adapter->entry.server}};
    const auto* server = view.state.find_server(id);
    if (server == nullptr || has_moved(view, server->entry.node)) return std::nullopt;
    return registrant{id, !wanted.proxy.is_null()};
  }

  const std::shared_ptr<Ice::BlobjectArrayAsync> servant_;
  icegrid_client& icegrid_;
  registry::replica_runtime& runtime_;
};

}  // namespace

std::optional<locator::view> with_unmigrated_startable(const locator::view& view, std::string_view id) {
  std::optional<locator::view> out;
  const auto assume_startable = [&](const catalog::descriptor::adapter_entry& adapter) {
    if (has_moved(view, adapter.node)) return;
    auto& activity = (out ? *out : out.emplace(view)).activity;
    constexpr float unknown_load = -1;
    activity.nodes.set(new locator::node_activity{
        adapter.node, locator::node_presence::responsive, {unknown_load, unknown_load, unknown_load}});
    activity.servers.set(new locator::server_activity{adapter.server, /*in_is_enabled=*/true,
                                                      locator::startability::startable, /*in_load_factor=*/1});
  };
  if (const auto* adapter = view.state.find_deployed_adapter(id)) assume_startable(adapter->entry);
  if (const auto* group = view.state.find_replica_group(id)) {
    for (const auto& member : group->deployed_members) assume_startable(member.entry);
  }
  return out;
}

void find_unmigrated(icegrid_client& icegrid, registry::replica_runtime& runtime, std::string_view id,
                     std::vector<std::string> order, locator::encoding version,
                     std::function<void(unmigrated_adapters)> done) {
  const auto state = runtime.current();
  const auto& view = state->view;
  std::vector<unmigrated_search::member> members;
  for (const auto& adapter_id : order) {
    const auto* adapter = view.state.find_deployed_adapter(adapter_id);
    if (adapter == nullptr) continue;  // skip unknown ids, which a plug-in's filter may return
    const auto& entry = adapter->entry;
    const bool is_here = has_moved(view, entry.node);
    if (is_here && !serves_well(view.activity, entry)) continue;
    members.push_back({adapter_id, is_here, is_here && view.activity.adapters.find(entry.id) != nullptr});
  }
  const auto* group = view.state.find_replica_group(id);
  const int n_replicas = group != nullptr && group->is_deployed() ? group->deployment->entry.n_replicas : 0;
  const auto wanted = n_replicas == 0 ? members.size() : static_cast<std::size_t>(std::max(n_replicas, 1));
  std::make_shared<unmigrated_search>(icegrid, runtime, std::move(order), std::move(members), wanted, version,
                                      std::move(done))
      ->advance();
}

std::shared_ptr<Ice::Object> with_icegrid_peers(std::shared_ptr<Ice::Object> servant, icegrid_client& icegrid) {
  return std::make_shared<peer_finder>(std::move(servant), icegrid);
}

std::shared_ptr<Ice::Object> with_icegrid_registrations(std::shared_ptr<Ice::BlobjectArrayAsync> servant,
                                                        icegrid_client& icegrid, registry::replica_runtime& runtime) {
  return std::make_shared<registration_relay>(std::move(servant), icegrid, runtime);
}

}  // namespace muster::grid::ice
