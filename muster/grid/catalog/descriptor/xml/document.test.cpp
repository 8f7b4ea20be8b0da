#include "muster/grid/catalog/descriptor/xml/document.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/xml/memory_files.test.hpp"

namespace muster::grid::catalog::descriptor::xml {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string syntax_error_of(std::string_view text) {
  const auto parsed = parse_document("f", text);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(xml_document, joins_entities_cdata_and_crlf_lines_into_one_text) {
  const auto parsed = parse_document("f", "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;&#233;<!-- c -->\r\n<![CDATA[<&]]></a>");
  EXPECT_EQ(parsed.value().root.children.at(0).text, "xé\n<&");
}

TEST(xml_document, explains_common_typing_errors) {
  const std::map<std::string, std::string> cases{
      {"", "f:1:1: the file has no element"},
      {"<a>\n<b>", "f:2:4: the file ends before <b> of line 2 is closed"},
      {"<a>\r\n<b>\r\n</a>", "f:3:3: this end tag does not match <b> of line 2"},
      {"<a b='é & y'/>", "f:1:10: unexpected &; write the character & as &amp;"},
      {"<a>?x=1&y=2</a>", "f:1:10: unexpected &; write the character & as &amp;"},
      {"<a b=“c”/>", "f:1:6: the value of an attribute must be in straight quotes"},
      {"<a b='c/><d/>", "f:1:10: unexpected <"},
      {"<a\u00A0b='c'/>", "f:1:3: a no-break space"},
      {"<a><!-- --debug --></a>", "f:1:11: a comment must not contain two hyphens"},
      {"<a>\x01</a>", "f:1:4: the control character U+0001"},
      {"<a>&nbsp;</a>", "f:1:4: an entity is not defined"},
  };
  for (const auto& [text, message] : cases) EXPECT_THAT(syntax_error_of(text), StartsWith(message));
}

TEST(xml_document, never_silently_drops_an_external_entity) {
  EXPECT_THAT(syntax_error_of("<!DOCTYPE a [<!ENTITY e SYSTEM 'b.xml'>]><a>&e;</a>"), HasSubstr("use <include"));
  EXPECT_THAT(syntax_error_of("<!DOCTYPE a SYSTEM 'a.dtd'><a b='&e;'/>"), HasSubstr("an entity is not defined"));
  EXPECT_EQ(syntax_error_of("<!DOCTYPE a SYSTEM 'a.dtd'><a/>"), "not refused");
}

TEST(xml_document, refuses_an_undefined_entity_although_an_external_dtd_could_define_it) {
  const std::string doctype = "<!DOCTYPE a SYSTEM 'a.dtd' [<!ENTITY e '&u;'><!ENTITY t '<b c=\"&u;\"/>'>]>\n";
  for (const char* root : {"<a>&u;</a>", "<a>&e;</a>", "<a>&t;</a>", "<a b='&lt;&e;'/>"}) {
    EXPECT_THAT(syntax_error_of(doctype + root), testing::ContainsRegex("^f:2:[14]: an entity is not defined")) << root;
  }
  EXPECT_THAT(syntax_error_of("<!DOCTYPE a [<!ENTITY % u 'x'>%u;]><a b='&u;'/>"), HasSubstr("is not defined"));
  EXPECT_THAT(syntax_error_of("<!DOCTYPE a SYSTEM 'a.dtd' [\n<!ATTLIST a b CDATA '&u;'>]><a/>"),
              StartsWith("f:2:1: <!ATTLIST> after an external DTD"));
  // Expat converts other encodings than UTF-8 in pieces, which can split a reference.
  for (std::size_t padding = 1000; padding < 1030; ++padding) {
    const auto start = "<?xml version='1.0' encoding='ISO-8859-1'?>" + doctype + "<a b='" + std::string(padding, 'x');
    EXPECT_EQ(syntax_error_of(start + "&quot;'/>"), "not refused");
    EXPECT_THAT(syntax_error_of(start + "&quo;'/>"), StartsWith("f:2:1: an entity is not defined"));
  }
}

TEST(xml_document, replaces_defined_entities_in_a_file_with_an_external_dtd) {
  const auto parsed = parse_document("f",
                                     "<!DOCTYPE a SYSTEM 'a.dtd' [<!ENTITY e '&f;'><!ENTITY f 'x'>]>"
                                     "<!-- &u; --><a b='&e;&amp;u;&#233;'>&e;<![CDATA[&u;]]></a>");
  EXPECT_EQ(parsed.value().root.attributes.at(0).second, "x&u;é");
  EXPECT_EQ(parsed.value().root.children.at(0).text, "x&u;");
}

/// Each entity consists of `copies` references to the previous entity.
std::string nested_entities(int depth, std::size_t copies) {
  std::string text = "<!DOCTYPE a [<!ENTITY e0 'laughter'>";
  for (int i = 1; i <= depth; ++i) {
    text += fmt::format("<!ENTITY e{} '{}'>", i, repeated(fmt::format("&e{};", i - 1), copies));
  }
  return fmt::format("{}]><a b='&e{};'/>", text, depth);
}

TEST(xml_document, bounds_entities_and_nesting) {
  EXPECT_EQ(syntax_error_of(nested_entities(/*depth=*/4, /*copies=*/10)), "not refused");
  EXPECT_THAT(syntax_error_of(nested_entities(/*depth=*/12, /*copies=*/10)),
              HasSubstr("entities expand the file to more than 4 MiB"));
  EXPECT_THAT(syntax_error_of(nested_entities(/*depth=*/5'000, /*copies=*/1)), HasSubstr("more than 1000 entities"));
  EXPECT_EQ(syntax_error_of(repeated("<a>", 10'000)), "f:1:193: elements are nested more than 64 deep");
}

TEST(xml_document, bounds_the_copies_of_a_default_attribute) {
  EXPECT_THAT(syntax_error_of(fmt::format("<!DOCTYPE a [<!ATTLIST b c CDATA '{}'>]><a>{}</a>",
                                          std::string(1'000'000, 'x'), repeated("<b/>", 1000))),
              HasSubstr("more than 128 MiB of memory"));
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor::xml
