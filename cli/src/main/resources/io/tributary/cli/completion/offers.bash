# Sets `offers` for a command, or for an option that takes a value. Fails for anything else.
_tributary_table() {
  case $1 in
    # TABLE
    'tributary --coordinator' | 'tributary --identity') offers=() ;;
    *) return 1 ;;
  esac
}

# Takes the word at the cursor, then the words before it. Sets `offers` to WORD:HELP pairs; none means files.
_tributary_offers() {
  local current=$1 at=tributary option='' word
  shift
  [ "${1:-}" != help ] || shift
  for word in "$@"; do
    if [ -n "$option" ]; then
      [ "$word" = '=' ] || option=''
    elif _tributary_table "$at $word"; then
      case $word in -*) option=$word ;; *) at="$at $word" ;; esac
    fi
  done
  if [ -n "$option" ]; then
    _tributary_table "$at $option"
  elif [[ $current == -* ]]; then
    _tributary_table "$at:options"
  else
    _tributary_table "$at"
    [ "${#offers[@]}" != 0 ] || [ -n "$current" ] || _tributary_table "$at:options"
  fi
}
