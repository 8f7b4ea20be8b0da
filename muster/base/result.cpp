#include "muster/base/result.hpp"

namespace muster {

std::unexpected<error> format_failure(errc code, fmt::string_view message_format, fmt::format_args args) {
  return fail(error{code, fmt::vformat(message_format, args)});
}

std::unexpected<error> fail(const error& cause) { return std::unexpected{cause}; }

std::unexpected<error> fail(error&& cause) { return std::unexpected{std::move(cause)}; }

}  // namespace muster
