#include "apps/receptionist/console.hpp"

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
/// The longest wait for the node to leave the cluster. It is a fallback: the node has its own timeout for leaving.
constexpr std::chrono::seconds end_timeout{10};
/// The longest wait for pending answers at exit.
constexpr std::chrono::seconds answers_timeout{2};
constexpr std::chrono::milliseconds lost_retry{100};
/// Keeps a `keys` event small enough for the output buffer.
constexpr std::size_t keys_shown_max = 1000;

json::object member_fields(std::string_view status, const actor_node& node, std::string_view address) {
  json::object out;
  out["status"] = json::string_view{status.data(), status.size()};
  for (const auto& [key, value] : to_json(node)) out[key] = value;
  out["address"] = to_json_text(address);
  return out;
}

json::object key_and_ref(const any_key& key, const any_ref& ref) {
  json::object out;
  out["key"] = to_json_text(key.id());
  out["ref"] = to_json(ref.address());
  return out;
}

json::string_view literal(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

void console::on_start(context& self) {
  self_ = &self;
  self_node_ = options_->node->self();
  json::object fields = to_json(self_node_);
  fields["address"] = to_json_text(options_->node->address());
  show({"started", std::move(fields)});
  options_->system.dead_letters().subscribe(self.self());
  options_->node->subscribe(self.self());
}

void console::receive(context&, console_message message) {
  std::visit([this](auto&& content) { handle(std::forward<decltype(content)>(content)); }, std::move(message));
}

// --- output ---

void console::show(const console_event& entry) {
  if (has_ended_) return;
  if (lost_ > 0) show_lost_count();
  // If events were lost, their count must be shown before the next event.
  if (lost_ == 0 && options_->out->write(entry, self_->now())) return;
  if (lost_++ == 0) self_->after(lost_retry, lost_events_timer{});
}

void console::show_lost_count() {
  if (!options_->out->is_drained()) return;
  json::object fields;
  fields["count"] = lost_;
  if (options_->out->write({"lost", std::move(fields)}, self_->now())) lost_ = 0;
}

void console::handle(const lost_events_timer&) {
  if (lost_ > 0) show_lost_count();
  if (lost_ > 0) self_->after(lost_retry, lost_events_timer{});
}

void console::show_error(std::size_t line, std::string_view sentence) {
  json::object fields;
  if (line > 0) fields["line"] = line;
  fields["sentence"] = to_json_text(sentence);
  show({"error", std::move(fields)});
}

void console::show_listing(const any_listing& found, const json::object& head) {
  json::array refs;
  json::array all_refs;
  for (const auto& listed : found.entries()) {
    json::object entry = to_json(listed.ref.address());
    entry["type"] = to_json_text(listed.type);
    if (listed.is_reachable) refs.push_back(entry);
    all_refs.push_back(std::move(entry));
  }
  json::object fields;
  fields["key"] = to_json_text(found.key.id());
  for (const auto& [key, value] : head) fields[key] = value;
  fields["refs"] = std::move(refs);
  fields["all_refs"] = std::move(all_refs);
  show({"listing", std::move(fields)});
}

void console::show_rejection(const any_subscribe_rejected& answer, const any_ref* subscriber) {
  json::object fields;
  fields["key"] = to_json_text(answer.key.id());
  if (subscriber != nullptr) fields["subscriber"] = to_json(subscriber->address());
  fields["reason"] = literal(to_string(answer.reason));
  fields["limit"] = answer.limit;
  show({"rejected", std::move(fields)});
}

void console::show_member(std::string_view status, const actor_node& node, std::string_view address) {
  show({"member", member_fields(status, node, address)});
}

void console::show_left(std::string_view reason) {
  if (std::exchange(has_left_, true)) return;
  json::object fields = to_json(self_node_);
  fields["asked"] = is_leaving_;
  if (!reason.empty()) fields["sentence"] = to_json_text(reason);
  show({"left", std::move(fields)});
}

// --- incoming messages ---

void console::handle(console_line line) {
  if (is_ending_) return;
  if (line.is_too_long) return show_error(line.number, "the line is too long; the limit is 65536 bytes");
  auto parsed = parse_console_command(line.text);
  if (!parsed) return show_error(line.number, parsed.error().message);
  if (!*parsed) return;
  std::visit([&](const auto& command) { run(line.number, command); }, **parsed);
}

void console::handle(const end_console&) { begin_end({}); }

void console::handle(const output_failed& report) { begin_end({true, report.reason}); }

void console::handle(const node_left&) {
  show_left({});
  if (is_ending_) finish();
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
  const auto counted = options_->services.counters();
  json::object counts;
  counts["registered"] = counted.registered;
  counts["deregistered"] = counted.deregistered;
  counts["refused"] = counted.refused;
  counts["subscriptions_rejected"] = counted.subscriptions_rejected;
  counts["listings_told"] = counted.listings_told;
  counts["mismatched_types"] = counted.mismatched_types;
  json::object fields;
  fields["cluster"] = std::move(cluster);
  fields["receptionist"] = std::move(counts);
  fields["dead_letters"] = options_->system.dead_letters().count();
  fields["actors"] = options_->system.actor_count();
  show({"stats", std::move(fields)});
}

void console::handle(keys_snapshot taken) {
  const std::size_t count = std::min(taken.keys.size(), keys_shown_max);
  const auto end = taken.keys.begin() + static_cast<std::ptrdiff_t>(count);
  std::ranges::partial_sort(taken.keys, end, {}, &keys_snapshot::key::id);
  json::array keys;
  for (std::size_t i = 0; i < count; ++i) {
    json::object entry;
    entry["key"] = to_json_text(taken.keys[i].id.view());
    entry["registrations"] = taken.keys[i].registrations;
    keys.push_back(std::move(entry));
  }
  json::object fields;
  fields["count"] = taken.keys.size();
  fields["keys"] = std::move(keys);
  fields["line"] = taken.line;
  show({"keys", std::move(fields)});
}

void console::handle(const echo_received& report) {
  json::object fields;
  fields["ref"] = to_json(report.receiver.address());
  fields["from"] = to_json_text(report.message.from_node);
  fields["text"] = to_json_text(report.message.text);
  show({"received", std::move(fields)});
}

void console::handle(const echo_answer& answer) {
  json::object fields;
  fields["ref"] = to_json(actor_address{.node = {answer.node, node_incarnation{answer.node_incarnation}},
                                        .path = answer.path,
                                        .incarnation = actor_incarnation{answer.incarnation}});
  fields["text"] = to_json_text(answer.text);
  show({"echoed", std::move(fields)});
}

void console::handle(const any_listing& found) { show_listing(found, {{"answers", "subscribe"}}); }

void console::handle(const listing_received& report) {
  show_listing(report.message, {{"answers", "subscribe"}, {"subscriber", to_json(report.receiver.address())}});
}

void console::handle(const any_subscribe_rejected& answer) { show_rejection(answer, nullptr); }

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
  fields["reason"] = literal(to_string(answer.reason));
  fields["sentence"] = to_json_text(answer.sentence);
  show({"refused", std::move(fields)});
  echo_state* const echo = echo_of(answer.ref);
  if (echo == nullptr || --echo->pending_registrations > 0 || echo->has_been_registered) return;
  // The actor was created only for this registration, so stop it.
  if (echo->now == echo_state::life::running) stop(*echo);
}

void console::handle(const receptionist::deregistered& answer) {
  show({"deregistered", key_and_ref(answer.key, answer.ref)});
}

void console::handle(const terminated& notice) {
  json::object fields;
  fields["ref"] = to_json(notice.ref.address());
  show({"terminated", std::move(fields)});
  if (echo_state* const echo = echo_of(notice.ref)) {
    echo->now = echo_state::life::stopped;
    for (const auto& [line, command] : std::exchange(echo->waiting, {})) run(line, command);
  }
}

void console::handle(const cluster::member_news& news) {
  const auto& now = *news.now;
  if (now.self != self_node_ && now.phase != cluster::phase::ended) {
    self_node_ = now.self;
    show({"renamed", to_json(now.self)});
  }
  if (!std::exchange(has_members_, true)) {
    for (const auto& member : now.members) {
      if (member.node != now.self) show_member(member.is_reachable ? "up" : "unreachable", member.node, member.address);
    }
  }
  for (const auto& change : news.events) show_member(to_string(change.kind), change.node, change.address);
  if (std::exchange(phase_, now.phase) == now.phase) return;
  if (now.phase == cluster::phase::joined) {
    json::object fields = to_json(now.self);
    fields["members"] = now.members.size();
    show({"joined", std::move(fields)});
  }
  if (now.phase == cluster::phase::ended) {
    show_left(now.why_ended);
    // A node that was forced to leave its cluster exits with a failure, so that its supervisor notices.
    if (!is_leaving_) begin_end({true, fmt::format("this node had to leave its cluster: {}", now.why_ended)});
  }
}

void console::handle(const dead_letter& letter) {
  json::object fields;
  fields["to"] = to_json(letter.to.address());
  fields["type"] = to_json_text(letter.type);
  fields["reason"] = literal(to_string(letter.reason));
  show({"dead_letter", std::move(fields)});
}

// --- commands ---

console::echo_state* console::echo_of(const any_ref& ref) {
  constexpr std::string_view folder = "/user/";
  const std::string_view path{ref.path()};
  if (!path.starts_with(folder)) return nullptr;
  const auto found = echoes_.find(path.substr(folder.size()));
  // The same name may also belong to a remote actor or to an earlier incarnation.
  return found != echoes_.end() && found->second.ref == ref ? &found->second : nullptr;
}

console::echo_state* console::find_running(std::size_t line, std::string_view command, const std::string& name) {
  const auto found = echoes_.find(name);
  if (found != echoes_.end() && found->second.now == echo_state::life::running) return &found->second;
  show_error(line, fmt::format("{}: no actor '{}' runs here; create it with register", command, name));
  return nullptr;
}

actor_ref<any_listing> console::find_subscriber(std::size_t line, std::string_view command,
                                                const std::optional<std::string>& name) {
  if (!name) return self_->self();
  const echo_state* const found = find_running(line, command, *name);
  return found != nullptr ? actor_ref<any_listing>{found->ref} : actor_ref<any_listing>{};
}

void console::stop(echo_state& echo) {
  echo.now = echo_state::life::stopping;
  self_->stop(echo.ref);
}

bool console::spawn(const std::string& name, echo_state& into, std::size_t line) {
  auto made =
      options_->system.try_spawn<echo_actor>(spawn_options{.name = name}, actor_ref<echo_report>{self_->self()});
  if (!made) {
    show_error(line, made.error().message);
    return false;
  }
  into.ref = *made;
  into.now = echo_state::life::running;
  self_->watch(into.ref);
  return true;
}

void console::run(std::size_t line, const register_actor& command) {
  auto found = echoes_.find(command.name);
  if (found != echoes_.end() && found->second.now == echo_state::life::stopping) {
    found->second.waiting.emplace_back(line, command);
    return;
  }
  if (found == echoes_.end() || found->second.now == echo_state::life::stopped) {
    echo_state made;
    if (!spawn(command.name, made, line)) return;
    found = echoes_.insert_or_assign(command.name, std::move(made)).first;
  }
  ++found->second.pending_registrations;
  receptionist::register_ request{echo_key{command.key}, found->second.ref, self_->self()};
  options_->services.tell(command.outlives_actor ? std::move(request) : std::move(request).while_alive());
}

void console::run(std::size_t line, const deregister_actor& command) {
  const auto found = echoes_.find(command.name);
  if (found == echoes_.end()) {
    return show_error(line,
                      fmt::format("deregister: no actor '{}' was created here; create it with register", command.name));
  }
  options_->services.tell(receptionist::deregister{any_key{command.key}, found->second.ref, self_->self()});
}

void console::run(std::size_t line, const stop_actor& command) {
  if (echo_state* const found = find_running(line, "stop", command.name)) stop(*found);
}

void console::find(std::size_t line, const std::string& key, found_listing then) {
  self_->ask<any_listing>(
      options_->services.ref(),
      [&](auto reply_to) {
        return receptionist::find{any_key{key}, reply_to};
      },
      find_timeout,
      [this, line, then = std::move(then)](const result<any_listing>& got) {
        if (got) {
          then(*got);
        } else {
          show_error(line, got.error().message);
        }
      });
}

void console::run(std::size_t line, const find_key& command) {
  find(line, command.key, [this, line](const any_listing& found) {
    show_listing(found, {{"answers", "find"}, {"line", line}});
  });
}

void console::run(std::size_t line, const subscribe_key& command) {
  const auto listener = find_subscriber(line, "subscribe", command.name);
  if (listener) options_->services.tell(receptionist::subscribe{any_key{command.key}, listener});
}

void console::run(std::size_t line, const unsubscribe_key& command) {
  const auto listener = find_subscriber(line, "unsubscribe", command.name);
  if (!listener) return;
  options_->services.tell(receptionist::unsubscribe{any_key{command.key}, listener});
  json::object fields;
  fields["key"] = to_json_text(command.key);
  if (command.name) fields["subscriber"] = to_json(listener.address());
  fields["line"] = line;
  show({"unsubscribed", std::move(fields)});
}

void console::run(std::size_t line, const send_text& command) {
  find(line, command.key, [this, line, command](const any_listing& found) {
    // Send only to echo actors, because actors of other message types cannot decode the message.
    const auto receivers = found.as<echo_message>();
    for (const auto& ref : receivers.refs) ref.tell(echo_message{command.text, self_node_.name, self_->self()});
    json::object fields;
    fields["key"] = to_json_text(command.key);
    fields["count"] = receivers.refs.size();
    if (const auto others = found.size() - receivers.all_refs.size(); others > 0) fields["left_out"] = others;
    fields["line"] = line;
    show({"sent", std::move(fields)});
  });
}

void console::run(std::size_t line, const watch_key& command) {
  find(line, command.key, [this, line, command](const any_listing& found) {
    for (const auto& listed : found.entries()) self_->watch(listed.ref);
    json::object fields;
    fields["key"] = to_json_text(command.key);
    fields["count"] = found.size();
    fields["line"] = line;
    show({"watching", std::move(fields)});
  });
}

void console::run(std::size_t line, const show_keys& command) {
  options_->node->inspect([to = self_->self(), line, prefix = command.prefix](const cluster::node_core& node) {
    keys_snapshot out{line, {}};
    node.registrations().for_each_key([&](const gossip::shared_text& key, std::size_t registrations) {
      if (key.view().starts_with(prefix)) out.keys.push_back({key, registrations});
    });
    to.tell(console_message{std::move(out)});
  });
}

void console::run(std::size_t line, const show_members&) {
  const auto now = options_->node->members();
  json::array members;
  for (const auto& member : now->members) {
    members.push_back(member_fields(member.is_reachable ? "up" : "unreachable", member.node, member.address));
  }
  json::object fields;
  fields["line"] = line;
  fields["self"] = to_json(now->self);
  fields["phase"] = literal(to_string(now->phase));
  fields["members"] = std::move(members);
  show({"members", std::move(fields)});
}

void console::run(std::size_t, const show_stats&) {
  options_->node->inspect([to = self_->self()](const cluster::node_core& node) {
    to.tell(stats_snapshot{.cluster = node.counters(),
                           .members = node.members()->members.size(),
                           .registrations_known = node.registrations().registration_count()});
  });
}

void console::run(std::size_t line, const leave_cluster&) {
  if (has_left_) return show_error(line, "leave: this node has already left");
  is_leaving_ = true;
  options_->node->leave([to = self_->self()] { to.tell(node_left{}); });
}

void console::run(std::size_t, const quit_console&) { begin_end({}); }

void console::run(std::size_t line, const show_commands&) {
  json::object fields;
  fields["text"] = to_json_text(console_commands_text());
  fields["line"] = line;
  show({"help", std::move(fields)});
}

// --- shutdown ---

void console::begin_end(console_result outcome) {
  if (std::exchange(is_ending_, true)) return;
  end_ = std::move(outcome);
  if (has_left_) return finish();
  is_leaving_ = true;
  self_->after(end_timeout, node_left{});
  // The receptionist answers this `find` after all earlier requests, so their answers are shown before the exit.
  self_->ask<any_listing>(
      options_->services.ref(),
      [](auto reply_to) {
        return receptionist::find{any_key{}, reply_to};
      },
      answers_timeout,
      [this](const result<any_listing>&) { options_->node->leave([to = self_->self()] { to.tell(node_left{}); }); });
}

void console::finish() {
  if (has_ended_) return;
  if (lost_ > 0) show_lost_count();
  has_ended_ = true;
  options_->on_end(end_);
}

}  // namespace muster::apps
