#include "muster/grid/node/processes/process_family.hpp"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "muster/config/endpoint_text.hpp"
#include "muster/grid/node/processes/listening_process.hpp"

namespace muster::grid::node::processes {
namespace {

/// Guesses whether a process is an Ice server. This is the fallback for a server whose published ports differ from
/// those it listens on. Every Ice program has several threads, whereas a shell has one.
bool looks_like_ice_server(const listed_process& member) {
  return member.thread_count > 1 && std::ranges::any_of(command_line_of(member.pid), [](const std::string& argument) {
           return argument.starts_with("--Ice.Config=");
         });
}

/// Recognizes a server that `su` or `sudo` has left in the background. It has lost the inherited tag that ties it to
/// its server, and has become a child of the node.
bool is_untagged_orphan(const listed_process& listed, const std::string& configuration) {
  if (listed.tag != 0 || configuration.empty() || listed.parent != ::getpid()) return false;
  return std::ranges::any_of(command_line_of(listed.pid), [&](const std::string& argument) {
    return argument.contains("--Ice.Config=" + configuration);
  });
}

bool is_child_of_subreaper(pid_t pid) {
  int is_subreaper = 0;
  const auto listed = read_process(pid);
  return listed && listed->parent == ::getpid() && ::prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper) == 0 &&
         is_subreaper != 0;
}

void signal_member(const listed_process& member, int number) {
  if (const auto opened = process::open(member.id())) (void)opened->signal(number);
}

}  // namespace

process_family::process_family(process first, description server, child_reaper& reaper, bool is_server_known)
    : server_{std::move(server)},
      reaper_{reaper},
      watched_{std::move(first)},
      is_below_node_{is_child_of_subreaper(watched_.pid())},
      role_{is_server_known ? role::child : role::descendant},
      watched_claim_{reaper.claim_exit(watched_.pid())},
      child_claim_{watched_claim_} {}

std::vector<listed_process> process_family::list() const {
  if (!is_below_node_) return list_processes();
  return list_process_trees([this] {
    // Ask this first. If the process exits later, the listing notices that, and looks again for its orphans.
    const bool is_running = !watched_.has_ended();
    auto roots = reaper_.unclaimed_children();
    if (is_running) roots.push_back(watched_.pid());
    if (child_claim_ != watched_claim_) roots.push_back(child_claim_->pid);
    return roots;
  });
}

process_family::member_list process_family::members_in(const std::vector<listed_process>& processes) {
  // Match by process group only while the node's child is being watched. After the child has exited, its group id may
  // be reused.
  const pid_t group = watched_claim_ == child_claim_ ? watched_.pid() : -1;
  const pid_t watched_pid = watched_.has_ended() ? -1 : watched_.pid();
  const pid_t node = ::getpid();
  member_list members;
  std::set<pid_t> pids;
  for (const auto& listed : processes) {  // one pass is enough, because parents come before their children
    const bool is_member = (server_.tag != 0 && listed.tag == server_.tag) || listed.pid == watched_pid ||
                           listed.group == group || known_.contains(listed.id()) || pids.contains(listed.parent) ||
                           (server_.tag != 0 && is_untagged_orphan(listed, server_.configuration));
    if (!is_member || listed.pid == node) continue;
    pids.insert(listed.pid);
    // Skip a process that the node may not signal, because the node would wait for it forever.
    if (::kill(listed.pid, 0) == 0 || errno != EPERM) members.push_back(listed);
  }
  known_.clear();
  for (const auto& member : members) known_.insert(member.id());
  return members;
}

bool process_family::watch(const listed_process& member, role new_role) {
  if (member.pid != watched_.pid()) {
    auto opened = process::open(member.id());
    if (!opened) return false;
    if (watched_claim_ != child_claim_) (void)reaper_.take_exit(*watched_claim_);
    watched_ = *std::move(opened);
    watched_claim_ = member.pid == child_claim_->pid ? child_claim_ : reaper_.claim_exit(member.pid);
  }
  role_ = new_role;
  return true;
}

bool process_family::watch_oldest(member_list members, role new_role) {
  // Retry with a new scan of /proc, because processes that exit meanwhile may leave new children. Limit the attempts,
  // because they all fail if the node is out of file descriptors.
  constexpr int attempts_max = 100;
  for (int attempt = 0; attempt < attempts_max && !members.empty(); ++attempt) {
    if (std::ranges::any_of(members, [&](const auto& member) { return watch(member, new_role); })) return true;
    members = members_in(list());
  }
  return false;
}

bool process_family::watch_registrant(const member_list& members) {
  if (ports_.empty()) return false;
  std::vector<pid_t> pids;
  for (const auto& member : members) pids.push_back(member.pid);
  const auto listener = find_listening_process(pids, ports_);
  const auto registrant = listener ? std::ranges::find(members, *listener, &listed_process::pid)
                                   : std::ranges::find_if(members, looks_like_ice_server);
  if (registrant == members.end() || !watch(*registrant, role::registered)) return false;
  pid_t ancestor = registrant->parent;
  for (auto member = members.rbegin(); member != members.rend(); ++member) {
    (member->pid == ancestor ? scripts_ : helpers_).insert(member->id());
    if (member->pid == ancestor) ancestor = member->parent;
  }
  return true;
}

void process_family::note_registration(const grid::node::note_registration& registration) {
  if (role_ == role::registered || role_ == role::leftover) return;
  const auto endpoints = config::parse_endpoints(catalog::endpoints_text(registration.proxy.view()));
  for (const auto& endpoint : endpoints.value_or(std::vector<config::endpoint_text>{})) {
    ports_.insert(static_cast<std::uint16_t>(std::strtoul(endpoint.port.c_str(), nullptr, 10)));
  }
  if (!registration.is_last) return;
  // Most servers are the node's direct child. Checking that first avoids listing all processes.
  if (const pid_t pid = watched_.pid(); role_ == role::child && find_listening_process({&pid, 1}, ports_)) {
    role_ = role::registered;
  } else if (!watch_registrant(members_in(list()))) {
    ports_.clear();
  }
}

process_family::progress process_family::handle_end(const std::vector<listed_process>& processes) {
  auto members = members_in(processes);
  // Scan /proc again if some processes remain, because `processes` may be out of date.
  if (!members.empty()) members = members_in(list());
  const auto own_exit = reaper_.take_exit(*watched_claim_);
  const role old_role = role_;
  if (old_role != role::leftover) exit_ = own_exit;

  if (!was_told_to_end_ && (old_role == role::child || old_role == role::descendant)) {
    if (watch_registrant(members)) return progress::replaced;
    const bool goes_on = old_role == role::child ? own_exit && own_exit->has_exited_with_0 : ports_.empty();
    if (goes_on && watch_oldest(members, role::descendant)) return progress::replaced;
  }
  if (was_killed_) {
    for (const auto& member : members) signal_member(member, SIGKILL);
  }
  if (watch_oldest(std::move(members), role::leftover)) {
    return old_role == role::leftover ? progress::still_ending : progress::server_ended;
  }
  const auto child_exit = reaper_.take_exit(*child_claim_);
  if (!exit_) exit_ = child_exit;
  return progress::all_ended;
}

process_exit process_family::exit_status() const {
  auto status = exit_.value_or(process_exit{/*has_failed=*/false, "an unknown exit status"});
  if (status.has_failed) status.cause += server_.failure_hint;
  return status;
}

bool process_family::is_helper(const listed_process& member, const member_list& members) const {
  const auto is_script = [&](const listed_process& other) { return scripts_.contains(other.id()); };
  return helpers_.contains(member.id()) || std::ranges::none_of(members, is_script);
}

result<void> process_family::signal(int number, grid::node::signal_scope scope, bool asks_to_end) {
  using grid::node::signal_scope;
  was_killed_ |= number == SIGKILL;
  was_told_to_end_ |= asks_to_end || number == SIGKILL || number == SIGTERM;
  const bool is_for_one = scope == signal_scope::server && number != SIGKILL;
  if (is_for_one && role_ == role::leftover) return {};
  if (is_for_one && role_ != role::descendant) return watched_.signal(number);
  const auto members = members_in(list());
  for (const auto& member : members) {
    if (scope == signal_scope::helpers && !is_helper(member, members)) continue;
    // Ask each process to exit only once, because many programs abort their requests in progress at a second signal.
    const bool is_repetition = asks_to_end && number != SIGKILL && !asked_to_end_.insert(member.id()).second;
    if (!is_repetition) signal_member(member, number);
  }
  // `members` omits processes that the node may not signal. Signal the watched one directly, to report that error.
  return number == SIGKILL ? watched_.signal(number) : result<void>{};
}

}  // namespace muster::grid::node::processes
