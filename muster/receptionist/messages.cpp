#include "muster/receptionist/messages.hpp"

#include <ostream>

namespace muster::receptionist {

const listing_sender& any_listing_sender() noexcept {
  static constexpr typed_sender<any_listing, any_subscribe_rejected> sender{};
  return sender;
}

std::string_view to_string(rejection reason) noexcept {
  switch (reason) {
    case rejection::max_subscribers_per_key: return "max_subscribers_per_key";
    case rejection::max_subscribers_total: return "max_subscribers_total";
  }
  return "unknown";
}

std::string_view to_string(refusal reason) noexcept {
  switch (reason) {
    case refusal::null_ref: return "null_ref";
    case refusal::stopped: return "stopped";
    case refusal::remote: return "remote";
    case refusal::invalid_key: return "invalid_key";
    case refusal::closed: return "closed";
    case refusal::over_bound: return "over_bound";
  }
  return "unknown";
}

std::ostream& operator<<(std::ostream& out, printing::streamed<refusal> reason) {
  return out << to_string(reason.value);
}
std::ostream& operator<<(std::ostream& out, printing::streamed<rejection> reason) {
  return out << to_string(reason.value);
}

}  // namespace muster::receptionist
