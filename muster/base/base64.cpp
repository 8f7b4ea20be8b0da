#include "muster/base/base64.hpp"

#include <algorithm>

#include <boost/archive/iterators/base64_from_binary.hpp>
#include <boost/archive/iterators/binary_from_base64.hpp>
#include <boost/archive/iterators/transform_width.hpp>

#include "muster/base/ascii.hpp"
#include "muster/base/trim.hpp"

namespace muster {

std::string to_base64(std::string_view plain) {
  namespace iterators = boost::archive::iterators;
  using encoder = iterators::base64_from_binary<iterators::transform_width<const char*, 6, 8>>;
  // The encoder reads whole groups of three bytes, so fill the last group with zeros.
  std::string groups{plain};
  groups.resize((plain.size() + 2) / 3 * 3);
  std::string out(groups.size() / 3 * 4, '=');
  std::copy_n(encoder{groups.c_str()}, (plain.size() * 4 + 2) / 3, out.begin());
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  namespace iterators = boost::archive::iterators;
  using decoder = iterators::transform_width<iterators::binary_from_base64<const char*>, 8, 6>;
  text = trim_back(text, "=");
  if (!is_word_with("+/", text)) return std::nullopt;  // Boost's decoder would throw on other characters
  std::string out(text.size() * 3 / 4, '\0');
  std::copy_n(decoder{text.data()}, out.size(), out.begin());
  return out;
}

std::string bytes_to_base64(byte_view plain) { return to_base64(std::string{plain.begin(), plain.end()}); }

bytes bytes_from_base64(std::string_view text) {
  const auto plain = from_base64(text).value_or("");
  return {plain.begin(), plain.end()};
}

}  // namespace muster
