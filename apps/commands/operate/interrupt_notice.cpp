#include "apps/commands/operate/interrupt_notice.hpp"

#include <atomic>
#include <cstring>
#include <tuple>

#include <unistd.h>

namespace muster::apps::operate {
namespace {

std::atomic<const char*> notice_text{""};

void print_notice_and_end(int number) {
  const char* text = notice_text;
  std::ignore = ::write(STDERR_FILENO, text, std::strlen(text));
  std::ignore = std::signal(number, SIG_DFL);
  std::ignore = std::raise(number);
}

}  // namespace

interrupt_notice::interrupt_notice(std::string text) : text_{std::move(text)} {
  notice_text = text_.c_str();
  struct sigaction action{};
  action.sa_handler = print_notice_and_end;
  for (std::size_t i = 0; i < signals.size(); ++i) {
    ::sigaction(signals.at(i), nullptr, &previous_.at(i));
    if (previous_.at(i).sa_handler == SIG_DFL) ::sigaction(signals.at(i), &action, nullptr);
  }
}

interrupt_notice::~interrupt_notice() {
  for (std::size_t i = 0; i < signals.size(); ++i) ::sigaction(signals.at(i), &previous_.at(i), nullptr);
  notice_text = "";
}

}  // namespace muster::apps::operate
