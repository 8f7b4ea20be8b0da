#include "muster/grid/daemon/http/grpc_health.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "muster/base/url.hpp"
#include "muster/base/utf8.hpp"
#include "muster/config/number_text.hpp"

namespace muster::grid::daemon {
namespace {

/// Each gRPC message has a prefix: a one-byte compression flag, and the length in four big-endian bytes.
constexpr std::size_t grpc_prefix_bytes = 5;

// A field of Protocol Buffers begins with a varint: its number, and in the lowest three bits one of these types.
enum wire_type : std::uint8_t { wire_varint = 0, wire_fixed64 = 1, wire_bytes = 2, wire_fixed32 = 5 };
constexpr std::uint64_t service_field = 1U << 3U | wire_bytes;
constexpr std::uint64_t status_field = 1U << 3U | wire_varint;

constexpr std::uint64_t serving = 1;
constexpr auto serving_names =
    std::to_array<std::string_view>({"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"});
constexpr auto grpc_code_names = std::to_array<std::string_view>(
    {"OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
     "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
     "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"});

std::string name_in(std::span<const std::string_view> names, std::uint64_t number) {
  return number < names.size() ? std::string{names[number]} : std::to_string(number);
}

void append_varint(std::string& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7U) out += static_cast<char>(number | 0x80U);
  out += static_cast<char>(number);
}

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    number |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return number;
  }
  return std::nullopt;
}

std::string grpc_prefix(std::size_t message_bytes) {
  std::string out(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U}) out += static_cast<char>(message_bytes >> shift);
  return out;
}

/// Returns the status in a HealthCheckResponse, or nothing if the body is not exactly one such message. Skips the
/// fields that a later version may add.
std::optional<std::uint64_t> read_serving_status(std::string_view body) {
  if (body.size() < grpc_prefix_bytes) return std::nullopt;
  auto message = body.substr(grpc_prefix_bytes);
  if (!body.starts_with(grpc_prefix(message.size()))) return std::nullopt;
  std::uint64_t status = 0;
  while (!message.empty()) {
    const auto field = take_varint(message);
    if (!field) return std::nullopt;
    std::optional<std::uint64_t> skipped_bytes;
    switch (*field & 7U) {
      case wire_varint: {
        const auto value = take_varint(message);
        if (!value) return std::nullopt;
        if (*field == status_field) status = *value;
        continue;
      }
      case wire_fixed64: skipped_bytes = 8; break;
      case wire_fixed32: skipped_bytes = 4; break;
      case wire_bytes: skipped_bytes = take_varint(message); break;
      default: break;
    }
    if (!skipped_bytes || *skipped_bytes > message.size()) return std::nullopt;
    message.remove_prefix(*skipped_bytes);
  }
  return status;
}

std::string field_of(const port_answer& answer, const std::string& name) {
  const auto found = answer.fields.find(name);
  return found == answer.fields.end() ? "" : found->second;
}

}  // namespace

void ask_for_grpc_health(std::string_view service, port_check& check) {
  std::string message;
  if (!service.empty()) {
    append_varint(message, service_field);
    append_varint(message, service.size());
    message += service;
  }
  check.is_http2 = true;
  check.method = "POST";
  check.path = "/grpc.health.v1.Health/Check";
  check.headers = {"Content-Type: application/grpc", "TE: trailers"};
  check.body = grpc_prefix(message.size()) + message;
  check.wanted_body_bytes = 4096;
}

result<void> read_grpc_health(const port_answer& answer) {
  constexpr std::size_t reason_bytes_max = 200;
  const auto code = config::parse_integer(field_of(answer, "grpc-status"));
  if (!code || *code < 0) {
    return fail(errc::unavailable,
                "the response has HTTP status {} but no gRPC status; check that the port serves gRPC", answer.status);
  }
  if (*code != 0) {
    const auto escaped = field_of(answer, "grpc-message");
    const auto reason = escape_invalid_utf8(percent_decode(escaped).value_or(escaped).substr(0, reason_bytes_max));
    return fail(errc::unavailable, "the gRPC health check failed with {}{}{}",
                name_in(grpc_code_names, static_cast<std::uint64_t>(*code)), reason.empty() ? "" : ": ", reason);
  }
  const auto status = read_serving_status(answer.body);
  if (!status) return fail(errc::unavailable, "the response is not a valid gRPC health check response");
  if (*status != serving) {
    return fail(errc::unavailable, "the gRPC server reports the serving status {}", name_in(serving_names, *status));
  }
  return {};
}

}  // namespace muster::grid::daemon
