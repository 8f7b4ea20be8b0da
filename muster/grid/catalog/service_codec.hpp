#pragma once

#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/service_tables.hpp"

/// Each encoding begins with its version. Decoding fails with `corrupt` or `incompatible`.
namespace muster::catalog {

[[nodiscard]] row row_of(const stored_registration& record);
[[nodiscard]] row row_of(const withdrawal& record);
[[nodiscard]] bytes encode_edit(const change_services& change);

[[nodiscard]] result<registration> decode_registration(byte_view input);
[[nodiscard]] result<withdrawal> decode_withdrawal(byte_view input);
[[nodiscard]] result<change_services> decode_edit(byte_view input);

}  // namespace muster::catalog
