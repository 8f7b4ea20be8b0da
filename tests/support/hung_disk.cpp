// A library for LD_PRELOAD. While a test locks the file that HUNG_DISK_TRIGGER names, fdatasync(2) does not return. The
// program's other threads go on. While that file is not empty, the call fails with EIO.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

extern "C" int fdatasync(int fd) {
  const char* const path = std::getenv("HUNG_DISK_TRIGGER");
  if (const int trigger = path != nullptr ? ::open(path, O_RDONLY | O_CLOEXEC) : -1; trigger >= 0) {
    ::flock(trigger, LOCK_SH);
    const bool fails = ::lseek(trigger, 0, SEEK_END) > 0;
    ::close(trigger);
    errno = EIO;
    if (fails) return -1;
  }
  return static_cast<int>(::syscall(SYS_fdatasync, fd));
}
