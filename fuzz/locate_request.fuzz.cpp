// Fuzzes the raw in-parameters of locate operations, and the writers of their replies. A reply must use the request's
// encoding.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/locator/proxy_transcoding.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"

namespace fuzz_locate_request {
namespace {

using muster::byte_view;
using muster::bytes;
using muster::grid::locator::encoding;

void check_reply(encoding version, const muster::grid::catalog::encoded_proxy& proxy) {
  const std::vector<byte_view> proxies(3, proxy.content());
  bytes reply;
  muster::grid::locator::append_proxy_reply(version, proxy.content(), reply);
  muster::grid::locator::append_proxies_reply(version, proxies, reply);

  // The reply must contain a valid proxy in the request's encoding.
  muster::grid::locator::ice_reader in{byte_view{reply}.subspan(muster::grid::locator::encapsulation_header_bytes)};
  bytes transcoded;
  MUSTER_INVARIANT(muster::grid::locator::transcode_proxy(in, version, encoding::v1_1, transcoded).has_value(),
                   "a reply can be read by its caller");
}

void read_all(byte_view params) {
  using namespace muster::grid::locator;
  (void)read_no_params(params);
  (void)read_identity(params);
  (void)read_string(params);
  (void)read_type_and_sample(params);
  if (const auto request = read_proxy(params)) check_reply(request->version, request->params);
  if (const auto request = read_adapter_registration(params)) check_reply(request->version, request->params.proxy);
  if (const auto request = read_replicated_adapter_registration(params)) {
    check_reply(request->version, request->params.proxy);
  }
}

void run(const std::uint8_t* data, std::size_t size) {
  const byte_view input{data, size};
  read_all(input);
  // Repeat with a valid encapsulation header, so that the fuzzer does not have to find one.
  for (const encoding version : {encoding::v1_0, encoding::v1_1}) {
    bytes params;
    const std::size_t header_offset = muster::grid::locator::begin_encapsulation(params, version);
    muster::grid::locator::append(params, input);
    muster::grid::locator::end_encapsulation(params, header_offset);
    read_all(params);
  }
}

const fuzz::target registered{"locate_request", run};

}  // namespace
}  // namespace fuzz_locate_request
