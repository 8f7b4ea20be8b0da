# Builds the programs of earlier releases, for the upgrade tests. ./dev sources this file.

latest_release=1922d36d0f7c401a34a0b24f57e56d394eb8679a # 0.9.0

# Sets a variable to the path of each released program, unless the variable is already set.
need_released_programs() {
  need_released MUSTER_RELEASED "$latest_release"
  need_released MUSTER_RELEASED_0_7 21d5f1ba2c7df36238e3766424df9c29e0bfed44
  need_released MUSTER_RELEASED_0_6 eb94787a4bdc6c6c5292aac5ad773984ca54baac
  need_released MUSTER_RELEASED_0_5 29b88128b12419959cfe3d02652dd4c0ff2e5e7b
  need_released MUSTER_RELEASED_0_4 425a622b23d6c96bcc3601ae703f208665b3aae9
  need_released MUSTER_RELEASED_0_3 cec069195ec0e95dfb5959ff7aec473a28f9015f
  need_released MUSTER_RELEASED_0_2 7b8802652aeaa3a4b1b9a1751cddeff17fe4ec8c
}

# All checkouts share the built programs. A program needs the libraries of the system that it was built on, so the
# folder's name has that system's release.
need_released() { # need_released VARIABLE COMMIT
  [ -z "${!1:-}" ] || return 0
  local system folder lock
  system=$(sed -nE 's/^VERSION_CODENAME=//p' /etc/os-release)
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/muster/released/${2:0:12}-$system
  mkdir -p "$folder"
  exec {lock}<"$folder"
  flock "$lock" # another checkout may be building it
  [ -e "$folder/built" ] || build_released "$2" "$folder"
  exec {lock}<&-
  export "$1=$folder/build/release/bin/muster"
}

# A shallow clone fetches the commit.
extract_released() { # extract_released COMMIT FOLDER
  git cat-file -e "$1^{commit}" 2>/dev/null ||
    GIT_TERMINAL_PROMPT=0 git fetch --quiet --depth=1 origin "$1" 2>/dev/null ||
    die "the benchmarks and the upgrade tests need the released commit $1; it is neither in this clone nor at its origin"
  git archive "$1" | tar -x -C "$2"
}

# The program's speed does not matter, so it is not optimised. Debian's own clang builds it, because the releases were
# written for that. An interrupted build goes on where it was, because the extracted files have the time of their commit.
build_released() { # build_released COMMIT FOLDER
  local commit=$1 folder=$2 programs=(muster)
  extract_released "$commit" "$folder"
  setup released
  # test_systemd.py makes the release's package, which has manual pages from 0.4.0 on.
  [ ! -e "$folder/apps/write_man_pages.cpp" ] || programs+=(muster_man_pages)
  run_logged "Configuring the release ${commit:0:8}" build/log/configure-released.log \
    env -C "$folder" cmake --preset release -DMUSTER_TESTS=OFF -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_CXX_FLAGS_RELEASE=-O0
  # Its objects are never needed again, and would push today's out of the compiler cache.
  CCACHE_DISABLE=1 run_logged "Building the release ${commit:0:8}" build/log/build-released.log \
    run_ninja "$folder/build/release" "${programs[@]}"
  touch "$folder/built"
}
