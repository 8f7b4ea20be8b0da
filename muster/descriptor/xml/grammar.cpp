#include "muster/descriptor/xml/grammar.hpp"

#include <array>
#include <string_view>
#include <vector>

#include <fmt/ranges.h>

namespace muster::descriptor::xml {
namespace {

/// Where an element is allowed: `parents` is the text for messages, and `allows` is the check.
struct placement {
  std::string_view parents;
  bool (*allows)(const scope&);
};

bool is_top_of_application(const scope& in) {
  return in.application && !in.node && !in.any_template() && !in.replica_group && !in.property_set;
}

bool takes_server(const scope& in) { return (in.node || in.server_template) && !in.server && !in.server_instance; }

bool takes_service(const scope& in) {
  return (in.icebox || in.service_template) && !in.service && !in.service_instance;
}

bool takes_adapter(const scope& in) { return in.service || (in.server && !in.icebox); }

constexpr placement in_application{"<application>", is_top_of_application};
constexpr placement in_node_or_template{"<node> or <server-template>", takes_server};
constexpr placement in_server{"<server> or <icebox>", [](const scope& in) { return in.server != nullptr; }};

struct element_kind {
  std::string_view name;
  void (*rule)(element_reader&, scope);
  placement place;
};

constexpr auto element_kinds = std::to_array<element_kind>({
    {"adapter",
     rules::adapter,
     {"<server> or <service>", [](const scope& in) { return takes_adapter(in) && !in.adapter; }}},
    {"allocatable", rules::object, {"<adapter>", [](const scope& in) { return in.adapter != nullptr; }}},
    {"application", rules::application, {"<icegrid>", [](const scope& in) { return !in.application; }}},
    {"dbenv",
     rules::database,
     {"<server> or <service>", [](const scope& in) { return takes_adapter(in) && !in.database; }}},
    {"dbproperty", rules::database_property, {"<dbenv>", [](const scope& in) { return in.database != nullptr; }}},
    {"description", rules::description, {"<application>", [](const scope& in) { return in.description != nullptr; }}},
    {"directory", rules::directory, {"<distrib>", [](const scope& in) { return in.distribution != nullptr; }}},
    {"distrib",
     rules::distribution,
     {"<application>, <server> or <icebox>",
      [](const scope& in) { return is_top_of_application(in) || (in.server && !in.service); }}},
    {"env", rules::environment, in_server},
    {"icebox", rules::server, in_node_or_template},
    {"load-balancing",
     rules::load_balancing,
     {"<replica-group>", [](const scope& in) { return in.replica_group != nullptr; }}},
    {"log",
     rules::log,
     {"<server>, <icebox> or <service>", [](const scope& in) { return in.communicator != nullptr; }}},
    {"node", rules::node, in_application},
    {"object",
     rules::object,
     {"<adapter> or <replica-group>", [](const scope& in) { return in.adapter || in.replica_group; }}},
    {"option", rules::option, in_server},
    {"parameter",
     rules::parameter,
     {"<server-template> or <service-template>", [](const scope& in) { return in.any_template() != nullptr; }}},
    {"properties",
     rules::property_set,
     {"<application>, <node>, a server, a service or an instance",
      [](const scope& in) { return in.communicator || (in.application && !in.any_template()); }}},
    {"property",
     rules::property,
     {"<properties>, <server>, <icebox> or <service>",
      [](const scope& in) { return in.property_set || in.communicator; }}},
    {"replica-group",
     rules::replica_group,
     {"<application>", [](const scope& in) { return in.application && !in.replica_group; }}},
    {"server", rules::server, in_node_or_template},
    {"server-instance",
     rules::server_instance,
     {"<node>", [](const scope& in) { return in.node && takes_server(in); }}},
    {"server-template", rules::any_template, in_application},
    {"service", rules::service, {"<icebox> or <service-template>", takes_service}},
    {"service-instance",
     rules::service_instance,
     {"<icebox>", [](const scope& in) { return in.icebox && takes_service(in); }}},
    {"service-template", rules::any_template, in_application},
    {"variable",
     rules::variable,
     {"<application> or <node>", [](const scope& in) { return in.application != nullptr; }}},
});

}  // namespace

void read_element(element_reader& reader, const scope& inside) {
  for (const element_kind& kind : element_kinds) {
    if (kind.name != reader.name()) continue;
    if (kind.place.allows(inside)) return kind.rule(reader, inside);
    return reader.refuse("<{}> is not allowed in <{}>; it belongs in {}{}", kind.name, inside.parent,
                         kind.place.parents,
                         inside.application ? "" : ", unless this file is meant to be included by another");
  }
  std::vector<std::string_view> allowed;
  for (const element_kind& kind : element_kinds) {
    if (kind.place.allows(inside)) allowed.push_back(kind.name);
  }
  reader.refuse("<{}> takes no element <{}>; allowed: {}, include, target", inside.parent, excerpt(reader.name()),
                fmt::join(allowed, ", "));
}

}  // namespace muster::descriptor::xml
