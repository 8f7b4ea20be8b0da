#include "muster/net/framing.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

#include <boost/endian/conversion.hpp>

#include "muster/base/capacity.hpp"
#include "muster/net/node_object.hpp"

namespace muster::net {
namespace {

using namespace std::string_view_literals;

enum class wire_type : std::uint8_t { request = 0, batch = 1, reply = 2, validate = 3, close = 4 };

// A header: the magic number, protocol 1.0, encoding 1.0, the type, the compression status, and the message's size.
constexpr std::size_t header_bytes = 14;
constexpr std::size_t type_offset = 8;
constexpr std::size_t compression_offset = 9;  // 0 and 1 both mean "not compressed"
constexpr std::size_t size_offset = 10;
constexpr std::array<std::uint8_t, header_bytes> validate_header{'I', 'c', 'e', 'P', 1, 0, 1, 0, 3, 0, 14, 0, 0, 0};
constexpr std::array<std::uint8_t, header_bytes> close_header{'I', 'c', 'e', 'P', 1, 0, 1, 0, 4, 1, 14, 0, 0, 0};
constexpr byte_view magic_and_versions{validate_header.data(), type_offset};

/// The fixed part of each `deliver` request: request id 0 (oneway), the object "node" without category and facet, the
/// operation, mode 0, and no context.
constexpr std::string_view request_target = "\0\0\0\0\4node\0\0\7deliver\0\0"sv;
/// The complete `visit` request: a header, request id 1, the object "node", the operation, and empty parameters.
constexpr std::string_view visit_request = "IceP\1\0\1\0\0\0\47\0\0\0\1\0\0\0\4node\0\0\5visit\0\0\6\0\0\0\1\1"sv;
static_assert(visit_request.size() == static_cast<std::size_t>(visit_request[size_offset]));
constexpr std::size_t parameters_offset = header_bytes + request_target.size();
/// Where the frame's size is stored. It follows the parameters' own size (4 bytes) and encoding version (2 bytes).
constexpr std::size_t frame_size_offset = parameters_offset + 4 + 2;
/// Ice encodes a size below 255 as one byte, and any other size as the byte 255 followed by four bytes.
constexpr std::uint8_t long_size = 255;

constexpr std::size_t frame_offset(std::size_t frame_bytes) noexcept {
  return frame_size_offset + (frame_bytes < long_size ? 1 : 5);
}

std::size_t announced_size(byte_view header) noexcept { return boost::endian::load_little_u32(&header[size_offset]); }

bool decode_requests(request_form form, byte_view message, decoded_messages& out) {
  bytes body;
  if (!call_node_object(form, message.subspan(header_bytes), out.frames, body)) return false;
  if (body.empty()) return true;
  auto header = validate_header;
  header[type_offset] = static_cast<std::uint8_t>(wire_type::reply);
  boost::endian::store_little_u32(&header[size_offset], static_cast<std::uint32_t>(header_bytes + body.size()));
  out.replies.insert(out.replies.end(), header.begin(), header.end());
  out.replies.insert(out.replies.end(), body.begin(), body.end());
  return true;
}

bool decode_message(byte_view message, decoded_messages& out) {
  const wire_type type{message[type_offset]};
  out.has_reply = type == wire_type::reply;
  if (std::ranges::equal(message, visit_message())) return out.has_visit = true;
  const bool has_body = type == wire_type::request || type == wire_type::batch;
  if (message[compression_offset] > 1 || (!has_body && message.size() != header_bytes)) return false;
  switch (type) {
    case wire_type::request: return decode_requests(request_form::single, message, out);
    case wire_type::batch: return decode_requests(request_form::batch, message, out);
    case wire_type::reply: return false;
    case wire_type::validate: ++out.validations; return true;
    case wire_type::close: out.has_close = true; return true;
  }
  return false;
}

}  // namespace

byte_view validate_message() noexcept { return validate_header; }

byte_view visit_message() noexcept {
  return {reinterpret_cast<const std::uint8_t*>(visit_request.data()), visit_request.size()};
}

byte_view close_message() noexcept { return close_header; }

std::size_t request_bytes(std::size_t frame_bytes) noexcept { return frame_offset(frame_bytes) + frame_bytes; }

request_head head_of_request(std::size_t frame_bytes) noexcept {
  request_head head(frame_offset(long_size));
  const auto put_u32 = [&](std::size_t offset, std::size_t value) {
    boost::endian::store_little_u32(&head[offset], static_cast<std::uint32_t>(value));
  };
  std::ranges::copy(magic_and_versions, head.begin());
  put_u32(size_offset, request_bytes(frame_bytes));
  std::memcpy(&head[header_bytes], request_target.data(), request_target.size());
  put_u32(parameters_offset, request_bytes(frame_bytes) - parameters_offset);
  head[parameters_offset + 4] = head[parameters_offset + 5] = 1;
  head[frame_size_offset] = static_cast<std::uint8_t>(std::min<std::size_t>(frame_bytes, long_size));
  put_u32(frame_size_offset + 1, frame_bytes);
  head.resize(frame_offset(frame_bytes));
  return head;
}

result<void> message_decoder::decode(byte_view input, decoded_messages& out) {
  // Copy only the bytes that the incomplete message lacks: first the rest of its header, and then its body.
  while (is_within_message() && !input.empty()) {
    const std::size_t size = partial_.size() < header_bytes ? header_bytes : announced_size(partial_);
    const byte_view missing = input.first(std::min(size - partial_.size(), input.size()));
    partial_.insert(partial_.end(), missing.begin(), missing.end());
    input = input.subspan(missing.size());
    const auto rest = decode_complete(partial_, out);
    if (!rest) return fail(rest.error());
    if (rest->empty()) clear_and_free(partial_);
  }
  const auto rest = decode_complete(input, out);
  if (!rest) return fail(rest.error());
  partial_.insert(partial_.end(), rest->begin(), rest->end());
  return {};
}

result<byte_view> message_decoder::decode_complete(byte_view input, decoded_messages& out) const {
  while (input.size() >= header_bytes) {
    if (!std::ranges::equal(input.first(type_offset), magic_and_versions)) {
      return fail(errc::corrupt,
                  "the peer does not speak Muster's cluster protocol; check the port, and that both nodes use TLS or "
                  "neither does");
    }
    const std::size_t size = announced_size(input);
    if (size < header_bytes || size > message_bytes_max_) {
      return fail(errc::corrupt, "the peer sent a message of {} bytes, but the size must be from {} to {} bytes", size,
                  header_bytes, message_bytes_max_);
    }
    if (input.size() < size) break;
    if (!decode_message(input.first(size), out)) {
      return fail(errc::corrupt,
                  "the peer has sent a malformed or unsupported message; check that it is a node of a Muster cluster");
    }
    input = input.subspan(size);
  }
  return input;
}

}  // namespace muster::net
