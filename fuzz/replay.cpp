// replay TARGET INPUT...: runs a fuzz target once on each input, without a fuzzer. The saved inputs thus serve as
// regression tests with any compiler.

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

#include "fuzz/target.hpp"

namespace {

void replay(fuzz::target::function run, const std::filesystem::path& input) {
  std::ifstream file{input, std::ios::binary};
  const std::vector<char> content{std::istreambuf_iterator<char>{file}, {}};
  // A heap block of exactly this size, so that AddressSanitizer sees a read past its end.
  const std::vector<std::uint8_t> exact_copy(content.begin(), content.end());
  run(exact_copy.data(), exact_copy.size());
}

}  // namespace

int main(int argc, char** argv) {
  const auto target = fuzz::target::all().find(argc > 1 ? argv[1] : "");
  if (target == fuzz::target::all().end()) {
    std::fprintf(stderr, "the first argument must be the name of a fuzz target, such as hocon\n");
    return 2;
  }
  std::size_t count = 0;
  for (int index = 2; index < argc; ++index) {
    const std::filesystem::path path{argv[index]};
    if (!std::filesystem::is_directory(path)) {
      replay(target->second, path);
      ++count;
      continue;
    }
    for (const auto& entry : std::filesystem::recursive_directory_iterator{path}) {
      if (!entry.is_regular_file()) continue;
      replay(target->second, entry.path());
      ++count;
    }
  }
  if (count == 0) {
    std::fprintf(stderr, "no input was found; name files or folders of inputs\n");
    return 1;
  }
  std::printf("%zu inputs\n", count);
  return 0;
}
