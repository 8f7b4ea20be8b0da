#include "muster/grid/ice/replicas/search_round.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

event passed_over() { return event{severity::warning, "replica_passed_over"}; }

}  // namespace

replica_transport::search_round::search_round(std::shared_ptr<replica_transport> transport,
                                              replication::search_request request)
    : transport_{std::move(transport)},
      request_{std::move(request)},
      timeout_{transport_->options_.search_timeout},
      timeout_ms_{static_cast<int>(timeout_.count())} {
  state_.handle_description(search_state::own_key);
  state_.handle_machine(search_state::own_key, own_addresses());
}

replica_transport::search_round::~search_round() {
  forget_foreign_replicas(state_);
  complete();
  // Log unreachable replicas only if this replica is a slave without a master, or a master that is starting. At other
  // times it is normal that some replicas are down.
  const bool needs_others = question_.from.role == replication::role::slave ||
                            (question_.from.phase == replication::phase::asking && !question_.remembered.empty());
  const bool is_outage = needs_others && !has_found_master_;
  if (is_outage && transport_->is_open()) {
    for (const auto& failure : state_.failures()) {
      log_once(event{severity::warning, "replica_unreachable"}, failure.address,
               failure.cause + "; check that a replica is running at this address and accepts this one");
    }
  }
  for (const auto& contact : state_.contacts()) {
    if (contact.outcome != replication::reach::forwarded) continue;
    log_once(event{severity::warning, "behind_nat"}, contact.peer,
             "a server agent answers here, but does not have this address; if it is behind NAT, give it --advertise");
  }
  const mutex_guard lock{transport_->mutex_};
  // During an outage, remember the failures of earlier rounds too. The error for a host that is switched off alternates
  // between a timeout and a missing route, and each change would be logged again.
  if (is_outage && transport_->logged_failures_.size() < search_state::entries_max) {
    failures_.merge(transport_->logged_failures_);
  }
  transport_->logged_failures_ = std::move(failures_);
}

// --- The end of the round ---

template <typename Answer, typename Send>
void replica_transport::search_round::await(const Send& send, std::function<void(const Answer&)> use) {
  update([this] MUSTER_REQUIRES(mutex_) { ++awaited_; });
  const auto end = [this, self = shared_from_this()] { update([this] MUSTER_REQUIRES(mutex_) { --awaited_; }); };
  const auto on_answer = [end, use = std::move(use)](const Answer& answer) {
    use(answer);
    end();
  };
  try {
    send(on_answer, [end](const std::exception_ptr&) { end(); });
  } catch (const Ice::Exception&) {
    end();  // Count the request as unanswered: the process is shutting down, or the connection has closed.
  }
}

void replica_transport::search_round::update(const std::function<void()>& change) {
  const mutex_guard lock{mutex_};
  change();
  if (!is_complete_ && awaited_ == 0 && state_.is_settled()) complete();
}

// Reports rejected certificates without waiting for the end of the round. An unreachable address may keep the round
// open past the deadline at which the replication core makes its decision.
void replica_transport::search_round::report_rejections() const {
  for (const auto& contact : state_.contacts()) {
    if (contact.outcome == replication::reach::rejected) {
      transport_->runtime().driver().post_search_event(question_.round, contact);
    }
  }
}

void replica_transport::search_round::complete() {
  if (std::exchange(is_complete_, true)) return;
  auto& driver = transport_->runtime().driver();
  driver.post_search_event(question_.round, replication::search_events::locators{state_.listed_addresses()});
  for (const auto& contact : state_.contacts()) driver.post_search_event(question_.round, contact);
  driver.post_search_event(question_.round, replication::search_events::complete{});
}

// --- Locators ---

void replica_transport::search_round::start() {
  note_advertised(search_state::own_key, question_.from);
  for (const auto& known : request_.known_replicas) ask_known_replica(known);
  try {
    ask_default_locator();
  } catch (const Ice::LocalException& exception) {
    transport_->log_.write(event{severity::warning, "replica_search_failed"}.with(
        "message",
        fmt::format("the search for other replicas failed ({}); check Ice.Default.Locator", exception.what())));
  }
  update([this] MUSTER_REQUIRES(mutex_) { --awaited_; });
}

void replica_transport::search_round::ask_known_replica(const replication::replica_info& known) {
  const auto report = registry::decode_replica_report(known.report);
  if (!report) return;
  const address_origin way{.recorded = {known}};
  if (const auto internal = decode(report->published.internal)) {
    ask_replica(apply_tls_requirement(internal, source::recorded), way);
  }
  // The internal endpoints may have a different port after a restart of that replica. So also ask the locator at its
  // client endpoints, which have a fixed port.
  if (const auto client = decode(report->published.client)) {
    ask_locator(client->ice_identity({"Locator", transport_->options_.instance_name}), source::recorded, way);
  }
}

void replica_transport::search_round::ask_default_locator() {
  const auto locator = transport_->communicator_->getDefaultLocator();
  if (!locator) return;
  if (!transport_->options_.locator_is_discovered) {
    return ask_locator(locator, source::configured, {.is_configured = true, .is_listed = true});
  }
  // The discovery plug-in's locator is an object in this process and has no endpoints, so ask it for the endpoints of
  // all replicas.
  const auto plugin = locator->ice_invocationTimeout(timeout_ms_);
  const Ice::Identity id{"Locator", transport_->options_.instance_name};
  // On a starting master, do not treat discovered locators as configured. Any grid on the network can answer a
  // multicast discovery, and such an answer must not keep the master from starting.
  const address_origin way{.is_configured = question_.from.phase != replication::phase::asking};
  await<proxy>([&](const auto& done, const auto& failed) { plugin->findObjectByIdAsync(id, done, failed); },
               [this, way](const proxy& all_locators) {
                 if (all_locators) ask_locator(all_locators, source::configured, way);
               });
}

void replica_transport::search_round::ask_locator(const proxy& locator, source origin, const address_origin& way) {
  const auto endpoints = locator->ice_getEndpoints();
  const auto is_own = [](const Ice::EndpointPtr& endpoint) { return address_of(endpoint).is_own(); };
  const bool is_elsewhere = origin == source::recorded && !std::ranges::all_of(endpoints, is_own);
  const auto target = locator->ice_locator(nullptr)->ice_connectionId("muster-search")->ice_timeout(timeout_ms_);
  for (const auto& endpoint : endpoints) {
    // A replica on another machine may list an address that this machine has too, such as Docker's 172.17.0.1. Do not
    // attribute an answer from that address to that replica.
    const address_origin way_there = is_elsewhere && is_own(endpoint) ? address_origin{} : way;
    resolve(endpoint, [this, target, origin, way_there](const std::vector<peer_address>& addresses) {
      for (const auto& address : addresses) ask_locator_at(address, target, origin, way_there);
    });
  }
}

void replica_transport::search_round::resolve(const Ice::EndpointPtr& endpoint,
                                              std::function<void(const std::vector<peer_address>&)> use) {
  const auto on_slow = std::bind_front(&search_round::handle_slow_lookup, shared_from_this());
  await<std::vector<peer_address>>(
      [&](const auto& done, const auto&) { transport_->connector_->resolve(endpoint, timeout_, done, on_slow); },
      std::move(use));
}

void replica_transport::search_round::handle_slow_lookup(const std::string& name) {
  transport_->runtime().driver().post_search_event(question_.round, replication::search_events::slow_lookup{});
  log_once(event{severity::warning, "name_lookup_pending"}, name,
           "the name servers are slow, so this replica waits up to 30 s for this name before it creates a grid or "
           "becomes the master, except in a switchover or an automatic failover; check /etc/resolv.conf");
}

void replica_transport::search_round::ask_locator_at(const peer_address& address, const proxy& locator, source origin,
                                                     address_origin way) {
  // Any grid may have taken one of a name's last addresses, so the configuration does not vouch for it. An empty
  // replica could not recognize its grid there, so it treats the name as unresolved.
  if (address.is_remembered && !question_.from.history.has_database()) {
    return ask_locator_at({address.listed, address.name, /*host=*/"", address.port, address.endpoint}, locator, origin,
                          way);
  }
  if (address.is_remembered) way.is_configured = false;
  for (const auto& [host, name] : request_.forgotten_replicas) {
    if (way.is_listed && (host == address.host || host == address.name)) way.forgotten.push_back(name);
  }
  std::optional<std::size_t> number;
  update([&] MUSTER_REQUIRES(mutex_) { number = state_.add_locator(address, origin == source::configured, way); });
  if (!number) return;
  transport_->connector_->ask(address, {locator, timeout_, ask_for_replica_of(transport_->options_.instance_name)},
                              std::bind_front(&search_round::handle_locator, shared_from_this(), *number, origin, way));
}

void replica_transport::search_round::handle_locator(std::size_t number, source origin, const address_origin& way,
                                                     const attempt_outcome& outcome) {
  if (!outcome) {
    const auto& failure = outcome.error();
    log_if_lasting(failure);
    return update([&] MUSTER_REQUIRES(mutex_) {
      state_.handle_locator_failure(number, {failure.address.text(), failure.reason(), failure.is_rejection()});
      if (failure.is_rejection()) report_rejections();
    });
  }
  if (origin != source::reported) {
    const auto locator = Ice::uncheckedCast<Ice::LocatorPrx>(outcome->proxy);
    const Ice::Identity id{"Locator", transport_->options_.instance_name};
    await<proxy>([&](const auto& done, const auto& failed) { locator->findObjectByIdAsync(id, done, failed); },
                 [this, onward = address_origin{way.is_configured}](const proxy& others) {
                   if (others) ask_locator(others->ice_twoway(), source::reported, onward);
                 });
  }
  const bool is_trusted = origin == source::configured && outcome->address.is_secure();
  const auto internal =
      is_trusted || !outcome->answer ? outcome->answer : apply_tls_requirement(outcome->answer, origin);
  if (!internal || internal->ice_getEndpoints().empty()) {
    return update([&] MUSTER_REQUIRES(mutex_) {
      state_.handle_locator_failure(
          number,
          {outcome->address.text(),
           "the replica there publishes no usable internal endpoint; check its IceGrid.Registry.Internal.Endpoints"});
    });
  }
  const auto key = ask_replica(internal, way);
  update([&] MUSTER_REQUIRES(mutex_) {
    state_.handle_locator_answer(number, key);
    // Report again, because a certificate rejection by this locator's replica may have been recorded earlier.
    report_rejections();
  });
}

// --- Replicas ---

std::string replica_transport::search_round::ask_replica(const proxy& internal, const address_origin& way) {
  auto key = peer_key_of(*internal);
  const auto own = transport_->own_proxy();
  if (key.empty() || (own && key == peer_key_of(*own))) return search_state::own_key;
  bool must_ask = false;
  update([&] MUSTER_REQUIRES(mutex_) { must_ask = state_.add_replica(key, way); });
  // The connection id keeps Ice from sharing the connection with unrelated proxies to the same endpoints.
  const auto replica = internal->ice_identity(transport_->identity())
                           ->ice_locator(nullptr)
                           ->ice_collocationOptimized(false)
                           ->ice_connectionId("muster-replica")
                           ->ice_timeout(timeout_ms_);
  if (must_ask) connect({shared_from_this(), replica, key});
  return key;
}

void replica_transport::search_round::connect(const pending_question& question) {
  peer_request request{question.replica, timeout_};
  request.question = [this, question](const peer_contact& peer, const proxy_handler& done,
                                      const exception_handler& failed) {
    // Also contact the replica at the endpoints that it reports now, because it may have gained an address since they
    // were recorded.
    const auto on_answer = [this, question, done](const proxy& current) {
      if (current && question_.from.history.has_database()) {
        ask_replica(apply_tls_requirement(current, source::reported), {});
      }
      done(current);
    };
    ask_for_internal_endpoints(peer, on_answer, failed);
  };
  request.on_rejection = [this, question](const failed_attempt& attempt) {
    update([&] MUSTER_REQUIRES(mutex_) {
      state_.handle_replica_failure(question.key, {attempt.address.text(), attempt.reason(), /*is_rejection=*/true});
      report_rejections();
    });
  };
  request.on_slow_lookup = std::bind_front(&search_round::handle_slow_lookup, shared_from_this());
  transport_->connector_->connect(std::move(request), [this, question](const peer_outcome& outcome) {
    outcome ? send_question(question, *outcome) : give_up(question.key, outcome.error());
  });
}

void replica_transport::search_round::send_question(pending_question question, const peer_contact& peer) {
  question.address = peer.address.text();
  // Check the peer before making the link, which lets the peer call this replica.
  if (const auto trusted = check_callee(*transport_->communicator_, peer.connection); !trusted) {
    peer.connection->close(Ice::ConnectionClose::Forcefully);
    return handle_rejection(question, trusted.error().message);
  }
  const auto link = transport_->link_of(peer.connection);
  if (!link) return handle_closed(question);
  if (!transport_->is_current(question_.round)) return;
  if (!link->try_begin_question()) {
    link->close();  // Earlier requests on this connection got no answer, so open a new connection.
    return connect(question);
  }
  // Record a provisional failure. It is logged if the next round begins before the answer arrives.
  update([&] MUSTER_REQUIRES(mutex_) {
    state_.handle_replica_failure(question.key, {question.address, "the replica is connected, but has not answered"});
  });
  if (!transport_->expect_answer(*link, question_.round, question)) return handle_closed(question);
  const auto remote = link->remote()->ice_invocationTimeout(timeout_ms_);
  await<std::vector<std::string>>(
      [&](const auto& done, const auto& failed) { remote->getAddressesAsync(done, failed); },
      [this, key = question.key](const std::vector<std::string>& addresses) {
        update([&] MUSTER_REQUIRES(mutex_) { state_.handle_machine(key, addresses); });
      });
  link->send(question_, replication::handshake_version);
}

void replica_transport::search_round::give_up(const std::string& key, const unreached_peer& peer) {
  log_if_lasting(peer.attempts.front());
  update([&] MUSTER_REQUIRES(mutex_) {
    std::set<std::string> dead_hosts;
    for (const auto& attempt : peer.attempts) {
      state_.handle_replica_failure(key, {attempt.address.text(), attempt.reason()});
      if (peer.is_down && is_one_of<Ice::TimeoutException>(attempt.cause)) dead_hosts.insert(attempt.address.host);
    }
    state_.give_up(key, dead_hosts);
  });
}

void replica_transport::search_round::handle_answer(const pending_question& asked, replica_link& link,
                                                    const replication::description& answer) {
  using replication::answer_verdict;
  const auto& sender = answer.from;
  note_advertised(asked.key, sender);
  auto verdict = answer_verdict::counts;
  update([&] MUSTER_REQUIRES(mutex_) {
    verdict = judge_answer(question_.from, sender, state_.origin_of(asked.key), transport_->options_.keeps_role);
    state_.handle_description(asked.key);
    if (verdict == answer_verdict::foreign) state_.handle_foreign_replica(asked.key, sender.history.database);
    if (verdict != answer_verdict::counts) return;
    has_found_master_ |= is_serving_master(sender);
    // Deliver the answer inside `update`, so that the service gets it before the round completes.
    transport_->runtime().driver().post_message(link.id(), answer);
  });
  if (verdict == answer_verdict::invited) link.send(invitation(question_, sender.name), replication::handshake_version);
}

void replica_transport::search_round::handle_rejection(const pending_question& asked, const std::string& reason) {
  update([&] MUSTER_REQUIRES(mutex_) {
    state_.handle_replica_failure(asked.key, {asked.address, reason, /*is_rejection=*/true});
    state_.give_up(asked.key);
    report_rejections();
  });
}

void replica_transport::search_round::handle_closed(const pending_question& asked) {
  if (asked.is_retry) return update([&] MUSTER_REQUIRES(mutex_) { state_.give_up(asked.key); });
  auto again = asked;
  again.is_retry = true;
  connect(again);
}

// --- Proxies and the log ---

std::shared_ptr<Ice::ObjectPrx> replica_transport::search_round::decode(const catalog::encoded_proxy& encoded) const {
  return encoded.is_null() ? nullptr
                           : muster::ice::to_proxy(transport_->communicator_, encoded.content()).value_or(nullptr);
}

void replica_transport::search_round::note_advertised(const std::string& key,
                                                      const replication::self_description& replica) {
  const auto report = registry::decode_replica_report(replica.report);
  if (!report) return;
  // An empty replica has published only its internal endpoints if it has just started.
  const bool has_port = !report->published.client.is_null();
  const auto published = decode(has_port ? report->published.client : report->published.internal);
  const auto note = [this, key, has_port](const std::vector<peer_address>& addresses) {
    update([&] MUSTER_REQUIRES(mutex_) {
      for (const auto& one : addresses) state_.handle_advertised(key, one.host, has_port ? one.port : 0);
    });
  };
  for (const auto& endpoint : published ? published->ice_getEndpoints() : Ice::EndpointSeq{}) {
    note({address_of(endpoint)});
    // Only a replica that may create a grid needs to know which addresses a published name stands for.
    if (!question_.from.history.has_database()) resolve(endpoint, note);
  }
}

std::shared_ptr<Ice::ObjectPrx> replica_transport::search_round::apply_tls_requirement(const proxy& other,
                                                                                       source origin) {
  const auto own = transport_->own_proxy();
  if (!own || !std::ranges::all_of(own->ice_getEndpoints(), muster::ice::is_secure)) return other;
  auto secure = muster::ice::with_secure_endpoints_only(other);
  // Warn that the replica is skipped because it has no TLS endpoint. Do not warn if it was named by a locator known
  // only from another locator, because a trusted locator may still name it, and then it is contacted after all.
  if (origin != source::reported && secure->ice_getEndpoints().empty() && !other->ice_getEndpoints().empty()) {
    log_once(
        passed_over(), other->ice_getEndpoints().front()->toString(),
        "that replica is skipped, because it has no internal endpoint with TLS and this replica uses only TLS; add an "
        "ssl endpoint to its IceGrid.Registry.Internal.Endpoints, or allow unencrypted replication with it by listing "
        "its locator with ssl in Ice.Default.Locator");
  }
  return secure;
}

// Forgets the recorded addresses at which another grid answers. A record is kept if the configuration names its
// address too: without the record, the other grid's answer would prevent this replica's next start.
void replica_transport::search_round::forget_foreign_replicas(const search_state& state) {
  for (const auto& [key, database] : state.foreign_replicas()) {
    const address_origin& way = state.origin_of(key);
    const bool is_kept = way.is_configured || way.is_listed;
    if (!is_kept && state.may_be_listed(key)) continue;  // a later search decides
    for (const auto& replica : way.recorded) {
      if (!is_kept) transport_->runtime().driver().post_forget_address(replica);
      log_once(
          passed_over(), fmt::format("replica '{}'", replica.name),
          fmt::format("a registry with the unrelated database {} now answers at that replica's address{}", database,
                      is_kept ? "; unless that replica has lost its data, remove the address from Ice.Default.Locator"
                              : ", so this replica forgets that address"));
    }
  }
}

void replica_transport::search_round::log_if_lasting(const failed_attempt& attempt) {
  const bool uses_tls = attempt.address.is_secure();
  if (is_one_of<Ice::SecurityException, Ice::DNSException>(attempt.cause) ||
      (uses_tls && is_one_of<Ice::ProtocolException>(attempt.cause))) {
    log_once(passed_over(), attempt.address.text(), attempt.reason());
  } else if (uses_tls && is_one_of<Ice::ConnectionLostException>(attempt.cause)) {
    log_once(passed_over(), attempt.address.text(),
             "the peer closed the connection immediately; it probably does not accept this replica's certificate");
  }
}

void replica_transport::search_round::log_once(event entry, const std::string& subject, const std::string& reason) {
  const auto text = fmt::format("{}: {}", subject, reason);
  {
    const mutex_guard lock{mutex_};
    const mutex_guard transport_lock{transport_->mutex_};
    if (!failures_.insert(text).second || transport_->logged_failures_.contains(text)) return;
  }
  transport_->log_.write(std::move(entry).with("message", text));
}

}  // namespace muster::grid::ice
