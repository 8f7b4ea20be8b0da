#include "muster/grid/replication/journal/durable_meta.hpp"

#include <cstdint>
#include <string>

#include "muster/base/codec.hpp"

namespace muster::grid::replication {

namespace {

// Version 2 adds `previous_terms` and `abandoned` at the end. Version 3 adds `appointed` and `disk`, and version 4
// `lost`. `encode` writes the lowest version that can store all the fields in use.
constexpr std::uint8_t meta_version = 4;

enum class role_byte : std::uint8_t { none = 0, master = 1, slave = 2 };

role_byte to_byte(const std::optional<role>& value) {
  if (!value) return role_byte::none;
  return *value == role::master ? role_byte::master : role_byte::slave;
}

}  // namespace

bytes encode(const durable_meta& meta) {
  byte_writer out;
  const bool needs_version_3 = meta.appointed || !meta.disk.is_none() || meta.lost;
  const bool needs_version_2 = meta.previous_terms || meta.abandoned || needs_version_3;
  out.u8(meta.lost ? 4 : needs_version_3 ? 3 : needs_version_2 ? 2 : 1);
  lineage::encode(out, meta.history);
  out.u8(static_cast<std::uint8_t>(to_byte(meta.last_role)));
  out.size(meta.known_replicas.size());
  for (const auto& replica : meta.known_replicas) {
    out.string(replica.name);
    out.blob(replica.report);
  }
  if (needs_version_2) {
    lineage::encode(out, meta.previous_terms.value_or(lineage::lineage{}));
    const auto abandoned = meta.abandoned.value_or(abandoned_history{});
    out.size(abandoned.term);
    out.size(abandoned.last.value());
  }
  if (needs_version_3) {
    const auto appointed = meta.appointed.value_or(persisted_role{});
    out.string(appointed.name);
    out.u8(static_cast<std::uint8_t>(appointed.role));
    out.id(meta.disk);
  }
  if (meta.lost) lineage::encode(out, meta.lost->history);
  return std::move(out).take();
}

result<durable_meta> decode_meta(byte_view input) {
  byte_reader in{input};
  const std::uint8_t version = in.u8();
  if (!in.failed() && (version == 0 || version > meta_version)) {
    return fail(errc::incompatible,
                "the database's metadata has format {}, but this program reads only up to {}: a later version of "
                "muster wrote it, so use that version",
                version, meta_version);
  }
  durable_meta out;
  out.history = lineage::decode_history(in);
  switch (static_cast<role_byte>(in.u8())) {
    case role_byte::none: break;
    case role_byte::master: out.last_role = role::master; break;
    case role_byte::slave: out.last_role = role::slave; break;
    default: in.set_failed();
  }
  const std::size_t count = in.count(/*item_bytes_min=*/2);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    replica_info replica;
    replica.name = std::string{in.string()};
    const byte_view report = in.blob();
    replica.report.assign(report.begin(), report.end());
    out.known_replicas.push_back(std::move(replica));
  }
  if (version > 1) {
    if (auto before = lineage::decode_lineage(in); !before.empty()) out.previous_terms = std::move(before);
    const abandoned_history abandoned{.term = in.size(), .last = serial{in.size()}};
    if (abandoned.term != 0) out.abandoned = abandoned;
  }
  if (version > 2) {
    const persisted_role appointed{std::string{in.string()}, get_enum(in, role::slave)};
    if (!appointed.name.empty()) out.appointed = appointed;
    out.disk = in.id();
  }
  if (version > 3) out.lost = {lineage::decode_history(in)};
  if (auto finished = in.finish("the database's metadata"); !finished) return fail(finished.error());
  return out;
}

result<bytes> mark_restored(byte_view meta, const options& configured) {
  auto decoded = decode_meta(meta);
  if (!decoded) return fail(decoded.error());
  if (configured.keeps_role && decoded->last_role == role::slave) decoded->appointed = {configured.name, role::slave};
  decoded->last_role.reset();
  decoded->disk = {};
  return encode(*decoded);
}

durable_meta after_loss(const durable_meta& verified) {
  return {.history = {},
          .last_role = verified.last_role,
          .known_replicas = verified.known_replicas,
          .appointed = verified.appointed,
          .lost = verified.lost.value_or(lost_database{verified.history})};
}

role role_at_start(const options& configured, const durable_meta& meta) {
  if (configured.has_arbiter || (meta.lost && !configured.initdb_from_replica)) return role::slave;
  // --force and --readonly show that the operator wants the configured role, so they override a persisted role.
  if (configured.force || configured.read_only) return configured.role;
  if (!meta.appointed || meta.appointed->name != configured.name) {
    return configured.keeps_role ? meta.last_role.value_or(configured.role) : configured.role;
  }
  return configured.initdb_from_replica || meta.last_role == role::slave ? role::slave : meta.appointed->role;
}

}  // namespace muster::grid::replication
