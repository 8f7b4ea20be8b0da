#include "muster/message/values.hpp"

namespace muster::message {

void reject_enumerator(reader& from, std::string_view type, std::int64_t value, bool is_in_scanned_range) {
  if (is_in_scanned_range) {
    return from.set_failed(fmt::format("the enum {} has no enumerator with the value {}", type, value));
  }
  from.set_failed(fmt::format(
      "the enum {} has the value {}, which is accepted only if the enum has a fixed underlying type, such as ': int'",
      type, value));
}

void reject_number(reader& from, std::string_view what, std::int64_t value) {
  from.set_failed(fmt::format("{} is {}, which is out of range", what, value));
}

std::string needs_codec(std::string_view type) {
  return fmt::format("the default encoding would lose part of a value, so its type needs a muster::codec: {}", type);
}

}  // namespace muster::message
