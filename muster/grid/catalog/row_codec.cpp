#include "muster/grid/catalog/row_codec.hpp"

#include <IceGrid/AdminTypes.h>

#include "muster/base/codec.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"

namespace muster::grid::catalog {

namespace {

constexpr std::uint8_t row_version = 1;
constexpr std::uint8_t application_version_with_strategy = 2;

[[nodiscard]] row make_row(table target_table, std::uint64_t key, byte_writer&& value) {
  return {static_cast<std::uint8_t>(target_table), key, std::move(value).take()};
}

[[nodiscard]] result<void> check_version(byte_reader& reader, std::string_view subject) {
  const auto version = reader.u8();
  if (!reader.failed() && version != row_version) {
    return fail(errc::incompatible, "{} has format {}, but this version supports only format {}; upgrade Muster",
                subject, version, row_version);
  }
  return {};
}

}  // namespace

row row_of(const object& record) {
  byte_writer value;
  value.u8(row_version);
  value.string(record.type());
  value.blob(record.proxy());
  return make_row(table::objects, record.row_key(), std::move(value));
}

row row_of(const adapter& record) {
  byte_writer value;
  value.u8(row_version);
  value.string(record.id());
  value.string(record.replica_group());
  value.blob(record.proxy());
  return make_row(table::adapters, record.row_key(), std::move(value));
}

row row_of(const application& record) {
  byte_writer value;
  value.u8(record.strategy ? application_version_with_strategy : row_version);
  value.blob(descriptor::encode(*record.info));
  if (record.strategy) write_strategy(value, *record.strategy);
  return make_row(table::applications, record.row_key, std::move(value));
}

row rollout_row_of(const application& record) {
  return {static_cast<std::uint8_t>(table::rollouts), record.row_key, encode(*record.rollout)};
}

row erasure_row(table target_table, std::uint64_t key) {
  return {static_cast<std::uint8_t>(target_table), key, std::nullopt};
}

result<object_row> read_object_row(byte_view value) {
  constexpr std::string_view subject = "the row of an object";
  byte_reader reader{value};
  if (auto checked = check_version(reader, subject); !checked) return fail(checked.error());
  object_row decoded;
  decoded.type = reader.string();
  decoded.proxy = reader.blob();
  if (auto finished = reader.finish(subject); !finished) return fail(finished.error());
  const auto proxy = parse(decoded.proxy);
  if (!proxy) return fail(proxy.error());
  if (proxy->is_null()) return fail(errc::corrupt, "{} has no proxy", subject);
  return decoded;
}

result<adapter_row> read_adapter_row(byte_view value) {
  constexpr std::string_view subject = "the row of an adapter";
  byte_reader reader{value};
  if (auto checked = check_version(reader, subject); !checked) return fail(checked.error());
  adapter_row decoded;
  decoded.id = reader.string();
  decoded.replica_group = reader.string();
  decoded.proxy = reader.blob();
  if (auto finished = reader.finish(subject); !finished) return fail(finished.error());
  if (const auto proxy = parse(decoded.proxy); !proxy) return fail(proxy.error());
  if (decoded.id.empty()) return fail(errc::corrupt, "{} has no id", subject);
  return decoded;
}

result<application_row> read_application_row(byte_view value) {
  constexpr std::string_view subject = "the row of an application";
  byte_reader reader{value};
  const bool has_strategy = !value.empty() && value.front() == application_version_with_strategy;
  if (auto checked = check_version(reader, subject); !checked && !has_strategy) return fail(checked.error());
  const auto encoded = reader.blob();
  const auto strategy = has_strategy ? std::optional{read_strategy(reader)} : std::nullopt;
  if (auto finished = reader.finish(subject); !finished) return fail(finished.error());
  auto info = descriptor::decode_application_info(encoded);
  if (!info) return fail(info.error());
  return application_row{std::make_shared<const IceGrid::ApplicationInfo>(std::move(*info)), strategy};
}

}  // namespace muster::grid::catalog
