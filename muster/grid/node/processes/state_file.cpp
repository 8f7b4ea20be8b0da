#include "muster/grid/node/processes/state_file.hpp"

#include <unistd.h>

#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

result<envelope::opened> state_file::read() const {
  const auto file = os::read_file(path, state_file_bytes_max);
  if (!file) return fail(file.error());
  auto found = envelope::open(*file, bare_form);
  if (!found) return fail(found.error().code, "cannot use '{}': {}", path.string(), found.error().message);
  const auto own = database();
  if (own.is_none() || found->database.is_none() || found->database == own) return found;
  return fail(errc::not_found, "'{}' belongs to another grid", path.string());
}

result<envelope::opened> state_file::load(event_log& log) const {
  auto found = read();
  if (!found && found.error().code != errc::not_found) {
    log.write(event{severity::warning, "state_file_unusable"}.with(
        "message", found.error().message + "; the state saved in this file is not loaded"));
  }
  if (found || found.error().code == errc::io_error) return found;
  return envelope::opened{};
}

result<void> state_file::save(byte_view content) const {
  return os::save_file(path, envelope::seal(database(), content));
}

void state_file::remove() const { ::unlink(path.c_str()); }

}  // namespace muster::grid::node::processes
