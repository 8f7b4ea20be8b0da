#include "muster/net/node_object.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include <boost/endian/conversion.hpp>

namespace muster::net {
namespace {

enum class reply_status : std::uint8_t {
  success = 0,
  no_such_object = 2,
  no_such_facet = 3,
  no_such_operation = 4,
  local_exception = 5
};

constexpr std::string_view node_type_id = "::Muster::ClusterNode";
constexpr std::array<std::string_view, 2> node_type_ids{"::Ice::Object", node_type_id};  // sorted, as in `ice_ids`
/// An encapsulation begins with its own size and the two numbers of its encoding.
constexpr std::size_t encapsulation_head_bytes = 4 + 2;
/// A smaller size takes one byte. Any other takes this byte and four more.
constexpr std::uint8_t size_escape = 255;

/// Reads values in Ice's encoding. After a failure, all values are empty or zero.
class ice_reader {
 public:
  explicit ice_reader(byte_view input) noexcept : rest_{input} {}

  byte_view take(std::size_t count) noexcept {
    if (count > rest_.size()) failed_ = true;
    if (failed_) return {};
    const byte_view out = rest_.first(count);
    rest_ = rest_.subspan(count);
    return out;
  }
  std::uint8_t u8() noexcept {
    const byte_view content = take(1);
    return content.empty() ? 0 : content.front();
  }
  std::uint32_t u32() noexcept {
    const byte_view content = take(4);
    return content.empty() ? 0 : boost::endian::load_little_u32(content.data());
  }
  std::size_t size() noexcept {
    const std::uint8_t first = u8();
    return first == size_escape ? u32() : first;
  }
  /// A string or a sequence of bytes.
  byte_view blob() noexcept { return take(size()); }

  [[nodiscard]] byte_view rest() const noexcept { return rest_; }
  [[nodiscard]] bool failed() const noexcept { return failed_; }

 private:
  byte_view rest_;
  bool failed_{false};
};

/// All views point into the message.
struct ice_request {
  byte_view name{};
  byte_view category{};
  byte_view facet{};
  byte_view operation{};
  byte_view target{};  ///< the four fields above, still encoded
  std::uint8_t mode{0};
  std::uint8_t encoding_major{0};
  std::uint8_t encoding_minor{0};
  byte_view parameters{};
};

struct ice_outcome {
  reply_status status{reply_status::success};
  bytes returned{};  ///< the encoded return value
};

bool spells(byte_view content, std::string_view text) noexcept { return std::ranges::equal(content, text); }

void append_u32(bytes& out, std::size_t value) {
  std::array<std::uint8_t, 4> encoded{};
  boost::endian::store_little_u32(encoded.data(), static_cast<std::uint32_t>(value));
  for (const std::uint8_t byte : encoded) out.push_back(byte);
}

/// `text` must be shorter than `size_escape`.
void append_short_string(bytes& out, std::string_view text) {
  out.push_back(static_cast<std::uint8_t>(text.size()));
  out.insert(out.end(), text.begin(), text.end());
}

std::optional<ice_request> read_ice_request(ice_reader& from) {
  const byte_view start = from.rest();
  ice_request out;
  out.name = from.blob();
  out.category = from.blob();
  const std::size_t facet_count = from.size();
  if (facet_count > 1) return std::nullopt;
  if (facet_count == 1) out.facet = from.blob();
  out.operation = from.blob();
  out.target = start.first(start.size() - from.rest().size());
  out.mode = from.u8();
  // No operation uses the context, whose entries are pairs of strings.
  for (std::size_t strings = 2 * from.size(); strings > 0 && !from.failed(); --strings) from.blob();
  const std::size_t encapsulation_bytes = from.u32();
  if (encapsulation_bytes < encapsulation_head_bytes) return std::nullopt;
  out.encoding_major = from.u8();
  out.encoding_minor = from.u8();
  out.parameters = from.take(encapsulation_bytes - encapsulation_head_bytes);
  if (from.failed()) return std::nullopt;
  return out;
}

/// Bytes after the known parameters are ignored, because they may be optional parameters of a later version.
ice_outcome execute_request(const ice_request& request, std::vector<bytes>& frames) {
  if (!spells(request.name, "node") || !request.category.empty()) return {reply_status::no_such_object};
  if (!request.facet.empty()) return {reply_status::no_such_facet};

  ice_reader parameters{request.parameters};
  bool is_valid = request.encoding_major == 1 && request.encoding_minor <= 1;
  bytes returned;
  if (spells(request.operation, "deliver")) {
    const byte_view frame = parameters.blob();
    is_valid = is_valid && request.mode == 0 && !parameters.failed();
    if (is_valid) frames.emplace_back(frame.begin(), frame.end());
  } else if (spells(request.operation, "ice_isA")) {
    const byte_view asked = parameters.blob();
    const bool is_known = std::ranges::any_of(node_type_ids, [&](std::string_view id) { return spells(asked, id); });
    returned.push_back(is_known ? 1 : 0);
  } else if (spells(request.operation, "ice_id")) {
    append_short_string(returned, node_type_id);
  } else if (spells(request.operation, "ice_ids")) {
    returned.push_back(node_type_ids.size());
    for (const std::string_view id : node_type_ids) append_short_string(returned, id);
  } else if (!spells(request.operation, "ice_ping")) {
    return {reply_status::no_such_operation};
  }
  if (!is_valid || parameters.failed()) return {reply_status::local_exception};
  return {reply_status::success, std::move(returned)};
}

bytes reply_body(std::uint32_t request_id, const ice_request& request, const ice_outcome& outcome) {
  bytes out;
  append_u32(out, request_id);
  out.push_back(static_cast<std::uint8_t>(outcome.status));
  if (outcome.status == reply_status::success) {
    append_u32(out, encapsulation_head_bytes + outcome.returned.size());
    out.push_back(request.encoding_major);
    out.push_back(request.encoding_minor);
    out.insert(out.end(), outcome.returned.begin(), outcome.returned.end());
  } else if (outcome.status == reply_status::local_exception) {
    append_short_string(out, "the parameters, their encoding or the mode do not fit this operation of a cluster node");
  } else {
    out.insert(out.end(), request.target.begin(), request.target.end());
  }
  return out;
}

}  // namespace

bool call_node_object(request_form form, byte_view body, std::vector<bytes>& frames, bytes& reply) {
  ice_reader from{body};
  // A batch begins with the number of its requests, which are all oneway. A oneway request has the id 0.
  const std::uint32_t first_number = from.u32();
  const std::uint32_t request_id = form == request_form::single ? first_number : 0;
  for (std::uint32_t left = form == request_form::single ? 1 : first_number; left > 0; --left) {
    const auto request = read_ice_request(from);
    if (!request || (left == 1 && !from.rest().empty())) return false;
    const ice_outcome outcome = execute_request(*request, frames);
    if (request_id != 0) {
      reply = reply_body(request_id, *request, outcome);
    } else if (outcome.status == reply_status::local_exception) {
      return false;
    }
  }
  return !from.failed() && from.rest().empty();
}

}  // namespace muster::net
