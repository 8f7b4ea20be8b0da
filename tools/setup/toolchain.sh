# Checks the tools that do not come from Debian, so that an old one stops ./dev before it installs anything. CMake checks
# the same versions. ./dev sources this file.

# need_tool TITLE VERSION COMMAND...: the command prints the version of the tool that a build would use.
need_tool() {
  local title=$1 needed=$2 found
  found=$("${@:3}" 2>/dev/null | grep -m 1 -oE '[0-9]+(\.[0-9]+)+') ||
    die "Muster needs $title $needed or later, but $3 was not found; see docs/guide/install.md#build-from-source"
  sort --version-sort --check=quiet <<<"$needed"$'\n'"$found" ||
    die "Muster needs $title $needed or later, but $3 is version $found; see docs/guide/install.md#build-from-source"
}

need_node() { need_tool Node.js 26 node --version; }

need_toolchain() { # need_toolchain GROUP...
  local cxx
  [[ " $* " == *" library "* || " $* " == *" build "* ]] || return 0
  read -r -a cxx <<<"${CXX:-c++}"
  if [[ $("${cxx[@]}" --version 2>/dev/null) == *clang* ]]; then
    need_tool clang 22 "${cxx[@]}" -dumpversion
  else
    need_tool GCC 16 "${cxx[@]}" -dumpfullversion
  fi
  need_tool CMake 4.4 cmake --version
  [[ " $* " != *" build "* ]] || need_node
}
