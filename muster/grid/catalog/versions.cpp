#include "muster/grid/catalog/versions.hpp"

#include <algorithm>
#include <utility>

#include <IceGrid/AdminTypes.h>

#include "muster/base/codec.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/row_codec.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::uint8_t version_row_format = 1;

version current_version_of(const application& stored) {
  if (stored.history.empty()) return {1, {stored.info->updateTime, stored.info->updateUser}};
  return {stored.history.back()->number + 1, stored.history.back()->replaced};
}

bool exceeds_limits(const version_history& history) {
  std::size_t total = 0;
  for (const auto& one : history) total += one->descriptor.size();
  return history.size() >= versions_max || total > former_descriptor_bytes_max;
}

}  // namespace

version_history history_after(const application& before, const sync_application& change, std::uint64_t serial) {
  auto out = before.history;
  if (out.empty() && !change.begins_history) return out;
  const auto current = current_version_of(before);
  auto encoded = descriptor::encode(before.info->descriptor);
  former_version replaced{.row_key = serial, .application_key = before.row_key};
  if (encoded == descriptor::encode(descriptor::with_copies_of(before.info->descriptor, *change.descriptor))) {
    if (!out.empty()) return out;
    // This change creates no new version, but it overwrites the application's last editor and time. Keep the old values
    // in a placeholder for version 0, so that the history still shows who deployed version 1.
    replaced.replaced = current.deployed;
  } else {
    replaced.number = current.number;
    replaced.deployed = current.deployed;
    replaced.replaced = change.edit;
    if (encoded.size() <= former_descriptor_bytes_max) replaced.descriptor = std::move(encoded);
  }
  out.push_back(std::make_shared<const former_version>(std::move(replaced)));
  while (exceeds_limits(out)) out.erase(out.begin());
  return out;
}

void append_history_rows(const version_history& before, const version_history& after, std::vector<row>& rows) {
  for (const auto& one : before) {
    if (std::ranges::count(after, one) == 0) rows.push_back(erasure_row(table::versions, one->row_key));
  }
  for (const auto& one : after) {
    if (std::ranges::count(before, one) == 0) rows.push_back(row_of(*one));
  }
}

std::vector<version> versions_of(const application& stored) {
  std::vector<version> out;
  for (const auto& one : stored.history) {
    if (!one->descriptor.empty()) out.push_back({one->number, one->deployed});
  }
  out.push_back(current_version_of(stored));
  return out;
}

result<IceGrid::ApplicationDescriptor> descriptor_of(const application& stored, std::uint64_t number) {
  if (number == current_version_of(stored).number) return stored.info->descriptor;
  for (const auto& one : stored.history) {
    if (one->number == number && !one->descriptor.empty()) return descriptor::decode_application(one->descriptor);
  }
  return fail(errc::not_found, "the grid keeps no version {} of application '{}'; see `muster app history`", number,
              stored.id());
}

row row_of(const former_version& record) {
  byte_writer out;
  out.u8(version_row_format);
  out.u64(record.application_key);
  out.u64(record.number);
  for (const auto* stamp : {&record.deployed, &record.replaced}) {
    out.u64(static_cast<std::uint64_t>(stamp->time_ms));
    out.string(stamp->user);
  }
  out.blob(record.descriptor);
  return {static_cast<std::uint8_t>(table::versions), record.row_key, std::move(out).take()};
}

result<former_version> read_version_row(std::uint64_t key, byte_view value) {
  byte_reader in{value};
  if (const auto format = in.u8(); !in.failed() && format != version_row_format) {
    return fail(
        errc::incompatible,
        "an entry in an application's history has format {}, but this version supports only format {}; upgrade Muster",
        format, version_row_format);
  }
  const auto read_stamp = [&] { return edit_stamp{static_cast<std::int64_t>(in.u64()), std::string{in.string()}}; };
  former_version out{key, in.u64(), in.u64(), read_stamp(), read_stamp()};
  const auto encoded = in.blob();
  out.descriptor.assign(encoded.begin(), encoded.end());
  return in.finish("an entry in an application's history").transform([&] { return std::move(out); });
}

}  // namespace muster::grid::catalog
