#include "muster/grid/locator/requests.hpp"

#include <utility>

#include "muster/grid/locator/proxy_transcoding.hpp"

namespace muster::grid::locator {

namespace {

struct encapsulation {
  encoding version{};
  ice_reader in;
};

result<encapsulation> open_encapsulation(byte_view params) {
  ice_reader in{params};
  const std::int32_t size = in.i32();
  const std::uint8_t major = in.u8();
  const std::uint8_t minor = in.u8();
  if (in.failed() || size < 0 || static_cast<std::size_t>(size) != params.size()) {
    return fail(errc::corrupt, "the request is malformed: its parameters are not a single Ice encapsulation");
  }
  if (major != 1 || minor > 1) {
    return fail(errc::incompatible, "encoding {}.{} is not supported; use 1.0 or 1.1", major, minor);
  }
  return encapsulation{static_cast<encoding>(minor), in};
}

// Opens the encapsulation, reads the parameters with `read`, and checks that no bytes are left.
template <typename Params, typename Read>
result<request<Params>> read_request(byte_view params, Read&& read) {
  auto opened = open_encapsulation(params);
  if (!opened) return fail(std::move(opened.error()));
  request<Params> out{opened->version, {}};
  if (result<void> outcome = read(opened->in, out); !outcome) return fail(std::move(outcome.error()));
  if (opened->in.failed()) return fail(errc::corrupt, "the request is malformed: its parameters are truncated");
  if (!opened->in.at_end()) return fail(errc::corrupt, "the request has more bytes than the operation's parameters");
  return out;
}

result<void> read_proxy_param(ice_reader& in, encoding version, catalog::encoded_proxy& proxy) {
  bytes in_encoding_1_1;
  if (result<void> transcoded = transcode_proxy(in, version, encoding::v1_1, in_encoding_1_1); !transcoded) {
    return fail(std::move(transcoded.error()));
  }
  auto parsed = catalog::encoded_proxy::read(in_encoding_1_1);
  if (!parsed) return fail(std::move(parsed.error()));
  proxy = *std::move(parsed);
  return {};
}

}  // namespace

result<request<no_params>> read_no_params(byte_view params) {
  return read_request<no_params>(params, [](ice_reader&, auto&) -> result<void> { return {}; });
}

result<request<catalog::identity_view>> read_identity(byte_view params) {
  return read_request<catalog::identity_view>(params, [](ice_reader& in, auto& out) -> result<void> {
    out.params.name = in.string();
    out.params.category = in.string();
    return {};
  });
}

result<request<std::string_view>> read_string(byte_view params) {
  return read_request<std::string_view>(params, [](ice_reader& in, auto& out) -> result<void> {
    out.params = in.string();
    return {};
  });
}

result<request<type_and_sample>> read_type_and_sample(byte_view params) {
  return read_request<type_and_sample>(params, [](ice_reader& in, auto& out) -> result<void> {
    out.params.type = in.string();
    // `LoadSample` has only three enumerators, so both Ice encodings write it as one byte.
    const std::uint8_t sample = in.u8();
    if (sample > static_cast<std::uint8_t>(load_sample::fifteen_minutes)) {
      return fail(errc::corrupt, "{} is not a load sample; use 0, 1 or 2", sample);
    }
    out.params.sample = static_cast<load_sample>(sample);
    return {};
  });
}

result<request<catalog::encoded_proxy>> read_proxy(byte_view params) {
  return read_request<catalog::encoded_proxy>(
      params, [](ice_reader& in, auto& out) { return read_proxy_param(in, out.version, out.params); });
}

result<request<adapter_registration>> read_adapter_registration(byte_view params) {
  return read_request<adapter_registration>(params, [](ice_reader& in, auto& out) {
    out.params.adapter_id = in.string();
    return read_proxy_param(in, out.version, out.params.proxy);
  });
}

result<request<adapter_registration>> read_replicated_adapter_registration(byte_view params) {
  return read_request<adapter_registration>(params, [](ice_reader& in, auto& out) {
    out.params.adapter_id = in.string();
    out.params.replica_group_id = in.string();
    return read_proxy_param(in, out.version, out.params.proxy);
  });
}

}  // namespace muster::grid::locator
