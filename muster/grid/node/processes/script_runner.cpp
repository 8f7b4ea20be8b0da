#include "muster/grid/node/processes/script_runner.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <set>
#include <tuple>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/grid/node/processes/process.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::node::processes {
namespace {

/// How often a waiting thread checks for its timeout, and for the runner's shutdown.
constexpr int script_poll_interval_ms = 50;

/// Reads once, and keeps the last `bytes_max` bytes. Returns false at the end of the pipe.
bool read_script_output(int pipe, std::string& output, std::size_t bytes_max) {
  std::array<char, 65536> piece{};  // the default capacity of a pipe
  const auto size = ::read(pipe, piece.data(), piece.size());
  if (size > 0) output.append(piece.data(), static_cast<std::size_t>(size));
  if (output.size() > bytes_max) output.erase(0, output.size() - bytes_max);
  return size != 0;
}

/// Kills all descendants of `ancestor`. Killing the process group is not enough, because programs such as timeout(1)
/// start their own group.
void kill_descendants(pid_t ancestor) {
  std::set<pid_t> family{ancestor};
  for (const auto& listed : list_processes()) {  // one pass is enough, because parents come before their children
    if (!family.contains(listed.parent)) continue;
    family.insert(listed.pid);
    if (const auto opened = process::open(listed.id())) std::ignore = opened->signal(SIGKILL);
  }
}

}  // namespace

script_runner::~script_runner() {
  is_stopping_ = true;
  threads_.join();
}

void script_runner::run(script_request request, const std::function<void(const result<script_result>&)>& done) {
  const auto started = threads_.start([this, request = std::move(request), done] {
    const auto outcome = run_to_end(request);
    if (!is_stopping_) done(outcome);
  });
  if (!started) done(fail(started.error()));
}

result<script_result> script_runner::run_to_end(const script_request& request) const {
  const auto deadline = os::now() + request.timeout;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return fail(errc::limit_exceeded, "cannot create a pipe for the script's output: {}", os::system_message(errno));
  }
  const os::file_descriptor output{ends[0]};
  os::file_descriptor for_child{ends[1]};
  ::fcntl(output.get(), F_SETFL, O_NONBLOCK);
  const auto user = tools_.accounts.of({.user = request.user});
  if (!user) return fail(user.error());

  auto protection = tools_.reaper.protect_new_child();
  const auto child = tools_.launcher.launch_command(request.command, *user, std::move(for_child), deadline);
  if (!child) return fail(child.error());
  const auto running = process::open(child->pid);
  const auto claim = tools_.reaper.claim_exit(child->pid);
  protection.unlock();

  script_result out{.cause = "no result within " + to_duration_text(request.timeout)};
  std::array<pollfd, 2> watched{{{running ? running->fd() : -1, POLLIN, 0}, {output.get(), POLLIN, 0}}};
  auto& [end, pipe] = watched;
  // Wait for the command to exit, not for the pipe to close, because a child of the command may keep the pipe open.
  while (running && end.revents == 0 && !is_stopping_ && os::now() < deadline) {
    if (::poll(watched.data(), watched.size(), script_poll_interval_ms) <= 0 || pipe.revents == 0) continue;
    if (!read_script_output(pipe.fd, out.output, request.output_bytes_max)) pipe.fd = -1;
  }
  const auto ended = tools_.reaper.take_exit(*claim);
  if (!ended) kill_descendants(child->pid);
  ::killpg(child->pid, SIGKILL);  // otherwise each run could leave a process behind
  if (ended) {
    read_script_output(output.get(), out.output, request.output_bytes_max);
    return script_result{ended->exit_code, ended->cause, std::move(out.output)};
  }
  return running ? result<script_result>{std::move(out)} : fail(errc::limit_exceeded, "{}", running.error().message);
}

}  // namespace muster::grid::node::processes
