# Debian installs the headers of only one Boost and one Ice at a time. On a machine that has an older Boost, or Ice 3.8,
# Muster's versions are unpacked below build/. Their shared libraries are installed as usual, because several versions
# of those can be installed together. ./dev sources this file.

own_boost=build/boost
own_ice=build/ice

is_unpacked_in() { grep -qsxF "$2" "$1/packages"; } # is_unpacked_in FOLDER PACKAGE

# installed_versions PATTERN...: prints the name and the version of each such package that is installed.
installed_versions() {
  dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' "$@" 2>/dev/null | sed -n 's/^installed //p' || true
}

# Reads names of packages, and prints the versions of Boost's headers among them that are new enough, the newest first.
usable_boost_versions() { sed -nE 's/^libboost(1\.(8[1-9]|9[0-9]|[0-9]{3}))-dev( .*)?$/\1/p' | sort -Vr; }

# boost_alternatives PACKAGE: prints its name for the Boost that is here already, or else for each one that apt offers.
boost_alternatives() {
  local versions version
  versions=$({ installed_versions 'libboost1.*-dev'; cat $own_boost/packages 2>/dev/null || true; } | usable_boost_versions)
  if [ -z "$versions" ]; then
    # The default version comes first, because other packages depend on it.
    versions=$({ apt-cache depends libboost-dev 2>/dev/null || true; } | awk '{ print $2 }' | usable_boost_versions
      apt-cache pkgnames libboost1. | usable_boost_versions)
  fi
  for version in ${versions:-1.81}; do printf '%s ' "${1/1.81/$version}"; done
}

# Moves Boost's packages for development from $missing to $boost_headers, with those that they depend on.
set_boost_headers_aside() {
  local boost headers='^libboost.*-dev$'
  boost=$(planned Inst | grep '^libboost')
  mapfile -t boost_headers < <(grep "$headers" <<<"$boost")
  mapfile -t missing < <(printf '%s\n' "${missing[@]}" "$boost" | grep -v "$headers")
}

# Whether Muster needs this package in version 3.7, while another version has the same name. Of Ice for Python, only the
# tests need that version.
is_for_tests=''
must_be_ice_37() { # must_be_ice_37 PACKAGE
  [[ $1 == libzeroc-ice-dev || $1 == zeroc-* || ($1 == python3-zeroc-ice && -n $is_for_tests) ]]
}
has_other_ice() { installed_versions 'zeroc-*' '*-zeroc-ice' libzeroc-ice-dev | grep -v ' 3\.7\.' >/dev/null; }
offered_versions() { apt-cache madison "$1" | awk '$NF == "Packages" { print $3 }'; } # offered_versions PACKAGE

# If another Ice is installed, or apt prefers another one, this moves Ice's packages from $missing to $ice_packages. The
# libraries that they need take their place.
set_ice_aside() {
  local package version ice=() others=()
  for package in "${missing[@]}"; do
    if must_be_ice_37 "$package"; then ice+=("$package"); else others+=("$package"); fi
  done
  [ ${#ice[@]} -gt 0 ] || return 0
  has_other_ice || [[ $(LC_ALL=C apt-cache policy "${ice[0]}") =~ Candidate:\ (3\.[89]|[4-9]) ]] || return 0
  for package in "${ice[@]}"; do
    version=$(offered_versions "$package" | sed -n '/^3\.7\./p' | sed -n 1p)
    [ -n "$version" ] ||
      die "the registry needs Ice 3.7 to build, but apt offers no $package of that version. Use the tarball, which runs beside any Ice (docs/guide/install.md), or build only the library: ./dev test receptionist, or cmake -DMUSTER_REGISTRY=OFF"
    ice_packages+=("$package=$version")
  done
  report "dev: Ice 3.7 is unpacked in $own_ice, because this machine uses another version"
  missing=("${others[@]}")
  for package in $(LC_ALL=C apt-cache depends "${ice_packages[@]}" | awk '/^  Depends: [a-z]/ { print $2 }' | sort -u); do
    must_be_ice_37 "$package" || is_installed "$package" || missing+=("$package")
  done
}

unpack_library() { # unpack_library FOLDER PACKAGE[=VERSION]...
  local root=$1 file folder
  shift
  mkdir -p "$root/usr/lib"
  with_current_lists "Fetching $*" build/log/unpack.log env -C "$root" apt-get -o Acquire::Retries=3 download "$@"
  for file in "$root"/*.deb; do
    dpkg-deb --extract "$file" "$root"
    rm "$file"
  done
  # The links for the linker, and CMake's files, expect the shared libraries in the same folder.
  find "$root/usr/lib" -name '*.so' -xtype l -printf '%h %l\n' | while read -r folder file; do
    ln -sf "${folder#"$root"}/$file" "$folder/$file"
  done
  printf '%s\n' "${@%=*}" >>"$root/packages"
}

use_own_libraries() {
  local prefix=$PWD/$own_ice/usr python=lib/python3/dist-packages
  [ ! -e $own_boost/packages ] || export Boost_ROOT=$PWD/$own_boost/usr
  [ -e $own_ice/packages ] || return 0
  export CMAKE_PREFIX_PATH=$prefix${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH} PATH=$prefix/bin:$PATH
  [ -d "$prefix/$python/Ice" ] || return 0
  ln -sfn "$prefix/share/ice/slice" "$prefix/$python/slice" # Ice.getSliceDir() looks there first
  export PYTHONPATH=$prefix/$python${PYTHONPATH:+:$PYTHONPATH}
}

# Some tests compile a user's program without CMake.
show_own_libraries_to_compilers() {
  local root
  for root in $own_boost $own_ice; do
    [ -e "$root/packages" ] || continue
    CPLUS_INCLUDE_PATH=$PWD/$root/usr/include${CPLUS_INCLUDE_PATH:+:$CPLUS_INCLUDE_PATH}
    LIBRARY_PATH=$PWD/$root/usr/lib/$(g++ -print-multiarch)${LIBRARY_PATH:+:$LIBRARY_PATH}
    export CPLUS_INCLUDE_PATH LIBRARY_PATH
  done
}
