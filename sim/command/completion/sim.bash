# Tab completion for sim in bash. The sim binary computes the candidates.
_sim() {
	local word
	COMPREPLY=()
	while IFS= read -r word; do
		COMPREPLY+=("$word")
	done < <("${1/#\~/$HOME}" __complete bash "$2" "${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
}
complete -o nospace -F _sim sim
