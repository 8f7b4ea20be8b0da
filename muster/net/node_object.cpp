#include "muster/net/node_object.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include <boost/endian/conversion.hpp>

#include "muster/base/ice_reader.hpp"
#include "muster/base/ice_request.hpp"

namespace muster::net {
namespace {

constexpr std::string_view node_type_id = "::Muster::ClusterNode";
constexpr std::array<std::string_view, 2> node_type_ids{"::Ice::Object", node_type_id};  // sorted, as in `ice_ids`

struct ice_outcome {
  reply_status status{reply_status::ok};
  bytes returned{};  ///< the encoded return value
};

void append_u32(bytes& out, std::size_t value) {
  std::array<std::uint8_t, 4> encoded{};
  boost::endian::store_little_u32(encoded.data(), static_cast<std::uint32_t>(value));
  for (const std::uint8_t byte : encoded) out.push_back(byte);
}

/// Appends an Ice string. `text` must be shorter than 255 bytes, so that its size takes one byte.
void append_short_string(bytes& out, std::string_view text) {
  out.push_back(static_cast<std::uint8_t>(text.size()));
  out.insert(out.end(), text.begin(), text.end());
}

/// Executes one request. Bytes after the known parameters are ignored, because they may be optional parameters of a
/// later version.
ice_outcome execute_request(const ice_request_view& request, std::vector<bytes>& frames) {
  if (request.name != "node" || !request.category.empty()) return {reply_status::no_object};
  if (!request.facet.empty()) return {reply_status::no_facet};

  ice_reader parameters{request.parameters()};
  bool is_valid = request.encoding_major() == 1 && request.encoding_minor() <= 1;
  bytes returned;
  if (request.operation == "deliver") {
    const byte_view frame = parameters.take(parameters.size());
    is_valid = is_valid && request.mode == 0 && !parameters.failed();
    if (is_valid) frames.emplace_back(frame.begin(), frame.end());
  } else if (request.operation == "ice_isA") {
    const std::string_view asked = parameters.string();
    const bool is_known = std::ranges::any_of(node_type_ids, [&](std::string_view id) { return asked == id; });
    returned.push_back(is_known ? 1 : 0);
  } else if (request.operation == "ice_id") {
    append_short_string(returned, node_type_id);
  } else if (request.operation == "ice_ids") {
    returned.push_back(node_type_ids.size());
    for (const std::string_view id : node_type_ids) append_short_string(returned, id);
  } else if (request.operation != "ice_ping") {
    return {reply_status::no_operation};
  }
  if (!is_valid || parameters.failed()) return {reply_status::local_exception};
  return {reply_status::ok, std::move(returned)};
}

bytes reply_body(std::uint32_t request_id, const ice_request_view& request, const ice_outcome& outcome) {
  bytes out;
  append_u32(out, request_id);
  out.push_back(static_cast<std::uint8_t>(outcome.status));
  if (outcome.status == reply_status::ok) {
    append_u32(out, encapsulation_header_bytes + outcome.returned.size());
    out.push_back(request.encoding_major());
    out.push_back(request.encoding_minor());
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
  const auto first_number = static_cast<std::uint32_t>(from.i32());
  const std::uint32_t request_id = form == request_form::single ? first_number : 0;
  for (std::uint32_t left = form == request_form::single ? 1 : first_number; left > 0; --left) {
    const auto request = read_ice_request(from);
    if (!request || (left == 1 && !from.at_end())) return false;
    const ice_outcome outcome = execute_request(*request, frames);
    if (request_id != 0) {
      reply = reply_body(request_id, *request, outcome);
    } else if (outcome.status == reply_status::local_exception) {
      return false;
    }
  }
  return !from.failed() && from.at_end();
}

}  // namespace muster::net
