#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/base/service_instance.hpp"

/// The bodies of Consul's interface that the client writes and reads.
namespace muster::client {

/// The id of the check that `registration_body` defines.
[[nodiscard]] inline std::string check_id_of(const service_instance& instance) { return "service:" + instance.id; }

/// The body for /v1/agent/service/register. The instance starts as passing, and is removed some time after its TTL has
/// expired.
[[nodiscard]] std::string registration_body(const service_instance& instance, duration ttl, const std::string& notes);

/// Reads an answer of /v1/health/service/NAME. Fails with `incompatible` for any other text.
[[nodiscard]] result<std::vector<service_instance>> read_instances(std::string_view body);

}  // namespace muster::client
