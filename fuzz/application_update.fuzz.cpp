// Fuzzes encoded updates to an application that has templates. Each update is applied in two ways: the way a master
// applies an administrator's request, and the way a slave applies a log entry that an earlier Muster version wrote.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row_cursor.hpp"

namespace fuzz_application_update {
namespace {

namespace catalog = muster::grid::catalog;
namespace descriptor = muster::grid::catalog::descriptor;

catalog::state two_applications() {
  catalog::state state;
  std::vector<catalog::row> rows;
  for (const auto* name : {"a", "b"}) {
    const auto application =
        std::make_shared<IceGrid::ApplicationDescriptor>(descriptor::sample::rich_application(name));
    const auto added =
        catalog::apply(state, catalog::add_application{name, {}, application}, /*serial=*/rows.size() + 1, rows);
    MUSTER_INVARIANT(added.has_value(), "the samples are valid");
  }
  return state;
}

// Checks that the state can be reloaded from its database rows, and that each server id is safe as a directory name.
void check_reload_and_server_ids(const catalog::state& current) {
  catalog::loader loader;
  catalog::row_cursor cursor{current};
  while (const auto row = cursor.next()) {
    MUSTER_INVARIANT(loader.add(row->table, row->key, row->value.value()).has_value(), "written rows can be read");
  }
  MUSTER_INVARIANT(loader.finish().value() == current, "a restart gives the same state");
  for (const auto& server : current.servers()) {
    const auto plan = descriptor::make_plan(server.entry, {});
    MUSTER_INVARIANT(!plan || (plan->id != ".." && plan->id.find('/') == std::string::npos),
                     "a server stays in its directory");
  }
}

void run(const std::uint8_t* data, std::size_t size) {
  static const auto before = two_applications();
  auto decoded = descriptor::decode_application_update({data, size});
  if (!decoded) return;
  decoded->name = "a";
  const catalog::update_application update{{}, std::make_shared<IceGrid::ApplicationUpdateDescriptor>(*decoded)};
  std::vector<catalog::row> rows;

  auto slave = before;
  if (catalog::replay(slave, update, /*serial=*/3, rows)) check_reload_and_server_ids(slave);

  auto master = before;
  if (!catalog::apply(master, update, /*serial=*/3, rows)) {
    MUSTER_INVARIANT(master == before, "a refusal changes nothing");
    return;
  }
  check_reload_and_server_ids(master);
  // A master of the current Muster version logs the whole resulting descriptor instead of the update.
  // `as_sync_application` makes that log entry, a `sync_application`.
  slave = before;
  const auto logged = catalog::as_sync_application(before, update, catalog::change_origin::proposal).value();
  MUSTER_INVARIANT(catalog::replay(slave, logged, /*serial=*/3, rows) && slave == master,
                   "a slave reaches the master's state");
}

const fuzz::target registered{"application_update", run};

}  // namespace
}  // namespace fuzz_application_update
