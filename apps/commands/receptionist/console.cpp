#include "apps/commands/receptionist/console.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include <fmt/format.h>
#include <boost/json/array.hpp>

namespace muster::apps {
namespace {

namespace json = boost::json;
using echo_key = service_key<echo_message>;

constexpr std::chrono::seconds find_timeout{5};
/// How long the console waits at exit for the node to leave the cluster, in case the node's own timeouts do not fire.
constexpr std::chrono::seconds leave_timeout{10};
/// How long the console waits at exit for the receptionist to answer earlier commands.
constexpr std::chrono::seconds pending_answers_timeout{2};
constexpr std::chrono::milliseconds lost_count_retry_delay{100};
/// The most keys that one `keys` event lists, so that the event fits into the output buffer.
constexpr std::size_t keys_shown_max = 1000;

json::object key_and_ref(const any_key& key, const any_ref& ref) {
  json::object out;
  out["key"] = grid::front_end::api::to_json_text(key.id());
  out["ref"] = to_json(ref.address());
  return out;
}

json::string_view json_view(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

void console::on_start(context& self) {
  self_ = &self;
  self_node_ = options_->node->self();
  json::object fields = to_json(self_node_);
  fields["address"] = grid::front_end::api::to_json_text(options_->node->address());
  show({"started", std::move(fields)});
  options_->system.dead_letters().subscribe(self.self());
  options_->node->subscribe(self.self());
}

void console::receive(context&, console_message message) {
  std::visit([this](auto&& content) { handle(std::forward<decltype(content)>(content)); }, std::move(message));
}

// --- output ---

void console::show(const console_event& entry) {
  if (has_finished_) return;
  if (lost_event_count_ > 0) show_lost_count();
  // Write the event only if the number of previously dropped events has been shown. Otherwise drop this event too.
  if (lost_event_count_ == 0 && options_->out->write(entry, self_->now())) return;
  if (lost_event_count_++ == 0) self_->after(lost_count_retry_delay, lost_events_timer{});
}

void console::show_lost_count() {
  if (!options_->out->is_drained()) return;
  json::object fields;
  fields["count"] = lost_event_count_;
  if (options_->out->write({"lost", std::move(fields)}, self_->now())) lost_event_count_ = 0;
}

void console::handle(const lost_events_timer&) {
  if (lost_event_count_ > 0) show_lost_count();
  if (lost_event_count_ > 0) self_->after(lost_count_retry_delay, lost_events_timer{});
}

void console::show_error(std::size_t line, std::string_view message) {
  json::object fields;
  if (line > 0) fields["line"] = line;
  fields["sentence"] = grid::front_end::api::to_json_text(message);
  show({"error", std::move(fields)});
}

void console::show_listing(const any_listing& listing, const json::object& extra_fields) {
  show({"listing", listing_fields(listing, extra_fields)});
}

void console::show_rejection(const any_subscribe_rejected& answer, const any_ref* subscriber) {
  json::object fields;
  fields["key"] = grid::front_end::api::to_json_text(answer.key.id());
  if (subscriber != nullptr) fields["subscriber"] = to_json(subscriber->address());
  fields["reason"] = json_view(to_string(answer.reason));
  fields["limit"] = answer.limit;
  show({"rejected", std::move(fields)});
}

void console::show_member(std::string_view status, const actor_node& node, std::string_view address) {
  show({"member", member_fields(status, node, address)});
}

void console::show_left(std::string_view reason) {
  if (std::exchange(has_shown_left_, true)) return;
  json::object fields = to_json(self_node_);
  fields["asked"] = was_asked_to_leave_;
  if (!reason.empty()) fields["sentence"] = grid::front_end::api::to_json_text(reason);
  show({"left", std::move(fields)});
}

// --- incoming messages ---

void console::handle(console_line line) {
  if (is_shutting_down_) return;
  if (line.is_too_long) return show_error(line.number, "the line is too long; the limit is 65536 bytes");
  auto parsed = parse_console_command(line.text);
  if (!parsed) return show_error(line.number, parsed.error().message);
  if (!*parsed) return;
  std::visit([&](const auto& command) { run(line.number, command); }, **parsed);
}

void console::handle(const end_console&) { begin_shutdown({}); }

void console::handle(const output_failed& report) { begin_shutdown({/*is_failure=*/true, report.reason}); }

void console::handle(const node_left& notice) {
  show_left({});
  if (notice.is_for_shutdown) finish();
}

void console::handle(const stats_snapshot& stats) {
  json::object cluster;
  cluster["members"] = stats.members;
  cluster["registrations"] = stats.registrations_known;
  cluster["frames_received"] = stats.cluster.frames_received;
  cluster["bytes_received"] = stats.cluster.bytes_received;
  cluster["frames_sent"] = stats.cluster.frames_sent;
  cluster["bytes_sent"] = stats.cluster.bytes_sent;
  cluster["dropped"] = stats.cluster.oversized + stats.cluster.malformed + stats.cluster.other_cluster +
                       stats.cluster.impersonated + stats.cluster.from_non_members;
  cluster["come_backs"] = stats.cluster.rejoins;
  const auto counters = options_->local_receptionist.counters();
  json::object counts;
  counts["registered"] = counters.registered;
  counts["deregistered"] = counters.deregistered;
  counts["refused"] = counters.refused;
  counts["subscriptions_rejected"] = counters.subscriptions_rejected;
  counts["listings_told"] = counters.listings_told;
  counts["mismatched_types"] = counters.mismatched_types;
  json::object fields;
  fields["cluster"] = std::move(cluster);
  fields["receptionist"] = std::move(counts);
  fields["dead_letters"] = options_->system.dead_letters().count();
  fields["actors"] = options_->system.actor_count();
  show({"stats", std::move(fields)});
}

void console::handle(keys_snapshot snapshot) {
  const std::size_t count = std::min(snapshot.keys.size(), keys_shown_max);
  const auto end = snapshot.keys.begin() + static_cast<std::ptrdiff_t>(count);
  std::ranges::partial_sort(snapshot.keys, end, {}, &keys_snapshot::key::id);
  json::array keys;
  for (std::size_t i = 0; i < count; ++i) {
    json::object entry;
    entry["key"] = grid::front_end::api::to_json_text(snapshot.keys[i].id.view());
    entry["registrations"] = snapshot.keys[i].registrations;
    keys.push_back(std::move(entry));
  }
  json::object fields;
  fields["count"] = snapshot.keys.size();
  fields["keys"] = std::move(keys);
  fields["line"] = snapshot.line;
  show({"keys", std::move(fields)});
}

void console::handle(const echo_received& report) {
  json::object fields;
  fields["ref"] = to_json(report.receiver.address());
  fields["from"] = grid::front_end::api::to_json_text(report.message.from_node);
  fields["text"] = grid::front_end::api::to_json_text(report.message.text);
  show({"received", std::move(fields)});
}

void console::handle(const echo_answer& answer) {
  json::object fields;
  fields["ref"] = to_json(actor_address{.node = {answer.node, node_incarnation{answer.node_incarnation}},
                                        .path = answer.path,
                                        .incarnation = actor_incarnation{answer.incarnation}});
  fields["text"] = grid::front_end::api::to_json_text(answer.text);
  show({"echoed", std::move(fields)});
}

void console::handle(const any_listing& listing) { show_listing(listing, {{"answers", "subscribe"}}); }

void console::handle(const listing_received& report) {
  show_listing(report.message, {{"answers", "subscribe"}, {"subscriber", to_json(report.receiver.address())}});
}

void console::handle(const any_subscribe_rejected& answer) { show_rejection(answer, /*subscriber=*/nullptr); }

void console::handle(const rejection_received& report) { show_rejection(report.message, &report.receiver); }

void console::handle(const receptionist::registered& answer) {
  show({"registered", key_and_ref(answer.key, answer.ref)});
  if (echo_state* const echo = echo_of(answer.ref)) {
    --echo->pending_registrations;
    echo->has_been_registered = true;
  }
}

void console::handle(const receptionist::register_refused& answer) {
  json::object fields = key_and_ref(answer.key, answer.ref);
  fields["reason"] = json_view(to_string(answer.reason));
  fields["sentence"] = grid::front_end::api::to_json_text(answer.sentence);
  show({"refused", std::move(fields)});
  echo_state* const echo = echo_of(answer.ref);
  if (echo == nullptr || --echo->pending_registrations > 0 || echo->has_been_registered) return;
  // All registrations of this actor were refused. It was created only to be registered, so stop it.
  if (echo->status == echo_state::run_status::running) stop(*echo);
}

void console::handle(const receptionist::deregistered& answer) {
  show({"deregistered", key_and_ref(answer.key, answer.ref)});
}

void console::handle(const terminated& notice) {
  json::object fields;
  fields["ref"] = to_json(notice.ref.address());
  show({"terminated", std::move(fields)});
  if (echo_state* const echo = echo_of(notice.ref)) {
    echo->status = echo_state::run_status::stopped;
    for (const auto& [line, command] : std::exchange(echo->deferred_commands, {})) run(line, command);
  }
}

void console::handle(const cluster::member_news& news) {
  const auto& snapshot = *news.now;
  if (snapshot.self != self_node_ && snapshot.phase != cluster::phase::ended) {
    self_node_ = snapshot.self;
    has_shown_left_ = false;
    show({"renamed", to_json(snapshot.self)});
  }
  if (!std::exchange(has_member_news_, true)) {
    for (const auto& member : snapshot.members) {
      if (member.node != snapshot.self) {
        show_member(member.is_reachable ? "up" : "unreachable", member.node, member.address);
      }
    }
  }
  for (const auto& change : news.events) show_member(to_string(change.kind), change.node, change.address);
  if (std::exchange(phase_, snapshot.phase) == snapshot.phase) return;
  if (snapshot.phase == cluster::phase::joined) {
    json::object fields = to_json(snapshot.self);
    fields["members"] = snapshot.members.size();
    result_.has_joined = true;
    show({"joined", std::move(fields)});
  }
  if (snapshot.phase == cluster::phase::ended) {
    show_left(snapshot.why_ended);
    // If the node was forced out of its cluster for good, exit with a failure, so that the parent process notices.
    if (!was_asked_to_leave_ && !snapshot.will_rejoin) {
      begin_shutdown({/*is_failure=*/true, fmt::format("this node had to leave its cluster: {}", snapshot.why_ended)});
    }
  }
}

void console::handle(const dead_letter& undelivered) {
  json::object fields;
  fields["to"] = to_json(undelivered.to.address());
  fields["type"] = grid::front_end::api::to_json_text(undelivered.type);
  fields["reason"] = json_view(to_string(undelivered.reason));
  show({"dead_letter", std::move(fields)});
}

// --- commands ---

console::echo_state* console::echo_of(const any_ref& ref) {
  constexpr std::string_view user_prefix = "/user/";
  const std::string_view path{ref.path()};
  if (!path.starts_with(user_prefix)) return nullptr;
  const auto found = echoes_.find(path.substr(user_prefix.size()));
  // Compare the refs, because the same name may also belong to a remote actor or to an earlier incarnation.
  return found != echoes_.end() && found->second.ref == ref ? &found->second : nullptr;
}

console::echo_state* console::find_running_echo(std::size_t line, std::string_view command, const std::string& name) {
  const auto found = echoes_.find(name);
  if (found != echoes_.end() && found->second.status == echo_state::run_status::running) return &found->second;
  show_error(line, fmt::format("{}: no actor '{}' runs here; create it with register", command, name));
  return nullptr;
}

actor_ref<any_listing> console::choose_subscriber(std::size_t line, std::string_view command,
                                                  const std::optional<std::string>& name) {
  if (!name) return self_->self();
  const echo_state* const echo = find_running_echo(line, command, *name);
  return echo != nullptr ? actor_ref<any_listing>{echo->ref} : actor_ref<any_listing>{};
}

void console::stop(echo_state& echo) {
  echo.status = echo_state::run_status::stopping;
  self_->stop(echo.ref);
}

bool console::spawn(const std::string& name, echo_state& echo, std::size_t line) {
  auto spawned =
      options_->system.try_spawn<echo_actor>(spawn_options{.name = name}, actor_ref<echo_report>{self_->self()});
  if (!spawned) {
    show_error(line, spawned.error().message);
    return false;
  }
  echo.ref = *spawned;
  echo.status = echo_state::run_status::running;
  self_->watch(echo.ref);
  return true;
}

void console::run(std::size_t line, const register_actor& command) {
  auto found = echoes_.find(command.name);
  if (found != echoes_.end() && found->second.status == echo_state::run_status::stopping) {
    found->second.deferred_commands.emplace_back(line, command);
    return;
  }
  if (found == echoes_.end() || found->second.status == echo_state::run_status::stopped) {
    echo_state echo;
    if (!spawn(command.name, echo, line)) return;
    found = echoes_.insert_or_assign(command.name, std::move(echo)).first;
  }
  ++found->second.pending_registrations;
  receptionist::register_ request{echo_key{command.key}, found->second.ref, self_->self()};
  options_->local_receptionist.tell(command.outlives_actor ? std::move(request) : std::move(request).while_alive());
}

void console::run(std::size_t line, const deregister_actor& command) {
  const auto found = echoes_.find(command.name);
  if (found == echoes_.end()) {
    return show_error(line,
                      fmt::format("deregister: no actor '{}' was created here; create it with register", command.name));
  }
  options_->local_receptionist.tell(receptionist::deregister{any_key{command.key}, found->second.ref, self_->self()});
}

void console::run(std::size_t line, const stop_actor& command) {
  if (echo_state* const echo = find_running_echo(line, "stop", command.name)) stop(*echo);
}

void console::find(std::size_t line, const std::string& key, listing_callback on_listing) {
  self_->ask<any_listing>(
      options_->local_receptionist.ref(), [&](auto reply_to) { return receptionist::find{any_key{key}, reply_to}; },
      find_timeout,
      [this, line, on_listing = std::move(on_listing)](const result<any_listing>& reply) {
        if (reply) {
          on_listing(*reply);
        } else {
          show_error(line, reply.error().message);
        }
      });
}

void console::run(std::size_t line, const find_key& command) {
  find(line, command.key,
       [this, line](const any_listing& listing) { show_listing(listing, {{"answers", "find"}, {"line", line}}); });
}

void console::run(std::size_t line, const subscribe_key& command) {
  const auto subscriber = choose_subscriber(line, "subscribe", command.name);
  if (subscriber) options_->local_receptionist.tell(receptionist::subscribe{any_key{command.key}, subscriber});
}

void console::run(std::size_t line, const unsubscribe_key& command) {
  const auto subscriber = choose_subscriber(line, "unsubscribe", command.name);
  if (!subscriber) return;
  options_->local_receptionist.tell(receptionist::unsubscribe{any_key{command.key}, subscriber});
  json::object fields;
  fields["key"] = grid::front_end::api::to_json_text(command.key);
  if (command.name) fields["subscriber"] = to_json(subscriber.address());
  fields["line"] = line;
  show({"unsubscribed", std::move(fields)});
}

void console::run(std::size_t line, const send_text& command) {
  find(line, command.key, [this, line, command](const any_listing& listing) {
    // Send only to echo actors, because actors of other message types cannot decode the message.
    const auto receivers = listing.as<echo_message>();
    for (const auto& ref : receivers.refs) ref.tell(echo_message{command.text, self_node_.name, self_->self()});
    json::object fields;
    fields["key"] = grid::front_end::api::to_json_text(command.key);
    fields["count"] = receivers.refs.size();
    if (const auto skipped = listing.size() - receivers.all_refs.size(); skipped > 0) fields["left_out"] = skipped;
    fields["line"] = line;
    show({"sent", std::move(fields)});
  });
}

void console::run(std::size_t line, const watch_key& command) {
  find(line, command.key, [this, line, command](const any_listing& listing) {
    for (const auto& registration : listing.entries()) self_->watch(registration.ref);
    json::object fields;
    fields["key"] = grid::front_end::api::to_json_text(command.key);
    fields["count"] = listing.size();
    fields["line"] = line;
    show({"watching", std::move(fields)});
  });
}

void console::run(std::size_t line, const show_keys& command) {
  if (was_asked_to_leave_) return show_error(line, "keys: not available after leave; find still works");
  if (options_->node->is_guest()) {
    return show_error(line, "keys: not available in a guest's console; run `muster receptionist keys` instead");
  }
  options_->node->inspect([to = self_->self(), line, prefix = command.prefix](const cluster::node_core& node) {
    keys_snapshot out{line, {}};
    node.registrations().for_each_key([&](const gossip::shared_text& key, std::size_t registrations) {
      if (key.view().starts_with(prefix)) out.keys.push_back({key, registrations});
    });
    to.tell(console_message{std::move(out)});
  });
}

void console::run(std::size_t line, const show_members&) {
  const auto snapshot = options_->node->members();
  json::array members;
  for (const auto& member : snapshot->members) {
    members.push_back(member_fields(member.is_reachable ? "up" : "unreachable", member.node, member.address));
  }
  json::object fields;
  fields["line"] = line;
  fields["self"] = to_json(snapshot->self);
  fields["phase"] = json_view(to_string(snapshot->phase));
  fields["members"] = std::move(members);
  show({"members", std::move(fields)});
}

void console::run(std::size_t line, const show_stats&) {
  if (was_asked_to_leave_) return show_error(line, "stats: not available after leave; run `stats` before `leave`");
  options_->node->inspect([to = self_->self()](const cluster::node_core& node) {
    to.tell(stats_snapshot{.cluster = node.counters(),
                           .members = node.members()->members.size(),
                           .registrations_known = node.registrations().registration_count()});
  });
}

void console::run(std::size_t line, const leave_cluster&) {
  if (has_shown_left_) return show_error(line, "leave: this node has already left");
  was_asked_to_leave_ = true;
  options_->node->leave([to = self_->self()] { to.tell(node_left{}); });
}

void console::run(std::size_t, const quit_console&) { begin_shutdown({}); }

void console::run(std::size_t line, const show_commands&) {
  json::object fields;
  fields["text"] = grid::front_end::api::to_json_text(console_commands_text());
  fields["line"] = line;
  show({"help", std::move(fields)});
}

// --- shutdown ---

void console::begin_shutdown(console_result outcome) {
  if (std::exchange(is_shutting_down_, true)) return;
  outcome.has_joined = result_.has_joined;
  result_ = std::move(outcome);
  was_asked_to_leave_ = true;
  self_->after(leave_timeout, node_left{.is_for_shutdown = true});
  // Send a dummy `find` as a barrier. The receptionist answers in order, so when this answer arrives, the console has
  // shown the receptionist's answers to all earlier commands.
  self_->ask<any_listing>(
      options_->local_receptionist.ref(), [](auto reply_to) { return receptionist::find{any_key{}, reply_to}; },
      pending_answers_timeout,
      [this](const result<any_listing>&) {
        options_->node->leave([to = self_->self()] { to.tell(node_left{.is_for_shutdown = true}); });
      });
}

void console::finish() {
  if (has_finished_) return;
  if (lost_event_count_ > 0) show_lost_count();
  has_finished_ = true;
  options_->on_end(result_);
}

}  // namespace muster::apps
