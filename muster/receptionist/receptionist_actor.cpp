#include "muster/receptionist/receptionist_actor.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/event.hpp"

namespace muster::receptionist {

namespace {

/// The number of changes after which a turn ends even if more messages are queued. This bounds the delay of
/// acknowledgements, which are sent at the end of a turn. A larger `store_update` is applied in pieces of this
/// size.
constexpr std::size_t turn_changes_max = 1024;
/// The upper limit on changes per turn in a large table. Publishing the listings at the end of a turn costs more as the
/// table grows, so a large table allows more than `turn_changes_max` changes per turn.
constexpr std::size_t scaled_turn_changes_max = 8192;
constexpr std::size_t waiting_finds_max = 10'000;

void increment(std::atomic<std::uint64_t>& counter) noexcept { counter.fetch_add(1, std::memory_order_relaxed); }

/// Records the actor's metrics under this key. An actor with several keys is measured under the first one.
void measure_as_service(actor_kernel::ref_target& target, std::string_view key) {
  const auto owner = target.path().starts_with("/user/") ? target.mailbox_owner() : nullptr;
  if (!owner) return;
  auto& actor = static_cast<actor_kernel::cell&>(*owner);
  if (actor.meter().shared() != nullptr) return;
  actor.meter().measure_as(actor.shared_kernel()->instruments().metrics.of(actor_kernel::work_kind::service, key));
}

}  // namespace

receptionist_actor::receptionist_actor(std::shared_ptr<shared_state> state)
    : shared_{std::move(state)},
      table_{{shared_->settings.max_subscribers_per_key, shared_->settings.max_subscribers_total},
             shared_->snapshots,
             shared_->store->self(),
             shared_->resolver} {}

template <typename Function>
void receptionist_actor::catch_and_log(context& self, std::string_view activity, Function&& function) noexcept {
  const auto report_failure = [&](std::string_view cause) {
    increment(shared_->counters.failures);
    self.write(
        event{severity::error, "receptionist_failed"}
            .with("doing", activity)
            .with("cause", cause)
            .with("message",
                  "the receptionist caught an exception and keeps running, but a request or a listing may be lost"));
  };
  try {
    function();
  } catch (const std::exception& exception) {
    report_failure(exception.what());
  } catch (...) {
    report_failure("an exception that is not a std::exception");
  }
}

void receptionist_actor::on_start(context& self) {
  shared_->store->attach(
      [to = actor_ref<store_update>{self.self()}](store_update update) { to.tell(std::move(update)); });
}

void receptionist_actor::on_stop(context& self) {
  catch_and_log(self, "stop", [&] { end_turn(self); });
  catch_and_log(self, "stop", [&] { shared_->store->detach(); });
}

void receptionist_actor::receive(context& self, message incoming) {
  std::visit(
      [&]<typename Message>(Message& content) {
        catch_and_log(self, actor_kernel::type_of<Message>.log_name, [&] { handle(self, content); });
      },
      incoming);
  catch_and_log(self, "the end of a turn", [&] { schedule_turn_end(self); });
}

void receptionist_actor::schedule_turn_end(context& self) {
  const std::size_t change_count = std::max(table_.pending(), answers_.size());
  const bool has_backlog = !pending_updates_.empty() || !to_withdraw_.empty();
  if (!table_.has_changes() && change_count == 0 && !has_backlog) return;
  if (change_count >= std::clamp(table_.row_count() / 16, turn_changes_max, scaled_turn_changes_max)) {
    end_turn(self);
    if (!has_backlog && !table_.has_changes()) return;
  }
  if (!is_continue_queued_) self.call_when_drained();
}

void receptionist_actor::on_drained(context& self) {
  catch_and_log(self, "the end of a turn", [&] { take_next_turn(self); });
}

void receptionist_actor::take_next_turn(context& self) {
  end_turn(self);
  process_backlog(self, turn_changes_max);
  const bool has_more = table_.has_changes() || !pending_updates_.empty() || !to_withdraw_.empty();
  if (!has_more || is_continue_queued_) return;
  is_continue_queued_ = true;
  self.self().tell(continue_job{});
}

void receptionist_actor::end_turn(context& self, const cluster::registration_update* cluster_update) {
  catch_and_log(self, "telling other nodes", [&] { shared_->store->commit(); });
  if (cluster_update != nullptr) shared_->views->lower(*cluster_update);
  actor_kernel::wait_table& waits = shared_->resolver->system()->waits;
  const bool concerns_all_keys =
      table_.has_reachability_change() || (cluster_update != nullptr && cluster_update->view);
  const auto notices = table_.poll_notices([&](const any_key& key) { waits.wake_each(key.hash()); });
  if (cluster_update != nullptr) {
    shared_->views->raise(*cluster_update);
    for (const auto& followed : cluster_update->followed_keys) waits.wake_each(any_key{followed.first}.hash());
  }
  if (concerns_all_keys) waits.wake_each();
  const std::vector<answer> answers = std::exchange(answers_, {});
  // Reserve space, because the next turn probably has a similar number of answers.
  answers_.reserve(std::min<std::size_t>(answers.size(), 64));
  for (const answer& queued : answers) {
    catch_and_log(self, "an acknowledgement",
                  [&] { std::visit([](const auto& reply) { reply.first.tell(reply.second); }, queued); });
  }
  for (const listing_table::notice& notice : notices) {
    for (const auto& recipient : notice.to) {
      catch_and_log(self, "telling a subscriber", [&] {
        auto& subscription = watched_by_id_.at(recipient.id)->subscriptions.at(notice.key);
        const bool is_complete = shared_->views->is_complete(notice.key);
        if (!subscription.channel->tell_change(notice.key, recipient.previous, notice.rows, is_complete)) return;
        subscription.is_complete = is_complete;
        increment(shared_->counters.listings_told);
      });
    }
  }
}

void receptionist_actor::report_views(context& self) {
  for (auto& [ref, subscriber] : watched_) {
    for (auto& entry : subscriber.subscriptions) {
      const bool is_complete = shared_->views->is_complete(entry.first);
      if (!is_complete || std::exchange(entry.second.is_complete, true)) continue;
      if (!shared_->settings.repeat_when_complete) continue;
      catch_and_log(self, "telling a subscriber",
                    [&] { entry.second.channel->tell(entry.first, table_.current(entry.first), is_complete); });
      increment(shared_->counters.listings_told);
    }
  }
  for (find& waiting : std::exchange(waiting_finds_, {})) {
    if (!waiting.reply_to.is_stopped()) catch_and_log(self, "answering a find", [&] { handle(self, waiting); });
  }
}

void receptionist_actor::handle(context& self, continue_job&) {
  is_continue_queued_ = false;
  take_next_turn(self);
}

void receptionist_actor::handle(context& self, store_update& update) {
  const bool is_next_in_line = pending_updates_.empty();
  pending_updates_.push_back({std::move(update)});
  // Apply the update without ending the turn, so that a subscriber gets one listing for several small updates.
  if (is_next_in_line) process_backlog(self, turn_changes_max);
}

void receptionist_actor::process_backlog(context& self, std::size_t changes_max) {
  const std::size_t pending_max = table_.pending() + changes_max;
  while (!pending_updates_.empty()) {
    listing_table::pending_update& first = pending_updates_.front();
    const std::size_t before = first.next;
    if (!table_.handle_some(first, changes_max)) return;
    changes_max -= std::min(changes_max, first.next - before);
    const listing_table::pending_update finished = std::move(first);
    pending_updates_.pop_front();
    finish_update(self, finished.update);
  }
  while (!to_withdraw_.empty()) {
    auto& [ref, keys] = to_withdraw_.front();
    while (!keys.empty()) {
      if (table_.pending() >= pending_max) return;
      withdraw(keys.extract(keys.begin()).value(), ref);
    }
    to_withdraw_.pop_front();
  }
}

void receptionist_actor::finish_update(context& self, const store_update& update) {
  for (const late_refusal& rejected : update.refused) {
    if (!table_.remove_own(any_key{rejected.registration.key}, rejected.registration.entry)) continue;
    increment(shared_->counters.refused);
    increment(shared_->counters.deregistered);
    self.write(event{severity::error, "registration_withdrawn"}
                   .with("key", rejected.registration.key)
                   .with("path", rejected.registration.entry.path)
                   .with("cause", rejected.reason)
                   .with("message",
                         "the cluster node rejected a registration, so the actor is no longer listed; fix the problem "
                         "that the field `cause` describes, and register the actor again"));
  }
  const cluster::registration_update& cluster_update = update.registrations;
  // Restore the local registrations after a rejoin, unless an earlier `register_` has already called `reopen` and so
  // cleared `closed_reason_`. A second `reopen` would lose the removals that are not committed yet.
  if (cluster_update.reopened && !closed_reason_.empty()) reopen(self);
  if (cluster_update.closed) close(*cluster_update.closed);
  if (!cluster_update.view && cluster_update.followed_keys.empty()) return;
  end_turn(self, &cluster_update);
  if (cluster_update.view == cluster::view_state::complete) shared_->store->handle_complete_view();
  report_views(self);
}

void receptionist_actor::close(const cluster::registration_update::closing& closing) {
  closed_reason_ = closing.reason;
  // Take the local registrations out of the listings only if the node was forced out of its cluster (`is_failure`).
  // Keep them in `withheld_`, so that a rejoin can restore them.
  if (!closing.is_failure || !withheld_.empty()) return;
  withheld_ = table_.own_registrations();
  for (const gossip::registration& registration : withheld_) {
    table_.remove_own_unchecked(any_key{registration.key}, registration.entry);
  }
}

void receptionist_actor::reopen(context& self) {
  closed_reason_.clear();
  shared_->store->forget_own();
  for (const gossip::registration& registration : std::exchange(withheld_, {})) {
    // Restore the registration only if its actor is still running.
    if (shared_->resolver->system()->find(registration.entry.path.view(),
                                          actor_incarnation{registration.entry.incarnation})) {
      table_.add_own_unchecked(any_key{registration.key}, registration.entry);
    }
  }
  for (const gossip::registration& registration : table_.own_registrations()) {
    if (const auto added = shared_->store->add(registration.key, registration.entry); !added) {
      finish_update(self, {.refused = {{registration, added.error().message}}});
    }
  }
  // Send the restored registrations to the cluster now. `end_turn` would do so too, but may not run if no listing has
  // changed.
  shared_->store->commit();
}

// --- registrations ---

const gossip::shared_text& receptionist_actor::path_of(const any_ref& ref) {
  gossip::shared_text& cached = recent_paths_[ref.hash() % recent_paths_.size()];
  if (cached.view() != ref.path()) cached = gossip::shared_text{ref.path()};
  return cached;
}

gossip::entry receptionist_actor::entry_of(const any_ref& ref, std::string_view type) {
  gossip::shared_text& cached = type_names_[type];
  if (cached.view() != type) cached = gossip::shared_text{type};
  return {path_of(ref), actor_kernel::refs::target(ref)->incarnation().value(), cached};
}

void receptionist_actor::handle(context& self, register_& command) {
  if (!command.ref) {
    return refuse(self, command, refusal::null_ref,
                  fmt::format("a null ref cannot be registered under '{}'", command.key));
  }
  const auto& target = actor_kernel::refs::target(command.ref);
  if (target->is_remote() || &target->kernel() != shared_->resolver->system().get()) {
    return refuse(self, command, refusal::remote,
                  fmt::format("{} belongs to another node or actor system; register it under '{}' there",
                              command.ref.address(), command.key));
  }
  if (command.ref.is_stopped()) {
    return refuse(
        self, command, refusal::stopped,
        fmt::format("{} has stopped and cannot be registered under '{}'", command.ref.address(), command.key));
  }
  if (command.key.id().empty()) {
    return refuse(self, command, refusal::invalid_key,
                  fmt::format("{} cannot be registered under a key with an empty id", command.ref.address()));
  }
  if (shared_->views->is_guest()) {
    return refuse(self, command, refusal::closed,
                  fmt::format("a guest cannot register an actor under '{}'; only a member can", command.key));
  }
  if (!closed_reason_.empty() && shared_->store->is_open()) reopen(self);
  if (!closed_reason_.empty()) {
    return refuse(
        self, command, refusal::closed,
        fmt::format("{}: {} cannot be registered under '{}'", closed_reason_, command.ref.address(), command.key));
  }
  gossip::entry entry = entry_of(command.ref, command.type->name);
  if (!table_.has_own(command.key, entry)) {
    if (const auto added = shared_->store->add(command.key.text(), entry); !added) {
      return refuse(self, command, refusal::over_bound, added.error().message);
    }
    if (entry.type.empty() && shared_->store->is_shared()) warn_of_unnamed_type(self, command);
    table_.add_own_unchecked(command.key, std::move(entry));
    measure_as_service(*target, command.key.id());
    increment(shared_->counters.registered);
  }
  if (command.ends_with_actor || shared_->settings.watch_registered) {
    watch(self, command.ref).while_alive_keys.insert(command.key);
  }
  if (command.reply_to) answers_.emplace_back(std::pair{command.reply_to, registered{command.key, command.ref}});
}

void receptionist_actor::warn_of_unnamed_type(context& self, const register_& command) {
  constexpr std::size_t warnings_max = 1000;
  if (warned_keys_.size() >= warnings_max || !warned_keys_.insert(command.key).second) return;
  self.write(event{severity::warning, "service_stays_on_this_node"}
                 .with("key", command.key)
                 .with("cause", "its message type has no name; see message_name.hpp")
                 .with("type", command.type->log_name)
                 .with("message",
                       "other nodes cannot call this service, because its message type has no name; give the type a "
                       "message_name"));
}

void receptionist_actor::refuse(context& self, const register_& command, refusal reason, std::string explanation) {
  increment(shared_->counters.refused);
  const auto log_refusal = [&] {
    self.write(event{severity::error, "registration_refused"}
                   .with("key", command.key)
                   .with("reason", to_string(reason))
                   .with("sentence", explanation)
                   .with("message",
                         "the receptionist rejected an actor's registration under this key; fix the cause that the "
                         "field `sentence` gives, and register the actor again"));
  };
  if (!command.reply_to) {
    log_refusal();
    return self.unhandled<register_>();
  }
  if (const auto recipient = command.reply_to.as<register_refused>()) {
    return recipient->tell(register_refused{command.key, command.ref, reason, std::move(explanation)});
  }
  // If `reply_to` belongs to an `ask`, fail the `ask` with an error.
  const errc code = reason == refusal::over_bound ? errc::limit_exceeded
                    : reason == refusal::closed   ? errc::unavailable
                                                  : errc::invalid_argument;
  if (actor_kernel::refs::target(command.reply_to)->try_fail_ask({code, explanation})) return;
  log_refusal();
  shared_->resolver->system()->dead_letter_sink().publish(command.reply_to, actor_kernel::type_of<register_refused>,
                                                          dead_letter_reason::unhandled);
}

void receptionist_actor::withdraw(const any_key& key, const any_ref& ref) {
  const auto& target = actor_kernel::refs::target(ref);
  if (!target || target->is_remote() || &target->kernel() != shared_->resolver->system().get()) return;
  const gossip::shared_text path = path_of(ref);
  std::erase_if(withheld_, [&](const gossip::registration& registration) {
    return registration.entry.incarnation == target->incarnation().value() && registration.key == key.text() &&
           registration.entry.path == path;
  });
  for (gossip::entry& entry : table_.own_entries(key, path, target->incarnation().value())) {
    shared_->store->remove(key.text(), entry);
    table_.remove_own_unchecked(key, std::move(entry));
    increment(shared_->counters.deregistered);
  }
}

void receptionist_actor::handle(context& self, deregister& command) {
  withdraw(command.key, command.ref);
  if (const auto found = watched_.find(command.ref); found != watched_.end()) {
    found->second.while_alive_keys.erase(command.key);
    unwatch_if_unused(self, command.ref);
  }
  if (command.reply_to) answers_.emplace_back(std::pair{command.reply_to, deregistered{command.key, command.ref}});
}

// --- finds and subscriptions ---

void receptionist_actor::handle(context& self, find& command) {
  if (!command.reply_to) {
    increment(shared_->counters.messages_without_use);  // counts requests whose `reply_to` is null
    return self.unhandled<find>();
  }
  const cluster::view_state view = shared_->views->of(command.key);
  if (command.awaits_complete && view == cluster::view_state::gathering) {
    if (waiting_finds_.size() == waiting_finds_max) {
      std::erase_if(waiting_finds_, [](const find& waiting) { return waiting.reply_to.is_stopped(); });
    }
    if (waiting_finds_.size() < waiting_finds_max) return waiting_finds_.push_back(std::move(command));
  }
  // `kind` is a `listing_sender`. It builds the type of listing that the asker wants: `listing<T>` or `any_listing`.
  command.kind->tell(command.reply_to, command.key, table_.current(command.key), view == cluster::view_state::complete);
  increment(shared_->counters.listings_told);
  // If the asker also subscribes to this key, replace its `listing_channel`. An earlier listing from the old channel
  // may still wait in the asker's mailbox, ahead of this answer. The old channel would overwrite that listing in place
  // with the next one, and the asker would read the newer listing before this older answer.
  const auto asker = watched_.find(command.reply_to);
  if (asker == watched_.end()) return;
  if (const auto subscription = asker->second.subscriptions.find(command.key);
      subscription != asker->second.subscriptions.end()) {
    subscription->second.channel = subscription->second.sender->open_channel(command.reply_to);
  }
}

void receptionist_actor::handle(context& self, subscribe& command) {
  if (!command.subscriber) {
    increment(shared_->counters.messages_without_use);
    return self.unhandled<subscribe>();
  }
  // Do not subscribe a stopped actor. Only send it the current listing, which becomes a dead letter.
  if (command.subscriber.is_stopped()) {
    return command.kind->tell(command.subscriber, command.key, table_.current(command.key), /*is_complete=*/false);
  }

  const auto found = watched_.find(command.subscriber);
  // For a new subscriber, use the next free id. `watch` assigns that same id below, if the subscription is accepted.
  const subscriber_id id = found != watched_.end() ? found->second.id : subscriber_id{last_id_ + 1};
  const auto [outcome, rows] = table_.subscribe(command.key, id);
  if (outcome == listing_table::outcome::over_key_limit || outcome == listing_table::outcome::over_total_limit) {
    return reject(self, command, outcome);
  }
  // Open a new channel even for a repeated subscription. The old channel could write the new listing over an older one
  // that still waits in the mailbox. The new listing would then overtake messages that were sent before it.
  auto& subscription = watch(self, command.subscriber).subscriptions[command.key];
  subscription = {command.kind, command.kind->open_channel(command.subscriber),
                  shared_->views->is_complete(command.key)};
  subscription.channel->tell(command.key, rows, subscription.is_complete);
  increment(shared_->counters.listings_told);
}

void receptionist_actor::reject(context& self, const subscribe& command, listing_table::outcome outcome) {
  increment(shared_->counters.subscriptions_rejected);
  const bool per_key = outcome == listing_table::outcome::over_key_limit;
  const auto reason = per_key ? rejection::max_subscribers_per_key : rejection::max_subscribers_total;
  const std::size_t limit = per_key ? table_.limits().subscribers_per_key_max : table_.limits().subscribers_total_max;
  if (command.kind->reject(command.subscriber, command.key, reason, limit)) return;
  self.write(event{severity::error, "subscription_rejected"}
                 .with("key", command.key)
                 .with("subscriber", command.subscriber.address())
                 .with("reason", to_string(reason))
                 .with("limit", limit)
                 .with("message",
                       "the subscriber gets no listings, because a limit on subscribers is reached; raise "
                       "cluster.receptionist.max-subscribers-per-key or cluster.receptionist.max-subscribers-total"));
  shared_->resolver->system()->dead_letter_sink().publish(command.subscriber, command.kind->rejected_type(),
                                                          dead_letter_reason::unhandled);
}

void receptionist_actor::handle(context& self, unsubscribe& command) {
  const auto found = watched_.find(command.subscriber);
  if (found == watched_.end()) return;
  (void)table_.unsubscribe(command.key, found->second.id);
  found->second.subscriptions.erase(command.key);
  unwatch_if_unused(self, command.subscriber);
}

receptionist_actor::watched_actor& receptionist_actor::watch(context& self, const any_ref& ref) {
  const auto [found, is_new] = watched_.try_emplace(ref);
  if (is_new) {
    found->second.id = subscriber_id{++last_id_};
    watched_by_id_.emplace(found->second.id, &found->second);
    self.watch(ref);
  }
  return found->second;
}

void receptionist_actor::unwatch_if_unused(context& self, const any_ref& ref) {
  const auto found = watched_.find(ref);
  if (found == watched_.end() || !found->second.subscriptions.empty() || !found->second.while_alive_keys.empty()) {
    return;
  }
  self.unwatch(ref);
  watched_by_id_.erase(found->second.id);
  watched_.erase(found);
}

void receptionist_actor::on_terminated(context& self, const terminated& notice) {
  catch_and_log(self, "the end of an actor", [&] {
    const auto found = watched_.find(notice.ref);
    if (found == watched_.end()) return;
    to_withdraw_.emplace_back(notice.ref, std::exchange(found->second.while_alive_keys, {}));
    table_.forget(found->second.id);
    watched_by_id_.erase(found->second.id);
    watched_.erase(found);
    if (to_withdraw_.size() == 1) process_backlog(self, turn_changes_max);
  });
  catch_and_log(self, "the end of a turn", [&] { schedule_turn_end(self); });
}

}  // namespace muster::receptionist
