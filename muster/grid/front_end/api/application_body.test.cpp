#include "muster/grid/front_end/api/application_body.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::grid::front_end::api {
namespace {

std::string name_in_body(std::string_view body) {
  const auto loaded = read_application_body(body);
  if (!loaded) return loaded.error().message;
  return loaded->warnings.empty() ? loaded->descriptor.name : loaded->warnings.front();
}

std::string declared_file(std::string_view encoding, std::string_view name) {
  return fmt::format("<?xml version='1.0' encoding='{}'?><icegrid><application name='{}'/></icegrid>", encoding, name);
}

TEST(application_body, that_is_xml_is_read_in_its_declared_encoding) {
  EXPECT_EQ(name_in_body(declared_file("windows-1252", "caf\xE9")), "café");
  EXPECT_EQ(name_in_body("\uFEFF" + declared_file("UTF-8", "café")), "café");
  EXPECT_THAT(name_in_body("\uFEFF" + declared_file("ISO-8859-1", "café")),
              testing::StartsWith("body:1:1: the file declares the encoding ISO-8859-1"));
}

TEST(application_body, that_is_json_does_not_have_its_files_decoded_twice) {
  for (const char* encoding : {"UTF-8", "ISO-8859-1", "windows-1252", "UTF-16"}) {
    const auto files = fmt::format(R"("a": "<icegrid><include file='b'/></icegrid>", "b": "\ufeff{}")",
                                   declared_file(encoding, "café"));
    EXPECT_EQ(name_in_body("\uFEFF\r\n{\"main\": \"a\",\r\n\"files\": {" + files + "}}\r\n"), "café") << encoding;
  }
}

TEST(application_body, with_millions_of_json_values_is_rejected_before_it_is_parsed) {
  // The text is cut short, so the parser would report a syntax error.
  std::string numbers = R"({"main": "\\", "targets": [)";
  for (int i = 0; i < 200'000; ++i) numbers += "1,";
  EXPECT_EQ(name_in_body(numbers), "the body has more than 200000 JSON values");
  const auto file = R"(<icegrid><!--\")" + std::string(300'000, ',') + "--><application name='a'/></icegrid>";
  EXPECT_EQ(name_in_body(R"({"files": {"a": ")" + file + R"("}})"), "a");
}

TEST(application_body, cannot_multiply_its_size_with_long_names_or_many_targets) {
  const std::string name(4097, 'x');
  for (const auto& member : {R"("main": ")" + name + '"', R"("targets": [")" + name + R"("])",
                             R"("files": {")" + name + R"(": ""})", R"("variables": {")" + name + R"(": ""})"}) {
    EXPECT_THAT(name_in_body('{' + member + '}'), testing::EndsWith("with names of at most 4096 bytes"));
  }
  EXPECT_THAT(name_in_body("<icegrid><include file='" + name + "'/></icegrid>"),
              testing::EndsWith("a path exceeds 4096 bytes"));
  std::string targets = R"({"files": {"a": "<icegrid><application name='a'/></icegrid>"}, "targets": ["t")";
  for (int i = 1; i < 1000; ++i) targets += R"(, "t")";
  EXPECT_EQ(name_in_body(targets + "]}"), "a: the target 't' matches no <target> element");
  EXPECT_EQ(name_in_body(targets + R"(], "variables": {"v": ""}})"),
            "the request has more than 1000 targets and variables");
}

TEST(application_body, with_a_json_syntax_error_gets_its_position) {
  EXPECT_THAT(name_in_body("{?"), testing::EndsWith("at line 1, column 2"));
  EXPECT_THAT(name_in_body("\n{\"main\":\n  ?}"), testing::EndsWith("at line 3, column 3"));
}

}  // namespace
}  // namespace muster::grid::front_end::api
