package delivery

import (
	"cmp"
	"slices"
)

// assign returns the owner of each partition, given the previous owners and the members that
// may own partitions now. A zero owner means that there is none.
//
// The members' shares differ by at most one partition. Among all such assignments, the result
// is one that changes the fewest owners. Where there is a choice, earlier members come first.
func assign[M comparable](previous, members []M) []M {
	next := make([]M, len(previous))
	if len(members) == 0 {
		return next
	}
	held := make(map[M]int, len(members))
	for _, m := range members {
		held[m] = 0
	}
	// A member keeps its partitions up to its share. The larger shares go to members that
	// already have that many, because each of them saves a move.
	share, larger := len(previous)/len(members), len(previous)%len(members)
	var free []int
	for i, m := range previous {
		n, stays := held[m]
		switch {
		case stays && n < share:
		case stays && n == share && larger > 0:
			larger--
		default:
			free = append(free, i)
			continue
		}
		next[i], held[m] = m, n+1
	}
	for _, limit := range []int{share, share + 1} {
		for _, m := range members {
			for ; held[m] < limit && len(free) > 0; free = free[1:] {
				next[free[0]] = m
				held[m]++
			}
		}
	}
	return next
}

// assignAmong is like assign, but shares the partitions among clients. Each client's share is
// then spread over its connections, because client libraries divide their credit among those.
func assignAmong(previous []Member, clients [][]*Consumer) []Member {
	clientOf, numbers := map[Member]int{}, make([]int, len(clients)) // the numbers start at 1
	for i, connections := range clients {
		numbers[i] = i + 1
		for _, cn := range connections {
			clientOf[cn.Member] = i + 1
		}
	}
	owners := make([]int, len(previous))
	for i, m := range previous {
		owners[i] = clientOf[m]
	}
	shares := make([][]int, 1+len(clients))
	for partition, client := range assign(owners, numbers) {
		shares[client] = append(shares[client], partition)
	}
	next := make([]Member, len(previous))
	for i, share := range shares[1:] {
		var before, members []Member
		for _, partition := range share {
			before = append(before, previous[partition])
		}
		for _, cn := range clients[i] {
			members = append(members, cn.Member)
		}
		for j, m := range assign(before, members) {
			next[share[j]] = m
		}
	}
	return next
}

// clientsOf groups connections by their client, in the order of the list. A client has at most
// one connection at each node, so several with one identity at a node belong to as many clients.
// The oldest at each node are taken for one client, then the second oldest, and so on. A client's
// connections are sorted by node, so that a wrong guess still gives its first partitions to
// different processes.
func clientsOf(list []*Consumer) (clients [][]*Consumer) {
	type key struct{ name, number uint64 }
	sorted := slices.SortedFunc(slices.Values(list), func(a, b *Consumer) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Conn, b.Conn)) })
	atNode, clientOf, connections := map[key]uint64{}, map[Member]key{}, map[key][]*Consumer{}
	for _, cn := range sorted {
		atNode[key{cn.Name, cn.Node}]++
		client := key{cn.Name, atNode[key{cn.Name, cn.Node}]}
		clientOf[cn.Member], connections[client] = client, append(connections[client], cn)
	}
	for _, cn := range list {
		if client := clientOf[cn.Member]; connections[client] != nil {
			clients = append(clients, connections[client])
			delete(connections, client)
		}
	}
	return clients
}
