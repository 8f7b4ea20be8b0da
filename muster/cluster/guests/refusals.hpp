#pragma once

#include <string_view>

namespace muster::cluster::guests {

/// This refusal usually ends within seconds, so a guest waits as it does for a silent seed.
inline constexpr std::string_view not_joined_refusal = "it has not joined its cluster yet";

}  // namespace muster::cluster::guests
