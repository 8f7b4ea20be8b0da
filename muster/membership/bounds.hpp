#pragma once

#include <cstddef>

/// The sizes that the wire format allows.
namespace muster::membership {

inline constexpr std::size_t name_bytes_max = 128;
inline constexpr std::size_t address_bytes_max = 256;
inline constexpr std::size_t meta_bytes_max = 256;    ///< a member's metadata, such as its roles
inline constexpr std::size_t cluster_bytes_max = 64;  ///< the cluster's name
/// The size limit for every kind of message, whatever the options say. The decoder rejects longer messages.
inline constexpr std::size_t any_message_bytes_max = std::size_t{64} * 1024;

}  // namespace muster::membership
