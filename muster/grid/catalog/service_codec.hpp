#pragma once

#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/service_tables.hpp"

/// These functions encode service records and edits. Each encoding begins with its format version. The `decode_*`
/// functions below fail with `corrupt` or `incompatible`.
///
/// Table 5 holds a `registration` for each instance of a service, and table 6 a `withdrawal` for each dead adapter.
/// These and `change_services` are a version byte (1) and the struct's members in order, as base/record_codec.hpp
/// writes them. Version 2 adds a registration's tagged addresses, the kinds of checks `grpc` and `external`, and the
/// edits of external hosts. It is written only for a record that has one of these. Table 7 holds a `host_listing` in
/// version 2 for each external host.
namespace muster::grid::catalog {

[[nodiscard]] row row_of(const stored_registration& record);
[[nodiscard]] row row_of(const withdrawal& record);
[[nodiscard]] row row_of(const stored_host& record);
[[nodiscard]] bytes encode_edit(const change_services& change);

/// These functions convert a host and its instances to and from the form in which they are stored and exported.
/// `listing_of` sorts the instances by id.
[[nodiscard]] host_listing listing_of(const hosted& content);
[[nodiscard]] hosted hosted_of(host_listing listing);

[[nodiscard]] result<registration> decode_registration(byte_view input);
[[nodiscard]] result<withdrawal> decode_withdrawal(byte_view input);
[[nodiscard]] result<host_listing> decode_host(byte_view input);
[[nodiscard]] result<change_services> decode_edit(byte_view input);

}  // namespace muster::grid::catalog
