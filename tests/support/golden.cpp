#include "tests/support/golden.hpp"

#include <charconv>
#include <cstdint>
#include <fstream>
#include <sstream>

namespace muster::tests {

std::map<std::string, bytes> golden(const std::string& name) {
  std::map<std::string, bytes> out;
  std::ifstream file{MUSTER_GOLDEN "/" + name + ".hex"};
  EXPECT_TRUE(file) << "tests/golden/" << name << ".hex cannot be read";
  bytes* current = nullptr;
  for (std::string line; std::getline(file, line);) {
    std::istringstream words{line.substr(0, line.find('#'))};
    for (std::string word; words >> word;) {
      if (word.front() == '[') {
        const auto [entry, is_new] = out.try_emplace(word.substr(1, word.size() - 2));
        EXPECT_TRUE(is_new) << word << " appears twice in " << name;
        current = &entry->second;
        continue;
      }
      std::uint8_t octet = 0;
      const auto [end, status] = std::from_chars(word.data(), word.data() + word.size(), octet, 16);
      const bool is_pair = word.size() == 2 && status == std::errc{} && end == word.data() + word.size();
      EXPECT_TRUE(is_pair && current != nullptr) << name << ": " << word;
      if (is_pair && current != nullptr) current->push_back(octet);
    }
  }
  return out;
}

}  // namespace muster::tests
