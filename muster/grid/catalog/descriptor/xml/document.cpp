#include "muster/grid/catalog/descriptor/xml/document.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "muster/base/ascii.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/descriptor/xml/bounds.hpp"
#include "muster/grid/catalog/descriptor/xml/code_page.hpp"
#include "muster/grid/catalog/descriptor/xml/expat.hpp"

namespace muster::grid::catalog::descriptor::xml {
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

constexpr std::string_view undefined_entity =
    "an entity is not defined; XML has only &amp; &lt; &gt; &quot; &apos; and numbers such as &#233;";

constexpr std::string_view encoding_advice =
    "save the file as UTF-8, and begin it with <?xml version=\"1.0\" encoding=\"UTF-8\"?>";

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
  tree_builder(std::string_view file, std::string_view content, content_form form)
      : file_{file},
        content_{content},
        parser_{XML_ParserCreate(form == content_form::bytes ? nullptr : "UTF-8"), XML_ParserFree} {
    MUSTER_INVARIANT(parser_ != nullptr, "there is memory for an XML parser");
    XML_SetUserData(parser_.get(), this);
    XML_SetUnknownEncodingHandler(parser_.get(), describe_code_page, nullptr);
    if (form == content_form::bytes) {
      XML_SetXmlDeclHandler(parser_.get(), [](void* self, const char*, const char* encoding, int) {
        if (encoding != nullptr) builder_of(self).check_encoding(encoding);
      });
    }
    XML_SetElementHandler(
        parser_.get(),
        [](void* self, const char* name, const char** values) { builder_of(self).open_element(name, values); },
        [](void* self, const char*) { builder_of(self).close_element(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* part, int size) {
      builder_of(self).append_text({part, static_cast<std::size_t>(size)});
    });
    XML_SetEntityDeclHandler(
        parser_.get(), [](void* self, const char* name, int is_parameter, const char* value, int size, auto...) {
          builder_of(self).count_declaration();
          if (is_parameter != 0 || value == nullptr) return;
          builder_of(self).entities_.emplace(name, std::string_view{value, static_cast<std::size_t>(size)});
        });
    XML_SetAttlistDeclHandler(parser_.get(), [](void* self, auto...) { builder_of(self).count_declaration(); });
    XML_SetExternalEntityRefHandler(parser_.get(), [](auto...) -> int { return XML_STATUS_ERROR; });
    XML_SetNotStandaloneHandler(parser_.get(), [](void* self) -> int {
      builder_of(self).watch_for_undefined_entities();
      return XML_STATUS_OK;
    });
    XML_SetBillionLaughsAttackProtectionActivationThreshold(parser_.get(), entity_bytes_max);
    XML_SetBillionLaughsAttackProtectionMaximumAmplification(parser_.get(), float{entity_factor_max});
  }

  [[nodiscard]] result<document> build() {
    if (XML_Parse(parser_.get(), content_.data(), static_cast<int>(content_.size()), XML_TRUE) == XML_STATUS_OK) {
      return document{std::move(open_elements_.front().children.front()), tree_bytes_, std::move(warning_)};
    }
    return fail(error{errc::invalid_argument,
                      error_message_ ? *error_message_ : with_position(file_, current_position(), explain_error())});
  }

 private:
  static tree_builder& builder_of(void* self) { return *static_cast<tree_builder*>(self); }

  [[nodiscard]] bool has_utf8_mark() const { return without_byte_order_mark(content_).size() != content_.size(); }
  [[nodiscard]] bool has_utf16_mark() const {
    return content_.starts_with("\xFF\xFE") || content_.starts_with("\xFE\xFF");
  }

  /// Expat counts columns from 0, and counts a byte order mark, which editors do not show.
  [[nodiscard]] position current_position() const {
    position current{current_line_of(parser_.get()), current_column_of(parser_.get()) + 1};
    if (current.line == 1 && current.column > 1 && (has_utf8_mark() || has_utf16_mark())) --current.column;
    return current;
  }

  void refuse(std::string_view message) { refuse(current_position(), message); }

  void refuse(position location, std::string_view message) {
    if (error_message_) return;
    error_message_ = with_position(file_, location, message);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  /// Expat would read UTF-8 in any 8-bit encoding that the file declares, even after a byte order mark.
  void check_encoding(std::string_view declared) {
    encoding_ = excerpt(declared);
    const std::string name = in_lower_case(declared);
    if (name == "utf-8" || name.starts_with("utf-16")) return;  // expat checks these itself
    const bool is_utf16 = content_.substr(0, 4).contains('\0');
    if (has_utf8_mark() || is_utf16) return refuse(explain_wrong_encoding());
    const bool is_ascii = std::ranges::all_of(content_, [](unsigned char byte) { return byte < 0x80; });
    if (is_ascii || name == "utf8" || utf8_prefix_length(content_) != content_.size()) return;
    warning_ = with_position(file_, {},
                             fmt::format("the file looks like UTF-8, but is read as {} because it declares that "
                                         "encoding; if it is UTF-8, correct its <?xml ...?> declaration",
                                         encoding_));
  }

  /// Called if the DOCTYPE refers to declarations that are not read, such as an external DTD. Expat then assumes that
  /// they define every unknown entity. It reports one in text, but silently drops one in an attribute's value.
  void watch_for_undefined_entities() {
    is_standalone_ = false;
    XML_SetSkippedEntityHandler(parser_.get(), [](void* self, auto...) { builder_of(self).refuse(undefined_entity); });
    // The default handler gets the markup that has no other handler, with its references still in it.
    XML_SetAttlistDeclHandler(parser_.get(), nullptr);
    XML_SetDefaultHandlerExpand(parser_.get(), [](void* self, const char* part, int size) {
      const std::string_view markup{part, static_cast<std::size_t>(size)};
      builder_of(self).markup_ += markup;
      if (markup != "<!ATTLIST") return;
      builder_of(self).refuse(
          "<!ATTLIST> after an external DTD or a parameter entity needs standalone=\"yes\" in the XML declaration");
    });
  }

  /// Whether the current start tag refers to an undefined entity, directly or through other entities.
  [[nodiscard]] bool tag_has_undefined_entity() {
    markup_.clear();
    XML_DefaultCurrent(parser_.get());
    // Expat has expanded these references already, so they have no cycle and stay within its limits.
    for (std::vector<std::string_view> pending{markup_}; !pending.empty();) {
      std::string_view text = pending.back();
      pending.pop_back();
      while (text.contains('&')) {
        text.remove_prefix(text.find('&') + 1);
        if (text.starts_with('#')) continue;
        const auto entity = entities_.find(text.substr(0, text.find(';')));
        if (entity == entities_.end()) return true;
        pending.push_back(entity->second);
      }
    }
    return false;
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
    if (!is_standalone_ && tag_has_undefined_entity()) return refuse(open_elements_.back().start, undefined_entity);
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

  [[nodiscard]] std::string explain_wrong_encoding() const {
    return fmt::format("the file declares the encoding {}, but is saved in another; {}", encoding_, encoding_advice);
  }

  /// Explains an "invalid token" error, which may also be caused by the encoding.
  [[nodiscard]] std::string explain_refused_bytes() const {
    const auto index = std::max<XML_Index>(current_byte_of(parser_.get()), 0);
    const std::string_view before = content_.substr(0, static_cast<std::size_t>(index));
    const std::string_view rest = content_.substr(before.size());
    if (rest.starts_with(std::string_view{"\0\0", 2})) {
      return fmt::format("the file is binary or in UTF-32; {}", encoding_advice);
    }
    // The hints below would misread the bytes of UTF-16.
    if (before.contains('\0') || has_utf16_mark()) return "this is not well-formed XML: unexpected character";
    const auto byte = static_cast<unsigned char>(rest.empty() ? ' ' : rest.front());
    const bool depends_on_encoding = byte >= 0x80 || byte == '\\' || byte == '~' || byte == '\x1B';
    if (depends_on_encoding && in_lower_case(encoding_) != "utf-8") {
      return fmt::format("the byte 0x{:02X} is not allowed here, or cannot be read as {}; {}", byte, encoding_,
                         encoding_advice);
    }
    if (byte >= 0x80 && utf8_length(rest) == 0) {
      return fmt::format(
          "the byte 0x{:02X} is not valid UTF-8; save the file as UTF-8, or name its encoding in the first line, such "
          "as <?xml version=\"1.0\" encoding=\"windows-1252\"?>",
          byte);
    }
    return explain_invalid_token(before, rest);
  }

  [[nodiscard]] std::string explain_error() const {
    const std::string innermost =
        fmt::format("<{}> of line {}", excerpt(open_elements_.back().name), open_elements_.back().start.line);
    switch (const XML_Error code = XML_GetErrorCode(parser_.get())) {
      case XML_ERROR_NO_ELEMENTS:
        if (open_elements_.size() == 1) return "the file has no element; a descriptor begins with <icegrid>";
        return fmt::format("the file ends before {} is closed", innermost);
      case XML_ERROR_TAG_MISMATCH: return fmt::format("this end tag does not match {}", innermost);
      case XML_ERROR_INVALID_TOKEN: return explain_refused_bytes();
      case XML_ERROR_MISPLACED_XML_PI:
        return "<?xml ...?> must be at the very start of the file; remove what is above it, or move that below it";
      case XML_ERROR_INCORRECT_ENCODING: return explain_wrong_encoding();
      case XML_ERROR_UNKNOWN_ENCODING:
        return fmt::format("the encoding '{}' is unknown or not supported; {}", encoding_, encoding_advice);
      case XML_ERROR_UNDEFINED_ENTITY: return std::string{undefined_entity};
      case XML_ERROR_EXTERNAL_ENTITY_HANDLING: return "external entities are not read; use <include file=\"...\"/>";
      case XML_ERROR_AMPLIFICATION_LIMIT_BREACH:
        return fmt::format("entities expand the file to more than {} MiB and {} times its size",
                           entity_bytes_max / mebibyte, entity_factor_max);
      default: return fmt::format("this is not well-formed XML: {}", XML_ErrorString(code));
    }
  }

  std::string_view file_;
  std::string_view content_;
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_;
  std::string encoding_{"UTF-8"};                  ///< as the file declares it
  std::vector<element> open_elements_{element{}};  ///< a dummy parent of the root, then the unclosed elements
  std::size_t tree_bytes_{};
  std::size_t declaration_count_{};
  bool is_standalone_{true};
  std::string markup_;  ///< what expat's default handler has received
  /// The internal entities and their values. Those of the predefined ones do not matter here.
  std::map<std::string, std::string, std::less<>> entities_{
      {"amp", ""}, {"lt", ""}, {"gt", ""}, {"quot", ""}, {"apos", ""}};
  std::string warning_;
  std::optional<std::string> error_message_;
};

}  // namespace

result<document> parse_document(std::string_view file, std::string_view content, content_form form) {
  return tree_builder{file, content, form}.build();
}

}  // namespace muster::grid::catalog::descriptor::xml
