#include "muster/grid/node/processes/output_copier.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstring>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "muster/grid/node/processes/environment.hpp"
#include "muster/grid/node/processes/output_file.hpp"
#include "muster/grid/node/processes/output_journal.hpp"
#include "muster/grid/node/processes/spawn.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::node::processes {
namespace {

constexpr int copier_timeout_ms = 3000;
/// How often the copier checks whether output files were deleted, even while their programs write nothing.
constexpr std::chrono::milliseconds reopen_interval{1000};
/// The size of the read buffer. It is the largest size to which a program can grow its pipe, so one read empties any
/// pipe.
constexpr std::size_t pipe_bytes_max = std::size_t{1} << 20U;

/// The reading end of a pipe, and the file for its content.
using stream_fds = std::array<int, 2>;

/// The wire form of a `journal_request`. A raw struct is enough, because both processes run the same program.
struct journal_fields {
  std::array<char, PATH_MAX> path{};
  std::uint64_t bytes_max{0};
  bool is_error_output{false};
};

/// A message from the node to the copier. It carries the file descriptors of a new stream, or none for a flush. The
/// copier answers with one byte when it has drained all its pipes.
struct copier_request {
  copier_request() = default;
  copier_request(const copier_request&) = delete;
  copier_request& operator=(const copier_request&) = delete;
  ~copier_request() = default;

  journal_fields journal{};
  iovec content{&journal, sizeof journal};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(stream_fds))> control{};
  msghdr message{.msg_name = nullptr,
                 .msg_namelen = 0,
                 .msg_iov = &content,
                 .msg_iovlen = 1,
                 .msg_control = control.data(),
                 .msg_controllen = control.size(),
                 .msg_flags = 0};
};

bool ask_copier(int socket, const std::optional<stream_fds>& stream, const journal_request& journal = {}) {
  copier_request request;
  if (journal.path.size() < request.journal.path.size()) std::ranges::copy(journal.path, request.journal.path.begin());
  request.journal.bytes_max = journal.bytes_max;
  request.journal.is_error_output = journal.is_error_output;
  if (auto* header = CMSG_FIRSTHDR(&request.message); stream) {
    header->cmsg_len = CMSG_LEN(sizeof(stream_fds));
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(header), stream->data(), sizeof(stream_fds));
  } else {
    request.message.msg_controllen = 0;
  }
  if (::sendmsg(socket, &request.message, MSG_NOSIGNAL | MSG_DONTWAIT) <= 0) return false;
  pollfd answer{socket, POLLIN, 0};
  int ready = 0;
  while ((ready = ::poll(&answer, 1, copier_timeout_ms)) < 0 && errno == EINTR) continue;
  char byte{};
  return ready == 1 && ::recv(socket, &byte, 1, MSG_DONTWAIT) == 1;
}

/// Creates a pipe that the copier drains into `file`, and returns its write end. Returns an invalid descriptor on
/// failure.
os::file_descriptor hand_over_pipe(int socket, const os::file_descriptor& file, const journal_request& journal) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  const os::file_descriptor read_end{ends[0]};
  os::file_descriptor write_end{ends[1]};
  ::fcntl(read_end.get(), F_SETFL, O_NONBLOCK);
  // Let any user open the pipe, because the program opens /dev/stderr as its own user. This is safe: only a process
  // that may ptrace the program can reach the pipe.
  ::fchmod(write_end.get(), DEFFILEMODE);
  return ask_copier(socket, stream_fds{read_end.get(), file.get()}, journal) ? std::move(write_end)
                                                                             : os::file_descriptor{};
}

class copier_loop {
 public:
  void run() {
    while (watched_.size() > 1 || watched_.front().fd >= 0) {
      reopen_if_due();
      // The node's socket comes first in `watched_`. So when poll(2) reports a flush request, it also reports all
      // output that was written before the request.
      if (::poll(watched_.data(), watched_.size(), reopen_interval.count()) <= 0) continue;
      // Copy in the order in which the pipes were added, so stdout precedes stderr. An error message is more likely to
      // be the last thing that a program wrote.
      for (std::size_t index = 1; index < watched_.size(); ++index) {
        if (watched_[index].revents != 0 && !copy(index)) remove(index--);
      }
      if (watched_.front().revents != 0 && !answer_request()) ::close(std::exchange(watched_.front().fd, -1));
    }
  }

 private:
  struct target {
    os::file_descriptor file;
    std::shared_ptr<output_journal> journal;  ///< the combined log of stdout and stderr; may be null
    std::string_view stream;
    std::filesystem::path path;  ///< the path of `file`

    void reopen_if_gone() {
      if (journal) journal->reopen_if_gone();
      struct stat model{};
      if (path.empty() || is_at(path, file) || ::fstat(file.get(), &model) != 0) return;
      if (auto fresh = open_output_file(path, model)) {
        file = std::move(fresh);
      } else if (model.st_nlink == 0) {
        std::ignore = ::ftruncate(file.get(), 0);  // the deleted file would otherwise grow without limit
      }
    }
  };

  void reopen_if_due() {
    if (os::now() < reopen_at_) return;
    reopen_at_ = os::now() + reopen_interval;
    for (auto& one : targets_) one.reopen_if_gone();
  }

  /// Copies the pending data of one pipe to its file. Returns false at end of file. Output that cannot be written is
  /// dropped, so that a full disk does not block the program.
  bool copy(std::size_t index) {
    const auto size = ::read(watched_[index].fd, buffer_->data(), buffer_->size());
    if (size <= 0) return size < 0 && (errno == EAGAIN || errno == EINTR);
    const byte_view content{buffer_->data(), static_cast<std::size_t>(size)};
    targets_[index].reopen_if_gone();
    const auto& [file, journal, stream, path] = targets_[index];
    std::ignore = os::write_all(file.get(), content, "output");
    if (journal) {
      journal->append(stream, {reinterpret_cast<const char*>(content.data()), content.size()}, os::wall_clock_ms());
    }
    return true;
  }

  void remove(std::size_t index) {
    ::close(watched_[index].fd);
    watched_.erase(watched_.begin() + static_cast<std::ptrdiff_t>(index));
    targets_.erase(targets_.begin() + static_cast<std::ptrdiff_t>(index));
  }

  /// Returns the requested journal. Reuses an open one, because a program's stdout and stderr share one journal.
  std::shared_ptr<output_journal> journal_for(const journal_fields& wanted, int file) const {
    const std::filesystem::path path{wanted.path.data()};
    struct stat model{};
    if (path.empty() || ::fstat(file, &model) != 0) return nullptr;
    for (const auto& known : targets_) {
      if (known.journal && known.journal->path() == path) return known.journal;
    }
    return std::make_shared<output_journal>(path, wanted.bytes_max, model);
  }

  /// Handles one request from the node. Returns false if the node has disconnected, or if this process is out of file
  /// descriptors.
  bool answer_request() {
    const int socket = watched_.front().fd;
    copier_request request;
    if (::recvmsg(socket, &request.message, 0) <= 0 || (request.message.msg_flags & MSG_CTRUNC) != 0) return false;
    if (const auto* header = CMSG_FIRSTHDR(&request.message)) {
      stream_fds stream{};
      std::memcpy(stream.data(), CMSG_DATA(header), sizeof stream);
      watched_.push_back({stream[0], POLLIN, 0});
      std::error_code ignored;
      targets_.push_back({os::file_descriptor{stream[1]}, journal_for(request.journal, stream[1]),
                          request.journal.is_error_output ? "stderr" : "stdout",
                          std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", stream[1]), ignored)});
    }
    return ::send(socket, "", 1, MSG_NOSIGNAL) == 1;
  }

  using buffer = std::array<std::uint8_t, pipe_bytes_max>;

  instant reopen_at_{};
  std::vector<pollfd> watched_{{STDOUT_FILENO, POLLIN, 0}};  ///< the socket, and then the pipes
  std::vector<target> targets_ = std::vector<target>(1);     ///< parallel to `watched_`
  const std::unique_ptr<buffer> buffer_{std::make_unique_for_overwrite<buffer>()};
};

}  // namespace

os::file_descriptor output_copier::pipe_to(os::file_descriptor file, const journal_request& journal) {
  if (!file || program_.empty()) return file;
  const mutex_guard lock{mutex_};
  auto pipe = socket_ ? hand_over_pipe(socket_.get(), file, journal) : os::file_descriptor{};
  // If no copier process runs or answers, start one. Use a new pipe, because the old copier may still read the first.
  if (!pipe && start()) pipe = hand_over_pipe(socket_.get(), file, journal);
  if (pipe) return pipe;
  socket_ = {};
  // Without a copier process, the combined log (the journal) is not written. Delete it, or readers would mistake it for
  // the complete output.
  if (!journal.path.empty()) ::unlink(journal.path.c_str());
  return file;
}

void output_copier::flush() {
  const mutex_guard lock{mutex_};
  if (socket_ && !ask_copier(socket_.get(), std::nullopt)) socket_ = {};
}

bool output_copier::start() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return false;
  socket_ = os::file_descriptor{ends[0]};
  spawn_request request{.paths = {program_},
                        .arguments = {std::string{output_copier_name}},
                        .variables = environment::inherited().without_secrets().entries(),
                        .working_directory = "/",
                        .standard_output = os::file_descriptor{ends[1]},
                        .standard_error = os::file_descriptor{::open("/dev/null", O_WRONLY | O_CLOEXEC)}};
  ::getrlimit(RLIMIT_NOFILE, &request.open_files);
  return spawn(request).has_value();
}

int copy_output() {
  ::prctl(PR_SET_NAME, output_copier_name.data());
  // Ignore these signals: a service manager signals all processes at once, and the programs' last lines must be copied.
  for (const int number : {SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2, SIGXFSZ})
    std::ignore = std::signal(number, SIG_IGN);
  copier_loop{}.run();
  return 0;
}

}  // namespace muster::grid::node::processes
