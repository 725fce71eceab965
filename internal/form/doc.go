// Package form reads hand-written YAML files and validates them against a table of allowed
// keys. An error is one line that gives the position, the value found and the values
// allowed, with a suggestion for a misspelled word.
//
// The package defines the syntax of values (300ms, 2..5, 1%, 64KiB) and the errors about
// them. The owner of a table defines what its keys mean: scenarios have one table, and gate
// policies have another.
//
//	table := form.Table{
//		{Path: "name", Shape: form.Slug, Required: true, About: "The name of the policy."},
//		{Path: "seeds", Shape: form.Number, Lo: 1, Hi: 1000, Default: "10", About: "The minimum number of seeds."},
//	}
//	values, err := form.Read("gate.yaml", source, table, "policy")
//	if err != nil {
//		return err // gate.yaml:2:1: unknown key "seed" in the policy; did you mean "seeds"? allowed: name, seeds
//	}
//	seeds := values.Number("seeds")
//
// # YAML
//
// A file is one YAML document, and the value after --set KEY= is read by the same rules.
//
//   - %YAML 1.1, %YAML 1.2, --- and ... are accepted, and empty documents are ignored.
//   - A mapping may have one merge key, with one alias or a list. Its own keys win, and then those
//     of the earlier aliases. Nested mappings are replaced, not merged. An error in a merged value
//     points to the place where the value is written.
//   - The lines of a text such as about are joined with spaces. Arguments of a command keep theirs.
//   - yes, no and dates are text. Standard tags such as !!str are accepted, and custom ones are not.
//   - Tabs do not indent. Control characters and invalid UTF-8 are errors, except in comments.
//   - A duration has a resolution of one microsecond, and its spelling does not affect a plan.
//   - Lines and columns of an error count characters from 1.
package form
