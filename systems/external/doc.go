// Package external talks to a client program in any language. The program is a child
// process that reads requests from standard input and writes answers to standard output,
// one JSON object per line. docs/guides/extending.md defines the messages.
//
// The package owns the child process and checks every line that it writes. The program
// only calls its library: it never reads the run's clock or writes the run's files.
//
//	program := external.Program{Command: []string{"python3", "client.py"}, Stderr: os.Stderr}
//	client, err := external.Connect(ctx, program, external.Options{Topic: "t"}, config, report)
//	defer client.Close()
//	client.Carry(effect)
//	<-client.Failed() // the program broke the protocol; client.Err() says how
package external
