# Measures which of the product's code the tests run. ./dev sources this file.

help_coverage() {
  cat <<'TXT'
./dev coverage [--add REGEX]

Builds the preset coverage with clang, and runs the unit tests, simulations and integration tests of CI. Prints the line
and branch coverage of each directory, and writes a report to build/coverage/html/index.html. Processes that a test
kills or reloads count too. If a test fails, it still writes the report, and then exits with 1.
docs/internals/testing.md describes the method.

  --add REGEX   run only the tests whose names match, and add their counts to those of the earlier runs. A function
                that you have changed since then may lose its earlier counts
TXT
}

write_coverage_report() {
  local program options=(-instr-profile=build/coverage/merged.profdata build/coverage/bin/muster)
  llvm-profdata-22 merge -sparse build/coverage/profiles/*.profraw -o build/coverage/merged.profdata || return
  for program in build/coverage/tests/*_test build/coverage/bin/{muster-sim,test_member,test_arbiter}; do
    options+=("-object=$program")
  done
  # The product is muster/ and apps/, without their tests.
  options+=('-ignore-filename-regex=\.test\.[ch]pp$' "$PWD/muster" "$PWD/apps")
  rm -rf build/coverage/html
  llvm-cov-22 export -summary-only "${options[@]}" >build/coverage/summary.json &&
    llvm-cov-22 show -format=html -show-instantiations=false -output-dir=build/coverage/html "${options[@]}"
}

run_tests_for_coverage() { # run_tests_for_coverage FILTER
  local status=0
  [ -n "$1" ] || rm -rf build/coverage/profiles
  # Some tests run muster as another user, who must be able to count too.
  (umask 0 && build/coverage/bin/muster --version >/dev/null)
  step "Testing coverage"
  ending_with_dev tools/run-ctest build/coverage -j "$(test_slots 3)" -R "${1:-.}" -E "$(any_of "${tests_of[@]}")" ||
    status=1
  run_logged "Writing the report" build/log/coverage.log write_coverage_report
  tools/coverage/by-directory "$PWD" <build/coverage/summary.json
  report "The report: $PWD/build/coverage/html/index.html"
  return $status
}

verb_coverage() {
  local filter=''
  if [ "${1:-}" = --add ]; then
    [ -n "${2:-}" ] || usage_error "--add needs a value"
    filter=$2
    shift 2
  fi
  [ $# -eq 0 ] || usage_error "unknown argument \"$1\""
  setup build test clang
  need_test_servers
  build coverage
  with_lock test run_tests_for_coverage "$filter"
}
