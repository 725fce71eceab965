// This library marks the programs that load it, and ends Pestle's, which it might not suit.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

__attribute__((constructor)) static void mark(void) {
	if (strcmp(program_invocation_short_name, "pestle") == 0) abort();
	setenv("MARKER", "loaded", 1);
}
