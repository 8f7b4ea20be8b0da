#include "muster/grid/lineage/position.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::grid::lineage {

namespace {

// RFC 9562, section 4.2: the upper half of this octet is a UUID's version.
constexpr std::size_t uuid_version_octet = 6;
constexpr unsigned uuid_version_shift = 4;

}  // namespace

term term::begun_by(term_origin origin, std::uint64_t number, prng& random) noexcept {
  auto octets = uuid::random(random).octets();
  auto& version = octets[uuid_version_octet];
  version = static_cast<std::uint8_t>((version & 0x0fU) | (static_cast<unsigned>(origin) << uuid_version_shift));
  return {number, uuid{octets}};
}

term_origin term::origin() const noexcept {
  const auto marked = static_cast<term_origin>(id.octets()[uuid_version_octet] >> uuid_version_shift);
  return marked >= term_origin::copy && marked <= term_origin::failover ? marked : term_origin::decision;
}

result<lineage> lineage::from_steps(std::vector<lineage_step> steps) {
  serial previous_first{0};
  std::uint64_t previous_number = 0;
  for (const auto& step : steps) {
    const bool is_first_step = previous_number == 0;
    if (step.term.number <= previous_number || step.first <= previous_first ||
        (is_first_step && step.first != serial{1})) {
      return fail(errc::corrupt,
                  "the database's history of terms is corrupt: term {} begins at serial {}, after term {} at serial {}",
                  step.term.number, step.first, previous_number, previous_first);
    }
    previous_first = step.first;
    previous_number = step.term.number;
  }
  lineage out;
  out.steps_ = std::move(steps);
  return out;
}

term lineage::term_of(serial number) const noexcept {
  const auto after = std::ranges::upper_bound(steps_, number, {}, [](const lineage_step& step) { return step.first; });
  return after == steps_.begin() ? term{} : std::prev(after)->term;
}

void lineage::begin(const term& new_term, serial first) {
  MUSTER_INVARIANT(new_term.number > current().number, "a new term has a higher number than all before it");
  MUSTER_INVARIANT(first.value() > 0, "serials are counted from one");
  std::erase_if(steps_, [&](const lineage_step& step) { return step.first >= first; });
  MUSTER_INVARIANT(!steps_.empty() || first == serial{1}, "the first term of a database writes its first change");
  steps_.push_back({new_term, first});
}

serial fork_point(const history& left, const history& right) noexcept {
  const auto& left_steps = left.terms.steps();
  const auto& right_steps = right.terms.steps();
  const auto [left_mismatch, right_mismatch] = std::ranges::mismatch(left_steps, right_steps);

  // Both sides have the same changes until one of them enters a term that the other does not have.
  std::uint64_t common = std::numeric_limits<std::uint64_t>::max();
  if (left_mismatch != left_steps.end()) common = std::min(common, left_mismatch->first.value() - 1);
  if (right_mismatch != right_steps.end()) common = std::min(common, right_mismatch->first.value() - 1);
  return serial{std::min({common, left.last.value(), right.last.value()})};
}

std::span<const lineage_step> terms_apart(const history& own, const history& other) noexcept {
  const auto& steps = own.terms.steps();
  return {std::ranges::mismatch(steps, other.terms.steps()).in1, steps.end()};
}

void encode(byte_writer& out, const term& value) {
  out.size(value.number);  // `size` writes any number as a varint
  out.id(value.id);
}

void encode(byte_writer& out, const lineage& value) {
  out.size(value.steps().size());
  for (const auto& step : value.steps()) {
    encode(out, step.term);
    out.size(step.first.value());
  }
}

void encode(byte_writer& out, const history& value) {
  out.id(value.database);
  encode(out, value.terms);
  out.size(value.last.value());
  out.size(value.acknowledged.value());
  out.size(value.replicated.value());
}

term decode_term(byte_reader& in) {
  const std::uint64_t number = in.size();
  return {.number = number, .id = in.id()};
}

lineage decode_lineage(byte_reader& in) {
  constexpr std::size_t step_bytes_min = 18;  // at least 1 byte for the number, 16 for the id, 1 for the serial
  std::vector<lineage_step> steps(in.count(step_bytes_min));
  for (auto& step : steps) {
    step.term = decode_term(in);
    step.first = serial{in.size()};
  }
  if (in.failed()) return {};
  auto out = lineage::from_steps(std::move(steps));
  if (!out) {
    in.set_failed();
    return {};
  }
  return *std::move(out);
}

history decode_history(byte_reader& in) {
  history out;
  out.database = in.id();
  out.terms = decode_lineage(in);
  out.last = serial{in.size()};
  out.acknowledged = serial{in.size()};
  out.replicated = serial{in.size()};
  const bool is_empty = out.terms.empty() && out.last == serial{0};
  if (out.acknowledged > out.last || out.replicated > out.last ||
      (out.has_database() ? out.terms.empty() : !is_empty)) {
    in.set_failed();
  }
  return in.failed() ? history{} : out;
}

}  // namespace muster::grid::lineage
