// Reads the elements that give an application its structure.

#include <memory>
#include <set>
#include <string>

#include "muster/grid/catalog/descriptor/xml/grammar.hpp"

namespace muster::grid::catalog::descriptor::xml::rules {
namespace {

std::shared_ptr<IceGrid::LoadBalancingPolicy> read_policy(element_reader& reader) {
  const std::string type = reader.required("type");
  const std::string replicas = reader.optional("n-replicas", "1");
  if (type == "random") return std::make_shared<IceGrid::RandomLoadBalancingPolicy>(replicas);
  if (type == "ordered") return std::make_shared<IceGrid::OrderedLoadBalancingPolicy>(replicas);
  if (type == "round-robin") return std::make_shared<IceGrid::RoundRobinLoadBalancingPolicy>(replicas);
  if (type == "adaptive") {
    return std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>(replicas, reader.optional("load-sample", "1"));
  }
  reader.refuse("the type of <load-balancing> is '{}'; it must be random, ordered, round-robin or adaptive",
                excerpt(type));
  return nullptr;
}

}  // namespace

void application(element_reader& reader, scope context) {
  context.application = reader.current_traversal().begin_application();
  if (!context.application) return reader.refuse("this is a second <application>; give each its own file");
  // Record the position of the application as a whole, which an empty `part` stands for.
  reader.current_traversal().record_position(reader.start(), /*part=*/{});
  const options& read_options = reader.current_traversal().read_options();
  if (reader.boolean("import-default-templates", /*fallback=*/false) && read_options.default_templates) {
    auto defaults = read_options.default_templates();
    if (!defaults) return reader.refuse("the default templates cannot be imported: {}", defaults.error().message);
    *context.application = *std::move(defaults);
  }
  context.application->name = reader.required("name");
  context.application->variables = read_options.variables;
  context.description = &context.application->description;
  reader.read_children(context);
}

void node(element_reader& reader, scope context) {
  const std::string name = reader.required("name");
  // A second <node> with the same name adds to the first.
  context.node = &context.application->nodes[name];
  reader.current_traversal().record_position(reader.start(), {application_part::kind::node, context.node});
  if (!context.node->loadFactor.empty() && !reader.has("load-factor")) {
    reader.current_traversal().warn(reader.start(),
                                    fmt::format("node '{}' loses its load-factor, because this later <node> element "
                                                "does not set it; repeat the attribute here",
                                                excerpt(name)));
  }
  context.node->loadFactor = reader.optional("load-factor");
  context.node_name = name;
  context.description = &context.node->description;
  reader.read_children(context);
}

void variable(element_reader& reader, scope context) {
  const std::string name = reader.required("name");
  std::string value = reader.optional("value");
  auto& definitions = context.node ? context.node->variables : context.application->variables;
  if (!reader.current_traversal().read_options().variables.contains(name)) definitions[name] = std::move(value);
  reader.read_children(context);
}

void description(element_reader& reader, scope context) { *context.description = reader.read_text(context); }

void replica_group(element_reader& reader, scope context) {
  reader.current_traversal().record_position(
      reader.start(), {application_part::kind::replica_group, nullptr, context.application->replicaGroups.size()});
  auto& group = context.application->replicaGroups.emplace_back();
  group.id = reader.required("id");
  group.proxyOptions = reader.optional("proxy-options");
  group.filter = reader.optional("filter");
  // Without <load-balancing>, a client gets the endpoints of all adapters in the group. n-replicas="0" means all.
  group.loadBalancing = std::make_shared<IceGrid::RandomLoadBalancingPolicy>("0");
  context.replica_group = &group;
  context.description = &group.description;
  reader.read_children(context);
}

void load_balancing(element_reader& reader, scope context) {
  context.replica_group->loadBalancing = read_policy(reader);
  reader.read_children(context);
}

void template_definition(element_reader& reader, scope context) {
  const bool is_server = reader.name() == "server-template";
  const std::string id = reader.required("id");
  auto& templates = is_server ? context.application->serverTemplates : context.application->serviceTemplates;
  if (templates.contains(id)) return reader.refuse("the {} '{}' is already defined", reader.name(), excerpt(id));
  IceGrid::TemplateDescriptor& definition = templates[id];
  (is_server ? context.server_template : context.service_template) = &definition;
  std::set<std::string> parameter_names;
  context.parameter_names = &parameter_names;
  reader.read_children(context);
  if (!definition.descriptor) {
    reader.refuse("the template '{}' needs a {}", excerpt(id), is_server ? "<server> or <icebox>" : "<service>");
  }
}

void parameter(element_reader& reader, scope context) {
  const std::string name = reader.required("name");
  if (!context.parameter_names->insert(name).second) {
    return reader.refuse("the parameter '{}' is already defined", excerpt(name));
  }
  context.enclosing_template()->parameters.push_back(name);
  if (reader.has("default")) context.enclosing_template()->parameterDefaults[name] = reader.optional("default");
  reader.read_children(context);
}

void distribution(element_reader& reader, scope context) {
  context.distribution = context.server ? &context.server->distrib : &context.application->distrib;
  context.distribution->icepatch = reader.optional("icepatch", "${application}.IcePatch2/server");
  reader.read_children(context);
}

void directory(element_reader& reader, scope context) {
  context.distribution->directories.push_back(reader.read_text(context));
}

}  // namespace muster::grid::catalog::descriptor::xml::rules
