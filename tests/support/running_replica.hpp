#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/instant.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/ice/locate/communicator.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/os/strand.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/store_content.hpp"

namespace muster::tests {

/// A store in memory. To simulate a restart, a test passes the same content to a new replica.
class memory_store final : public grid::replication::store {
 public:
  explicit memory_store(std::shared_ptr<store_content> content) : content_{std::move(content)} {}

  result<void> commit(grid::replication::commit&& step) override {
    using kind = grid::replication::commit::kind;
    if (step.operation == kind::changes) {
      content_->apply(step);
      return {};
    }
    if (step.replacement_begins) replacement_ = {};
    replacement_.write(step.rows);
    if (step.operation == kind::replacement_swap) {
      step.rows.clear();
      replacement_.apply(step);
      *content_ = std::exchange(replacement_, {});
    }
    return {};
  }

  result<void> load(grid::replication::load_visitor& visitor) override {
    if (!content_->meta.empty()) {
      if (auto visited = visitor.meta(content_->meta); !visited) return visited;
    }
    for (const auto& [key, value] : content_->rows) {
      if (auto visited = visitor.row(key.first, key.second, value); !visited) return visited;
    }
    for (const auto& [number, change] : content_->log) {
      if (auto visited = visitor.log(grid::lineage::serial{number}, change); !visited) return visited;
    }
    return {};
  }

 private:
  const std::shared_ptr<store_content> content_;
  store_content replacement_;  ///< collects the rows of a snapshot, and replaces `*content_` when it is complete
};

/// A transport that reaches no other replica.
class isolated_transport final : public grid::registry::transport {
 public:
  void attach(grid::registry::replica_runtime& runtime) { runtime_ = &runtime; }

  void send(grid::replication::outgoing) override {}
  void discover(grid::replication::search_request request) override {
    runtime_->driver().post_search_event(request.question.round, grid::replication::search_events::complete{});
  }
  void forward(grid::replication::peer_id, grid::registry::adapter_registration,
               grid::registry::registration_done done) override {
    done(unreachable());
  }
  void forward(grid::replication::peer_id, grid::registry::process_registration,
               grid::registry::registration_done done) override {
    done(unreachable());
  }
  void shut_down(grid::replication::peer_id) override {}
  void inspect(grid::replication::peer_id, const grid::node::protocol::inspection&,
               const grid::node::protocol::inspection_done& done) override {
    done(fail(errc::outcome_unknown, "no other replica can be reached"));
  }

 private:
  static grid::registry::registration_outcome unreachable() {
    return std::unexpected<grid::registry::registration_refusal>{
        {grid::registry::registration_failure::unavailable, "no other replica can be reached"}};
  }

  grid::registry::replica_runtime* runtime_{nullptr};
};

/// Writes no file when the replica saves a diverged tail (changes that it must drop because its master lacks them).
class no_tail_files final : public grid::registry::diverged_tail_files {
 public:
  result<std::string> save_database(const grid::registry::backup&) override {
    return fail(errc::unsupported, "no files");
  }
  result<std::string> save(const grid::replication::save_tail& tail) override { return tail.suggested_name; }
  result<std::vector<std::string>> find_undecided() override { return {}; }
};

/// A complete replica in this process, on free loopback ports, without other replicas and without a disk. Discovery by
/// multicast is off unless the properties in `extra_properties` enable it.
class running_replica {
 public:
  using servants = std::vector<std::function<result<void>(const grid::ice::servant_context&)>>;

  explicit running_replica(const config::property_map& extra_properties = {}, servants extra_servants = {},
                           std::shared_ptr<store_content> content = std::make_shared<store_content>())
      : content_{std::move(content)}, settings_{settings_with(extra_properties)}, store_{content_} {
    communicator_ = value_or_throw(grid::ice::make_communicator(settings_, properties_with(extra_properties), log));
    grid::ice::registry_host_options host_options;
    host_options.settings = settings_;
    host_options.host_name = "test-host";
    host_options.seed = 42;
    host_ = value_or_throw(
        grid::ice::registry_host::make(communicator_, host_options, {background_, log, metrics},
                                       {.add_servants = std::move(extra_servants),
                                        .on_ready = [this] { ready_.set_value(); },
                                        .on_end = [this](const std::string& reason) { log_end(reason); }}));
    grid::registry::replica_runtime_options options;
    options.instance_name = settings_.instance_name;
    options.own_report = host_->endpoints();
    options.dynamic_registration = settings_.dynamic_registration;
    options.replication.name = settings_.replica_name;
    options.replication.role = settings_.is_master() ? grid::replication::role::master : grid::replication::role::slave;
    options.sessions.sessions_max_per_kind = settings_.sessions.sessions_max;
    runtime_ = value_or_throw(grid::registry::replica_runtime::make(std::move(options),
                                                                    {.strand = strand_,
                                                                     .store = store_,
                                                                     .peers = peers_,
                                                                     .tails = tails_,
                                                                     .log = log,
                                                                     .metrics = metrics,
                                                                     .listener = *host_},
                                                                    /*seed=*/7));
    peers_.attach(*runtime_);
    host_->attach(*runtime_);
    host_->start();
    runtime_->start();
  }

  running_replica(const running_replica&) = delete;
  running_replica& operator=(const running_replica&) = delete;
  ~running_replica() { stop(); }

  /// Waits until the adapters for clients are open and the registry's own Locator proxy has endpoints.
  void wait_until_ready() {
    if (ready_future_.wait_for(wait_timeout) != std::future_status::ready) {
      throw std::runtime_error{"the replica was not ready in time"};
    }
    const auto deadline = os::now() + wait_timeout;
    while (runtime_->current()->view.builtins->locator().is_null() ||
           !runtime_->current()->view.builtins->locator().has_endpoints()) {
      if (os::now() > deadline) throw std::runtime_error{"the well-known objects did not get their endpoints in time"};
      wait_for_strand();
    }
  }

  void stop() {
    if (!runtime_) return;
    host_->close();
    std::promise<void> stopped;
    runtime_->stop([&] { stopped.set_value(); });
    stopped.get_future().wait_for(wait_timeout);
    background_.stop();
    communicator_->destroy();
    strand_.stop();
    runtime_.reset();
    host_.reset();
  }

  [[nodiscard]] grid::registry::replica_runtime& runtime() noexcept { return *runtime_; }
  [[nodiscard]] grid::ice::registry_host& host() noexcept { return *host_; }
  [[nodiscard]] const grid::daemon::registry_settings& settings() const noexcept { return settings_; }
  [[nodiscard]] const std::shared_ptr<store_content>& content() const noexcept { return content_; }

  /// Proposes a change and waits for the answer.
  result<grid::lineage::serial> propose(grid::catalog::change change) {
    std::promise<result<grid::lineage::serial>> answer;
    runtime_->propose(std::move(change), [&](auto outcome) { answer.set_value(std::move(outcome)); });
    return answer.get_future().get();
  }

  /// Returns a stringified proxy to the object `identity` at the replica's client endpoints. `server_proxy` and
  /// `internal_proxy` do the same for the server endpoints and the internal endpoints.
  [[nodiscard]] std::string client_proxy(const std::string& identity) const {
    return proxy_text(identity, host_->endpoints().published.client);
  }
  [[nodiscard]] std::string server_proxy(const std::string& identity) const {
    return proxy_text(identity, host_->endpoints().published.server);
  }
  [[nodiscard]] std::string internal_proxy(const std::string& identity) const {
    return proxy_text(identity, host_->endpoints().published.internal);
  }

  event_recorder log;
  grid::daemon::metrics::registry_metrics metrics;

 private:
  static constexpr std::chrono::seconds wait_timeout{20};

  template <typename T>
  static T value_or_throw(result<T> outcome) {
    if (!outcome) throw std::runtime_error{outcome.error().message};
    return *std::move(outcome);
  }

  static config::property_map properties_with(const config::property_map& extra_properties) {
    config::property_map properties{{"IceGrid.InstanceName", "T"},
                                    {"IceGrid.Registry.Client.Endpoints", "tcp -h 127.0.0.1"},
                                    {"IceGrid.Registry.Server.Endpoints", "tcp -h 127.0.0.1"},
                                    {"IceGrid.Registry.Internal.Endpoints", "tcp -h 127.0.0.1"},
                                    {"IceGrid.Registry.LMDB.Path", "unused"},
                                    {"IceGrid.Registry.Discovery.Enabled", "0"},
                                    {"IceGrid.Registry.DynamicRegistration", "1"}};
    for (const auto& [name, value] : extra_properties) properties[name] = value;
    return properties;
  }

  static grid::daemon::registry_settings settings_with(const config::property_map& extra_properties) {
    return value_or_throw(grid::daemon::read_registry_settings(properties_with(extra_properties))).settings;
  }

  void wait_for_strand() {
    std::promise<void> ran;
    strand_.post([&] { ran.set_value(); });
    ran.get_future().get();
  }

  void log_end(const std::string& reason) { log.write(event{severity::error, "must_end"}.with("message", reason)); }

  [[nodiscard]] std::string proxy_text(const std::string& identity,
                                       const grid::catalog::encoded_proxy& endpoints) const {
    auto proxy = value_or_throw(ice::to_proxy(communicator_, endpoints.content()));
    if (!proxy) throw std::runtime_error{"the adapter is not open"};
    return communicator_->proxyToString(proxy->ice_identity(Ice::stringToIdentity(identity)));
  }

  const std::shared_ptr<store_content> content_;
  const grid::daemon::registry_settings settings_;
  memory_store store_;
  isolated_transport peers_;
  no_tail_files tails_;
  os::strand strand_{os::strand::options{.name = "replica"}};
  os::strand background_{os::strand::options{.name = "background"}};
  std::promise<void> ready_;
  std::future<void> ready_future_{ready_.get_future()};
  Ice::CommunicatorPtr communicator_;
  std::unique_ptr<grid::ice::registry_host> host_;
  std::unique_ptr<grid::registry::replica_runtime> runtime_;
};

}  // namespace muster::tests
