#include "muster/grid/node/processes/file_user_guard.hpp"

#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace muster::grid::node::processes {
namespace {

bool set_file_user(uid_t user, gid_t group, const std::vector<gid_t>& groups) {
  // Make the system call directly, because the C library's setgroups would change the groups of all threads.
#ifdef SYS_setgroups32
  const bool groups_set = ::syscall(SYS_setgroups32, groups.size(), groups.data()) == 0;
#else
  const bool groups_set = ::syscall(SYS_setgroups, groups.size(), groups.data()) == 0;
#endif
  ::setfsgid(group);
  ::setfsuid(user);
  // setfsgid and setfsuid return the previous id and report no failure, so call them again to check the result.
  return groups_set && static_cast<gid_t>(::setfsgid(group)) == group && static_cast<uid_t>(::setfsuid(user)) == user;
}

}  // namespace

file_user_guard::file_user_guard(const account& user) : own_groups_(static_cast<std::size_t>(::getgroups(0, nullptr))) {
  is_active_ = ::getgroups(static_cast<int>(own_groups_.size()), own_groups_.data()) >= 0 &&
               set_file_user(user.user, user.group, groups_of(user));
}

file_user_guard::~file_user_guard() { set_file_user(::geteuid(), ::getegid(), own_groups_); }

}  // namespace muster::grid::node::processes
