#!/bin/bash
# A `node` that hands a run of postern's command to pool.ts, and runs everything else itself. The pool fills in each @name@.

# A sandbox has other files, and another user has other rights.
is_beside_pool() { [[ /proc/self/ns/mnt -ef /proc/@pid@/ns/mnt && /proc/self/ns/net -ef /proc/@pid@/ns/net && -O $0 ]]; }

if [[ ${1##*/} == postern || ${1##*/} == postern.mjs ]] && is_beside_pool && exec 3<> /dev/tcp/127.0.0.1/@port@; then
  { printf '%s\0' "$PWD" "$#" "$@" && /usr/bin/env -0 && printf '\0'; } >&3

  while read -r -u 3 kind value; do
    case $kind in
      out) /bin/cat "$value" ;;
      err) /bin/cat "$value" >&2 ;;
      exit) exit "$value" ;;
      refused) exec '@node@' "$@" 3>&- ;;
    esac
  done
  echo 'the pool of warm commands has ended' >&2
  exit 70
fi
exec '@node@' "$@"
