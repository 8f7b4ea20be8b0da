// A library for LD_PRELOAD. While the file that HUNG_DISK_TRIGGER names exists, fdatasync(2) does not return. The
// program's other threads go on.

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>

extern "C" int fdatasync(int fd) {
  constexpr useconds_t poll_interval_us = 10'000;
  const char* const trigger = std::getenv("HUNG_DISK_TRIGGER");
  while (trigger != nullptr && ::access(trigger, F_OK) == 0) ::usleep(poll_interval_us);
  return static_cast<int>(::syscall(SYS_fdatasync, fd));
}
