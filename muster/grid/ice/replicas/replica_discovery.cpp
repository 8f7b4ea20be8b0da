// The part of `replica_transport` that finds the other replicas.
#include <algorithm>
#include <exception>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <IceGrid/Registry.h>
#include <fmt/format.h>

#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/grid/replication/protocol/strangers.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::ice {

class replica_transport::discovery_round {
 public:
  discovery_round(std::shared_ptr<replica_transport> transport, replication::describe question)
      : transport_{std::move(transport)}, question_{std::move(question)} {}
  discovery_round(const discovery_round&) = delete;
  discovery_round& operator=(const discovery_round&) = delete;
  ~discovery_round() {
    forget_strangers();
    {
      const std::lock_guard lock{transport_->mutex_};
      transport_->logged_failures_ = std::move(failures_);
    }
    for (const auto& [locator, replica] : configured_) {
      if (replica.empty() || answered_.contains(replica)) {
        transport_->service_->handle_locator_answer(locator, question_.round);
      }
    }
    transport_->service_->handle_discovery_complete(question_.round);
  }

  /// How this replica learned of a locator. The source decides whether this replica may connect without TLS to the
  /// replicas that the locator names.
  ///
  /// A configured locator with TLS is trusted: the operator has chosen it, and its certificate proves its identity.
  /// All other locators are untrusted. A replica whose internal endpoints all use TLS also insists on TLS for the
  /// replicas that an untrusted locator names. Otherwise an impostor could lead a slave to a false master, by listening
  /// at a client endpoint or at an address that a replica had before the grid used TLS.
  enum class source {
    configured,  ///< it is the default locator, or was found through the discovery plug-in
    recorded,    ///< it belongs to a replica that this replica has met before
    reported,    ///< another locator named it
  };

  using trail = replication::trail;

  /// At each endpoint of `locator`, looks up the replica that runs there, and then asks that replica to describe
  /// itself. Unless `origin` is `reported`, also gets the other locators that `locator` knows, and asks them in the
  /// same way. So the search finds the master through any running replica, even through a slave.
  static void ask_locator(const std::shared_ptr<discovery_round>& self, const std::shared_ptr<Ice::ObjectPrx>& locator,
                          source origin, const trail& way) {
    const Ice::Identity locator_id{"Locator", self->transport_->options_.instance_name};
    for (const auto& endpoint : locator->ice_getEndpoints()) {
      // An endpoint may be asked twice: once as a configured one and once under another `origin`. Only the answer to
      // the configured one can be trusted, so that request must not be skipped.
      if (!self->mark_as_asked(fmt::format("{} {}", origin == source::configured, endpoint->toString()))) continue;
      const bool is_trusted = origin == source::configured && is_secure(endpoint);
      auto endpoint_locator = Ice::uncheckedCast<Ice::LocatorPrx>(locator->ice_endpoints({endpoint})
                                                                      ->ice_locator(nullptr)
                                                                      ->ice_connectionId("muster-search")
                                                                      ->ice_timeout(self->timeout_ms())
                                                                      ->ice_invocationTimeout(self->timeout_ms()));
      find_object(
          endpoint_locator, self->transport_->identity(),
          [self, endpoint, origin, is_trusted, way](const std::shared_ptr<Ice::ObjectPrx>& internal) {
            if (!internal) return;
            const auto replica = is_trusted ? internal : self->apply_tls_requirement(internal, origin);
            if (origin == source::configured) self->note_configured(endpoint, *replica);
            ask_replica(self, replica, way);
          },
          [self, endpoint, endpoint_locator](const std::exception_ptr& exception) {
            close_silent_connection(endpoint_locator, exception);
            self->log_failure(endpoint, exception);
          });
      if (origin == source::reported) continue;
      find_object(
          endpoint_locator, locator_id,
          [self, onward = trail{way.is_configured}](const std::shared_ptr<Ice::ObjectPrx>& other_locators) {
            if (other_locators) ask_locator(self, other_locators->ice_twoway(), source::reported, onward);
          },
          [self](const std::exception_ptr&) {});
    }
  }

  /// Asks a replica that this replica has met before. `internal` has its last known internal endpoints.
  static void ask_recorded_replica(const std::shared_ptr<discovery_round>& self,
                                   const std::shared_ptr<Ice::ObjectPrx>& internal, const trail& way) {
    ask_replica(self, self->apply_tls_requirement(internal, source::recorded), way);
  }

  /// Asks the replica at the endpoints of `internal` to describe itself, at most once a round.
  static void ask_replica(const std::shared_ptr<discovery_round>& self, const std::shared_ptr<Ice::ObjectPrx>& internal,
                          const trail& way) {
    if (!self->is_new_replica(internal, way)) return;
    // The connection id keeps Ice from sharing the connection with unrelated proxies to the same endpoints.
    connect_and_ask(self, internal->ice_identity(self->transport_->identity())
                              ->ice_locator(nullptr)
                              ->ice_collocationOptimized(false)
                              ->ice_connectionId("muster-replica")
                              ->ice_connectionCached(false)
                              ->ice_timeout(self->timeout_ms()));
  }

  static void connect_and_ask(const std::shared_ptr<discovery_round>& self,
                              const std::shared_ptr<Ice::ObjectPrx>& replica, bool is_retry = false) {
    try_send([&] {
      replica->ice_getConnectionAsync(
          [self, replica, is_retry](const Ice::ConnectionPtr& connection) {
            const auto link = connection ? self->transport_->link_of(connection) : nullptr;
            if (!link) return;
            if (link->try_begin_question()) {
              send_question({self, is_retry ? nullptr : replica, key_of(*replica)}, link);
            } else {
              link->close();  // Earlier questions on this connection got no answer, so open a new one.
              connect_and_ask(self, replica, is_retry);
            }
          },
          [self, endpoint = replica->ice_getEndpoints().front()](const std::exception_ptr& exception) {
            self->log_failure(endpoint, exception);
          });
    });
  }

  bool dismiss_if_stranger(const std::string& key, replica_link& link, const replication::self_description& sender) {
    std::unique_lock lock{mutex_};
    answered_.insert(key);
    const auto verdict = judge_answer(question_.from, sender, trails_[key], transport_->options_.keeps_role);
    if (verdict == replication::answer_verdict::stranger) strangers_[key] = sender.history.database;
    lock.unlock();
    if (verdict == replication::answer_verdict::invited) {
      link.send(invitation(question_, sender.name), replication::handshake_version);
    }
    return verdict != replication::answer_verdict::counts;
  }

 private:
  /// Keeps an address that the configuration names too. Without its record, the stranger would refuse the next start.
  void forget_strangers() {
    for (const auto& [key, database] : strangers_) {
      const trail& way = trails_[key];
      for (const auto& replica : way.recorded) {
        if (!way.is_configured) transport_->service_->forget_replica(replica);
        log_once(fmt::format("replica '{}'", replica.name),
                 fmt::format("database {} answers at its address{}", database,
                             way.is_configured ? "; unless it has lost its data, take that out of Ice.Default.Locator"
                                               : ", which is forgotten"));
      }
    }
  }

  /// The endpoints without their timeouts, which differ between the proxies for one replica.
  static std::string key_of(const Ice::ObjectPrx& internal) {
    std::string key;
    for (const auto& endpoint : internal.ice_timeout(-1)->ice_getEndpoints()) key += endpoint->toString() + ':';
    return key;
  }

  template <typename Start>
  static void try_send(Start&& start) {
    try {
      start();
    } catch (const Ice::LocalException&) {
      // The request could not be sent, for example because the process is shutting down. That counts as no answer.
    }
  }

  using found_handler = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;
  using failure_handler = std::function<void(const std::exception_ptr&)>;

  /// Looks up an object. Tries once more if the failure may be older than the request. A connection from an earlier
  /// round may have ended while this process was suspended, and Ice notices that only at the next request. And Ice lets
  /// a request share an earlier round's attempt to connect, which a replica that listens by now may have refused.
  static void find_object(const std::shared_ptr<Ice::LocatorPrx>& locator, const Ice::Identity& id,
                          const found_handler& on_found, const failure_handler& on_failed, bool is_retry = false) {
    try_send([&] {
      locator->findObjectByIdAsync(id, on_found, [=](const std::exception_ptr& exception) {
        if (!is_retry && may_be_old_failure(exception)) {
          find_object(locator, id, on_found, on_failed, /*is_retry=*/true);
        } else {
          on_failed(exception);
        }
      });
    });
  }

  static bool may_be_old_failure(const std::exception_ptr& exception) {
    try {
      std::rethrow_exception(exception);
    } catch (const Ice::ConnectionLostException&) {
      return true;
    } catch (const Ice::ConnectionRefusedException&) {
      return true;
    } catch (const Ice::CloseConnectionException&) {
      return true;
    } catch (const Ice::ConnectionTimeoutException&) {
      return true;
    } catch (...) {
      return false;
    }
  }

  /// Closes the connection to a locator if a request to it timed out. If the network has silently dropped the
  /// connection, later requests would be lost on it as well, for up to a quarter of an hour.
  static void close_silent_connection(const std::shared_ptr<Ice::LocatorPrx>& locator,
                                      const std::exception_ptr& exception) {
    try {
      std::rethrow_exception(exception);
    } catch (const Ice::InvocationTimeoutException&) {
      try_send([&] {
        locator->ice_getConnectionAsync(
            [](const Ice::ConnectionPtr& silent) {
              if (silent) silent->close(Ice::ConnectionClose::Forcefully);
            },
            [](const std::exception_ptr&) {});
      });
    } catch (...) {
      // Any other failure means that the locator answered or that there is no connection to close.
    }
  }

  static void send_question(pending_question pending, const std::shared_ptr<replica_link>& link) {
    const auto self = pending.round;
    {
      const std::lock_guard lock{self->transport_->mutex_};
      if (self->question_.round != self->transport_->current_round_) return;
      self->transport_->pending_questions_[link->id().value()] = std::move(pending);
    }
    link->send(self->question_, replication::handshake_version);
  }

  std::shared_ptr<Ice::ObjectPrx> own_proxy() const {
    const std::lock_guard lock{transport_->mutex_};
    return transport_->own_proxy_;
  }

  /// Returns `other` without its insecure endpoints if all internal endpoints of this replica use TLS. Otherwise
  /// returns `other` unchanged.
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> apply_tls_requirement(const std::shared_ptr<Ice::ObjectPrx>& other,
                                                                      source origin) {
    const auto own = own_proxy();
    if (!own || !std::ranges::all_of(own->ice_getEndpoints(), is_secure)) return other;
    auto secure = with_secure_endpoints_only(other);
    // Warn if no endpoint is left, but not if a `reported` locator named the replica. A trusted locator may name the
    // same replica, which is then contacted after all.
    if (origin != source::reported && secure->ice_getEndpoints().empty() && !other->ice_getEndpoints().empty()) {
      log_once(other->ice_getEndpoints().front(),
               "it has no internal endpoint with TLS; this replica has only such endpoints, so it contacts replicas "
               "without TLS only if a configured locator with TLS names them");
    }
    return secure;
  }

  /// Logs failures that only an operator can fix, such as a refused certificate. It is normal that some replicas are
  /// down, so that is not logged.
  void log_failure(const Ice::EndpointPtr& endpoint, const std::exception_ptr& exception) {
    try {
      std::rethrow_exception(exception);
    } catch (const Ice::SecurityException&) {
      log_once(endpoint, to_text(exception));
    } catch (const Ice::DNSException&) {
      log_once(endpoint, to_text(exception));
    } catch (const Ice::ProtocolException&) {
      if (is_secure(endpoint)) log_once(endpoint, to_text(exception));
    } catch (const Ice::ConnectionLostException&) {
      if (is_secure(endpoint)) {
        log_once(endpoint,
                 "it closed the connection immediately; it probably does not accept this replica's certificate");
      }
    } catch (...) {
      // No replica runs there, or its locator does not accept requests yet.
    }
  }

  /// Logs a failure unless this round or the previous one already had it. Rounds repeat until the search succeeds.
  void log_once(const Ice::EndpointPtr& endpoint, const std::string& reason) { log_once(endpoint->toString(), reason); }
  void log_once(const std::string& subject, const std::string& reason) {
    auto text = fmt::format("{}: {}", subject, reason);
    {
      const std::lock_guard lock{mutex_};
      if (!failures_.insert(text).second) return;
    }
    {
      const std::lock_guard lock{transport_->mutex_};
      if (transport_->logged_failures_.contains(text)) return;
    }
    transport_->log_.write(event{severity::warning, "replica_passed_over"}.with("message", text));
  }

  [[nodiscard]] bool is_this_replica(const Ice::ObjectPrx& internal) const {
    const auto own = own_proxy();
    const auto same = [](const Ice::EndpointPtr& left, const Ice::EndpointPtr& right) { return *left == *right; };
    return own && std::ranges::equal(own->ice_getEndpoints(), internal.ice_getEndpoints(), same);
  }

  void note_configured(const Ice::EndpointPtr& locator, const Ice::ObjectPrx& internal) {
    if (question_.from.history.has_database() || internal.ice_getEndpoints().empty()) return;
    auto replica = is_this_replica(internal) ? "" : key_of(internal);
    const std::lock_guard lock{mutex_};
    configured_[locator->toString()] = std::move(replica);
  }

  /// False for this replica itself, and for one that this round has already asked, unless that was dismissed before the
  /// configured locator has named it.
  bool is_new_replica(const std::shared_ptr<Ice::ObjectPrx>& internal, const trail& way) {
    if (internal->ice_getEndpoints().empty() || is_this_replica(*internal)) return false;
    const auto key = key_of(*internal);
    const std::lock_guard lock{mutex_};
    if (trails_.size() >= asked_max) return false;
    const auto [known, is_new] = trails_.try_emplace(key);
    const bool is_newly_configured = way.is_configured && !std::exchange(known->second.is_configured, true);
    known->second.is_listed |= way.is_listed;
    known->second.recorded.insert(known->second.recorded.end(), way.recorded.begin(), way.recorded.end());
    return is_new || (is_newly_configured && strangers_.erase(key) != 0);
  }

  /// Adds `key` to `asked_`. Returns false if it is there already, or if `asked_` is full.
  bool mark_as_asked(std::string key) {
    const std::lock_guard lock{mutex_};
    return asked_.size() < asked_max && asked_.insert(std::move(key)).second;
  }

  [[nodiscard]] int timeout_ms() const { return static_cast<int>(transport_->options_.discovery_timeout.count()); }

  // Far more endpoints than a grid has. This limits the work that a malicious answer can cause.
  static constexpr std::size_t asked_max = 1024;

  const std::shared_ptr<replica_transport> transport_;
  const replication::describe question_;
  std::mutex mutex_;
  std::set<std::string> asked_;            ///< one key for each locator endpoint that this round asked
  std::map<std::string, trail> trails_;    ///< for each replica that it asked
  std::map<std::string, uuid> strangers_;  ///< those of them that have another database
  std::set<std::string> answered_;         ///< those of them that have described themselves
  /// The key of the replica at each configured locator, or an empty one for this replica. Only an empty replica needs
  /// it.
  std::map<std::string, std::string> configured_;
  std::set<std::string> failures_;  ///< all failures of this round, including those that were not logged again
};

std::vector<std::string> replica_transport::configured_locators() const {
  std::vector<std::string> out;
  if (const auto locator = communicator_->getDefaultLocator(); locator && !options_.locator_is_discovered) {
    for (const auto& endpoint : locator->ice_getEndpoints()) out.push_back(endpoint->toString());
  }
  if (out.size() == 1) out.clear();
  return out;
}

void replica_transport::discover(replication::discover request) {
  const auto round = std::make_shared<discovery_round>(shared_from_this(), request.question);
  decltype(pending_questions_) dropped;  // outlives the lock, because `~discovery_round` takes the same mutex
  {
    const std::lock_guard lock{mutex_};
    current_round_ = request.question.round;
    dropped.swap(pending_questions_);
  }
  for (const auto& replica : request.known_replicas) {
    const auto endpoints = registry::decode_replica_endpoints(replica.endpoints);
    if (!endpoints) continue;
    const auto decode_proxy = [&](const catalog::encoded_proxy& encoded) -> std::shared_ptr<Ice::ObjectPrx> {
      if (encoded.is_null()) return nullptr;
      return to_proxy(communicator_, encoded.content()).value_or(nullptr);
    };
    const discovery_round::trail way{.recorded = {replica}};
    if (const auto internal = decode_proxy(endpoints->published.internal)) {
      discovery_round::ask_recorded_replica(round, internal, way);
    }
    // The internal endpoints may have a different port after a restart of that replica. So also ask the locator at its
    // client endpoints, which have a fixed port.
    if (const auto client = decode_proxy(endpoints->published.client)) {
      discovery_round::ask_locator(round, client->ice_identity({"Locator", options_.instance_name}),
                                   discovery_round::source::recorded, way);
    }
  }
  try {
    const auto locator = communicator_->getDefaultLocator();
    if (!locator) return;
    if (!options_.locator_is_discovered) {
      discovery_round::ask_locator(round, locator, discovery_round::source::configured,
                                   {.is_configured = true, .is_listed = true});
      return;
    }
    // The discovery plug-in's locator is an object in this process and has no endpoints. So the registry's Query
    // object, which knows all replicas, is asked for their locators.
    const auto timeout_ms = static_cast<int>(options_.discovery_timeout.count());
    auto query = Ice::uncheckedCast<IceGrid::QueryPrx>(
        communicator_->stringToProxy(communicator_->identityToString({"Query", options_.instance_name}))
            ->ice_locatorCacheTimeout(0)
            ->ice_invocationTimeout(timeout_ms));
    // Any grid on the network can answer a discovery, so the answer must not keep a master from starting.
    const discovery_round::trail way{.is_configured = request.question.from.phase != replication::phase::asking};
    query->findObjectByIdAsync(
        {"Locator", options_.instance_name},
        [round, way](const std::shared_ptr<Ice::ObjectPrx>& all_locators) {
          if (all_locators) discovery_round::ask_locator(round, all_locators, discovery_round::source::configured, way);
        },
        [round](const std::exception_ptr&) {});
  } catch (const Ice::LocalException& exception) {
    log_.write(event{severity::warning, "replica_search_failed"}.with("message", exception.what()));
  }
}

bool replica_transport::dismiss_if_stranger(const pending_question& answered, replica_link& link,
                                            const replication::self_description& sender) {
  return answered.round->dismiss_if_stranger(answered.replica, link, sender);
}

void replica_transport::repeat_question(const pending_question& unanswered) {
  discovery_round::connect_and_ask(unanswered.round, unanswered.retry_target, /*is_retry=*/true);
}

}  // namespace muster::ice
