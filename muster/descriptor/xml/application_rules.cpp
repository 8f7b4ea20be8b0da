// The elements that give an application its structure.

#include <memory>
#include <set>
#include <string>

#include "muster/descriptor/xml/grammar.hpp"

namespace muster::descriptor::xml::rules {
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

void application(element_reader& reader, scope inside) {
  inside.application = reader.walk().begin_application();
  if (!inside.application) return reader.refuse("this is a second <application>; give each its own file");
  reader.walk().record_position(reader.start(), {});
  const options& chosen = reader.walk().read_options();
  if (reader.boolean("import-default-templates", false) && chosen.default_templates) {
    auto defaults = chosen.default_templates();
    if (!defaults) return reader.refuse("the default templates cannot be imported: {}", defaults.error().message);
    *inside.application = *std::move(defaults);
  }
  inside.application->name = reader.required("name");
  inside.application->variables = chosen.variables;
  inside.description = &inside.application->description;
  reader.read_children(inside);
}

void node(element_reader& reader, scope inside) {
  const std::string name = reader.required("name");
  // A second <node> with the same name adds to the first.
  inside.node = &inside.application->nodes[name];
  reader.walk().record_position(reader.start(), {application_part::kind::node, inside.node});
  if (!inside.node->loadFactor.empty() && !reader.has("load-factor")) {
    reader.walk().warn(
        reader.start(),
        fmt::format("node '{}' loses its load-factor, because this element does not repeat it", excerpt(name)));
  }
  inside.node->loadFactor = reader.optional("load-factor");
  inside.node_name = name;
  inside.description = &inside.node->description;
  reader.read_children(inside);
}

void variable(element_reader& reader, scope inside) {
  const std::string name = reader.required("name");
  std::string value = reader.optional("value");
  auto& defined = inside.node ? inside.node->variables : inside.application->variables;
  if (!reader.walk().read_options().variables.contains(name)) defined[name] = std::move(value);
  reader.read_children(inside);
}

void description(element_reader& reader, scope inside) { *inside.description = reader.read_text(inside); }

void replica_group(element_reader& reader, scope inside) {
  reader.walk().record_position(
      reader.start(), {application_part::kind::replica_group, nullptr, inside.application->replicaGroups.size()});
  auto& group = inside.application->replicaGroups.emplace_back();
  group.id = reader.required("id");
  group.proxyOptions = reader.optional("proxy-options");
  group.filter = reader.optional("filter");
  // Without <load-balancing> a client gets all members.
  group.loadBalancing = std::make_shared<IceGrid::RandomLoadBalancingPolicy>("0");
  inside.replica_group = &group;
  inside.description = &group.description;
  reader.read_children(inside);
}

void load_balancing(element_reader& reader, scope inside) {
  inside.replica_group->loadBalancing = read_policy(reader);
  reader.read_children(inside);
}

void any_template(element_reader& reader, scope inside) {
  const bool of_server = reader.name() == "server-template";
  const std::string id = reader.required("id");
  auto& defined = of_server ? inside.application->serverTemplates : inside.application->serviceTemplates;
  if (defined.contains(id)) return reader.refuse("the {} '{}' is already defined", reader.name(), excerpt(id));
  IceGrid::TemplateDescriptor& added = defined[id];
  (of_server ? inside.server_template : inside.service_template) = &added;
  std::set<std::string> parameters;
  inside.parameters = &parameters;
  reader.read_children(inside);
  if (!added.descriptor) {
    reader.refuse("the template '{}' needs a {}", excerpt(id), of_server ? "<server> or <icebox>" : "<service>");
  }
}

void parameter(element_reader& reader, scope inside) {
  const std::string name = reader.required("name");
  if (!inside.parameters->insert(name).second) {
    return reader.refuse("the parameter '{}' is already defined", excerpt(name));
  }
  inside.any_template()->parameters.push_back(name);
  if (reader.has("default")) inside.any_template()->parameterDefaults[name] = reader.optional("default");
  reader.read_children(inside);
}

void distribution(element_reader& reader, scope inside) {
  inside.distribution = inside.server ? &inside.server->distrib : &inside.application->distrib;
  inside.distribution->icepatch = reader.optional("icepatch", "${application}.IcePatch2/server");
  reader.read_children(inside);
}

void directory(element_reader& reader, scope inside) {
  inside.distribution->directories.push_back(reader.read_text(inside));
}

}  // namespace muster::descriptor::xml::rules
