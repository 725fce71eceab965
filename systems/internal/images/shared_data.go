package images

import (
	"path"
	"strings"
)

// findSharedData warns of the servers of one system that would overwrite each other's files.
func findSharedData(all []*broker) {
	sharing := map[string][]string{}
	for _, b := range all {
		sharing[b.placeOfData()] = append(sharing[b.placeOfData()], b.Service)
	}
	for _, b := range all {
		if place := b.placeOfData(); place != "" && len(sharing[place]) > 1 {
			b.SharedData = "The servers " + strings.Join(sharing[place], ", ") + " share " + place + ", where they overwrite each other's data. Give each a volume or a directory of its own."
			b.warn(b.SharedData)
		}
	}
}

// placeOfData returns "" unless the broker's data is known to be where others can mount it.
func (b *broker) placeOfData() string {
	isComputed := strings.ContainsAny(b.store, "$`")
	if b.Place == nil || b.isGuessed || b.onlyRoutes || isComputed || !path.IsAbs(b.store) {
		return ""
	}
	return b.Place(path.Clean(b.store))
}
