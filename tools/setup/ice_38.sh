# The programs of Ice 3.8, for the tests with peers. ./dev sources this file.

# Sets MUSTER_ICE_38 to a directory with python3, icegridadmin and glacier2router, unless it is already set. Only Debian
# unstable has them. They are unpacked with all their libraries, so the machine's own packages do not change.
need_ice_38() {
  [ -z "${MUSTER_ICE_38:-}" ] || return 0
  local folder=$PWD/build/ice-3.8 archive package program libraries
  export MUSTER_ICE_38=$folder/bin
  [ ! -x "$MUSTER_ICE_38/python3" ] || return 0
  ! has_apt || has_package_lists || fetch_package_lists
  # shellcheck disable=SC2016 # apt expands it
  archive=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' 2>/dev/null | sed -n 1p) || true
  [ -n "$archive" ] || die "this machine is no Debian, so set MUSTER_ICE_38 to a directory with python3, icegridadmin and glacier2router of Ice 3.8"
  rm -rf "$folder"
  mkdir -p "$folder"/{lists/partial,archives/partial,bin}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive unstable main" >"$folder/sources.list"
  local apt_get=(apt-get -o Acquire::Retries=3 -o Dir::Etc::SourceList="$folder/sources.list" -o Dir::Etc::SourceParts=-
    -o Dir::State::Lists="$folder/lists" -o Dir::State::status=/dev/null -o Dir::Cache="$folder" -o Debug::NoLocking=1)
  run_logged "Fetching the lists of Debian unstable" build/log/ice-3.8.log "${apt_get[@]}" update
  run_logged "Fetching Ice 3.8" build/log/ice-3.8.log "${apt_get[@]}" install -y --download-only --no-install-recommends \
    python3-zeroc-ice zeroc-ice-utils zeroc-glacier2
  for package in "$folder"/archives/*.deb; do dpkg-deb --extract "$package" "$folder/root"; done
  libraries=$folder/root/usr/lib/$(g++ -print-multiarch)
  for program in icegridadmin glacier2router python3; do
    printf '#!/bin/bash\nexec %q --library-path %q %q "$@"\n' "$libraries"/ld-linux*.so.? "$libraries" \
      "$folder/root/usr/bin/$program" >"$MUSTER_ICE_38/$program"
    chmod +x "$MUSTER_ICE_38/$program"
  done
}
