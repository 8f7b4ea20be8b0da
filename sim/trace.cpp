#include "sim/trace.hpp"

namespace muster::sim {

void trace::finish_line() {
  digest_.add(std::string_view{buffer_.data(), buffer_.size()});
  ++lines_;
  if (out_ != nullptr) {
    // Flush every line, because buffered lines are lost if a failed assertion aborts the program.
    std::fwrite(buffer_.data(), 1, buffer_.size(), out_);
    std::fflush(out_);
  }
}

}  // namespace muster::sim
