package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"pestle/systems"
)

var _ systems.Installer = (*System)(nil)

// project is a Maven POM that collects a Kafka release and its runtime dependencies. Kafka
// has no slf4j binding of its own, so the POM adds one that logs to standard error.
const project = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>pestle</groupId>
  <artifactId>kafka</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>%s</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
`

// Newest implements systems.Installer. It returns the newest release that Pestle was tested
// with.
func (*System) Newest(context.Context) (string, error) { return "4.4.0", nil }

// Install implements systems.Installer. It downloads Kafka's JAR files with Maven, from the
// repositories in the user's Maven settings.
func (*System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	maven, err := exec.LookPath("mvn")
	if err != nil {
		return errors.New("the Maven command mvn was not found on PATH; install it, or unpack a release of Kafka and set KAFKA_HOME to it")
	}
	pom := filepath.Join(dir, "pom.xml")
	if err := os.WriteFile(pom, fmt.Appendf(nil, project, version), 0o644); err != nil {
		return err
	}
	fmt.Fprintln(progress, "downloading Kafka", version, "with Maven")
	fetch := exec.CommandContext(ctx, maven, "--batch-mode", "--quiet", "--file", pom,
		"dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+filepath.Join(dir, libs))
	if output, err := fetch.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", fetch, err, output)
	}
	return nil
}
