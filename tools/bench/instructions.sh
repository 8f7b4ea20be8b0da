# Counts the instructions of single operations, which show a loss that times hide in their noise. ./dev sources this.

count_instructions() {
  local commit=$latest_release released operation kind now before
  released=build/bench/release-${commit:0:8}
  setup released
  mkdir -p "$released"
  extract_released "$commit" "$released"
  cp -pRT bench/instructions "$released/instructions"
  echo 'add_subdirectory(instructions)' >>"$released/CMakeLists.txt"
  run_logged "Configuring the release ${commit:0:8}" build/log/configure-released.log \
    env -C "$released" cmake --preset release -DMUSTER_TESTS=OFF
  run_logged "Building the release ${commit:0:8}" build/log/build-released.log \
    run_ninja "$released/build/release" bench-instructions
  build release bench-instructions
  printf '| instructions of one operation | now | last release |\n| --- | ---: | ---: |\n'
  for operation in round-trip ask many-to-one spawn; do
    for kind in plain registered; do
      [ "$operation $kind" != "spawn registered" ] || continue
      now=$(instructions_of . "$operation" $kind)
      before=$(instructions_of "$released" "$operation" $kind)
      echo "| $operation, $kind | $now | $before |"
    done
  done
}

# The difference of two runs, so the program's start does not count.
instructions_of() { # instructions_of CHECKOUT OPERATION KIND
  local count
  for count in 20000 60000; do
    valgrind --tool=callgrind --callgrind-out-file=build/bench/callgrind.out --log-fd=1 \
      "$1/build/release/bin/bench-instructions" "$2" "$3" "$count" || exit
  done | awk '/Collected/ { if (runs++) print int(($NF - short) / 40000); short = $NF }'
}
