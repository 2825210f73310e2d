#compdef tributary
# OFFERS

_tributary() {
  local -a offers before
  before=("${(@)words[2,CURRENT-1]}")
  compset -P 1 '--*=' && before+=("${IPREFIX%=}")
  _tributary_offers "$PREFIX" "${before[@]}"
  _describe tributary offers || _files
}

if [[ ${funcstack[1]:-} == _tributary ]]; then # loaded from $fpath
  _tributary "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i; }
  compdef _tributary tributary
fi
