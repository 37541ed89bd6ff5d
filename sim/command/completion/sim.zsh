#compdef sim
# Tab completion for sim in zsh. The sim binary computes the candidates.
_sim() {
	local line word about
	local -a whole begun # complete words get a trailing space; prefixes do not
	local home= # compadd would quote a leading tilde or variable
	[[ $PREFIX == (\~|\$*)/* ]] && home=${PREFIX%%/*}/
	for line in "${(@f)$("${(Q)~words[1]}" __complete zsh "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}"; do
		word=${${line%%$'\t'*}#$home} about=${line#*$'\t'}
		case $word in
		'') ;;
		*[/=@.,]) begun+=("${word//:/\\:}:$about") ;;
		*) whole+=("${word//:/\\:}:$about") ;;
		esac
	done
	[[ -n $home ]] && compset -p $#home
	_describe -t words word whole -- begun -S ''
}
if [[ ${funcstack[1]} == _sim ]]; then
	_sim "$@" # autoloaded from a directory in fpath
else
	(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
	compdef _sim sim
fi
