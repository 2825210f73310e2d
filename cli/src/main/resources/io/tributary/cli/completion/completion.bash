# Tab completion for tributary in bash.
# OFFERS

_tributary() {
  local current=${COMP_WORDS[COMP_CWORD]} offer offers=()
  [ "$current" != '=' ] || current='' # bash cuts --output=json into three words
  _tributary_offers "$current" "${COMP_WORDS[@]:1:COMP_CWORD-1}"
  COMPREPLY=()
  for offer in "${offers[@]}"; do
    [[ ${offer%%:*} != "$current"* ]] || COMPREPLY+=("${offer%%:*}")
  done
}

complete -o default -F _tributary tributary
