#include "textflag.h"

// stub replaces three functions of the vDSO. It is never called in this process. It is copied into
// the traced process, directly after the offset, so it refers to no symbol but itself. AX holds the
// index of the replaced function, and the arguments are in DI and SI.
TEXT stub<>(SB), NOSPLIT|NOFRAME, $0-0
	MOVQ  AX, R8
	MOVQ  DI, R10
	TESTQ R8, R8
	JZ    read
	CMPQ  R8, $1
	JNE   wall
	TESTQ SI, SI
	JZ    wall
	MOVQ  $0, 0(SI)             // the time zone is obsolete

wall:
	XORL DI, DI                 // CLOCK_REALTIME
	LEAQ -16(SP), SI            // in the red zone

read:
	MOVL  $0x70657374, R9       // runclock.Magic, with which the call is not trapped
	MOVL  $228, AX              // clock_gettime
	SYSCALL
	XORL  R9, R9
	TESTQ AX, AX
	JNZ   out
	CMPL  DI, $11
	JHI   out
	MOVL  $0xbf3, CX            // shiftedClocks
	BTL   DI, CX
	JCC   out
	MOVL  $1000000000, CX
	MOVQ  0(SI), AX
	MULQ  CX
	ADDQ  8(SI), AX
	ADDQ  stub<>-8(SB), AX      // the offset
	DIVQ  CX                    // seconds in AX, nanoseconds in DX
	CMPQ  R8, $1
	JEQ   day
	JHI   time
	MOVQ  AX, 0(SI)
	MOVQ  DX, 8(SI)
	XORL  AX, AX

out:
	RET

day:
	TESTQ R10, R10
	JZ    done
	MOVQ  AX, 0(R10)
	MOVQ  DX, AX
	XORL  DX, DX
	MOVL  $1000, CX
	DIVQ  CX
	MOVQ  AX, 8(R10)

done:
	XORL AX, AX
	RET

time:
	TESTQ R10, R10
	JZ    out
	MOVQ  AX, 0(R10)
	RET
	UNDEF                       // two UNDEFs mark the end of the copied code
	UNDEF

// func stubAddress() unsafe.Pointer
TEXT ·stubAddress(SB), NOSPLIT, $0-8
	LEAQ stub<>(SB), AX
	MOVQ AX, ret+0(FP)
	RET
