// A library for LD_PRELOAD. While a test locks the file that HUNG_DISK_TRIGGER names, fdatasync(2) does not return. The
// program's other threads go on. While that file is not empty, the call fails with EIO.
//
// Likewise, stat(2) of a path below a directory named bad-mount waits while the test locks HUNG_MOUNT_TRIGGER, and
// looking up a user waits while it locks HUNG_USERS_TRIGGER.

#include <dlfcn.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace {

void wait_for_trigger(const char* variable) {
  const char* const path = std::getenv(variable);
  if (const int trigger = path != nullptr ? ::open(path, O_RDONLY | O_CLOEXEC) : -1; trigger >= 0) {
    ::flock(trigger, LOCK_SH);
    ::close(trigger);
  }
}

}  // namespace

extern "C" int stat(const char* file, struct stat* buf) noexcept {
  if (std::strstr(file, "/bad-mount/") != nullptr) wait_for_trigger("HUNG_MOUNT_TRIGGER");
  return ::fstatat(AT_FDCWD, file, buf, 0);
}

// A libstdc++ that was built for a glibc before 2.33 calls this function instead.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int __xstat(int /*version*/, const char* file, struct stat* buf) noexcept { return stat(file, buf); }

extern "C" int getpwnam_r(const char* name, passwd* resultbuf, char* buffer, size_t buflen, passwd** result) {
  wait_for_trigger("HUNG_USERS_TRIGGER");
  return reinterpret_cast<decltype(&getpwnam_r)>(::dlsym(RTLD_NEXT, "getpwnam_r"))(name, resultbuf, buffer, buflen,
                                                                                   result);
}

extern "C" int getpwuid_r(uid_t uid, passwd* resultbuf, char* buffer, size_t buflen, passwd** result) {
  wait_for_trigger("HUNG_USERS_TRIGGER");
  return reinterpret_cast<decltype(&getpwuid_r)>(::dlsym(RTLD_NEXT, "getpwuid_r"))(uid, resultbuf, buffer, buflen,
                                                                                   result);
}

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
