# General linters. cmd/detlint checks ring 0, and internal/layers checks the imports.
version: "2"

run:
  build-tags: [docs] # tests that only a step of .ci/run runs

linters:
  default: none
  enable:
    - bodyclose
    - errcheck
    - errorlint
    - gocritic
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
  settings:
    errcheck:
      exclude-functions:
        # Writing to a terminal: nobody is left to tell.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # A file only read from, or one whose writes were synced before.
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (*database/sql.Rows).Close # Err has told before
        # Nothing of it is needed any more.
        - (*pestle/client.Client).Close # every publish has had its own result
        - (*pestle/systems/internal/artemis.link).Close
        - (*pestle/systems/internal/rabbitmq.link).Close
        - (*pestle/systems/internal/rabbitmq/stream.Conn).Close
        - (*github.com/segmentio/kafka-go.Conn).Close
        - (*github.com/segmentio/kafka-go.ConsumerGroup).Close
    gocritic:
      disabled-checks:
        - appendAssign  # append(s[:n:n], …) makes a copy, and is meant to
        - ifElseChain   # a chain of three short conditions reads well
        - singleCaseSwitch
    govet:
      enable-all: true
      disable:
        - fieldalignment # the order of fields is for the reader
        - shadow         # err in an inner scope is idiom
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: context-as-argument
        - name: error-naming
        - name: error-strings
        - name: errorf
        - name: exported
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments are revive's
        - -SA5011 # it reports a use after testing.TB's Fatal; go vet's nilness checks nil pointers
        # Another way to write the same: the writer chose the one that reads.
        - -QF1001
        - -QF1002
        - -QF1008
  exclusions:
    generated: strict
    paths: [testdata]
    rules:
      # A receive that only waits for a goroutine's end.
      - {linters: [errcheck], text: Error return value is not checked, source: '<-(over|done|failed)\b'}
      # These calls also work with the earlier releases of go-nsq that users have.
      - {linters: [staticcheck], text: 'SA1019: .*go-nsq.*SetLogger'}

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
