// The server that grid nodes start in the benchmarks. It activates each adapter with an AdapterId, and has no servants.

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <exception>
#include <string_view>
#include <thread>

#include <Ice/Ice.h>

namespace {

// Exits when the parent process, the node, ends. The benchmark ends nodes with SIGKILL, which leaves them no time to
// stop their servers. PR_SET_PDEATHSIG would fire too early: as soon as the thread that forked this process ends.
void exit_with_parent() {
  pollfd parent{.fd = static_cast<int>(::syscall(SYS_pidfd_open, ::getppid(), 0)), .events = POLLIN, .revents = 0};
  while (::poll(&parent, 1, -1) < 0 && errno == EINTR) {
  }
  ::_exit(1);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    std::thread{exit_with_parent}.detach();
    const Ice::CommunicatorHolder communicator{argc, argv};
    constexpr std::string_view suffix = ".AdapterId";
    for (const auto& [key, id] : communicator->getProperties()->getPropertiesForPrefix("")) {
      if (key.ends_with(suffix)) {
        communicator->createObjectAdapter(key.substr(0, key.size() - suffix.size()))->activate();
      }
    }
    communicator->waitForShutdown();
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "bench-server: %s\n", error.what());
    return 1;
  }
}
