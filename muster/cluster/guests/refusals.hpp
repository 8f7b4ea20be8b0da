#pragma once

#include <string_view>

namespace muster::cluster::guests {

/// The reason with which a member that is still joining rejects a guest. Do not change this text: it is sent over the
/// wire, and peers match it exactly, including guests of released versions. A guest that gets it waits as long as it
/// would for a silent seed, because joining usually takes only seconds.
inline constexpr std::string_view not_joined_refusal = "it has not joined its cluster yet";

}  // namespace muster::cluster::guests
