# Warms up JVMs, which compile their code while they run. lib.sh sources this file.
warm_up_limit=150   # seconds for all loads of a table, at each start; 0 turns the warm-up off
warm_up_spent=0
not_level=()

# Prints the clock ticks that these processes have used, and then those of their JIT compilers.
used_ticks() { # pid,...
  local each
  for each in ${1//,/ }; do
    cat "/proc/$each/stat"
    grep -hs CompilerThre "/proc/$each"/task/*/stat || true   # Other threads may end meanwhile.
  done | awk '/CompilerThre/ { compilers += $15 + $16; next } { all += $14 + $15 } END { print all, compilers + 0 }'
}

# Repeats a load until the CPU time per request is level: it is at most 5% below the best earlier step. Noise alone can
# cause that, so the compilers must also have used at most 5% of the JVMs' CPU time during the step.
# The command gets the seconds of a step as its last argument, and prints a field like cpu_us_per_op=12.3.
repeat_until_level() { # deadline title pid,... command...
  local deadline=$1
  shift
  local best= cost before compiling
  while [ "$SECONDS" -lt "$deadline" ]; do
    before=$(used_ticks "$2")
    cost=$("${@:3}" 1.5 | grep -oP 'cpu_us_per_\w+=\K[0-9.]+')
    compiling=$(echo "$before $(used_ticks "$2")" | awk '{ printf "%.0f", 100 * ($4 - $2) / ($3 - $1) }')
    say "warming up for $1: $cost µs of CPU each, $compiling% of it for compiling"
    if [ -n "$best" ] && holds "$cost >= 0.95 * $best && $compiling <= 5"; then return; fi
    if [ -z "$best" ] || holds "$cost < $best"; then best=$cost; fi
  done
  not_level+=("$1")
}

# A load may take half of the remaining time, so that one which never becomes level leaves some for the others.
# The last loads have code of their own to compile, so each may take a twentieth of the limit even if none remains.
warm_up() { # title pid,... command...
  local since=$SECONDS half=$(((start_number * warm_up_limit - warm_up_spent + 1) / 2)) least=$((warm_up_limit / 20))
  repeat_until_level $((since + (half > least ? half : least))) "$@"
  warm_up_spent=$((warm_up_spent + SECONDS - since))
}

# Prints the outcome of all warm-ups since the last table.
report_warm_up() {
  if [[ ${#not_level[@]} -gt 0 && $warm_up_limit = 0 ]]; then
    echo "_The JVMs were not warmed up, which favours Quoll._"
  elif [ ${#not_level[@]} -gt 0 ]; then
    echo "_The JVMs' warm-up of $warm_up_spent s ended before their CPU time was level, which favours Quoll, in:" \
      "$(printf '%s\n' "${not_level[@]}" | sort -u | paste -sd, | sed 's/,/, /g')._"
  elif [ "$warm_up_spent" -gt 0 ]; then
    echo "_The JVMs were warmed up for $warm_up_spent s, until their CPU time per request was level._"
  fi
  warm_up_spent=0 not_level=()
}

# A load for servers whose measurement cannot be repeated as a warm-up. It creates, lists and deletes znodes.
general_load=(-o lock -c 30 -s 100 -k 1 -m 0 -t)
