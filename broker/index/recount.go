package index

import (
	"fmt"
	"iter"
	"slices"
)

// Miscounted checks the cache's totals against the bodies that the given indexes hold, which
// must be all indexes that use the cache. It describes the first mismatch, or returns "" if
// there is none.
func (c *Cache) Miscounted(indexes iter.Seq[*Index]) string {
	size, live := int64(0), 0
	var lenders []*Lender
	for l := range indexes {
		for _, in := range l.chunks {
			kept := 0
			for i := 0; in.bodies != nil && i < chunkSize; i++ {
				if in.bodies[i].data != nil {
					kept++
				}
				if (cached{in, i}).evictable() {
					size += in.bodies[i].sizeBeyond(&lenders)
					live++
				}
			}
			if kept != int(in.kept) || kept == 0 && in.bodies != nil {
				return fmt.Sprintf("the index chunk at offset %d has %d bodies, but its counter says %d", in.base, kept, in.kept)
			}
		}
	}
	if size != c.Size || live != c.live || len(c.queue) < live {
		return fmt.Sprintf("the cache holds %d bodies of %d bytes, but its counters say %d and %d, and %d are queued for eviction", live, size, c.live, c.Size, len(c.queue))
	}
	pageBytes := int64(0)
	for _, p := range c.pages {
		pageBytes += p.Size + pageCost
	}
	if pageBytes != c.pageBytes || len(c.pages) > 1 && pageBytes > c.Limit/pageShare {
		return fmt.Sprintf("the cached index pages take %d bytes, but the counter says %d and the limit is %d", pageBytes, c.pageBytes, c.Limit/pageShare)
	}
	return ""
}

// sizeBeyond returns the bytes that a body occupies besides the counted lenders, and adds its lender to those.
func (b keptBody) sizeBeyond(counted *[]*Lender) int64 {
	if b.lender == nil {
		return int64(len(b.data))
	}
	if slices.Contains(*counted, b.lender) {
		return 0
	}
	*counted = append(*counted, b.lender)
	return b.lender.Size
}
