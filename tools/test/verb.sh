# "./dev test": selects, builds and runs the tests. ./dev sources this file.

help_test() {
  cat <<'TXT'
./dev test [extended | receptionist | replication | plain-cmake] [--no-skips]
./dev test [--all] [--peers] [--filter REGEX] [GROUP...] [PRESET...] [--full] [--no-skips] [--as-user]

Installs what is missing, builds the preset release, runs tests, and prints one summary. Without arguments it runs the
default tests, which tests/default.txt lists. The second form starts from the default and the extended tests together.
Tests that need root's privileges run in a user namespace. If the machine forbids that, the summary names each test
that was left out.

  extended         runs the other tests that each change must pass
  receptionist     builds and runs only the tests that docs/guide/receptionist.md names. They need neither Ice nor the grid
  replication      likewise for docs/guide/replication.md
  plain-cmake      builds, tests and installs a copy with plain CMake and Make, in an imitation of Ubuntu 24.04 in a
                   company's container
  GROUP            runs only these groups of long tests, which are otherwise left out:
                     seeds         several hundred more seeds of each simulation, and the tests that inject bugs into them
                     upgrades      the latest release's programs and the examples, and this build beside the released
                                   muster. That is built once from the git history, and kept in ~/.cache/muster
                     peers         Consul, Traefik, Prometheus, Kubernetes and OpenTelemetry from conda-forge, by micromamba;
                                   and Ice 3.8 from Debian unstable
                     subprojects   the library as a part of another project and without Ice, and each header alone
                     arm           the library, cross-compiled for aarch64, under qemu-user. It needs micromamba
                     packages      the Debian packages; and, for root, their use on Debian 12 and 13 and under systemd
  --all            adds all groups but peers, and two builds: asan (address and undefined behaviour sanitizers) runs most
                   tests, and tsan (thread sanitizer) those that start threads without Ice's run time.
                   ".ci/run --all" runs the same tests in stages, and resumes after an interruption
  --peers          adds the group peers. With --all it also adds the build library: muster::actors alone, with
                   conda-forge's newest fmt, Boost and OpenSSL
  --added          with --all, runs only what --all and --peers add
  --filter REGEX   builds and runs only the tests whose name matches, such as 'catalog\.', 'integration\.upgrade' or
                   'asan:.*promotion'. With asan, tsan and library the names are those of whole suites, because a suite's tests
                   run in one process
  PRESET           runs the tests of this build: release, debug, dev, asan, tsan or library
  --full           also runs the 10,000 seeds of ./dev sim
  --no-skips       fails if a test was left out
  --as-user        for root: runs the integration tests of the release build as an ordinary user, without those that
                   --all and --peers add. It leaves no account on the machine
TXT
}

# The long tests, by the name of their group. Each group is a stage of .ci/run.
declare -A tests_of=(
  [seeds]='sim\.(more_seeds_|simulat|every_kind/)'
  [upgrades]='integration\.(upgrade|released_programs)'
  [peers]='integration\.peers'
  [subprojects]='integration\.(installed_headers|subproject|without_ice)$'
  [arm]='integration\.arm$'
  [packages]='integration\.(packages|bare_debian|systemd)$'
)
tests_with_released='integration\.(upgrade|systemd$)'

any_of() { local IFS='|'; echo "$*"; } # any_of REGEX...

# test_slots PER_PROCESSOR: prints ctest's parallel level. cmake/testing.cmake says how many slots a test takes.
test_slots() {
  local by_processors=$(($1 * $(tools/jobs processors))) by_memory=$(($(tools/jobs memory) / 250 + 1))
  echo "${CTEST_PARALLEL_LEVEL:-$((by_processors < by_memory ? by_processors : by_memory))}"
}

# compile_tests PRESET FILTER: builds what the matching tests need, or everything if FILTER is empty.
compile_tests() {
  local targets=''
  if [ -n "$2" ]; then
    targets=$(tools/test-targets "build/$1" "$2")
    [ -n "$targets" ] || return 0
  fi
  # shellcheck disable=SC2086 # one word for each target
  compile "$1" $targets
}

verb_test() {
  local words=$*
  case ${words% --no-skips} in
    '' | --no-skips) test_default "$@" ;;
    extended) test_selection "$(default_tests)" "${@:2}" ;;
    receptionist | replication) test_guide "$@" ;;
    plain-cmake) test_plain_cmake "${@:2}" ;;
    *) test_selection '^$' "$@" ;;
  esac
}

test_selection() { # test_selection EXCLUDED_REGEX ARGUMENT...
  local presets=() groups=() filter='' all='' peers='' added='' full='' no_skips='' as_user='' preset group selection=()
  local excluded=("$1")
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      release | debug | dev | asan | tsan | library) presets+=("$1"); shift ;;
      extended | receptionist | replication | plain-cmake)
        usage_error "$1 comes first, and only --no-skips may follow it" ;;
      --all) all=yes; shift ;;
      --peers) peers=yes; shift ;;
      --added) added=yes; shift ;;
      --filter) need_value "$@"; filter=$2; shift 2 ;;
      --full) full=yes; shift ;;
      --no-skips) no_skips=yes; shift ;;
      --as-user) as_user=yes; shift ;;
      *)
        [[ -n $1 && -n ${tests_of[$1]:-} ]] || usage_error "unknown argument \"$1\""
        [ "$1" != peers ] || peers=yes
        groups+=("${tests_of[$1]}"); shift ;;
    esac
  done
  if [ ${#groups[@]} -gt 0 ]; then
    [ -z "$all$filter$as_user" ] || usage_error "a group goes without --all, --filter and --as-user"
    filter=$(any_of "${groups[@]}")
  fi
  if [ -n "$added" ]; then
    [[ -n $all && -z $filter ]] || usage_error "--added goes with --all, and without --filter"
    filter=$(any_of '^[at]san:' '^library:' "${tests_of[@]}")
  fi
  if [ -n "$as_user" ]; then
    [[ $EUID = 0 && -z $all$peers${presets[*]} ]] || usage_error "--as-user is for root, without --all, --peers or a preset"
    presets=(release) filter=${filter:-'^integration\.'}
  fi
  if [ ${#presets[@]} -eq 0 ]; then
    presets=(release)
    for preset in asan tsan; do [[ -z $all && $filter != *$preset:* ]] || presets+=("$preset"); done
    [[ -z $all || -z $peers ]] || presets+=(library)
  fi
  [ -z "$filter" ] || excluded+=(NOT_BUILT) # ctest has a failing test of that name for each program that is not built
  for group in "${!tests_of[@]}"; do
    [[ $group = peers || (-z $as_user && -n $all$filter) ]] || excluded+=("${tests_of[$group]}")
  done
  if [ -n "$peers" ]; then need_peers; else excluded+=("${tests_of[peers]}"); fi
  selection=(-R "${filter:-.}" -E "$(any_of "${excluded[@]}")")

  setup build test
  need_test_servers
  [ -z "$peers" ] || need_ice_38
  [[ ${presets[*]} != *san* ]] || setup clang
  [[ ${presets[*]} != *library* ]] || need_newest_libraries
  for preset in "${presets[@]}"; do
    configure "$preset"
    compile_tests "$preset" "$filter"
  done
  [ -z "$full" ] || verb_sim --seeds 10000
  with_lock test run_selected_tests
}

# Runs ctest once over all builds, so that there is one summary. It reads the variables of test_selection.
run_selected_tests() {
  mkdir -p build/test
  for preset in "${presets[@]}"; do echo "subdirs(\"$PWD/build/$preset\")"; done >build/test/CTestTestfile.cmake
  local selected
  selected=$(ctest --test-dir build/test -N "${selection[@]}")
  ! grep -qE "${tests_of[packages]}" <<<"$selected" || setup package-test
  ! grep -qE "${tests_of[arm]}" <<<"$selected" || need_arm
  [[ $selected != *peers_opentelemetry* ]] || need_opentelemetry
  ! grep -qE "$tests_with_released" <<<"$selected" || need_released_programs
  step "Testing ${presets[*]}${as_user:+ as an ordinary user}"
  show_own_libraries_to_compilers
  export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_stack_use_after_return=1}
  export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}
  export TSAN_OPTIONS=${TSAN_OPTIONS:-halt_on_error=1}
  # Most tests wait more than they work, unless they are sanitized.
  local slots_per_processor=5
  [[ ${presets[*]} != *san* ]] || slots_per_processor=3
  ending_with_dev ${as_user:+tools/as-ordinary-user} tools/run-ctest ${no_skips:+--no-skips} build/test \
    -j "$(test_slots $slots_per_processor)" "${selection[@]}"
}
