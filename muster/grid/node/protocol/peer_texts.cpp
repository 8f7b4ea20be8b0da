#include "muster/grid/node/protocol/peer_texts.hpp"

#include <fmt/format.h>

namespace muster::grid::node::protocol {
namespace {

constexpr std::string_view failing_disk_lead = "a disk fails: ";
constexpr std::string_view unusable_certificate_lead = "the certificate is unusable: ";
constexpr std::string_view lapsed_certificate_lead = "new connections fail: ";
constexpr std::string_view empty_replica_words = "no data yet";
constexpr std::string_view unreachable_lead = "its address ";

bool take_lead(std::string_view& text, std::string_view lead) {
  if (!text.starts_with(lead)) return false;
  text.remove_prefix(lead.size());
  return true;
}

}  // namespace

std::string to_text(const disk_warning& warning) {
  return std::string{warning.fault == disk_fault::failing ? failing_disk_lead : ""} + warning.cause;
}

std::string to_text(const certificate_warning& warning) {
  if (warning.fault == certificate_fault::lapsed) return std::string{lapsed_certificate_lead} + warning.cause;
  return std::string{warning.fault == certificate_fault::unusable ? unusable_certificate_lead : ""} + warning.cause;
}

disk_warning parse_disk_warning(std::string_view text) {
  if (text.empty()) return {};
  const auto fault = take_lead(text, failing_disk_lead) ? disk_fault::failing : disk_fault::filling;
  return {fault, std::string{text}};
}

certificate_warning parse_certificate_warning(std::string_view text) {
  if (text.empty()) return {};
  if (take_lead(text, lapsed_certificate_lead)) return {certificate_fault::lapsed, std::string{text}};
  const bool is_unusable = take_lead(text, unusable_certificate_lead);
  return {is_unusable ? certificate_fault::unusable : certificate_fault::expiring, std::string{text}};
}

std::string empty_replica_text(std::string_view replica) {
  return fmt::format("replica '{}' has {}, and waits for the other replicas", replica, empty_replica_words);
}

bool says_replica_is_empty(std::string_view text) { return text.contains(empty_replica_words); }

std::string unreachable_text(std::string_view authority, std::string_view found_at, bool is_loopback) {
  if (found_at.empty()) return fmt::format("{}{} is unreachable", unreachable_lead, authority);
  return fmt::format("{}{} is unreachable, because it listens only on {} ({}), so other machines cannot call it",
                     unreachable_lead, authority, is_loopback ? "loopback" : "another interface", found_at);
}

bool says_program_is_unreachable(std::string_view warning) { return warning.starts_with(unreachable_lead); }

std::string_view listening_address_in(std::string_view warning) {
  warning = warning.substr(0, warning.find(';'));  // the node may have appended other warnings
  const auto start = warning.find('(');
  if (!says_program_is_unreachable(warning) || start == std::string_view::npos) return {};
  return warning.substr(start + 1, warning.find(')') - start - 1);
}

bool says_route_is_unknown(std::string_view text) {
  return text.starts_with("this replica has no such route") ||
         (text.starts_with("/api/v1/") && text.contains(" has no parameter "));
}

}  // namespace muster::grid::node::protocol
