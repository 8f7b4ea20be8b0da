#pragma once

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <functional>
#include <string_view>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::os {
namespace child_outcome {

inline bytes encode(const result<void>& outcome) {
  byte_writer out;
  out.u8(outcome ? 1 : 0);
  if (!outcome) {
    out.u8(static_cast<std::uint8_t>(outcome.error().code));
    out.string(outcome.error().message);
  }
  return std::move(out).take();
}

inline result<void> decode(byte_view encoded, std::string_view description) {
  byte_reader in{encoded};
  const bool succeeded = in.u8() == 1;
  if (in.failed()) return fail(errc::corrupt, "the child process for {} exited without a result", description);
  if (succeeded) return {};
  const auto code = static_cast<errc>(in.u8());
  const std::string_view message = in.string();
  return in.failed() ? fail(errc::corrupt, "the child process for {} exited without a result", description)
                     : fail(code, "{}", message);
}

inline bytes read_all(int fd) {
  bytes out;
  std::array<std::uint8_t, 4096> buffer{};
  ssize_t bytes_read = 0;
  while ((bytes_read = ::read(fd, buffer.data(), buffer.size())) > 0 || (bytes_read < 0 && errno == EINTR)) {
    if (bytes_read > 0) out.insert(out.end(), buffer.begin(), buffer.begin() + bytes_read);
  }
  return out;
}

}  // namespace child_outcome

/// Runs `work` in a forked child and returns its result, so that its signals affect no other test. If a signal kills
/// the child, the result is `corrupt`. Call it only while the process has a single thread.
[[nodiscard]] inline result<void> run_in_child(std::string_view description,
                                               const std::function<result<void>()>& work) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return fail(errc::io_error, "cannot create a pipe: {}", system_message(errno));
  }
  const file_descriptor read_end{ends[0]};
  file_descriptor write_end{ends[1]};
  const pid_t child = ::fork();
  if (child < 0) return fail(errc::io_error, "cannot create a process: {}", system_message(errno));
  if (child == 0) {
    const bytes encoded = child_outcome::encode(work());
    const bool is_written =
        ::write(write_end.get(), encoded.data(), encoded.size()) == static_cast<ssize_t>(encoded.size());
    ::_exit(is_written ? 0 : 1);
  }
  write_end = file_descriptor{};
  const bytes encoded = child_outcome::read_all(read_end.get());
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFSIGNALED(status)) {
    return fail(errc::corrupt, "the child process for {} was killed by signal {} ({})", description, WTERMSIG(status),
                ::strsignal(WTERMSIG(status)));
  }
  return child_outcome::decode(encoded, description);
}

}  // namespace muster::os
