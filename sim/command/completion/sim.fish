# Tab completion for sim in fish. The sim binary computes the candidates.
function __sim_words
	set -l words (commandline -opc)
	set -l program (string replace -r '^~' -- $HOME $words[1])
	$program __complete fish $words[2..-1] (string unescape -- (commandline -ct); or commandline -ct) 2>/dev/null
end
complete -c sim -f -a '(__sim_words)'
