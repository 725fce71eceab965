#include "textflag.h"

// stub replaces three functions of the vDSO. It is never called in this process: it is
// copied into the target process, directly after the data of type block, so it refers to
// no symbol but itself. AX holds the index of the replaced function, and the arguments
// are in DI and SI. Its temporaries are in the 128-byte red zone below SP.
TEXT stub<>(SB), NOSPLIT|NOFRAME, $0-0
	MOVQ  AX, R8
	MOVQ  DI, R9
	MOVQ  SI, R10
	TESTQ R8, R8
	JZ    read
	XORL  DI, DI                // the other two functions use CLOCK_REALTIME

read:
	LEAQ  -16(SP), SI
	MOVL  $228, AX              // clock_gettime
	SYSCALL
	TESTQ AX, AX
	JNZ   out
	LEAQ  stub<>-56(SB), R11     // block.wall
	TESTL DI, DI
	JZ    shift
	CMPL  DI, $5                // CLOCK_REALTIME_COARSE
	JEQ   shift
	LEAQ  stub<>-88(SB), R11     // block.mono
	CMPL  DI, $1                // CLOCK_MONOTONIC
	JEQ   shift
	CMPL  DI, $6                // CLOCK_MONOTONIC_COARSE
	JEQ   shift
	LEAQ  stub<>-120(SB), R11    // block.exact

shift:
	IMUL3Q $1000000000, -16(SP), CX
	ADDQ   -8(SP), CX           // the machine's time, ns
	MOVQ   CX, AX
	SUBQ   0(R11), AX           // line.since
	IMULQ  16(R11)              // line.rate
	MOVL   $1000000, DI
	IDIVQ  DI
	ADDQ   8(R11), AX           // line.shown
	MOVQ   AX, DX
	SUBQ   CX, DX
	CMPQ   DX, 24(R11)          // line.usual
	JEQ    answer
	CMPQ   stub<>-8(SB), $0      // block.felt
	JNE    answer
	MOVQ   AX, -24(SP)
	MOVQ   stub<>-24(SB), DI     // block.start
	MOVQ   stub<>-16(SB), SI     // block.length
	MOVL   $7, DX               // PROT_READ|PROT_WRITE|PROT_EXEC
	MOVL   $10, AX              // mprotect
	SYSCALL
	TESTQ  AX, AX
	JNZ    untold
	MOVQ   $1, stub<>-8(SB)      // block.felt

untold:
	MOVQ -24(SP), AX

answer:
	XORL  DX, DX
	MOVL  $1000000000, CX
	DIVQ  CX                    // seconds in AX, nanoseconds in DX
	CMPQ  R8, $1
	JEQ   day
	JHI   time
	MOVQ  AX, 0(R10)
	MOVQ  DX, 8(R10)
	XORL  AX, AX

out:
	RET

day:
	TESTQ R9, R9
	JZ    zone
	MOVQ  AX, 0(R9)
	MOVQ  DX, AX
	XORL  DX, DX
	MOVL  $1000, CX
	DIVQ  CX
	MOVQ  AX, 8(R9)

zone:
	XORL  AX, AX
	TESTQ R10, R10
	JZ    out
	MOVQ  AX, 0(R10)            // the time zone is obsolete; return zero
	RET

time:
	TESTQ R9, R9
	JZ    out
	MOVQ  AX, 0(R9)
	RET
	UNDEF                       // two UNDEFs mark the end of the copied code
	UNDEF

// func code() unsafe.Pointer
TEXT ·code(SB), NOSPLIT, $0-8
	LEAQ stub<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET
