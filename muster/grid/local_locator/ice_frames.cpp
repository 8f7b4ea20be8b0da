#include "muster/grid/local_locator/ice_frames.hpp"

#include <bzlib.h>
#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include "muster/grid/catalog/ice_encoding.hpp"

namespace muster::grid::local_locator {
namespace {

enum class frame_type : std::uint8_t { request = 0, batch = 1, reply = 2, heartbeat = 3, close = 4 };

/// The magic number, protocol 1.0 and encoding 1.0. The type, the compression and the frame's size follow.
constexpr std::array<std::uint8_t, 8> frame_prefix{'I', 'c', 'e', 'P', 1, 0, 1, 0};
constexpr std::size_t frame_size_offset = 10;
constexpr std::uint8_t is_compressed = 2;
constexpr auto mode_max = static_cast<std::uint8_t>(Ice::OperationMode::Idempotent);

std::unexpected<error> malformed() { return fail(errc::corrupt, "the client does not speak Ice's protocol"); }

/// Decompresses a frame's body with bzip2. The body begins with the frame's uncompressed size.
result<bytes> decompress(byte_view body) {
  ice_reader in{body};
  const auto frame_bytes = static_cast<std::uint32_t>(in.i32());
  if (frame_bytes <= frame_header_bytes || frame_bytes > frame_bytes_max) return malformed();
  bytes out(frame_bytes - frame_header_bytes);
  bytes source{in.rest().begin(), in.rest().end()};
  auto size = static_cast<unsigned>(out.size());
  const int status =
      ::BZ2_bzBuffToBuffDecompress(reinterpret_cast<char*>(out.data()), &size, reinterpret_cast<char*>(source.data()),
                                   static_cast<unsigned>(source.size()), /*small=*/0, /*verbosity=*/0);
  if (status != BZ_OK || size != out.size()) return malformed();
  return out;
}

ice_request copy_of(const ice_request_view& request, std::int32_t id) {
  ice_request out{.id = id,
                  .target = {std::string{request.name}, std::string{request.category}},
                  .facet = std::string{request.facet},
                  .operation = std::string{request.operation},
                  .mode = static_cast<Ice::OperationMode>(request.mode),
                  .params = bytes(request.encapsulation.begin(), request.encapsulation.end())};
  ice_reader context{request.context};
  for (auto left = context.size(); left != 0; --left) {
    auto& value = out.context[std::string{context.string()}];
    value = context.string();
  }
  return out;
}

result<std::vector<ice_request>> read_body(frame_type type, byte_view body) {
  ice_reader in{body};
  std::vector<ice_request> out;
  // A batch begins with the number of its requests, which are all oneway. A single request begins with its id.
  const auto number = in.i32();
  const bool is_batch = type == frame_type::batch;
  for (auto left = is_batch ? number : 1; left > 0; --left) {
    const auto request = read_ice_request(in);
    if (!request || request->mode > mode_max) return malformed();
    out.push_back(copy_of(*request, is_batch ? 0 : number));
  }
  if (in.failed() || !in.at_end()) return malformed();
  return out;
}

}  // namespace

result<std::size_t> size_of_frame(byte_view header) {
  const std::size_t size = boost::endian::load_little_u32(&header[frame_size_offset]);
  const bool is_valid = std::ranges::equal(header.first(frame_prefix.size()), frame_prefix) &&
                        size >= frame_header_bytes && size <= frame_bytes_max;
  return is_valid ? result<std::size_t>{size} : malformed();
}

result<std::vector<ice_request>> read_requests(byte_view frame) {
  const frame_type type{frame[frame_prefix.size()]};
  if (type == frame_type::heartbeat) return std::vector<ice_request>{};
  if (type == frame_type::close) return fail(errc::unavailable, "the client has closed the connection");
  if (type != frame_type::request && type != frame_type::batch) return malformed();
  const auto body = frame.subspan(frame_header_bytes);
  if (frame[frame_prefix.size() + 1] != is_compressed) return read_body(type, body);
  return decompress(body).and_then([type](const bytes& plain) { return read_body(type, plain); });
}

void append_reply(bytes& out, const ice_request& request, const ice_answer& answer) {
  const auto start = out.size();
  out.insert(out.end(), frame_prefix.begin(), frame_prefix.end());
  out.insert(out.end(), {static_cast<std::uint8_t>(frame_type::reply), /*compression=*/0, /*size=*/0, 0, 0, 0});
  catalog::append_i32(out, request.id);
  out.push_back(static_cast<std::uint8_t>(answer.status));
  if (answer.status == reply_status::no_object || answer.status == reply_status::no_operation) {
    catalog::append_string(out, request.target.name);
    catalog::append_string(out, request.target.category);
    catalog::append_size(out, request.facet.empty() ? 0 : 1);
    if (!request.facet.empty()) catalog::append_string(out, request.facet);
    catalog::append_string(out, request.operation);
  } else {
    if (answer.status > reply_status::user_exception) catalog::append_size(out, answer.body.size());
    catalog::append(out, answer.body);
  }
  boost::endian::store_little_u32(&out[start + frame_size_offset], static_cast<std::uint32_t>(out.size() - start));
}

}  // namespace muster::grid::local_locator
