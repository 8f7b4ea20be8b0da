#include "muster/grid/registry/replica/catalog_machine.hpp"

#include <cstddef>
#include <optional>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/row_cursor.hpp"

namespace muster::grid::registry {
namespace {

// A snapshot chunk is a version byte, followed by rows up to the end. A row is a table number, a key and a value.
constexpr std::uint8_t chunk_version = 1;
// The size limit of an application after an update. The whole application must fit into one message to a slave.
constexpr std::size_t updated_application_bytes_max = std::size_t{32} << 20U;

class row_chunk_source final : public replication::snapshot_source {
 public:
  explicit row_chunk_source(catalog::state state) : rows_{std::move(state)}, next_{rows_.next()} {}

  std::optional<bytes> next_chunk(std::size_t bytes_max) override {
    if (!next_) return std::nullopt;
    byte_writer out;
    out.u8(chunk_version);
    do {
      out.u8(next_->table);
      out.u64(next_->key);
      out.blob(next_->value.value());
      next_ = rows_.next();
    } while (next_ && out.written_bytes() + next_->value.value().size() < bytes_max);
    return std::move(out).take();
  }

 private:
  catalog::row_cursor rows_;
  std::optional<catalog::row> next_;
};

class state_builder final : public replication::snapshot_sink {
 public:
  result<void> add(byte_view chunk, std::vector<replication::row_write>& rows) override {
    byte_reader in{chunk};
    if (const auto version = in.u8(); !in.failed() && version != chunk_version) {
      return fail(errc::incompatible,
                  "a snapshot chunk has version {}, but this replica supports only version {}; upgrade Muster", version,
                  chunk_version);
    }
    while (!in.failed() && !in.at_end()) {
      const auto table = in.u8();
      const auto key = in.u64();
      const auto value = in.blob();
      if (in.failed()) break;
      if (auto added = loader_.add(table, key, value); !added) return added;
      rows.push_back({table, key, bytes{value.begin(), value.end()}});
    }
    return in.finish("a snapshot chunk");
  }

  result<void> finish() override {
    auto state = loader_.finish();
    if (!state) return fail(std::move(state).error());
    state_ = std::move(*state);
    return {};
  }

  [[nodiscard]] catalog::state take() && {
    MUSTER_INVARIANT(state_.has_value(), "install() comes after the sink's finish()");
    return std::move(*state_);
  }

 private:
  catalog::loader loader_;
  std::optional<catalog::state> state_;
};

}  // namespace

result<void> catalog_machine::load_row(std::uint8_t table, std::uint64_t key, byte_view value) {
  return loader_.add(table, key, value);
}

result<void> catalog_machine::finish_load() {
  auto state = loader_.finish();
  if (!state) return fail(std::move(state).error());
  replace_state(std::move(*state));
  return {};
}

result<void> catalog_machine::stage(lineage::serial number, byte_view change,
                                    std::vector<replication::row_write>& rows) {
  const auto decoded = catalog::decode(change);
  if (!decoded) return fail(decoded.error());
  if (catalog::changes_nothing(staged_, *decoded)) return {};
  auto applied = catalog::replay(staged_, *decoded, number.value(), step_rows_);
  finish_step(rows);
  return applied;
}

result<void> catalog_machine::stage_proposal(lineage::serial number, bytes& change,
                                             std::vector<replication::row_write>& rows) {
  auto decoded = catalog::decode(change);
  if (!decoded) return fail(decoded.error());
  if (catalog::changes_nothing(staged_, *decoded)) return {};
  if (const auto* update = std::get_if<catalog::update_application>(&*decoded)) {
    // Send slaves the whole updated descriptor instead of the update, because a slave that runs an earlier version of
    // Muster might merge the update differently.
    auto replacement = catalog::as_sync_application(staged_, *update, catalog::change_origin::proposal);
    if (!replacement) return fail(replacement.error());
    *decoded = std::move(*replacement);
    change = catalog::encode(*decoded);
    if (change.size() > updated_application_bytes_max) {
      return fail(errc::invalid_argument,
                  "the updated application would have {} bytes; the limit is {}, so split it into several applications",
                  change.size(), updated_application_bytes_max);
    }
  }
  auto applied = catalog::apply(staged_, *decoded, number.value(), step_rows_);
  finish_step(rows);
  return applied;
}

void catalog_machine::finish_step(std::vector<replication::row_write>& rows) {
  for (auto& row : step_rows_) rows.push_back({row.table, row.key, std::move(row.value)});
  step_rows_.clear();
  if (keeps_steps_) steps_.push_back(staged_);
}

void catalog_machine::publish() {
  published_ = staged_;
  if (on_published_) on_published_(published_);
  steps_.clear();
}

bool catalog_machine::has_user_data() const {
  const auto& services = published_.services();
  return !published_.applications().empty() || !published_.adapters().empty() || !published_.objects().empty() ||
         !services.instances.empty() || !services.external_hosts.empty() || published_.tokens().size() > 1;
}

void catalog_machine::discard() {
  staged_ = published_;
  steps_.clear();
}

std::unique_ptr<replication::snapshot_source> catalog_machine::capture() const {
  return std::make_unique<row_chunk_source>(published_);
}

std::unique_ptr<replication::snapshot_sink> catalog_machine::begin_install() {
  return std::make_unique<state_builder>();
}

void catalog_machine::install(std::unique_ptr<replication::snapshot_sink> sink) {
  auto* builder = dynamic_cast<state_builder*>(sink.get());
  MUSTER_INVARIANT(builder != nullptr, "install() takes only sinks from begin_install()");
  replace_state(std::move(*builder).take());
}

void catalog_machine::replace_state(catalog::state state) {
  published_ = std::move(state);
  discard();
  if (on_published_) on_published_(published_);
}

}  // namespace muster::grid::registry
