#include "muster/grid/node/configuration.hpp"

#include <gtest/gtest.h>

namespace muster::grid::node {
namespace {

/// The configuration file without its heading.
std::string property_lines(const catalog::descriptor::communicator_plan& communicator, std::int32_t ice_version = 0) {
  const std::string text = configuration_text(communicator, ice_version);
  return text.substr(text.find("\n\n") + 2);
}

std::string property_line(const catalog::descriptor::property& entry, std::int32_t ice_version = 0) {
  return property_lines({.properties = {entry}}, ice_version);
}

/// Configures an IceBox server with `properties`. Returns two communicators: the server's, then its service's.
std::vector<catalog::descriptor::communicator_plan> configured_box(
    const std::vector<catalog::descriptor::property>& properties, const configuration& node_settings) {
  return configure({.id = "box", .communicators = {{.properties = properties}, {.service = "s"}}}, node_settings)
      .communicators;
}

TEST(configure, gives_the_locator_to_communicators_without_one) {
  const auto box =
      configured_box({{"Ice.Default.Locator", "own"}}, {.default_locator = "node", .discovery = {{"P", "1"}}});
  EXPECT_EQ(property_lines(box[0]), "Ice.Default.Locator=own\n");
  EXPECT_EQ(property_lines(box[1]), "Ice.Default.Locator=node\nP=1\n");
}

TEST(configure, does_not_replace_a_java_servers_discovery_plugin_with_the_nodes_cpp_plugin) {
  const auto box = configured_box({{"Plugin", "java"}}, {.discovery = {{"Plugin", "cpp"}, {"Instance", "Lab"}}});
  EXPECT_EQ(property_lines(box[0]), "Plugin=java\nInstance=Lab\n");
}

TEST(configure, applies_overrides_to_servers_and_services) {
  const configuration node_settings{.default_locator = "node",
                                    .overrides = {{"A", "2"}, {"Ice.Default.Locator", "other"}}};
  for (const auto& communicator : configured_box({{"A", "1"}}, node_settings)) {
    EXPECT_EQ(property_value(communicator, "A"), "2");
    EXPECT_EQ(property_value(communicator, "Ice.Default.Locator"), "other");
  }
}

TEST(configure, redirects_the_streams_that_the_server_does_not_redirect_itself) {
  auto box = configured_box({}, {.output_directory = "/log"});
  EXPECT_EQ(property_lines(box[0]), "Ice.StdErr=/log/box.err\nIce.StdOut=/log/box.out\n");
  EXPECT_EQ(property_lines(box[1]), "");
  box = configured_box({{"Ice.StdOut", "own"}}, {.output_directory = "/log", .redirects_error_to_output = true});
  EXPECT_EQ(property_lines(box[0]), "Ice.StdOut=own\nIce.StdErr=/log/box.out\n");
}

TEST(configuration_text, escapes_only_characters_that_ice_would_misread) {
  EXPECT_EQ(property_line({"a=b#", "c=d#"}), "a\\=b\\#=c=d\\#\n");
  EXPECT_EQ(property_line({"a\\", "b\\"}), "a\\\\=b\\\n");
  EXPECT_EQ(property_line({"# a = b", ""}), "# a = b\n");
  EXPECT_EQ(escaped_value("  a b "), R"(\ \ a b\ )");
  EXPECT_EQ(escaped_value("  "), R"(\ \ )");
  EXPECT_EQ(escaped_value(R"(\\host\dir\#)"), R"(\\\host\dir\\\#)");
}

TEST(configuration_text, has_no_escapes_before_ice_3_3) {
  EXPECT_EQ(property_line({"a", " b#"}, /*ice_version=*/30201), "a= b#\n");
  EXPECT_EQ(property_line({"a", " b#"}, /*ice_version=*/30300), "a=\\ b\\#\n");
}

TEST(configuration_text, does_not_turn_a_line_break_into_another_property) {
  EXPECT_EQ(property_line({"a", "1\nb=2"}), "a=1 b=2\n");
}

}  // namespace
}  // namespace muster::grid::node
