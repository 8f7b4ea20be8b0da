#include "muster/grid/local_locator/listener.hpp"

#include <string>
#include "muster/grid/local_locator/port_choice.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::grid::local_locator {

result<net::listening_sockets> listen(const daemon::host_and_port& wanted, const std::filesystem::path& file,
                                      daemon::passed_sockets& inherited, event_log& log) {
  const node::processes::state_file choice{file, node::envelope::bare_form::text};
  const auto stored = choice.load(log);
  if (!stored) return fail(stored.error());
  const auto before = parse_port_choice(std::string{stored->content.begin(), stored->content.end()});
  const auto first = before.chosen != 0 && before.wanted == wanted.port ? before.chosen : wanted.port;
  auto opened = inherited.listen(wanted.host, first);
  if (!opened && first != wanted.port) opened = inherited.listen(wanted.host, wanted.port);
  if (!opened) opened = inherited.listen(wanted.host, 0);
  if (!opened) return opened;
  const auto port = opened->port;
  if (port == first) return opened;
  const auto text = format_port_choice({.wanted = wanted.port, .chosen = port});
  const auto saved = choice.save(bytes{text.begin(), text.end()});
  if (first == 0 && saved) return opened;
  const auto reason = first == 0 ? "no port is configured" : fmt::format("the port {} is not free", first);
  log.write(event{severity::warning, "locator_port_changed"}.with(
      "message",
      fmt::format(
          "{}, so the local locator listens at {}{}", reason, port,
          saved ? "" : " until the next start, because the new port cannot be saved: " + saved.error().message)));
  return opened;
}

}  // namespace muster::grid::local_locator
