#include "muster/grid/catalog/descriptor/xml/document.hpp"

#include <algorithm>
#include <memory>
#include <optional>

// Without this macro, expat.h does not declare the functions that limit the expansion of entities.
#define XML_DTD 1
#include <expat.h>

#include "muster/base/invariant.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/descriptor/xml/bounds.hpp"

namespace muster::descriptor::xml {
namespace {

// Use the 64-bit functions with Expat 2.9 or later. It deprecates the older ones, whose results have only 32 bits on
// some platforms.
#if XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION >= 209
constexpr auto current_line_of = XML_GetCurrentLineNumber64;
constexpr auto current_column_of = XML_GetCurrentColumnNumber64;
constexpr auto current_byte_of = XML_GetCurrentByteIndex64;
#else
constexpr auto current_line_of = XML_GetCurrentLineNumber;
constexpr auto current_column_of = XML_GetCurrentColumnNumber;
constexpr auto current_byte_of = XML_GetCurrentByteIndex;
#endif

// `tree_builder` puts this line before the file's text. Without `standalone`, expat would silently drop undefined
// entities from a file that names an external DTD.
constexpr std::string_view standalone_declaration = "<?xml version='1.0' standalone='yes'?>\n";

/// Returns the likely cause of expat's "invalid token" error. `rest` begins with the character that expat refused.
std::string explain_invalid_token(std::string_view before, std::string_view rest) {
  const std::size_t last_delimiter = before.find_last_of("&;<>\"' \t\r\n");
  if (last_delimiter != std::string_view::npos && before[last_delimiter] == '&') {
    return "unexpected &; write the character & as &amp;";
  }
  if (before.ends_with("--")) return "a comment must not contain two hyphens in a row";
  if (before.ends_with('=')) return "the value of an attribute must be in straight quotes, \" or '";
  if (rest.starts_with('<') || before.ends_with('<')) {
    return "unexpected <; close the quote or tag before it, or write the character as &lt;";
  }
  if (rest.starts_with("\xC2\xA0")) return "a no-break space (U+00A0) is not allowed here; use an ordinary space";
  if (rest.starts_with("\xEF\xBB\xBF")) return "a byte order mark (U+FEFF) may appear only at the start of the file";
  if (const auto byte = static_cast<unsigned char>(rest.empty() ? ' ' : rest.front()); byte < ' ') {
    return fmt::format("the control character U+{:04X} is not allowed here", byte);
  }
  return fmt::format("this is not well-formed XML: unexpected '{}'", rest.substr(0, utf8_length(rest)));
}

/// Builds the tree from expat's callbacks, and stops expat when the file exceeds a limit in bounds.hpp.
class tree_builder {
 public:
  tree_builder(std::string_view file, std::string_view text) : file_{file}, text_{text} {
    MUSTER_INVARIANT(parser_ != nullptr, "there is memory for an XML parser");
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(
        parser_.get(),
        [](void* self, const char* name, const char** values) { builder_of(self).open_element(name, values); },
        [](void* self, const char*) { builder_of(self).close_element(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* part, int size) {
      builder_of(self).append_text({part, static_cast<std::size_t>(size)});
    });
    XML_SetEntityDeclHandler(parser_.get(), [](void* self, auto...) { builder_of(self).count_declaration(); });
    XML_SetAttlistDeclHandler(parser_.get(), [](void* self, auto...) { builder_of(self).count_declaration(); });
    XML_SetExternalEntityRefHandler(parser_.get(), [](auto...) -> int { return XML_STATUS_ERROR; });
    XML_SetBillionLaughsAttackProtectionActivationThreshold(parser_.get(), entity_bytes_max);
    XML_SetBillionLaughsAttackProtectionMaximumAmplification(parser_.get(), float{entity_factor_max});
  }

  [[nodiscard]] result<document> build() {
    const std::string input = fmt::format("{}{}", standalone_declaration, text_);
    if (XML_Parse(parser_.get(), input.data(), static_cast<int>(input.size()), XML_TRUE) == XML_STATUS_OK) {
      return document{std::move(open_elements_.front().children.front()), tree_bytes_};
    }
    return fail(error{errc::invalid_argument,
                      error_message_ ? *error_message_ : with_position(file_, current_position(), explain_error())});
  }

 private:
  static tree_builder& builder_of(void* self) { return *static_cast<tree_builder*>(self); }

  /// The parser's position in the original file. It corrects for Expat counting `standalone_declaration` as a line, and
  /// counting columns from 0.
  [[nodiscard]] position current_position() const {
    return {current_line_of(parser_.get()) - 1, current_column_of(parser_.get()) + 1};
  }

  void refuse(std::string_view message) {
    if (error_message_) return;
    error_message_ = with_position(file_, current_position(), message);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  /// Counts `size` bytes against the memory limit. Returns false if the limit is exceeded, or parsing has already
  /// failed.
  bool add_tree_bytes(std::size_t size) {
    tree_bytes_ += size;
    if (tree_bytes_ > tree_bytes_max) {
      refuse(fmt::format("the elements of the file need more than {} MiB of memory", tree_bytes_max / mebibyte));
    }
    return !error_message_;
  }

  void count_declaration() {
    if (++declaration_count_ > declarations_max) {
      refuse(fmt::format("the DOCTYPE declares more than {} entities and attributes", declarations_max));
    }
  }

  void open_element(std::string_view name, const char** names_and_values) {
    if (open_elements_.size() > depth_max) refuse(fmt::format("elements are nested more than {} deep", depth_max));
    if (!add_tree_bytes(sizeof(element) + name.size())) return;
    open_elements_.push_back({.start = current_position(), .name = std::string{name}});
    for (; *names_and_values != nullptr; names_and_values += 2) {
      const auto& attribute = open_elements_.back().attributes.emplace_back(names_and_values[0], names_and_values[1]);
      if (!add_tree_bytes(sizeof(attribute) + attribute.first.size() + attribute.second.size())) return;
    }
  }

  void close_element() {
    if (error_message_) return;  // ignore the end of <a/>, which expat reports even after XML_StopParser
    element closed = std::move(open_elements_.back());
    open_elements_.pop_back();
    open_elements_.back().children.push_back(std::move(closed));
  }

  void append_text(std::string_view part) {
    auto& siblings = open_elements_.back().children;
    const bool is_new_text = siblings.empty() || !siblings.back().name.empty();
    if (!add_tree_bytes(part.size() + (is_new_text ? sizeof(element) : 0))) return;
    if (is_new_text) siblings.push_back({.start = current_position()});
    siblings.back().text += part;
  }

  [[nodiscard]] std::string explain_error() const {
    const auto index = current_byte_of(parser_.get()) - std::ssize(standalone_declaration);
    const std::string_view before = text_.substr(0, static_cast<std::size_t>(std::max<XML_Index>(index, 0)));
    const std::string innermost =
        fmt::format("<{}> of line {}", excerpt(open_elements_.back().name), open_elements_.back().start.line);
    switch (const XML_Error code = XML_GetErrorCode(parser_.get())) {
      case XML_ERROR_NO_ELEMENTS:
        if (open_elements_.size() == 1) return "the file has no element; a descriptor begins with <icegrid>";
        return fmt::format("the file ends before {} is closed", innermost);
      case XML_ERROR_TAG_MISMATCH: return fmt::format("this end tag does not match {}", innermost);
      case XML_ERROR_INVALID_TOKEN: return explain_invalid_token(before, text_.substr(before.size()));
      case XML_ERROR_UNDEFINED_ENTITY:
        return "an entity is not defined; XML has only &amp; &lt; &gt; &quot; &apos; and numbers such as &#233;";
      case XML_ERROR_EXTERNAL_ENTITY_HANDLING: return "external entities are not read; use <include file=\"...\"/>";
      case XML_ERROR_AMPLIFICATION_LIMIT_BREACH:
        return fmt::format("entities expand the file to more than {} MiB and {} times its size",
                           entity_bytes_max / mebibyte, entity_factor_max);
      default: return fmt::format("this is not well-formed XML: {}", XML_ErrorString(code));
    }
  }

  std::string_view file_;
  std::string_view text_;
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_{XML_ParserCreate("UTF-8"), XML_ParserFree};
  std::vector<element> open_elements_{element{}};  ///< a dummy parent of the root, then the unclosed elements
  std::size_t tree_bytes_{};
  std::size_t declaration_count_{};
  std::optional<std::string> error_message_;
};

}  // namespace

result<document> parse_document(std::string_view file, std::string_view text) {
  return tree_builder{file, text}.build();
}

}  // namespace muster::descriptor::xml
