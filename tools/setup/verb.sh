# "./dev setup": installs and unpacks what the other verbs need. ./dev sources this file.

help_setup() {
  cat <<'TXT'
./dev setup [GROUP...]

Installs the missing packages of tools/packages.txt with apt. That file names the groups; the default is all but
package-test, released, arm, model and docs. Uses sudo when you are not root. It is safe to repeat. The other verbs
call it with the groups that they need.

It does not install GCC 16, CMake 4.4 or Node.js 26. If one of them is missing or older, it stops and installs nothing.

It never removes a package. If an older Boost or a newer Ice is in the way, it unpacks Muster's version in build/boost or
build/ice instead. For any other conflict it names the packages and stops.

On a machine without apt it installs nothing. It lists the programs and libraries that are missing, if there are any.
TXT
}

has_apt() { command -v apt-get >/dev/null; }
is_installed() { [[ $(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]; }
is_present() { # is_present PACKAGE
  if must_be_ice_37 "$1"; then
    [[ $(installed_versions "$1") == *' 3.7.'* ]] || is_unpacked_in "$own_ice" "$1"
  else
    is_installed "$1" || is_unpacked_in "$own_boost" "$1"
  fi
}

# By default sudo drops the variables that name a proxy.
as_root() {
  local proxy=${http_proxy:-}${https_proxy:-}
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo ${proxy:+--preserve-env=http_proxy,https_proxy,no_proxy} "$@"; fi
}
need_root() {
  [ "$(id -u)" = 0 ] || command -v sudo >/dev/null ||
    die "packages are missing, and you are neither root nor have sudo. As root, run: apt-get install --no-install-recommends ${missing[*]}"
}

apt() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 "$@"; }
has_package_lists() { [ -n "$(find /var/lib/apt/lists -name '*Packages*' -print -quit 2>/dev/null)" ]; }
is_available() { [ -n "$(apt-cache show --no-all-versions "$1" 2>/dev/null)" ]; }

missing=()
find_missing() { # find_missing GROUP...
  local names name found
  missing=()
  while read -r -a names; do
    found=''
    [[ ${names[0]} != libboost*1.81-dev ]] || read -r -a names <<<"$(boost_alternatives "${names[0]}")"
    for name in "${names[@]}"; do is_present "$name" && found=yes && break; done
    [ -z "$found" ] || continue
    # Asking apt may take seconds, so ask only where there is a choice.
    [ ${#names[@]} -eq 1 ] || for name in "${names[@]}"; do is_available "$name" && found=$name && break; done
    [[ -n $found || ${names[-1]} != - ]] || ! has_package_lists || continue
    missing+=("${found:-${names[0]}}")
  done < <(tools/packages list "$@")
}

# planned Inst|Remv: the packages that apt would install, or remove, to install the missing ones.
planned() {
  LC_ALL=C apt-get install --simulate --no-install-recommends "${missing[@]}" 2>/dev/null |
    awk -v action="$1" '$1 == action { print $2 }' || true
}

fetch_package_lists() {
  need_root
  run_logged "Fetching the lists of packages" build/log/apt-update.log apt update
}

# with_current_lists TITLE LOG COMMAND...: outdated lists may name files that the archive no longer has, so this repeats
# a failed command with new lists.
with_current_lists() {
  (shown_lines=0 run_logged "$@") || { fetch_package_lists && run_logged "$@"; }
}

install_missing() { # install_missing GROUP...
  local conflicts boost_headers=() ice_packages=()
  [[ $* != *test* && $* != *replication* ]] || is_for_tests=yes
  find_missing "$@"
  [ ${#missing[@]} -gt 0 ] || return 0
  if ! has_package_lists; then
    fetch_package_lists
    find_missing "$@" # the lists show which alternative is available
  fi
  set_ice_aside
  conflicts=$(planned Remv | xargs)
  if [[ $conflicts == *libboost* ]]; then
    report "dev: Muster's Boost is unpacked in $own_boost, because installing it would remove $conflicts"
    set_boost_headers_aside
    conflicts=$(planned Remv | xargs)
  fi
  [ -z "$conflicts" ] ||
    die "apt would have to remove $conflicts, so nothing was installed. If you agree to that, run as root: apt-get install --no-install-recommends ${missing[*]}"
  if [ ${#missing[@]} -gt 0 ]; then
    need_root
    with_current_lists "Installing ${#missing[@]} packages: ${missing[*]}" build/log/setup.log \
      apt install -y --no-remove --no-install-recommends "${missing[@]}"
  fi
  [ ${#boost_headers[@]} -eq 0 ] || unpack_library "$own_boost" "${boost_headers[@]}"
  [ ${#ice_packages[@]} -eq 0 ] || unpack_library "$own_ice" "${ice_packages[@]}"
}

# CMake looks for the libraries, because it knows where the user has put them.
check_without_apt() { # check_without_apt GROUP...
  local preset='' status=0
  PATH+=:/usr/sbin:/usr/lib/systemd # for nginx, systemd-resolved and Unbound
  tools/packages check "$@" || status=1
  [[ " $* " != *" library "* ]] || preset=actors
  [[ " $* " != *" build "* ]] || preset=release
  if [ -n "$preset" ] && tools/packages check library 2>/dev/null; then
    (configure $preset) || status=1
  fi
  [ $status = 0 ] || die "this machine has no apt, so install what is missing with its package manager, and try again"
}

setup() { # setup GROUP...
  need_toolchain "$@"
  if has_apt; then
    with_lock setup install_missing "$@"
    use_own_libraries
  else
    check_without_apt "$@"
  fi
}

verb_setup() {
  local known groups=("$@") group
  known=$(sed -n 's/^\[\([^]]*\)\].*/\1/p' tools/packages.txt | xargs)
  for group in "$@"; do
    [[ " $known " == *" $group "* ]] || usage_error "there is no group \"$group\"; the groups are $known"
  done
  [ $# -gt 0 ] || read -r -a groups <<<"${known% package-test *}"
  setup "${groups[@]}"
  [[ " ${groups[*]} " != *" test "* ]] || need_test_servers
  report "All packages are installed for: ${groups[*]}"
}

# need_unpacked PROGRAM PACKAGE [PATTERN]: installing the package would start a server, so this unpacks its programs, or
# the files that match. All go to usr/bin, so that PATH needs one folder. Later releases of Debian have promtool in a
# package of its own.
need_unpacked() {
  PATH+=:$PWD/build/unpacked/usr/bin
  ! command -v "$1" >/dev/null || return 0
  has_apt || die "the program $1 is missing; install it with this machine's package manager, and put it on the PATH"
  with_lock setup unpack_programs "$@"
}

unpack_programs() { # unpack_programs PROGRAM PACKAGE [PATTERN]
  local folder=build/unpacked package=$2
  ! command -v "$1" >/dev/null || return 0 # another ./dev has just unpacked it
  has_package_lists || fetch_package_lists
  [[ $1 != promtool ]] || ! is_available promtool || package=promtool
  mkdir -p $folder
  run_logged "Fetching $1" build/log/unpack.log env -C $folder apt-get -o Acquire::Retries=3 download "$package"
  dpkg-deb --fsys-tarfile "$folder/$package"_*.deb |
    tar -x -C $folder --transform 's|.*/|usr/bin/|S' --wildcards --no-wildcards-match-slash --no-anchored \
      "${3:-./usr/*bin/?*}"
}

need_test_servers() {
  need_unpacked prometheus prometheus
  need_unpacked promtool prometheus
  need_unpacked etcd etcd-server
  need_unpacked etcdctl etcd-client
  need_unpacked nginx nginx
  need_unpacked systemd-resolved systemd-resolved systemd/systemd-resolved
  need_unpacked unbound unbound sbin/unbound
}

# Sets MUSTER_PEERS to a directory with the programs that Debian lacks, unless the variable is already set.
need_peers() {
  [ -z "${MUSTER_PEERS:-}" ] || return 0
  export MUSTER_PEERS=$PWD/build/peers/bin
  [ ! -x "$MUSTER_PEERS/kube-apiserver" ] || return 0
  command -v micromamba >/dev/null ||
    die "install micromamba, or set MUSTER_PEERS to a directory with consul 1.7.3, traefik, prometheus, kube-apiserver and kubectl"
  run_logged "Installing the peers from conda-forge" build/log/peers.log \
    micromamba create -y -p "$PWD/build/peers" -c conda-forge consul=1.7.3 traefik prometheus kubernetes-{server,client}
}

# Sets MUSTER_OPENTELEMETRY to the prefix of opentelemetry-cpp, unless the variable is already set.
need_opentelemetry() {
  setup check
  export MUSTER_OPENTELEMETRY=${MUSTER_OPENTELEMETRY:-$PWD/build/opentelemetry}
  [ ! -d "$MUSTER_OPENTELEMETRY/include/opentelemetry" ] || return 0
  command -v micromamba >/dev/null || die "install micromamba, or set MUSTER_OPENTELEMETRY to the prefix of opentelemetry-cpp"
  run_logged "Installing OpenTelemetry from conda-forge" build/log/opentelemetry.log \
    micromamba create -y -p "$MUSTER_OPENTELEMETRY" -c conda-forge libopentelemetry-cpp=1.27
}

# These libraries need conda-forge's own build of GCC, which links against their version of glibc.
need_newest_libraries() {
  [ ! -x build/newest/bin/g++ ] || return 0
  command -v micromamba >/dev/null || die "the preset library needs micromamba"
  run_logged "Installing the newest libraries from conda-forge" build/log/newest.log \
    micromamba create -y -p "$PWD/build/newest" -c conda-forge \
    gxx fmt libboost-devel openssl gtest gmock rapidcheck
}
