// How the reader treats the encodings in which a descriptor may be saved.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/xml/memory_files.test.hpp"

namespace muster::grid::catalog::descriptor::xml {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr const char* utf8_file = "<icegrid><application name='café'/></icegrid>";
constexpr const char* latin1_file = "<icegrid><application name='caf\xE9'/></icegrid>";

std::string declaration_for(std::string_view encoding) {
  return fmt::format("<?xml version='1.0' encoding='{}'?>\n", encoding);
}

/// Converts Latin-1 to UTF-16 or UTF-32 by putting zeros around each byte; (0, 1) gives UTF-16LE.
std::string widened(std::string_view latin1, std::size_t zeros_before, std::size_t zeros_after) {
  std::string wide;
  for (const char byte : latin1) wide.append(zeros_before, 0).append(1, byte).append(zeros_after, 0);
  return wide;
}

std::string refusal_of_file(const std::string& content) { return refusal_of({{"a.xml", content}}); }

TEST(xml_encoding, gives_the_same_application_however_the_file_was_saved) {
  for (const std::string& content : {
           std::string{"\uFEFF"} + utf8_file,
           "\uFEFF" + declaration_for("utf-8") + utf8_file,
           declaration_for("utf8") + utf8_file,
           std::string{"<?xml version='1.0'?>\r\n<!-- Licence -->\r\n"} + utf8_file + "\r\n",
           declaration_for("ISO-8859-1") + latin1_file,
           declaration_for("latin1") + latin1_file,
           declaration_for("windows-1252") + latin1_file,
           "\xFF\xFE" + widened(declaration_for("UTF-16") + latin1_file, 0, 1),
           "\xFE\xFF" + widened(latin1_file, 1, 0),
           widened(declaration_for("UTF-16BE") + latin1_file, 1, 0),
           widened(latin1_file, 0, 1),
       }) {
    const auto loaded = read_from({{"a.xml", content}});
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded->descriptor.name, "café");
    EXPECT_TRUE(loaded->warnings.empty());
  }
}

TEST(xml_encoding, may_be_a_code_page_of_one_or_two_bytes) {
  const auto name_in = [](std::string_view encoding, std::string_view bytes) {
    const auto loaded = read_from(
        {{"a.xml", fmt::format("{}<icegrid><application name='{}'/></icegrid>", declaration_for(encoding), bytes)}});
    return loaded ? loaded->descriptor.name : loaded.error().message;
  };
  EXPECT_EQ(name_in("windows-1252", "\x80\x93"), "€“");
  EXPECT_EQ(name_in("windows-1255", "\xE0\xE1"), "\u05D0\u05D1");
  EXPECT_EQ(name_in("Shift_JIS", "\x93\xFA\x96\x7B"), "日本");
  EXPECT_THAT(name_in("windows-1252", "\x81"), StartsWith("a.xml:2:29: the byte 0x81 is not allowed here, or cannot"));
  EXPECT_THAT(name_in("Shift_JIS", "\\"), StartsWith("a.xml:2:29: the byte 0x5C")) << "it must not become a yen sign";
  EXPECT_EQ(name_in("cp932", "a~b"), "a~b");
  EXPECT_THAT(name_in("EUC-JP", "\x8F\xB0\xA1"), StartsWith("a.xml:2:29: the byte 0x8F"));
}

TEST(xml_encoding, of_an_included_file_is_its_own) {
  const std::string main = "\xFF\xFE" + widened(in_icegrid("<include file='b.xml'/>"), 0, 1);
  EXPECT_EQ(read_from({{"a.xml", main}, {"b.xml", declaration_for("cp1252") + latin1_file}}).value().descriptor.name,
            "café");
  EXPECT_THAT(refusal_of({{"a.xml", main}, {"b.xml", latin1_file}}),
              testing::AllOf(StartsWith("b.xml:1:32: the byte 0xE9"), HasSubstr("(included from a.xml:2:1)")));
}

TEST(xml_encoding, is_not_guessed) {
  EXPECT_THAT(refusal_of_file(latin1_file), StartsWith("a.xml:1:32: the byte 0xE9 is not valid UTF-8; save"));
  EXPECT_THAT(refusal_of_file(declaration_for("runes") + utf8_file),
              StartsWith("a.xml:1:31: the encoding 'runes' is unknown"));
  EXPECT_THAT(read_from({{"a.xml", declaration_for("ISO-8859-1") + utf8_file}}).value().warnings,
              ElementsAre(StartsWith("a.xml:1:1: the file looks like UTF-8")));
}

TEST(xml_encoding, must_be_declared_at_the_very_start) {
  for (const char* above : {"\r\n", "<!-- Licence -->\n", "\uFEFF\n"}) {
    EXPECT_THAT(refusal_of_file(above + declaration_for("UTF-8") + utf8_file),
                StartsWith("a.xml:2:1: <?xml ...?> must be at the very start"));
  }
}

TEST(xml_encoding, must_not_be_utf32) {
  for (const std::string& text : {std::string{latin1_file}, declaration_for("UTF-32") + latin1_file}) {
    for (const std::string& content : {widened(text, 0, 3), std::string{"\xFF\xFE\0\0", 4} + widened(text, 0, 3),
                                       widened(text, 3, 0), std::string{"\0\0\xFE\xFF", 4} + widened(text, 3, 0)}) {
      EXPECT_THAT(refusal_of_file(content), ContainsRegex("^a.xml:1:[12]: the file is binary or in UTF-32; save"));
    }
  }
}

TEST(xml_encoding, must_be_the_declared_one) {
  for (const std::string& content : {
           "\uFEFF" + declaration_for("ISO-8859-1") + utf8_file,
           "\uFEFF" + declaration_for("windows-1252") + utf8_file,
           "\uFEFF" + declaration_for("UTF-16") + utf8_file,
           declaration_for("utf-16") + utf8_file,
           "\xFF\xFE" + widened(declaration_for("UTF-8") + latin1_file, 0, 1),
           "\xFF\xFE" + widened(declaration_for("UTF-16BE") + latin1_file, 0, 1),
           "\xFE\xFF" + widened(declaration_for("windows-1252") + latin1_file, 1, 0),
           widened(declaration_for("ISO-8859-1") + latin1_file, 0, 1),
           widened(declaration_for("windows-1252") + latin1_file, 0, 1),
       }) {
    EXPECT_THAT(refusal_of_file(content),
                ContainsRegex("^a.xml:1:(1|31): the file declares the encoding .*, but is saved in another; save"));
  }
}

TEST(xml_encoding, does_not_shift_the_line_and_column_of_an_error) {
  for (const std::string lines : {"", "\r\n"}) {
    const std::string latin1 = lines + "<!-- \xE9 --><a/>";
    for (const std::string& content : {"\uFEFF" + lines + "<!-- é --><a/>", "\xFF\xFE" + widened(latin1, 0, 1),
                                       "\xFE\xFF" + widened(latin1, 1, 0), widened(latin1, 0, 1)}) {
      EXPECT_THAT(refusal_of_file(content), StartsWith(lines.empty() ? "a.xml:1:11:" : "a.xml:2:11:"));
    }
  }
  EXPECT_THAT(refusal_of_file("\uFEFF<?xml\nversion='1.0'?><a/>"), StartsWith("a.xml:2:16:"));
  EXPECT_THAT(refusal_of_file(declaration_for("cp1252") + "<a b='\x80 & y'/>"), StartsWith("a.xml:2:10: unexpected &"));
  EXPECT_THAT(refusal_of_file(widened("<a b='\xE9 & y'/>", 1, 0)), StartsWith("a.xml:1:10: this is not well-formed"));
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor::xml
