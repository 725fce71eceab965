package catalog

import (
	"pestle/systems/internal/images"
	"pestle/systems/target"
)

type (
	// Container is the definition of one service of a project.
	Container = images.Container
	// ContainerFile is a file that a project gives to a container.
	ContainerFile = images.File
	// Cluster is one broker of a project, or several that work together.
	Cluster = images.Cluster
)

// Recognize returns the clusters of built-in systems among the containers, the likeliest system first.
func Recognize(project []Container) []Cluster { return images.Recognize(project) }

// ImageRecipes says how t.Image runs each of t.Running. It fails if the image cannot run as t says.
func ImageRecipes(t target.Target) ([]images.Recipe, error) { return images.Recipes(t) }

// ImageProbes lists the commands that make t.Image print its release, to be tried in turn.
func ImageProbes(t target.Target) []images.Probe { return images.Probes(t) }
