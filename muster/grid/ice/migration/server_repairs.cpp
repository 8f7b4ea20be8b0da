#include "muster/grid/ice/migration/server_repairs.hpp"

#include <algorithm>
#include "muster/base/record_codec.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::grid::ice {
namespace {

constexpr const char* repairs_file = "icegrid-repairs";

struct repairs_writer : record_writer<repairs_writer> {};
struct repairs_reader : record_reader<repairs_reader> {
  using record_reader::record_reader;
};

bool has_id(const std::vector<std::string>& ids, const std::string& id) { return std::ranges::count(ids, id) != 0; }

}  // namespace

result<server_repairs> server_repairs::load(const std::filesystem::path& database_directory, event_log& log) {
  const auto stored = node::processes::state_file{database_directory / repairs_file}.load(log);
  if (!stored) return fail(stored.error());
  repairs_reader in{byte_view{stored->content}};
  server_repairs out;
  in.get(out);
  return in.finish(repairs_file) ? out : server_repairs{};
}

result<void> server_repairs::save(const std::filesystem::path& database_directory) const {
  const node::processes::state_file file{database_directory / repairs_file};
  if (*this == server_repairs{}) {
    file.remove();
    return {};
  }
  repairs_writer out;
  out.put(*this);
  return file.save(std::move(out).take());
}

void server_repairs::carry_out(IceGrid::AdminPrx& admin, server_states& seen, bool can_register, event_log& log) {
  for (const auto& id : std::vector{may_be_disabled}) {
    const bool runs = has_id(seen.running, id);
    const bool has_failed = !runs && std::erase(seen.disabled, id) != 0;
    if (has_failed && can_register) {
      admin.enableServer(id, /*enabled=*/true);
      log.write(event{severity::warning, "icegrid_server_enabled"}
                    .with("server", id)
                    .with("message",
                          "IceGrid disabled this server when it could not register during the migration, so Muster has "
                          "enabled it again; check that it starts"));
    }
    if (runs || (has_failed && can_register)) std::erase(may_be_disabled, id);
  }
  for (const auto& id : std::vector{forgotten}) {
    if (has_id(seen.unknown, id)) continue;
    // Disable the server even if it is already disabled: if IceGrid disabled it because of a failure, IceGrid may later
    // enable it again.
    admin.enableServer(id, /*enabled=*/false);
    if (!has_id(seen.disabled, id)) {
      // Ignore a failure, because the server may not be running.
      admin.stopServerAsync(id, /*response=*/nullptr, [](const std::exception_ptr&) {});
      log.write(event{severity::warning, "icegrid_server_disabled"}
                    .with("server", id)
                    .with("message",
                          "this disabled server became enabled in IceGrid, probably because its node restarted, so "
                          "Muster has disabled it again and is stopping it"));
      seen.disabled.push_back(id);
    }
    std::erase(forgotten, id);
  }
}

}  // namespace muster::grid::ice
