// The routes about the grid as a whole, its replicas and its events.

#include <algorithm>

#include <fmt/ranges.h>
#include <boost/json/parse.hpp>

#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/registry/state/grid_problems.hpp"

namespace muster::grid::front_end::api {
namespace {

std::string_view takeover_of(const std::string& name, const replication::status& status) {
  if (!status.record) return "unknown";
  if (std::ranges::count(status.in_sync, name) == 0) return "not_in_sync";
  return status.record->is_paused ? "paused" : "in_sync";
}

json::object describe_replica(const call& asked, const services::problems::replica_view& view,
                              const replication::status& status) {
  constexpr std::array<std::string_view, 3> presence_names{"active", "behind", "missing"};
  const bool is_self = view.name == asked.replica.settings.replica_name;
  const bool is_master = is_self ? status.role == replication::role::master : view.name == status.master_name;
  const bool shares_term =
      is_self || (view.presence == services::problems::replica_presence::active && !status.master_name.empty());
  const auto* endpoints = asked.state->replicas->find(view.name);
  json::object out{
      {"name", text(view.name)},
      {"role", is_master ? "master" : "slave"},
      {"state", presence_names.at(static_cast<std::size_t>(view.presence))},
      {"term", nullptr},
      {"lag", nullptr},
      {"takeover", asked.replica.settings.arbiter.kind.empty() ? "manual" : takeover_of(view.name, status)},
      {"version", text_or_null(view.condition.version)},
      {"host", text_or_null(endpoints != nullptr ? endpoints->host : "")},
      {"url", text_or_null(endpoints != nullptr ? endpoints->url : "")}};
  if (std::ranges::count(status.unasked, view.name) != 0 &&
      view.presence == services::problems::replica_presence::missing) {
    out["unasked"] = true;
  }
  if (status.master_name.empty() && view.presence == services::problems::replica_presence::missing) {
    out["role"] = "unknown";
  }
  if (shares_term) out["term"] = status.history.terms.current().number;
  if (is_master) out["lag"] = 0;
  if (const auto slave = std::ranges::find(status.slaves, view.name, &replication::slave_status::name);
      slave != status.slaves.end()) {
    out["lag"] = status.history.last.value() - std::min(status.history.last, slave->matched).value();
  }
  return out;
}

/// Builds and sends the answer on the front end's strand, so that a long answer does not block the replica's strand.
void answer_on_front_end(const call& asked, std::function<json::value()> make) {
  if (asked.replica.strand.post([asked, make = std::move(make)] { asked.answer(make()); })) return;
  asked.refuse({errc::unavailable, "the replica is shutting down"});
}

}  // namespace

void with_replicas(const call& asked, std::function<void(json::array)> use) {
  asked.replica.runtime.publisher().list_replicas(
      [asked, use = std::move(use)](auto views, const replication::status& status) {
        std::ranges::sort(views, {},
                          [&](const auto& view) { return std::pair{view.name != status.master_name, view.name}; });
        json::array replicas;
        for (const auto& view : views) replicas.emplace_back(describe_replica(asked, view, status));
        use(std::move(replicas));
      });
}

json::array problems_of(const call& asked, std::string_view subject_type) {
  const auto now_ms = asked.replica.wall_clock_ms();
  json::array out;
  for (const auto& [problem, secret_detail, replicas, is_found_here] : registry::grid_problems_of(*asked.state)) {
    if (!subject_type.empty() && (problem.subject_type != subject_type || problem.subject != asked.name)) continue;
    std::string message = problem.message;
    if (asked.sees_secrets) message += secret_detail;
    if (!is_found_here && problem.subject_type != "replica") {
      message += fmt::format(" (reported by replica '{}')", fmt::join(replicas, "', '"));
    }
    out.emplace_back(json::object{{"kind", text(problem.kind)},
                                  {"subject", text(problem.subject)},
                                  {"subject_type", text(problem.subject_type)},
                                  {"since", to_time_text(problem.since_ms)},
                                  {"age_s", std::max<std::int64_t>(now_ms - problem.since_ms, 0) / 1000},
                                  {"message", text(message)},
                                  {"replicas", texts_json(replicas)}});
  }
  return out;
}

json::array notices_of(const call& asked, const json::array& replicas) {
  const bool is_paused = std::ranges::any_of(replicas, [](const auto& one) { return one.at("takeover") == "paused"; });
  json::array out;
  for (const auto& [kind, message] : registry::notices_of(*asked.state, is_paused)) {
    out.emplace_back(json::object{{"kind", text(kind)}, {"message", text(message)}});
  }
  return out;
}

void ping_replica(const call& asked) {
  if (asked.state->is_stalled) return asked.refuse({errc::timed_out, asked.state->status_message});
  asked.replica.runtime.with_replica([asked](const auto&) { asked.answer(json::object{}); });
}

void get_counters(const call& asked) {
  std::uint64_t locates = 0;
  const auto& by_kind = asked.replica.metrics.locates;
  for (std::size_t kind = 0; kind < by_kind.size(); ++kind) {
    const auto& by_outcome = by_kind[static_cast<daemon::metrics::locate_kind>(kind)];
    for (std::size_t outcome = 0; outcome < by_outcome.size(); ++outcome) {
      locates += by_outcome[static_cast<daemon::metrics::locate_outcome>(outcome)].value();
    }
  }
  asked.answer(json::object{{"time", to_time_text(asked.replica.wall_clock_ms())},
                            {"locates", locates},
                            {"changes", asked.state->serial.value()}});
}

void get_status(const call& asked) {
  json::object servers;
  for (const auto& [state, count] : count_servers(*asked.state)) servers[state] = count;
  json::object status{{"instance", text(asked.replica.settings.instance_name)},
                      {"replica", text(asked.replica.settings.replica_name)},
                      {"problems", problems_of(asked)},
                      {"replicas", nullptr},
                      {"nodes", nodes_of(asked)},
                      {"servers", std::move(servers)},
                      {"rollouts", rollouts_of(asked)}};
  with_replicas(asked, [asked, status = std::move(status)](json::array replicas) mutable {
    status["notices"] = notices_of(asked, replicas);
    status["replicas"] = std::move(replicas);
    answer_on_front_end(asked, [status = std::move(status)] { return status; });
  });
}

void list_problems(const call& asked) { asked.answer(problems_of(asked)); }

void list_replicas(const call& asked) {
  with_replicas(asked, [asked](json::array replicas) { asked.answer(std::move(replicas)); });
}

void bootstrap_grid(const call& asked) {
  const auto force = asked.flag("force");
  if (!force) return asked.refuse(force.error());
  asked.replica.runtime.roles().bootstrap(*force, [asked, force](const result<lineage::serial>& outcome) {
    const auto& name = asked.replica.settings.replica_name;
    asked.replica.runtime.audit().add({asked.caller, "bootstrap_grid", name, *force ? "forced" : ""}, outcome);
    outcome ? asked.then(list_replicas)({}) : asked.done(bootstrap_refusal(outcome.error()));
  });
}

void promote_replica(const call& asked) {
  const auto force = asked.flag("force");
  if (!force) return asked.refuse(force.error());
  asked.replica.administration->promote_replica(asked.caller, asked.name, *force, asked.then(list_replicas));
}

void rejoin_replica(const call& asked) {
  asked.replica.runtime.roles().rejoin(asked.name, [asked](const result<lineage::serial>& outcome) {
    asked.replica.runtime.audit().add({asked.caller, "rejoin_replica", asked.name},
                                      outcome.transform([](auto) { return lineage::serial{}; }));
    outcome ? asked.then(list_replicas)({}) : asked.refuse(outcome.error());
  });
}

void pause_takeover(const call& asked) {
  asked.replica.administration->pause_takeover(asked.caller, /*pauses=*/true, asked.then(list_replicas));
}

void resume_takeover(const call& asked) {
  asked.replica.administration->pause_takeover(asked.caller, /*pauses=*/false, asked.then(list_replicas));
}

void forget_replica(const call& asked) {
  asked.replica.administration->forget_replica(asked.caller, asked.name, asked.then(list_replicas));
}

void list_events(const call& asked) {
  if (const auto name = asked.parameter("replica"); !name.empty() && name != asked.replica.settings.replica_name) {
    const auto target =
        fmt::format("/api/v1/events?replica={}&since={}&cursor={}", percent_encode(name),
                    percent_encode(asked.parameter("since")), percent_encode(asked.parameter("cursor")));
    // Forward with the right to read and without credentials, because this replica has already checked the caller's
    // rights.
    return asked.replica.pass_on({.granted = right::read}, {"GET", target}, asked.done);
  }
  const auto page = asked.replica.read_events(asked.parameter("cursor"), asked.parameter("since"));
  if (!page) return asked.refuse(page.error());
  json::array events;
  std::size_t damaged_count = 0;
  for (const auto& line : page->lines) {
    json::error_code damage;  // tolerate invalid JSON, because a crash or a full disk can leave half a line
    auto record = json::parse(line, damage);
    const auto* time = record.find_pointer("/time", damage);
    if (time == nullptr || !time->is_string()) {
      ++damaged_count;
    } else if (std::string_view{time->get_string()} >= asked.parameter("since")) {
      events.push_back(std::move(record));
    }
  }
  asked.answer(json::object{{"events", std::move(events)},
                            {"cursor", page->cursor},
                            {"at_end", page->is_at_end},
                            {"gap", page->has_gap},
                            {"damaged", damaged_count}});
}

void list_sessions(const call& asked) {
  auto& sessions = asked.replica.runtime.sessions();
  sessions.list([asked, &sessions](const std::vector<registry::session::session_info>& all) {
    std::optional<registry::session::session_id> holder;
    if (!sessions.check_lock(registry::session::session_id{})) {
      for (const auto& info : all) holder = sessions.check_lock(info.id) ? info.id : holder;
    }
    answer_on_front_end(asked, [all, holder, now = sessions.now()] {
      json::array out;
      for (const auto& info : all) {
        out.emplace_back(json::object{{"id", info.id.value()},
                                      {"kind", to_string(info.kind)},
                                      {"user", text(info.user)},
                                      {"age_s", (now - info.created_at) / std::chrono::seconds{1}},
                                      {"holds_lock", holder == info.id}});
      }
      return out;
    });
  });
}

}  // namespace muster::grid::front_end::api
