// Fuzzes the reader of application XML. A form feed splits the input into two files. The first is named "main".
// The reader gets the second when it includes a file of any other name.

#include <cstddef>
#include <cstdint>
#include <string>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/xml/reader.hpp"

namespace fuzz_application_xml {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  namespace descriptor = muster::grid::catalog::descriptor;
  const std::string input{reinterpret_cast<const char*>(data), size};
  const auto read_file = [&](const std::string& path, std::size_t) -> descriptor::xml::source_file {
    const std::size_t separator = input.find('\f');
    if (path == "main") return {"main", input.substr(0, separator)};
    return {"second", input.substr(separator + 1)};
  };
  // The options select two `<target>` elements and set one variable.
  const auto loaded = descriptor::xml::read_application("main", read_file, {{"t", "A.n.u"}, {{"v", "given"}}});
  if (!loaded) {
    const std::string& message = loaded.error().message;
    MUSTER_INVARIANT(message.starts_with("main:") || message.find("(included from ") != std::string::npos,
                     "an error message names the position");
    return;
  }
  const auto encoded = descriptor::encode(loaded->descriptor);
  const auto decoded = descriptor::decode_application(encoded);
  MUSTER_INVARIANT(decoded && descriptor::encode(*decoded) == encoded, "an application from XML can be stored");
  (void)descriptor::expand_application(loaded->descriptor);
}

const fuzz::target registered{"application_xml", run};

}  // namespace
}  // namespace fuzz_application_xml
