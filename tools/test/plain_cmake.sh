# "./dev test plain-cmake": the standard CMake workflow with Make, in an environment that is unlike ours. It imitates
# Ubuntu 24.04 in a company's container. ./dev sources this file.

# Prints the path of a compiler: this machine's g++, with Ubuntu's default flags.
write_ubuntu_compiler() {
  local compiler=${XDG_CACHE_HOME:-$HOME/.cache}/muster/ubuntu-g++
  mkdir -p "${compiler%/*}"
  cat >"$compiler.new" <<TXT
#!/bin/bash
for argument; do
  case \$argument in
    -O0) fortify= ;;
    -O*) fortify=-D_FORTIFY_SOURCE=3 ;;
  esac
done
[[ \$* != *_FORTIFY_SOURCE* ]] || fortify=
exec g++ -Wl,--as-needed,-z,relro,-z,now \$fortify -fstack-protector-strong \\
  -fstack-clash-protection -fcf-protection -Wformat -Wformat-security "\$@"
TXT
  install --compare "$compiler.new" "$compiler" # ccache takes a newer file for another compiler
  echo "$compiler"
}

test_plain_cmake() { # test_plain_cmake [--no-skips]
  local log=build/log/plain-cmake copy foreign
  setup build test

  scratch=$(mktemp -d) # not local, because the trap runs later
  trap 'rm -rf "$scratch"' EXIT
  copy="$scratch/my projects/muster"
  mkdir -p "$copy"
  tar -c --exclude={./.git,./build,./var,node_modules} . | tar -x -C "$copy"
  chmod 755 "$scratch" # some servers run as other users

  local -x DEB_CXXFLAGS_STRIP=-g # debug information would only make the build slower
  foreign=(ending_with_dev env -C "$copy" -u CMAKE_GENERATOR
    "CXX=$(write_ubuntu_compiler)" "CXXFLAGS=$(env -C "$copy" dpkg-buildflags --get CXXFLAGS)"
    "LDFLAGS=$(dpkg-buildflags --get LDFLAGS)"
    {http_proxy,https_proxy,all_proxy,HTTP_PROXY,HTTPS_PROXY,CONSUL_HTTP_ADDR,MUSTER_ADDR}"=http://127.0.0.1:9"
    no_proxy= NO_PROXY= CONSUL_HTTP_TOKEN=other ICE_CONFIG=/nonexistent/client.conf TZ=Asia/Kolkata)
  # These are the capabilities of root in a default Docker container.
  local capabilities=+chown,+dac_override,+fsetid,+fowner,+mknod,+net_raw,+setgid,+setuid,+setfcap,+setpcap
  capabilities+=,+net_bind_service,+sys_chroot,+kill,+audit_write
  [ "$EUID" != 0 ] || foreign+=(setpriv "--bounding-set=-all,$capabilities")

  run_logged "Configuring with plain CMake" $log-configure.log "${foreign[@]}" cmake -B build
  with_lock build run_logged "Building with Make" $log-build.log \
    "${foreign[@]}" cmake --build build -j "$(tools/jobs compilers)"
  run_logged Installing $log-install.log "${foreign[@]}" cmake --install build --prefix "$scratch/my programs"
  "${foreign[@]}" "$scratch/my programs/bin/muster" --version
  "${foreign[@]}" tools/run-ctest "$@" build -j "$(test_slots 5)"
  [ -z "${MUSTER_FAIL_ON_WARNINGS:-}" ] || ! grep 'warning:' $log-build.log >&2 || die "the build has compiler warnings"
}
