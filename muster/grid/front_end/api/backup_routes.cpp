// The routes through which `muster backup` downloads a snapshot of a replica, in chunks that are small enough for a
// slave to forward.

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/base/base64.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/node/protocol/envelope.hpp"
#include "muster/grid/registry/admin/take_backup.hpp"

namespace muster::grid::front_end::api {
namespace {

constexpr std::size_t backup_part_bytes = std::size_t{256} << 10U;
/// The maximum number of backups in progress. Each holds a snapshot in memory, even if its command was killed. At this
/// limit, a new backup evicts the least recently used one.
constexpr std::size_t open_backups_max = 4;

void keep_backup(const call& asked, const registry::backup& taken) {
  auto& open = *asked.replica.backups;
  if (open.size() >= open_backups_max) {
    open.erase(std::ranges::min_element(open, {}, [](const auto& one) { return one.second.used_at; }));
  }
  open.insert_or_assign(
      asked.name, open_backup{registry::row_stream{taken.state}, asked.replica.strand.now(), taken.meta.history.last});
  const auto& settings = asked.replica.settings;
  const bytes revocations =
      taken.revoked.empty() ? bytes{} : node::envelope::seal(uuid{}, trust::encode_revocations(taken.revoked));
  const auto state = asked.replica.runtime.current();
  const bool is_isolated =
      state->accepts_changes && state->members->size() > 1 && state->replicas->replicas.size() == 1;
  asked.answer(json::object{{"instance", text(settings.instance_name)},
                            {"replica", text(settings.replica_name)},
                            {"last_change", taken.meta.history.last.value()},
                            {"isolated", is_isolated},
                            {"bytes_max", settings.database.map_bytes_max},
                            {"meta", bytes_to_base64(encode(taken.meta))},
                            {"revocations", bytes_to_base64(revocations)}});
}

}  // namespace

void begin_backup(const call& asked) {
  const auto may_be_stale = asked.flag("stale");
  if (!may_be_stale) return asked.refuse(may_be_stale.error());
  registry::take_backup(asked.replica.runtime, *may_be_stale, [asked](const result<registry::backup>& taken) {
    const auto posted =
        taken ? asked.replica.strand.try_post([asked, taken] { keep_backup(asked, *taken); }) : fail(taken.error());
    if (!posted) asked.refuse(posted.error());
  });
}

void read_backup(const call& asked) {
  const auto found = asked.replica.backups->find(asked.name);
  if (found == asked.replica.backups->end()) {
    return asked.refuse(
        {errc::not_found,
         "the backup was interrupted, because another replica answers now or too many backups run at once; try again"});
  }
  found->second.used_at = asked.replica.strand.now();
  asked.answer(json::object{{"rows", bytes_to_base64(found->second.rows.next(backup_part_bytes))}});
}

void end_backup(const call& asked) {
  const auto is_saved = asked.flag("saved");
  if (!is_saved) return asked.refuse(is_saved.error());
  const auto ended = asked.replica.backups->extract(asked.name);
  if (!ended || !*is_saved) return asked.answer(json::object{});
  const bool is_stale = asked.flag("stale").value_or(false);
  if (!is_stale) asked.replica.on_backup_saved();
  const auto detail = fmt::format("up to change {}{}", ended.mapped().last_change, is_stale ? ", stale" : "");
  auto& runtime = asked.replica.runtime;
  const registry::audit_record record{asked.caller, "save_backup", asked.replica.settings.replica_name, detail};
  // Write the audit record on the replica's strand.
  runtime.with_replica([&runtime, record](const auto&) { runtime.audit().add(record); });
  asked.answer(json::object{});
}

}  // namespace muster::grid::front_end::api
