#pragma once

#include <string_view>

namespace muster::cluster::guests {

/// The reason with which a member that is still joining rejects a guest. Joining usually takes only seconds, so a guest
/// that gets exactly this text waits as long as it would for a silent seed.
inline constexpr std::string_view not_joined_refusal = "it has not joined its cluster yet";

}  // namespace muster::cluster::guests
