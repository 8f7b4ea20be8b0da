#include "muster/cluster/wire/link_notices.hpp"

#include <utility>

#include "muster/base/codec.hpp"
#include "muster/links/batch.hpp"

namespace muster::cluster::link_notice {

bytes encode(const late_failure& failure) {
  byte_writer out;
  out.u8(static_cast<std::uint8_t>(failure.reason));
  out.string(failure.name);
  out.size(failure.asks.size());
  for (const std::uint64_t number : failure.asks) out.size(number);
  if (failure.is_reported || !failure.cause.empty()) out.u8(failure.is_reported ? 1 : 0);
  if (!failure.cause.empty()) out.string(failure.cause);
  return std::move(out).take();
}

std::optional<late_failure> decode_late_failure(byte_view input) {
  byte_reader in{input};
  late_failure out{.reason = static_cast<delivery_failure>(in.u8()), .name = std::string{in.string()}, .asks = {}};
  out.asks.resize(in.count());
  for (std::uint64_t& number : out.asks) number = in.size();
  out.is_reported = !in.at_end() && in.u8() == 1;
  if (!in.at_end()) out.cause = in.string();
  if (in.failed() || out.name.size() > links::name_bytes_max) return std::nullopt;
  return out;
}

}  // namespace muster::cluster::link_notice
