#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "muster/base/record_codec.hpp"
#include "muster/grid/catalog/service_tables.hpp"

/// The base classes of the codecs for service records: that of the catalog, and that of the agents' messages.
namespace muster::grid::catalog {

// These records are nested without lengths, and replicas compare digests of their rows. So a new member would break
// older releases. docs/internals/recipes.md says how to add an attribute instead.
static_assert(boost::pfr::tuple_size_v<service_instance> == 6);
static_assert(boost::pfr::tuple_size_v<registration> == 8);
static_assert(boost::pfr::tuple_size_v<check_definition> == 18);
static_assert(boost::pfr::tuple_size_v<host> == 7);

/// The second format adds tagged addresses, gRPC checks, and external hosts. `agent_disk` is the second format plus
/// `agent_only_fields`, and is never sent.
enum class service_format : std::uint8_t { first = 1, second = 2, agent_disk = 3 };

template <typename Format>
struct basic_service_writer : record_writer<Format> {
  using record_writer<Format>::put;

  void put(const std::map<std::string, tagged_address>& addresses) {
    if (chosen != service_format::first) record_writer<Format>::put(addresses);
  }
  void put(const agent_only_fields& fields) {
    if (chosen == service_format::agent_disk) record_writer<Format>::put(fields);
  }

  service_format chosen{service_format::second};
};

template <typename Format>
struct basic_service_reader : record_reader<Format> {
  using record_reader<Format>::get;
  using record_reader<Format>::record_reader;

  // The second argument of `get_enum` is the highest valid enumerator.
  void get(health& status) { status = get_enum(this->in_, health::critical); }
  void get(check_kind& kind) {
    kind = get_enum(this->in_, found == service_format::agent_disk ? check_kind::script : check_kind::external);
  }
  void get(adapter_verdict& verdict) { verdict = get_enum(this->in_, adapter_verdict::gone); }
  void get(host_role& role) { role = get_enum(this->in_, host_role::server); }
  void get(std::map<std::string, tagged_address>& addresses) {
    if (found != service_format::first) record_reader<Format>::get(addresses);
  }
  void get(agent_only_fields& fields) {
    if (found == service_format::agent_disk) record_reader<Format>::get(fields);
  }

  service_format found{service_format::second};
};

}  // namespace muster::grid::catalog
