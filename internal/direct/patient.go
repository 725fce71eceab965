package direct

import "context"

type patientKey struct{}

// Patient marks the calls of a caller that knows the server to be slow, so that they get a long
// timeout in place of the usual one.
func Patient(ctx context.Context) context.Context { return context.WithValue(ctx, patientKey{}, true) }

// IsPatient reports whether ctx comes from Patient.
func IsPatient(ctx context.Context) bool { return ctx.Value(patientKey{}) != nil }
