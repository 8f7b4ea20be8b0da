#include "muster/grid/node/processes/server_host.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>

#include "muster/base/invariant.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/processes/job_queues.hpp"
#include "muster/grid/node/processes/node_directory.hpp"
#include "muster/grid/node/processes/output_journal.hpp"
#include "muster/grid/node/processes/output_limiter.hpp"
#include "muster/grid/node/processes/output_sweeper.hpp"
#include "muster/grid/node/processes/process_records.hpp"
#include "muster/grid/node/processes/process_table.hpp"
#include "muster/grid/node/processes/process_tag.hpp"
#include "muster/grid/node/processes/process_usage.hpp"
#include "muster/grid/node/processes/server_files.hpp"
#include "muster/grid/node/processes/server_launcher.hpp"
#include "muster/grid/node/processes/signal_names.hpp"
#include "muster/grid/node/processes/start_records.hpp"

namespace muster::grid::node::processes {
namespace {

/// The *lane* for jobs that read only /proc. A lane is a group of jobs that share a limited number of threads (see
/// `job_queues`).
constexpr const char* process_lane = "processes";
/// The other queues are named after server ids. Ids contain no slash, so this name cannot collide with them.
constexpr const char* trash_queue = "/trash";

std::string lane_of(const install_server& action) { return "install as " + action.plan->user; }
std::string lane_of(const spawn_process& action) { return "spawn as " + action.plan->user; }
std::string lane_of(const check_spawn& action) { return "check as " + action.plan->user; }
std::string lane_of(const erase_data&) { return "erase"; }
std::string lane_of(const store_enabled&) { return "sync"; }  // waits for fsync
std::string lane_of(const store_drained&) { return "sync"; }
std::string lane_of(const store_grid&) { return "sync"; }
std::string lane_of(const store_plans&) { return "sync"; }
std::string lane_of(const store_revocations&) { return "sync"; }
std::string lane_of(const signal_process&) { return process_lane; }
std::string lane_of(const note_registration&) { return process_lane; }

/// Names the queue after the paths to check, so that a hanging check does not block a plan that avoids the hanging
/// path.
std::string check_queue_of(const catalog::descriptor::server_plan& plan) {
  return fmt::format("/check/{} {} {} {}", plan.id, plan.executable, plan.working_directory,
                     catalog::descriptor::properties_of(plan)(catalog::descriptor::environment_file_property));
}

std::unexpected<error> property_error(std::string_view property, const std::filesystem::path& value,
                                      const error& cause) {
  return fail(cause.code, "{}={}: {}", property, value.string(), cause.message);
}

std::uint64_t size_of_error_output(const catalog::descriptor::server_plan& plan) {
  auto name = journal_path_of(plan);
  if (name.empty()) name = catalog::descriptor::properties_of(plan)("Ice.StdErr");
  std::error_code missing;
  const auto size = name.empty() ? 0 : file_size(std::filesystem::path{plan.working_directory} / name, missing);
  return missing ? 0 : size;
}

/// Fails if another program uses the server's fixed port. That program would otherwise answer the server's health check
/// and receive its traffic.
result<void> check_fixed_port(const catalog::descriptor::server_plan& plan) {
  const auto value_of = catalog::descriptor::properties_of(plan);
  const auto port = config::parse_integer(value_of("Muster.Service.Port"));
  if (value_of("Muster.NeedsFreePort") != "1" || !port || !is_taken_on_loopback(static_cast<std::uint16_t>(*port))) {
    return {};
  }
  return fail(errc::unavailable, "another program listens on its port {}; stop that program, or choose another port",
              *port);
}

}  // namespace

/// The implementation of `server_host`. All work for a server, including the report that its process has exited, is a
/// job in that server's queue. This keeps the events of each server in order. Only preflight checks use another queue.
class server_host::parts {
 public:
  parts(node_directory node, const std::string& output, const options& settings, callbacks handlers)
      : node_{std::move(node)},
        output_dir_{output},
        accounts_{node_.path, settings.allows_root, /*is_agent=*/!settings.agent_url.empty()},
        handlers_{std::move(handlers)},
        launcher_{{output, settings.output_bytes_max, settings.copier_program, settings.environment_folder,
                   settings.agent_url}},
        files_{node_, settings.data_kept_time, handlers_.removed_data_changed} {}
  ~parts() { stop(); }

  const std::filesystem::path& data_directory() const { return node_.path; }
  const std::filesystem::path& output_directory() const { return output_dir_; }
  const std::vector<found_server>& found_servers() const { return found_servers_; }
  [[nodiscard]] const node_directory& files() const { return node_; }
  [[nodiscard]] process_tools tools() { return {launcher_, processes_.reaper(), accounts_}; }

  [[nodiscard]] const start_records& starts() const { return starts_; }
  [[nodiscard]] usage_meter& meter() { return meter_; }

  result<void> start(const options& settings) {
    if (settings.output_bytes_max != 0 && !output_dir_.empty()) {
      limiter_.emplace(output_dir_, node_.servers, settings.output_bytes_max, handlers_.output_lost);
    }
    if (settings.output_kept_time.count() != 0) sweeper_.emplace(output_dir_, node_.servers, settings.output_kept_time);
    if (auto started = jobs_.start(); !started) return started;
    auto watching = processes_.start([this](const std::string& server, process_table::time_point time) {
      jobs_.post(server, process_lane, [this, id = server, time] { handle_end(id, time); });
    });
    if (!watching) return watching;
    queue_deletion(&server_files::empty_trash);
    return find_servers();
  }

  void stop() {
    files_.cancel_emptying();
    processes_.stop();
    jobs_.stop();
    limiter_.reset();
    sweeper_.reset();
  }

  void perform(host_action action) {
    // A preflight check has its own queue, so that a hanging file system does not delay the server's signals.
    const auto* check = std::get_if<check_spawn>(&action.content);
    const std::string queue = check != nullptr ? check_queue_of(*check->plan) : action.server;
    std::string lane = std::visit([](const auto& content) { return lane_of(content); }, action.content);
    jobs_.post(queue, std::move(lane), [this, queued = std::move(action)] { handlers_.done(execute(queued)); });
  }

  void store(adoption_record record) {
    const std::string server = record.server;
    if (!check_file_name(server)) return;
    jobs_.post(server, /*lane=*/"records",
               [this, queued = std::move(record)] { node_.store_adoption(queued.server, queued.content); });
  }

  void after_queued(const std::string& server, std::function<void()> work) {
    jobs_.post(server, process_lane, std::move(work));
  }

  void delete_old_data() {
    if (jobs_.length_of(trash_queue) == 0) queue_deletion(&server_files::delete_old_data);
  }

 private:
  result<void> find_servers() {
    const auto installed = node_.servers.names();
    if (!installed) return fail(installed.error());
    const auto disabled = node_.disabled.names();
    if (!disabled) return fail(disabled.error());
    const auto recorded = node_.processes.names();
    if (!recorded) return fail(recorded.error());
    if (auto loaded = starts_.load(); !loaded) return loaded;

    std::map<std::string, found_server> by_id;
    for (const std::string& id : *installed) {
      if (id != node_directory::reserved_id && node_.servers.open_child(id)) by_id.try_emplace(id);
    }
    for (const std::string& id : *disabled) by_id[id].is_enabled = false;
    std::set<std::string> ids{recorded->begin(), recorded->end()};
    for (const auto& [id, server] : by_id) ids.insert(id);
    const auto running = list_processes();
    for (const std::string& id : ids) {
      const auto record = records_.read(id);
      if (!record) return fail(record.error());
      auto family = find_survivors(id, *record, running);
      if (!family && family.error().code != errc::not_found) return fail(family.error());
      // The server can be adopted only if its recorded main process is still running.
      if (family && *record && (*record)->process.pid == family->watched().pid()) {
        auto adoption = node_.read_adoption(id);
        if (!adoption) return fail(adoption.error());
        by_id[id].adoption = *std::move(adoption);
      } else {
        node_.store_adoption(id, /*content=*/{});
      }
      if (!family) {
        records_.remove(id);
        continue;
      }
      if (limiter_) limiter_->follow(id);
      by_id[id].pid = family->watched().pid();
      by_id[id].deactivation_timeout_s = family->server().deactivation_timeout_s;
      if (auto added = processes_.add(id, *std::move(family)); !added) return added;
    }
    for (const auto& [id, server] : by_id) {
      found_servers_.emplace_back(server).id = id;
      found_servers_.back().start = starts_.last_of(id);
    }
    return {};
  }

  /// The processes that an earlier node process has started for the server. Fails with `not_found` if none is left.
  result<process_family> find_survivors(const std::string& server, const std::optional<process_record>& record,
                                        const std::vector<listed_process>& running) {
    const process_family::description described{.tag = tag_for(node_.servers, server),
                                                .deactivation_timeout_s = record ? record->deactivation_timeout_s : 0};
    const auto is_recorded = [&](const listed_process& listed) { return record && listed.id() == record->process; };
    const auto is_tagged = [&](const listed_process& listed) {
      return described.tag != 0 && listed.tag == described.tag && listed.pid != ::getpid() &&
             ::kill(listed.pid, 0) == 0;
    };
    auto first = std::ranges::find_if(running, is_recorded);
    if (first == running.end()) first = std::ranges::find_if(running, is_tagged);
    if (first == running.end()) return fail(errc::not_found, "the server '{}' has no process", server);
    auto opened = process::open(first->id());
    if (opened) return process_family{*std::move(opened), described, processes_.reaper(), is_recorded(*first)};
    if (opened.error().code != errc::not_found) return fail(opened.error());
    return find_survivors(server, record, list_processes());
  }

  action_done execute(const host_action& action) {
    const bool has_server = !std::holds_alternative<store_drained>(action.content) &&
                            !std::holds_alternative<store_grid>(action.content) &&
                            !std::holds_alternative<store_plans>(action.content) &&
                            !std::holds_alternative<store_revocations>(action.content);
    auto outcome = has_server ? check_file_name(action.server) : result<void>{};
    if (action.server == node_directory::reserved_id) {
      outcome =
          fail(errc::invalid_argument, "the node reserves the id '{}'; give the server another id", action.server);
    }
    action_done done{.server = action.server, .ticket = action.ticket};
    const overloaded carry_out{[&](const spawn_process& content) {
                                 return start_process(action.server, content).transform([&](std::string warning) {
                                   done.warning = std::move(warning);
                                 });
                               },
                               [&](const auto& content) { return run(action.server, content); }};
    if (outcome) outcome = std::visit(carry_out, action.content);
    if (!outcome) {
      done.failure = outcome.error();
    } else if (std::holds_alternative<spawn_process>(action.content) ||
               std::holds_alternative<note_registration>(action.content)) {
      if (const auto* family = processes_.find(action.server)) done.pid = family->watched().pid();
      done.start = starts_.last_of(action.server);
    }
    return done;
  }

  result<void> run(const std::string& server, const install_server& action) const {
    MUSTER_INVARIANT(action.plan->id == server, "an action carries the plan of its own server");
    // Install the server even if its account is unusable, because an operator may still create the account before the
    // server is started.
    const auto user = accounts_.of(*action.plan);
    auto installed = files_.install(*action.plan, user.value_or(std::nullopt));
    const auto traits = catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(*action.plan));
    if (!installed || traits.uses_ice || !traits.wakes_by_name) return installed;
    // Check an on-demand program now. Otherwise a wrong path or user would go unnoticed until the first caller.
    return user ? launcher_.check_paths(*action.plan, *user) : fail(user.error());
  }

  result<void> run(const std::string& server, const erase_data& action) {
    if (sweeper_) sweeper_->note_removal(server);
    if (auto erased = files_.erase(server, action.service); !erased) return erased;
    queue_deletion(&server_files::empty_trash);
    if (!action.service.empty()) return {};
    starts_.store(server, /*facts=*/{});
    // Erasing the whole server also removes the file that marks it as disabled.
    return node_.store_enabled(server, /*is_enabled=*/true);
  }

  result<void> run(const std::string& server, const store_enabled& action) const {
    return node_.store_enabled(server, action.is_enabled);
  }

  result<void> run(const std::string& /*server*/, const store_drained& action) const {
    return node_.store_drained(action.is_drained);
  }

  [[nodiscard]] result<void> run(const std::string& /*server*/, const store_grid& action) const {
    return node_.store_grid(action.content);
  }

  [[nodiscard]] result<void> run(const std::string& /*server*/, const store_plans& action) const {
    return node_.store_plans(action.content);
  }

  [[nodiscard]] result<void> run(const std::string& /*server*/, const store_revocations& action) const {
    return node_.revocations_file().save(action.content);
  }

  result<void> run(const std::string& server, const signal_process& action) {
    const auto number = signal_number(action.signal);
    if (!number) return fail(number.error());
    auto* family = processes_.find(server);
    return family != nullptr ? family->signal(*number, action.scope, action.asks_to_end) : result<void>{};
  }

  result<void> run(const std::string& server, const note_registration& action) {
    auto* family = processes_.find(server);
    if (family == nullptr) return {};
    const pid_t old_pid = family->watched().pid();
    family->note_registration(action);
    if (family->watched().pid() != old_pid) follow(server, *family);
    return {};
  }

  [[nodiscard]] result<void> run(const std::string& server, const check_spawn& action) const {
    auto written = node_.check_writing();
    if (!written && (action.needs_room || written.error().code != errc::storage_full)) return written;
    const auto user = accounts_.of(*action.plan);
    if (!user) return fail(user.error());
    // A working directory inside the server's own directory cannot be checked yet: the installation creates that
    // directory, and sets its owner.
    if (action.needs_room && action.plan->working_directory.starts_with(node_.servers.path_of(server))) return {};
    return launcher_.check_paths(*action.plan, *user);
  }

  /// Starts the server's process. Returns a warning about its environment file, or an empty string.
  result<std::string> start_process(const std::string& server, const spawn_process& action) {
    const catalog::descriptor::server_plan& plan = *action.plan;
    MUSTER_INVARIANT(plan.id == server, "an action carries the plan of its own server");
    if (const auto* running = processes_.find(server)) {
      return fail(errc::conflict, "the server's previous process {} is still running", running->watched().pid());
    }
    if (auto checked = launcher_.check_open_file_limit(processes_.size()); !checked) return fail(checked.error());
    if (auto checked = check_fixed_port(plan); !checked) return fail(checked.error());
    const auto user = accounts_.of(plan);
    if (!user) return fail(user.error());
    if (auto prepared = files_.prepare_start(plan, *user); !prepared) return fail(prepared.error());

    auto start = starts_.choose_ports(
        server, catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(plan)));
    if (!start) return fail(start.error());
    start->error_offset = size_of_error_output(plan);
    starts_.store(server, *start);
    const auto filled_in = with_named_ports(start->port != 0 ? with_port(plan, start->port) : plan, start->more_ports);

    const auto tag = tag_for(node_.servers, server);
    const auto protection = processes_.reaper().protect_new_child();
    const auto child = launcher_.launch(filled_in, *user, files_.configuration_path(server), tag, action.deadline);
    if (!child) return fail(child.error());
    auto outcome = process::open(child->pid).and_then([&](process running) {
      const process_family::description described{tag, failure_hint(plan, *child), plan.deactivation_timeout_s,
                                                  files_.configuration_path(server)};
      return processes_.add(server, {std::move(running), described, processes_.reaper()});
    });
    if (outcome) {
      records_.write(server, child->pid, plan.deactivation_timeout_s);
      if (limiter_) limiter_->follow(server);
    } else {
      ::killpg(child->pid, SIGKILL);
    }
    return outcome.transform([&] { return child->warning; });
  }

  std::string failure_hint(const catalog::descriptor::server_plan& plan, const spawned_process& child) const {
    if (!catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(plan)).uses_ice) return {};
    const std::string configuration = files_.configuration_path(plan.id);
    if (!child.can_read_configuration) return fmt::format(" (its user cannot read '{}')", configuration);
    if (configuration.find_first_of(",\"'") == std::string::npos) return {};
    return fmt::format(" (Ice reads --Ice.Config as a list, so avoid commas and quotes in '{}')", configuration);
  }

  /// Call it when `family.watched()` has changed. Watches and records the new process.
  void follow(const std::string& server, const process_family& family) {
    // This cannot hit the kernel's limit of epoll watches, because the old process's watch has just been freed.
    MUSTER_INVARIANT(processes_.watch(server).has_value(), "a family can always watch one process");
    records_.write(server, family.watched().pid(), family.server().deactivation_timeout_s);
  }

  void handle_end(const std::string& server, process_table::time_point time) {
    using enum process_family::progress;
    auto* family = processes_.find(server);
    if (family == nullptr || !family->watched().has_ended()) return;
    const auto progress =
        family->handle_end(family->is_below_node() ? family->list() : *processes_.processes_after(time));
    const auto status = family->exit_status();
    if (progress == all_ended) {
      processes_.remove(server);
      if (limiter_) limiter_->forget(server);
      records_.remove(server);
    } else {
      follow(server, *family);
    }
    if (progress == replaced) return handlers_.replaced({server, family->watched().pid()});
    if (progress == still_ending) return;
    launcher_.flush_output();  // flush first, because the node reads a failed program's last lines
    handlers_.ended({server, status.has_failed, status.cause, status.has_exited_with_0, progress == server_ended});
  }

  void queue_deletion(result<void> (server_files::*deletion)() const) {
    jobs_.post(trash_queue, /*lane=*/"trash", [this, deletion] {
      const auto deleted = (files_.*deletion)();
      if (!deleted && handlers_.trash_failed) handlers_.trash_failed(deleted.error());
    });
  }

  const node_directory node_;
  const std::filesystem::path output_dir_;
  const server_accounts accounts_;
  const callbacks handlers_;
  const server_launcher launcher_;
  const process_records records_{node_.processes};
  start_records starts_{node_.starts};
  server_files files_;
  usage_meter meter_{node_};
  std::optional<output_limiter> limiter_;
  std::optional<output_sweeper> sweeper_;
  std::vector<found_server> found_servers_;
  process_table processes_;
  job_queues jobs_;
};

result<std::unique_ptr<server_host>> server_host::open(const options& settings, callbacks handlers) {
  if (auto supported = process::check_support(); !supported) return fail(supported.error());
  auto node = node_directory::open(settings.data_directory);
  if (!node) return property_error("IceGrid.Node.Data", settings.data_directory, node.error());
  std::string output;
  if (!settings.output_directory.empty()) {
    const auto logs = directory::open_or_make(settings.output_directory);
    if (!logs) return property_error("IceGrid.Node.Output", settings.output_directory, logs.error());
    output = logs->path();
  }
  auto state = std::make_unique<parts>(*std::move(node), output, settings, std::move(handlers));
  if (auto started = state->start(settings); !started) return fail(started.error());
  return std::unique_ptr<server_host>{new server_host{std::move(state)}};
}

server_host::server_host(std::unique_ptr<parts> state) : parts_{std::move(state)} {}
server_host::~server_host() = default;

const std::filesystem::path& server_host::data_directory() const { return parts_->data_directory(); }
const std::filesystem::path& server_host::output_directory() const { return parts_->output_directory(); }
const std::vector<found_server>& server_host::found_servers() const { return parts_->found_servers(); }
const node_directory& server_host::files() const { return parts_->files(); }
start_facts server_host::last_start_of(const std::string& server) const { return parts_->starts().last_of(server); }
process_tools server_host::tools() { return parts_->tools(); }

void server_host::store(adoption_record record) { parts_->store(std::move(record)); }

void server_host::after_queued(const std::string& server, std::function<void()> work) {
  parts_->after_queued(server, std::move(work));
}

void server_host::perform(host_action action) { parts_->perform(std::move(action)); }
void server_host::measure(protocol::usage_report wanted, std::function<void(protocol::usage_report)> done) {
  after_queued("/usage", [&meter = parts_->meter(), wanted = std::move(wanted), done = std::move(done)] {
    done(meter.measure(wanted));
  });
}

void server_host::delete_old_data() { parts_->delete_old_data(); }

void server_host::stop() { parts_->stop(); }

}  // namespace muster::grid::node::processes
