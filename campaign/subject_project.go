package campaign

import (
	"context"

	"pestle/compose"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// servicePart starts the name of the part that is the definition of a Compose service.
const servicePart = "service "

// addProject adds the services, files and images of a plan's Compose project. It returns the
// directories that hold the scenario and that a container gets, whose files it leaves out.
func addProject(s *subject.Subject, plan scenarios.Plan) (shared []string) {
	id, err := compose.Identify(context.Background(), plan)
	if err != nil { // a run reports why
		s.AddUnverified("the Compose project or its images, which cannot be read here")
	}
	if plan.Target.Image != "" { // Pestle writes these services, from settings that a seed may draw
		id.Services = nil
	}
	for name, digest := range id.Services {
		s.AddParts(subject.Part{Name: servicePart + name, Digest: digest})
	}
	for name, digest := range id.Paths {
		s.AddParts(subject.Part{Name: "files at " + name, Digest: digest})
	}
	for name, digest := range id.Images {
		isShipped := plan.Target.Image != "" || name == plan.Workload.ClientImage()
		s.AddParts(subject.Part{Name: "image " + name, Digest: digest, Installed: !isShipped})
	}
	if len(id.Paths)+len(id.Shared) > 0 {
		s.AddUnverified("libraries that the project's builds download")
	}
	return id.Shared
}
