#pragma once

#include <Ice/Communicator.h>

#include "muster/grid/catalog/transfer/registry_data.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"

namespace muster::grid::ice {

/// Converts proxies to and from text. The text is Ice's stringified proxy, or `bytes:HEX` if parsing that string would
/// yield a different proxy. The communicator must have no `Ice.Default.*` settings that change proxies, and must
/// support `ssl` endpoints.
[[nodiscard]] catalog::transfer::proxy_text_codec make_proxy_text_codec(const Ice::CommunicatorPtr& communicator);

/// Reads the applications, adapters and objects of a running registry. Omits built-in objects such as the locator.
[[nodiscard]] result<catalog::transfer::registry_data> read_registry(
    const admin_client& client, const catalog::transfer::proxy_text_codec& proxies);

struct server_states {
  std::vector<std::string> disabled;
  std::vector<std::string> unknown;  ///< servers whose nodes do not answer or may be shutting down
  std::vector<std::string> running;
};

[[nodiscard]] result<server_states> read_server_states(const admin_client& client);

/// The next three functions recognise, read and write the file format of `icegriddb --export` and `--import`.
[[nodiscard]] bool is_icegriddb_file(byte_view content);
[[nodiscard]] result<catalog::transfer::registry_data> read_icegriddb_file(const Ice::CommunicatorPtr& communicator,
                                                                           byte_view content);
[[nodiscard]] bytes write_icegriddb_file(const Ice::CommunicatorPtr& communicator, const catalog::state& state);

}  // namespace muster::grid::ice
