#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::coroutine_tests {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;
using context = actor_context<std::string>;

/// Too long for the buffer inside a string, so AddressSanitizer sees it if a copy is destroyed twice or never.
inline const std::string long_text(100, 'x');

struct question {
  std::string text;
  actor_ref<std::string> reply_to{};
};

class coroutines : public ::testing::Test {
 protected:
  using handler = std::function<void(context&, std::string)>;

  /// Notes when it is destroyed.
  struct farewell {
    ~farewell() { notes.push_back(text); }
    texts& notes;
    std::string text;
  };

  actor_ref<std::string> spawn(handler on_message, const spawn_options& options = {}) {
    return env_.system.spawn<std::string>(options, std::move(on_message));
  }
  /// The actor passes each message to `oracle_`, and notes the answer. It throws if the answer is "throw".
  actor_ref<std::string> spawn_asker(const spawn_options& options = {}) {
    return spawn(
        [this](context& self, std::string text) -> void {
          const farewell guard{notes_, "end of " + text};
          auto reply = self.ask(oracle_.ref(), question{std::move(text)}, 1min);
          co_await reply;
          if (*reply == "throw") throw std::runtime_error{long_text};
          notes_.push_back(*reply);
        },
        options);
  }
  void tell(const actor_ref<std::string>& to, const texts& messages) {
    for (const auto& text : messages) to.tell(text);
    env_.run();
  }
  void answer(std::size_t index, const std::string& text) { tell(oracle_.messages().at(index).reply_to, {text}); }
  [[nodiscard]] texts asked() const {
    texts out;
    for (const auto& request : oracle_.messages()) out.push_back(request.text);
    return out;
  }
  [[nodiscard]] texts failures(std::string_view field) const { return env_.log.values("actor_failed", field); }

  texts notes_;
  testing::test_system env_;
  testing::probe<question> oracle_{env_.system};
};

}  // namespace muster::coroutine_tests
