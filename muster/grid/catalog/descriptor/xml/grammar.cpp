#include "muster/grid/catalog/descriptor/xml/grammar.hpp"

#include <array>
#include <string_view>
#include <vector>

#include <fmt/ranges.h>

namespace muster::grid::catalog::descriptor::xml {
namespace {

/// Where an element is allowed.
struct allowed_place {
  std::string_view parents;  ///< the allowed parent elements, as text for error messages
  bool (*allows)(const scope&);
};

bool is_at_application_level(const scope& context) {
  return context.application && !context.node && !context.enclosing_template() && !context.replica_group &&
         !context.property_set;
}

bool takes_server(const scope& context) {
  return (context.node || context.server_template) && !context.server && !context.server_instance;
}

bool takes_service(const scope& context) {
  return (context.icebox || context.service_template) && !context.service && !context.service_instance;
}

/// Whether the scope is inside a `<service>`, or inside a server that is not an IceBox.
bool in_service_or_plain_server(const scope& context) { return context.service || (context.server && !context.icebox); }

constexpr allowed_place in_application{"<application>", is_at_application_level};
constexpr allowed_place in_node_or_template{"<node> or <server-template>", takes_server};
constexpr allowed_place in_server{"<server> or <icebox>",
                                  [](const scope& context) { return context.server != nullptr; }};

struct element_kind {
  std::string_view name;
  void (*rule)(element_reader&, scope);
  allowed_place place;
};

// `context.communicator` is the enclosing <server>, <icebox> or <service>. `context.description` is where the text of a
// <description> would be stored; it is set everywhere inside an <application>.
constexpr auto element_kinds = std::to_array<element_kind>({
    {"adapter",
     rules::adapter,
     {"<server> or <service>",
      [](const scope& context) { return in_service_or_plain_server(context) && !context.adapter; }}},
    {"allocatable", rules::object, {"<adapter>", [](const scope& context) { return context.adapter != nullptr; }}},
    {"application", rules::application, {"<icegrid>", [](const scope& context) { return !context.application; }}},
    {"dbenv",
     rules::database,
     {"<server> or <service>",
      [](const scope& context) { return in_service_or_plain_server(context) && !context.database; }}},
    {"dbproperty",
     rules::database_property,
     {"<dbenv>", [](const scope& context) { return context.database != nullptr; }}},
    {"description",
     rules::description,
     {"<application>", [](const scope& context) { return context.description != nullptr; }}},
    {"directory",
     rules::directory,
     {"<distrib>", [](const scope& context) { return context.distribution != nullptr; }}},
    {"distrib",
     rules::distribution,
     {"<application>, <server> or <icebox>",
      [](const scope& context) { return is_at_application_level(context) || (context.server && !context.service); }}},
    {"env", rules::environment, in_server},
    {"icebox", rules::server, in_node_or_template},
    {"load-balancing",
     rules::load_balancing,
     {"<replica-group>", [](const scope& context) { return context.replica_group != nullptr; }}},
    {"log",
     rules::log,
     {"<server>, <icebox> or <service>", [](const scope& context) { return context.communicator != nullptr; }}},
    {"node", rules::node, in_application},
    {"object",
     rules::object,
     {"<adapter> or <replica-group>", [](const scope& context) { return context.adapter || context.replica_group; }}},
    {"option", rules::option, in_server},
    {"parameter",
     rules::parameter,
     {"<server-template> or <service-template>",
      [](const scope& context) { return context.enclosing_template() != nullptr; }}},
    {"properties",
     rules::property_set,
     {"<application>, <node>, a server, a service or an instance",
      [](const scope& context) {
        return context.communicator || (context.application && !context.enclosing_template());
      }}},
    {"property",
     rules::property,
     {"<properties>, <server>, <icebox> or <service>",
      [](const scope& context) { return context.property_set || context.communicator; }}},
    {"replica-group",
     rules::replica_group,
     {"<application>", [](const scope& context) { return context.application && !context.replica_group; }}},
    {"server", rules::server, in_node_or_template},
    {"server-instance",
     rules::server_instance,
     {"<node>", [](const scope& context) { return context.node && takes_server(context); }}},
    {"server-template", rules::template_definition, in_application},
    {"service", rules::service, {"<icebox> or <service-template>", takes_service}},
    {"service-instance",
     rules::service_instance,
     {"<icebox>", [](const scope& context) { return context.icebox && takes_service(context); }}},
    {"service-template", rules::template_definition, in_application},
    {"variable",
     rules::variable,
     {"<application> or <node>", [](const scope& context) { return context.application != nullptr; }}},
});

}  // namespace

void read_element(element_reader& reader, const scope& context) {
  for (const element_kind& kind : element_kinds) {
    if (kind.name != reader.name()) continue;
    if (kind.place.allows(context)) return kind.rule(reader, context);
    return reader.refuse("<{}> is not allowed in <{}>; it belongs in {}{}", kind.name, context.parent,
                         kind.place.parents,
                         context.application ? "" : ". If another file includes this one, load that file instead");
  }
  std::vector<std::string_view> allowed;
  for (const element_kind& kind : element_kinds) {
    if (kind.place.allows(context)) allowed.push_back(kind.name);
  }
  reader.refuse("<{}> takes no element <{}>; allowed: {}, include, target", context.parent, excerpt(reader.name()),
                fmt::join(allowed, ", "));
}

}  // namespace muster::grid::catalog::descriptor::xml
