# Debian installs the headers of only one Boost at a time, and the default of Debian 12 is too old for Muster. On a
# machine that has those, Muster's are unpacked below build/. ./dev sources this file.

own_boost=build/boost

is_in_own_boost() { grep -qsxF "$1" $own_boost/packages; } # is_in_own_boost PACKAGE

# Moves Boost's packages for development from $missing to $boost_headers, with those that they depend on. Their shared
# libraries stay in $missing, because several versions of those can be installed together.
set_boost_headers_aside() {
  local boost headers='^libboost.*-dev$'
  boost=$(planned Inst | grep '^libboost')
  mapfile -t boost_headers < <(grep "$headers" <<<"$boost")
  mapfile -t missing < <(printf '%s\n' "${missing[@]}" "$boost" | grep -v "$headers")
}

unpack_boost() { # unpack_boost PACKAGE...
  local file folder
  mkdir -p $own_boost
  with_current_lists "Fetching Boost" build/log/unpack.log env -C $own_boost apt-get -o Acquire::Retries=3 download "$@"
  for file in "$own_boost"/*.deb; do
    dpkg-deb --extract "$file" $own_boost
    rm "$file"
  done
  # The links for the linker, and CMake's files, expect the shared libraries in the same folder.
  find $own_boost/usr/lib -name '*.so' -xtype l -printf '%h %l\n' | while read -r folder file; do
    ln -sf "${folder#"$own_boost"}/$file" "$folder"
  done
  printf '%s\n' "$@" >>$own_boost/packages
}

show_own_boost_to_cmake() {
  [ ! -e $own_boost/packages ] || export Boost_ROOT=$PWD/$own_boost/usr
}

# Some tests compile a user's program without CMake.
show_own_boost_to_compilers() {
  [ -e $own_boost/packages ] || return 0
  CPLUS_INCLUDE_PATH=$PWD/$own_boost/usr/include${CPLUS_INCLUDE_PATH:+:$CPLUS_INCLUDE_PATH}
  LIBRARY_PATH=$PWD/$own_boost/usr/lib/$(g++ -print-multiarch)${LIBRARY_PATH:+:$LIBRARY_PATH}
  export CPLUS_INCLUDE_PATH LIBRARY_PATH
}
