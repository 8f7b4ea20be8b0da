#include "muster/grid/catalog/service_codec.hpp"

#include <utility>
#include "muster/base/record_codec.hpp"

namespace muster::catalog {
namespace {

constexpr std::uint8_t services_version = 1;

struct service_writer : record_writer<service_writer> {};

struct service_reader : record_reader<service_reader> {
  using record_reader::get;
  using record_reader::record_reader;

  void get(health& status) { status = get_enum(in_, health::critical); }
  void get(check_kind& kind) { kind = get_enum(in_, check_kind::maintenance); }
  void get(adapter_verdict& verdict) { verdict = get_enum(in_, adapter_verdict::gone); }
};

template <typename Record>
bytes encode_versioned(const Record& record) {
  service_writer out;
  out.put(services_version);
  out.put(record);
  return std::move(out).take();
}

template <typename Record>
result<Record> decode_versioned(std::string_view subject, byte_view input) {
  if (input.empty()) return fail(errc::corrupt, "{} is empty", subject);
  if (input.front() != services_version) {
    return fail(errc::incompatible, "{} has format {}, but this program knows only {}", subject, input.front(),
                services_version);
  }
  service_reader in{input.subspan(1)};
  Record record;
  in.get(record);
  if (const auto finished = in.finish(subject); !finished) return fail(finished.error());
  return record;
}

}  // namespace

row row_of(const stored_registration& record) {
  return {static_cast<std::uint8_t>(table::instances), record.row_key, encode_versioned(*record.content)};
}

row row_of(const withdrawal& record) {
  return {static_cast<std::uint8_t>(table::withdrawals), record.row_key, encode_versioned(record)};
}

bytes encode_edit(const change_services& change) { return encode_versioned(change); }

result<registration> decode_registration(byte_view input) {
  return decode_versioned<registration>("an instance of a service", input);
}

result<withdrawal> decode_withdrawal(byte_view input) { return decode_versioned<withdrawal>("a withdrawal", input); }

result<change_services> decode_edit(byte_view input) {
  return decode_versioned<change_services>("a change of services", input);
}

}  // namespace muster::catalog
