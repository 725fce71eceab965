package format

// Words splits a command whose arguments Quoted has quoted.
func Words(command string) []string {
	var words []string
	var word []byte
	begun, quoted := false, false
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\'':
			begun, quoted = true, !quoted
		case c == '\\' && !quoted && i+1 < len(command):
			i++
			begun, word = true, append(word, command[i])
		case c != ' ' || quoted:
			begun, word = true, append(word, c)
		case begun:
			words, word, begun = append(words, string(word)), nil, false
		}
	}
	if begun {
		words = append(words, string(word))
	}
	return words
}
