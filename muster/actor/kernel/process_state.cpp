#include "muster/actor/kernel/process_state.hpp"

namespace muster::actor_kernel {
namespace {

thread_local int watch_count = 0;

struct thread_end {
  ~thread_end() {
    if (watch_count != 0) is_exit_in_progress = true;
  }
};

}  // namespace

exit_watch::exit_watch() noexcept {
  thread_local const thread_end at_end;
  ++watch_count;
}

exit_watch::~exit_watch() { --watch_count; }

}  // namespace muster::actor_kernel
