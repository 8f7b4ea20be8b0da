# The tests of a plain "./dev test". ./dev sources this file.

# Prints a regular expression for the names in tests/default.txt.
default_tests() { echo "^($(grep '^[a-z]' tests/default.txt | sed 's/\./[.]/g' | paste -sd '|'))([.]|\$)"; }

# The receptionist needs only a small part of the build, so its results come long before the others. actor_test takes
# about as long to compile, and keeps a second core busy.
test_receptionist_first() {
  local log=build/log/test-receptionist.log
  compile release receptionist_test actor_test
  step "Testing the receptionist (log: $log)"
  # After a failure its tests run again with the others, so that ctest's summary names all failures.
  ! with_lock test run_receptionist_tests "$log" || already_passed=(-E '^receptionist[.]')
  sed -nE 's/^ *[0-9]+\/[0-9]+ Test +#[0-9]+: /   /p; s/^100% tests passed.* of (.*)/   All \1 of them have passed./p' "$log"
}

run_receptionist_tests() { # run_receptionist_tests LOG
  ending_with_dev ctest --test-dir build/release -j "$(test_slots 5)" -R '^receptionist[.]' >"$1" 2>&1
}

test_default() { # test_default [--no-skips]
  local filter status=0 already_passed=()
  filter=$(default_tests)
  setup build default-test
  configure release
  [ -e build/release/tests/receptionist_test ] || test_receptionist_first
  compile_tests release "$filter"
  step "Running the default tests"
  # These tests mostly wait for timeouts, so they get more slots than the others.
  with_lock test ending_with_dev tools/run-ctest "$@" build/release -j "$(test_slots 8)" -R "$filter" \
    "${already_passed[@]}" || status=$?
  printf '\n%s\n' 'These were the default tests. "./dev test extended" runs the others that each change must pass.'
  return $status
}
