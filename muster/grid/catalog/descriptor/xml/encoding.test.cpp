#include "muster/grid/catalog/descriptor/xml/encoding.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/xml/memory_files.test.hpp"

namespace muster::descriptor::xml {
namespace {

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

TEST(xml_encoding, gives_the_same_application_however_the_file_was_saved) {
  for (const std::string& content : {
           "\xEF\xBB\xBF" + declaration_for("ISO-8859-1") + utf8_file,
           "\r\n<!-- Licence -->\r\n" + declaration_for("latin-1") + latin1_file,
           declaration_for("windows-1252") + latin1_file + "\x1A",
           declaration_for("utf-16") + utf8_file,
           "\xFF\xFE" + widened(declaration_for("UTF-8") + latin1_file, 0, 1),
           "\xFE\xFF" + widened(latin1_file, 1, 0),
           widened(latin1_file, 0, 1),
           widened(latin1_file, 0, 3),
           widened(latin1_file, 3, 0),
       }) {
    const auto loaded = read_from({{"a.xml", content}});
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded->descriptor.name, "café");
    EXPECT_TRUE(loaded->warnings.empty());
  }
}

TEST(xml_encoding, is_not_guessed) {
  EXPECT_THAT(refusal_of({{"a.xml", latin1_file}}), StartsWith("a.xml:1:32: the byte 0xE9 is not valid UTF-8; save"));
  EXPECT_THAT(refusal_of({{"a.xml", declaration_for("runes") + utf8_file}}),
              HasSubstr("the encoding 'RUNES' is unknown"));
  EXPECT_THAT(read_from({{"a.xml", declaration_for("ISO-8859-1") + utf8_file}}).value().warnings,
              ElementsAre(HasSubstr("looks like UTF-8")));
}

TEST(xml_encoding, does_not_shift_the_line_and_column_of_an_error) {
  EXPECT_THAT(refusal_of({{"a.xml", "\xEF\xBB\xBF<!-- é -->\n<?xml\nversion='1.0'?><a/>"}}), StartsWith("a.xml:3:16:"));
}

}  // namespace
}  // namespace muster::descriptor::xml
