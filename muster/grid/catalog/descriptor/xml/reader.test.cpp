// tests/integration/test_app.py checks that this reader and icegridadmin read every element and attribute in the same
// way.

#include "muster/grid/catalog/descriptor/xml/reader.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/xml/bounds.hpp"
#include "muster/grid/catalog/descriptor/xml/memory_files.test.hpp"

namespace muster::grid::catalog::descriptor::xml {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::shared_ptr<IceGrid::ServerDescriptor> only_server(const memory_files& files, const options& read_options = {}) {
  return read_from(files, read_options).value().descriptor.nodes.at("n.1").servers.at(0);
}

TEST(xml_reader, puts_properties_from_attributes_before_property_elements) {
  const auto server = only_server(
      {{"a.xml",
        in_one_server(
            "<property name='P' value='1'/><adapter name='H'><object identity='c/o' property='Id'/></adapter>")}});
  EXPECT_EQ(server->propertySet.properties,
            (IceGrid::PropertyDescriptorSeq{{"H.Endpoints", "default"}, {"Id", "c/o"}, {"P", "1"}}));
  EXPECT_EQ(server->adapters.at(0).id, "${server}.H");
  EXPECT_EQ(server->adapters.at(0).objects.at(0).id, (Ice::Identity{"o", "c"}));
}

TEST(xml_reader, selects_a_target_by_its_plain_or_qualified_name) {
  // The target is in application "A", node "n.1", server "S". "A.n.t" selects it too, because the node's name begins
  // with "n.".
  const memory_files files{{"a.xml", in_one_server("<target name='t'><option>o</option></target>")}};
  for (const char* target : {"t", "A.t", "A.n.t", "A.n.1.t", "A.n.1.S.t"}) {
    EXPECT_EQ(only_server(files, {.targets = {target}})->options.size(), 1U) << target;
  }
  for (const char* target : {"", "tt", ".t", "At", "B.t", "n.1.t", "A.n.2.t", "A.n.1.S.x.t"}) {
    EXPECT_EQ(only_server(files, {.targets = {target}})->options.size(), 0U) << target;
    EXPECT_THAT(read_from(files, {.targets = {target}})->warnings, ElementsAre(HasSubstr("matches no <target>")));
  }
}

TEST(xml_reader, reads_a_nested_target_only_if_both_are_selected) {
  const memory_files files{{"a.xml", in_one_server("<target name='s'><target name='t'><option/></target></target>")}};
  EXPECT_EQ(only_server(files, {.targets = {"t"}})->options.size(), 0U);
  EXPECT_EQ(only_server(files, {.targets = {"s", "t"}})->options.size(), 1U);
}

TEST(xml_reader, includes_relative_to_the_including_file_and_passes_targets_down) {
  const auto server = only_server({
      {"a.xml", in_one_server("<include file='d/b.xml' targets='s t'/><include file='d/b.xml'/>")},
      {"d/b.xml", in_icegrid("<include file='c.xml'/><include file='/e.xml'/>")},
      {"d/c.xml", in_icegrid("<target name='t'><option>c</option></target>")},
      {"/e.xml", in_icegrid("<option>e</option>")},
  });
  EXPECT_THAT(server->options, ElementsAre("c", "e", "e"));
}

TEST(xml_reader, lets_a_command_line_variable_override_application_and_node_variables) {
  const std::vector<std::string> words{"v=a=b"};
  const auto loaded = read_from({{"a.xml", in_app("<variable name='v'/><node name='n'><variable name='v'/></node>")}},
                                options_from(words));
  EXPECT_EQ(loaded.value().descriptor.variables.at("v"), "a=b");
  EXPECT_TRUE(loaded.value().descriptor.nodes.at("n").variables.empty());
}

TEST(xml_reader, fetches_default_templates_only_if_the_file_imports_them) {
  const options read_options{.default_templates = [] { return fail(errc::unavailable, "no registry"); }};
  EXPECT_EQ(refusal_of({{"a.xml", in_app("")}}, read_options), "not refused");
  EXPECT_EQ(
      refusal_of({{"a.xml", in_icegrid("<application name='A' import-default-templates='true'/>")}}, read_options),
      "a.xml:2:1: the default templates cannot be imported: no registry");
}

TEST(xml_reader, warns_when_a_repeated_node_element_drops_the_load_factor) {
  EXPECT_THAT(read_from({{"a.xml", in_app("<node name='n' load-factor='2'/>\n<node name='n'/>")}}).value().warnings,
              ElementsAre(StartsWith("a.xml:3:1: node 'n' loses its load-factor")));
}

TEST(xml_reader, names_the_place_and_the_cause_of_an_invalid_element) {
  const std::map<std::string, std::string> cases{
      {"<grid/>", "1:1: the outermost element is <grid>"},
      {"\n <icegrid/>", "2:2: <icegrid> contains no <application>"},
      {in_icegrid("<application name='A'/>\n<application name='B'/>"), "3:1: this is a second <application>"},
      {in_app("<nod/>"), "2:1: <application> takes no element <nod>; allowed: description, distrib, node,"},
      {in_app("<node/>"), "2:1: <node> needs the attribute 'name'"},
      {in_app("<node name=''/>"), "2:1: the attribute 'name' of <node> must not be empty"},
      {in_app("<node name='n' load='1'/>"), "2:1: <node> takes no attribute 'load' here; allowed: name, load-factor"},
      {in_app("<server/>"), "2:1: <server> is not allowed in <application>; it belongs in <node> or"},
      {in_app("\n  oops\n"), "3:3: <application> takes no text, but contains 'oops'"},
      {in_app("<server-template id='T'/>"), "2:1: the template 'T' needs a <server>"},
      {in_app("<server-template id='T'><parameter name='p'/>\n<parameter name='p'/></server-template>"),
       "3:1: the parameter 'p' is already defined"},
      {in_app("<properties id='P'/>\n<properties id='P'/>"), "3:1: the property set 'P' is already defined"},
      {in_app("<replica-group id='G'>\n<load-balancing type='x'/></replica-group>"), "3:1: the type of <load-bal"},
      {in_app("<include file='b.xml'/>"), "2:1: cannot read 'b.xml'"},
      {in_one_server("<service/>"), "2:1: <service> is not allowed in <server>"},
      {in_one_server("<option><b/></option>"), "2:9: <option> takes only text"},
      {in_one_server("<adapter name='H' server-lifetime='1'/>"),
       "2:1: the attribute 'server-lifetime' of <adapter> is"},
      {in_one_server("<adapter name='H'><object identity='a/b/c'/></adapter>"), "2:19: 'a/b/c' is not an identity"},
      {in_one_server("<properties><property name='P'/>\n<properties refid='R'/></properties>"), "3:1: a reference"},
      {in_one_server("<dbenv name='D' home='h'>\n<dbproperty name='P'/></dbenv>"), "3:1: <dbproperty> is allowed only"},
  };
  for (const auto& [text, message] : cases) EXPECT_THAT(refusal_of({{"a.xml", text}}), StartsWith("a.xml:" + message));
}

TEST(xml_reader, names_a_cycle_of_includes) {
  EXPECT_EQ(refusal_of({{"a.xml", in_app("<include file='b.xml'/>")},
                        {"b.xml", in_icegrid("  <include file='c.xml'/>")},
                        {"c.xml", in_icegrid("<include file='b.xml'/>")}}),
            "c.xml:2:1: the includes form a cycle: b.xml -> c.xml -> b.xml (included from b.xml:2:3)");
}

/// Each of `length` files includes the next file `times` times. One more file, with `last_content`, ends the chain.
memory_files chain_of_includes(std::size_t length, std::size_t times, std::string last_content) {
  memory_files files{{"a.xml", in_app("<include file='0'/>")}, {std::to_string(length), std::move(last_content)}};
  for (std::size_t i = 0; i < length; ++i) {
    files[std::to_string(i)] = in_icegrid(repeated(fmt::format("<include file='{}'/>", i + 1), times));
  }
  return files;
}

TEST(xml_reader, limits_the_depth_number_and_size_of_includes) {
  EXPECT_THAT(refusal_of(chain_of_includes(/*length=*/100, /*times=*/1, "<icegrid/>")),
              HasSubstr("nested more than 64 deep"));
  EXPECT_THAT(refusal_of(chain_of_includes(/*length=*/40, /*times=*/2, "<icegrid/>")),
              HasSubstr("more than 10000 includes"));
  EXPECT_THAT(refusal_of(chain_of_includes(/*length=*/1, /*times=*/17, "<icegrid/>" + std::string(mebibyte, ' '))),
              HasSubstr("larger than 16 MiB in total"));
  EXPECT_THAT(refusal_of({{"a.xml", in_app("<include file='b' targets='" + repeated("t ", 1001) + "'/>")}}),
              HasSubstr("longer than 2000 bytes"));
  const auto many_elements = in_icegrid("<target name='t'>" + repeated("<a/>", 1000) + "</target>");
  EXPECT_THAT(refusal_of(chain_of_includes(/*length=*/1, /*times=*/2000, many_elements)),
              HasSubstr("more than 128 MiB of memory"));
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor::xml
