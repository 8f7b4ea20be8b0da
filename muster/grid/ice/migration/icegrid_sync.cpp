#include "muster/grid/ice/migration/icegrid_sync.hpp"

#include <IceGrid/Registry.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <chrono>
#include <future>
#include <set>
#include <utility>
#include "muster/grid/ice/admin/data_transfer.hpp"
#include "muster/grid/ice/migration/blockers.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/client_communicator.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

constexpr duration sync_interval = std::chrono::milliseconds{100};
constexpr duration read_interval_min = std::chrono::seconds{1};
/// After each read of IceGrid, pause for this many times the read's duration. IceGrid then spends at most a tenth of
/// its time on these reads.
constexpr int read_rest_factor = 10;
/// Stop trying to disable a server once its node has reported it as enabled for this long. Either an operator has
/// enabled it, or the node got the server from a slave.
constexpr duration disabling_time_max = std::chrono::seconds{10};

constexpr const char* not_read_yet = "the master has not yet read IceGrid's current registrations";

config::property_map login_properties(const config::property_map& properties) {
  config::property_map out{{"Ice.Default.Locator", config::value_of(properties, "Muster.Registry.IceGrid.Locator")},
                           {"IceGridAdmin.Username", config::value_of(properties, "Muster.Registry.IceGrid.Username")},
                           {"IceGridAdmin.Password", config::value_of(properties, "Muster.Registry.IceGrid.Password")},
                           // Load TLS support, because a stored proxy may have TLS endpoints.
                           {"Ice.Plugin.IceSSL", "1"},
                           {"Ice.MessageSizeMax", "262144"},
                           {"Ice.Override.ConnectTimeout", "2000"}};
  for (const auto& property : properties) {
    if (property.first.starts_with("IceSSL.")) out.insert(property);
  }
  return out;
}

using entry_map = std::map<std::string, dynamic_entry>;

std::optional<dynamic_entry> entry_in(const entry_map& entries, const std::string& key) {
  const auto found = entries.find(key);
  return found != entries.end() ? std::optional{found->second} : std::nullopt;
}

/// Calls `repeat(key, before, after)` for each entry that has changed only in IceGrid. If an entry has also changed in
/// Muster, that change wins: it is the later one, because the programs now call Muster.
template <typename Repeat>
result<void> merge_entries(entry_map& last_read, const entry_map& now_read, const entry_map& own,
                           const Repeat& repeat) {
  std::set<std::string> keys;
  for (const auto* entries : {&std::as_const(last_read), &now_read}) {
    for (const auto& entry : *entries) keys.insert(entry.first);
  }
  for (const auto& key : keys) {
    const auto before = entry_in(last_read, key);
    const auto after = entry_in(now_read, key);
    if (before == after) continue;
    if (auto repeated = entry_in(own, key) == before ? repeat(key, before, after) : result<void>{}; !repeated) {
      return repeated;
    }
    last_read.erase(key);
    if (after) last_read.emplace(key, *after);
  }
  return {};
}

}  // namespace

result<std::unique_ptr<icegrid_sync>> icegrid_sync::start(const std::filesystem::path& database_directory,
                                                          const config::property_map& properties,
                                                          icegrid_bridge* bridge, registry::replica_runtime& runtime,
                                                          const registry_host& host, event_log& log) {
  auto imported = import_state::load(database_directory);
  if (!imported && imported.error().code == errc::io_error) return fail(imported.error());
  if (!imported && imported.error().code != errc::not_found) {
    return fail(imported.error().code,
                "{}; delete the file to go on without it, but Muster then no longer copies registrations or the "
                "disabled state of servers from IceGrid",
                imported.error().message);
  }
  if (bridge == nullptr && (!imported || imported->disabled.empty())) return nullptr;
  std::unique_ptr<icegrid_sync> out{new icegrid_sync{database_directory, bridge, runtime, host, log}};
  if (imported) runtime.nodes().set_disabled_by_import(out->imported_.emplace(*std::move(imported)).disabled);
  if (bridge != nullptr) {
    auto communicator = muster::ice::make_client_communicator(login_properties(properties), /*locator=*/{});
    if (!communicator) return fail(communicator.error());
    out->communicator_ = *std::move(communicator);
    auto repairs = server_repairs::load(database_directory, log);
    if (!repairs) return fail(repairs.error());
    out->repairs_ = *std::move(repairs);
    out->status_message_ = std::make_shared<const std::string>(
        out->imported_ ? not_read_yet
                       : "this master has no record of an import from the running IceGrid, so it does not copy new "
                         "registrations from there; see `muster db import --from-icegrid`");
    out->reporter_.post([sync = out.get()] { sync->keep_reporting(); });
  }
  if (out->imported_) out->follower_.post([sync = out.get()] { sync->keep_following(); });
  return out;
}

icegrid_sync::~icegrid_sync() {
  is_stopping_ = true;
  reporter_.stop();
  if (communicator_) communicator_->destroy();  // interrupts a blocking call of `follower_`
  follower_.stop();
}

void icegrid_sync::keep_reporting() {
  auto status_message = bridge_->status_message();
  if (status_message.empty() && runtime_.current()->accepts_changes) status_message = *status_message_.load();
  if (std::exchange(logged_status_message_, status_message) != status_message && !status_message.empty() &&
      status_message != not_read_yet) {
    log_.write(event{severity::warning, "icegrid_move_hindered"}.with("message", status_message));
  }
  runtime_.publisher().set_migration_problem(std::move(status_message));
  reporter_.at(reporter_.now() + sync_interval, [this] { keep_reporting(); });
}

void icegrid_sync::keep_following() {
  const auto began_at = follower_.now();
  const bool reads = bridge_ != nullptr && began_at >= next_read_at_ && runtime_.current()->accepts_changes;
  if (reads || !imported_->disabled.empty()) {
    auto next = *imported_;
    result<void> outcome;
    try {
      if (reads) outcome = read_icegrid(next);
    } catch (const Ice::Exception&) {
      outcome = fail(errc::unavailable, "IceGrid's registry cannot be read: {}",
                     muster::ice::to_text(std::current_exception()));
    }
    if (is_stopping_) return;  // discard the result, because the shutdown may have interrupted the read
    if (!outcome) session_.reset();
    drop_settled_servers(next);
    if (next != *imported_) {
      imported_ = std::move(next);
      runtime_.nodes().set_disabled_by_import(imported_->disabled);
      if (auto saved = imported_->save(directory_); !saved) outcome = saved;
    }
    if (reads) {
      status_message_ = std::make_shared<const std::string>(outcome ? "" : outcome.error().message);
      const auto now = follower_.now();
      next_read_at_ = now + std::max(read_interval_min, outcome ? (now - began_at) * read_rest_factor : duration{});
    }
  }
  follower_.at(follower_.now() + sync_interval, [this] { keep_following(); });
}

void icegrid_sync::drop_settled_servers(import_state& imported) {
  const auto state = runtime_.current();
  if (!state->is_serving) return;
  const auto now = follower_.now();
  std::erase_if(imported.disabled, [&](const std::string& id) {
    const auto* reported = state->nodes.servers.find(id);
    if (reported == nullptr) return state->view.state.find_server(id) == nullptr;
    return !reported->status.is_enabled ||
           now >= reported_since_.try_emplace(id, now).first->second + disabling_time_max;
  });
}

result<void> icegrid_sync::read_icegrid(import_state& imported) {
  const auto unread = [](const error& cause) {
    return fail(
        cause.code, "IceGrid's registrations cannot be read: {}",
        cause.code == errc::permission_denied
            ? "the login was rejected; check Muster.Registry.IceGrid.Username and Muster.Registry.IceGrid.Password"
            : cause.message);
  };
  if (!session_) {
    auto session = admin_client::log_in(communicator_, admin_client::purpose::for_reading);
    if (!session) return unread(session.error());
    session_.emplace(*std::move(session));
  }
  const auto proxies = make_proxy_text_codec(communicator_);
  const auto data = read_registry(*session_, proxies);
  if (!data) return unread(data.error());
  if (auto repeated = repeat_changes(imported.last_read, dynamic_entries::of(*data, proxies)); !repeated) {
    return repeated;
  }
  auto servers = read_server_states(*session_);
  if (!servers) return unread(servers.error());
  if (auto repaired = repair_servers(imported, *servers); !repaired) return repaired;
  // Keep the last known state of the servers whose nodes no longer answer.
  std::erase_if(imported.disabled, [&](const auto& id) { return std::ranges::count(servers->unknown, id) == 0; });
  imported.disabled.insert(imported.disabled.end(), servers->disabled.begin(), servers->disabled.end());
  std::ranges::sort(imported.disabled);
  const auto state = runtime_.current();
  for (const auto& theirs : data->applications) {
    const auto* ours = state->view.state.find_application(theirs.descriptor.name);
    if (ours == nullptr || ours->info->revision != theirs.revision || ours->info->uuid != theirs.uuid) {
      return fail(errc::conflict,
                  "application '{}' differs between IceGrid and Muster; stop Muster's master, and repeat `muster db "
                  "import` with --replace",
                  theirs.descriptor.name);
    }
  }
  return check_stock_master();
}

result<void> icegrid_sync::check_stock_master() const {
  constexpr std::chrono::seconds timeout{10};
  const auto locator = connect_or_throw({communicator_->getDefaultLocator(), timeout});
  const auto registry = Ice::uncheckedCast<IceGrid::LocatorPrx>(locator)->getLocalRegistry();
  if (registry && registry->ice_getIdentity().name != "Registry") {
    return fail(
        errc::conflict,
        "Muster.Registry.IceGrid.Locator leads to an IceGrid slave; set it to the IceGrid master's new port only");
  }
  const auto properties = read_stock_properties(*session_, "Master");
  const auto lines = properties ? lines_to_retire(*properties) : std::vector<std::string>{};
  if (lines.empty()) return {};
  return fail(errc::conflict,
              "multicast discovery or Glacier2 may find the IceGrid master in place of Muster; restart the IceGrid "
              "master with {}",
              fmt::join(lines, " and "));
}

result<void> icegrid_sync::repair_servers(const import_state& imported, server_states& seen) {
  const auto state = runtime_.current();
  const auto stored = repairs_;
  const bool can_register = host_.is_open() && bridge_->takes_registrations();
  const auto add = [](std::vector<std::string>& ids, const std::string& id) {
    if (std::ranges::count(ids, id) == 0) ids.push_back(id);
  };
  const auto runs_always = [&](const std::string& id) {
    const auto* server = state->view.state.find_server(id);
    return server != nullptr && server->entry.server->activation == "always";
  };
  // Drop a server from `may_be_disabled` once it is enabled and registrations work, unless its activation mode is
  // `always`. Waiting to see it run would not work, because it may never be started.
  std::erase_if(repairs_.may_be_disabled, [&](const std::string& id) {
    return !runs_always(id) && can_register && std::ranges::count(seen.disabled, id) == 0 &&
           std::ranges::count(seen.unknown, id) == 0;
  });
  for (const auto& id : bridge_->take_unregistered()) {
    const auto* server = state->view.state.find_server(id);
    if (server != nullptr && (runs_always(id) || disables_on_failure(*session_, server->entry.node))) {
      add(repairs_.may_be_disabled, id);
    }
  }
  for (const auto& id : imported.disabled) {
    if (std::ranges::count(seen.unknown, id) != 0) add(repairs_.forgotten, id);
  }
  // Stop tracking servers that a Muster node reports, because IceGrid no longer manages them.
  for (auto* ids : {&repairs_.may_be_disabled, &repairs_.forgotten}) {
    std::erase_if(*ids, [&](const std::string& id) { return state->nodes.servers.find(id) != nullptr; });
  }
  repairs_.carry_out(*session_->proxy(), seen, can_register, log_);
  return repairs_ != stored ? repairs_.save(directory_) : result<void>{};
}

result<void> icegrid_sync::repeat_changes(dynamic_entries& last_read, const dynamic_entries& now_read) {
  if (last_read == now_read) return {};
  const auto proxies = make_proxy_text_codec(communicator_);
  const auto own =
      dynamic_entries::of(catalog::transfer::to_registry_data(runtime_.current()->view.state, proxies), proxies);
  using maybe_entry = std::optional<dynamic_entry>;
  const auto proxy_of = [&](const dynamic_entry& entry) {
    return proxies.read(entry.proxy).value_or(catalog::encoded_proxy{});
  };
  const auto repeat_adapter = [&](const std::string& id, const maybe_entry& /*before*/, const maybe_entry& after) {
    return after ? propose(catalog::set_adapter{id, after->group_or_type, proxy_of(*after)}, id)
                 : propose(catalog::unset_adapter{id}, id);
  };
  const auto repeat_object = [&](const std::string& /*key*/, const maybe_entry& before, const maybe_entry& after) {
    if (before && after && before->group_or_type == after->group_or_type) {
      return propose(catalog::update_object{proxy_of(*after)});
    }
    auto outcome =
        before ? propose(catalog::remove_object{to_identity(proxy_of(*before).view().identity)}) : result<void>{};
    return outcome && after ? propose(catalog::add_object{after->group_or_type, proxy_of(*after)}) : outcome;
  };
  return merge_entries(last_read.adapters, now_read.adapters, own.adapters, repeat_adapter).and_then([&] {
    return merge_entries(last_read.objects, now_read.objects, own.objects, repeat_object);
  });
}

result<void> icegrid_sync::propose(catalog::change change, const std::string& adapter) {
  const auto outcome = std::make_shared<std::promise<result<void>>>();
  if (is_stopping_) return fail(errc::unavailable, "the replica is stopping");
  runtime_.registrations().repeat_from_icegrid(std::move(change), adapter, [outcome](const auto& serial) {
    outcome->set_value(serial ? result<void>{}
                              : fail(serial.error().code, "a registration in IceGrid cannot be copied to Muster: {}",
                                     serial.error().message));
  });
  return outcome->get_future().get();
}

}  // namespace muster::grid::ice
