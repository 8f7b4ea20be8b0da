# Builds the programs of the latest release, for the upgrade tests. ./dev sources this file.

latest_release=1922d36d0f7c401a34a0b24f57e56d394eb8679a # 0.9.0

# Sets MUSTER_RELEASED to the path of the release's muster, unless it is already set. The release's test_member is in the
# same folder. All checkouts share the built programs. They need the libraries of the system that they were built on, so
# the folder's name has that system's release.
need_released_programs() {
  [ -z "${MUSTER_RELEASED:-}" ] || return 0
  local system folder lock
  system=$(sed -nE 's/^VERSION_CODENAME=//p' /etc/os-release)
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/muster/released/${latest_release:0:12}-$system
  mkdir -p "$folder"
  exec {lock}<"$folder"
  flock "$lock" # another checkout may be building it
  [[ -e $folder/built && -e $folder/build/release/bin/test_member ]] || build_released "$latest_release" "$folder"
  exec {lock}<&-
  export MUSTER_RELEASED=$folder/build/release/bin/muster
}

# A shallow clone fetches the commit.
extract_released() { # extract_released COMMIT FOLDER
  git cat-file -e "$1^{commit}" 2>/dev/null ||
    GIT_TERMINAL_PROMPT=0 git fetch --quiet --depth=1 origin "$1" 2>/dev/null ||
    die "the benchmarks and the upgrade tests need the released commit $1; it is neither in this clone nor at its origin"
  git archive "$1" | tar -x -C "$2"
}

# The programs' speed does not matter, so they are not optimised. Debian's own clang builds them, because the release was
# written for that. An interrupted build goes on where it was, because the extracted files have the time of their commit.
build_released() { # build_released COMMIT FOLDER
  local commit=$1 folder=$2
  extract_released "$commit" "$folder"
  setup released
  # The release is configured without its tests, so this one program of theirs needs a target.
  cat >>"$folder/CMakeLists.txt" <<'CMAKE'
file(GLOB member_sources tests/integration/member/*.cpp)
add_executable(test_member ${member_sources})
target_link_libraries(test_member PRIVATE muster_runtime muster_arbiter muster_client)
CMAKE
  run_logged "Configuring the release ${commit:0:8}" build/log/configure-released.log \
    env -C "$folder" cmake --preset release -DMUSTER_TESTS=OFF -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_CXX_FLAGS_RELEASE=-O0
  # Its objects are never needed again, and would push today's out of the compiler cache.
  # test_systemd.py makes the release's package, which needs the manual pages.
  CCACHE_DISABLE=1 run_logged "Building the release ${commit:0:8}" build/log/build-released.log \
    run_ninja "$folder/build/release" muster muster_man_pages test_member
  touch "$folder/built"
}
