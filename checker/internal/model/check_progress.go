package model

import (
	"slices"

	"pestle/history/queue"
)

// checkProgress checks that a message which the channel must hold does not wait while a consumer is
// idle. It finds a message that is stuck or retried late, and one that was dropped before a limit
// allowed it.
func (ch *channel) checkProgress() {
	idle := ch.idleTimes()
	for _, k := range ch.tracks {
		for _, s := range k.stays {
			if len(idle) > 0 && s.since < s.mayLeave && !k.lost {
				k.checkWaits(s, idle)
			}
		}
	}
}

// idleTimes returns when the channel was surely free to deliver, and had a client that was ready
// and held nothing. An ordered channel needs that of all its clients.
func (ch *channel) idleTimes() periods {
	var clients table[string, [2][]Period] // when each was connected, and when it was occupied
	var anyBusy, idle []Period
	for _, c := range ch.connections {
		busy := c.unready()
		for _, l := range c.leases {
			busy = append(busy, Period{From: l.sent, To: min(l.freesCreditBy(), c.ending.to)})
		}
		client := clients.get(c.Client, func() *[2][]Period { return new([2][]Period) })
		client[0] = append(client[0], Period{From: c.openedAt, To: min(c.closedAt, ch.end)})
		client[1], anyBusy = append(client[1], busy...), append(anyBusy, busy...)
	}
	blocked := slices.Concat(ch.disturbances, ch.paused.whenMay(isSet), ch.selfPauses)
	for _, p := range anyBusy {
		if ch.policy.may(p.From, p.To, isOrdered) {
			blocked = append(blocked, p)
		}
	}
	for _, client := range clients.all {
		busy := merge(slices.Concat(client[1], blocked), 0, ch.transit)
		for _, p := range client[0] {
			for _, s := range busy.gaps(p.From, p.To) {
				if ch.levelAt(s.from).Least >= 2 { // at level 1, only the leader delivers
					idle = append(idle, Period{From: s.from, To: s.to})
				}
			}
		}
	}
	return merge(idle, 0, 0)
}

// freesCreditBy returns when a delivery surely no longer counts against its connection.
func (l *lease) freesCreditBy() int64 {
	for _, a := range l.track.answers {
		if a.conn == l.conn && a.ends && a.from >= l.at && a.to < l.timeout.to {
			return a.to
		}
	}
	return l.conn.delays.after(l.at, l.timeout.to-l.at)
}

// checkWaits checks the times between the deliveries of one stay.
func (k *track) checkWaits(s *stay, idle periods) {
	ch := k.channel
	all := span{max(s.since, k.dueBy(0)), min(s.mayLeave, ch.end)}
	if all.to-all.from < ch.patience {
		return
	}
	for _, gap := range k.absences().gaps(all.from, all.to) {
		var waited int64
		for _, p := range idle.within(gap.from, gap.to) {
			from := max(p.From, gap.from)
			to := min(p.To, gap.to, from+ch.patience)
			if k.mayBeHeldUp(from, to) {
				waited = 0
			} else if waited += to - from; waited >= ch.patience {
				rule := Stalled
				if gap.to >= ch.finalAt && k.isListedAtEnd() {
					rule = NeverSettled
				}
				k.lost = true
				ch.report(rule, to, "%s had to be ready for delivery from %s, but was not delivered by %s, although a consumer was idle for %s", k, moment(gap.from), moment(to), length(waited))
				return
			}
		}
	}
}

// absences returns when the message may have been in flight, or waiting for a retry.
func (k *track) absences() periods {
	ch := k.channel
	var list []Period
	add := func(from, end int64, reaches func(*answer) bool) {
		end = ch.disturbances.after(end, 0)
		n := k.mostFailuresBy(end)
		_, longest := ch.policy.bounds(from, end, func(p queue.Policy) int64 {
			_, longest := wait(p, nil, n)
			for _, a := range k.answers {
				if _, most := wait(p, a, n); a.from <= end && reaches(a) {
					longest = max(longest, most)
				}
			}
			return longest
		})
		if longest > 0 {
			end = ch.latest(end, longest)
		}
		list = append(list, Period{From: from, To: end})
	}
	for _, l := range k.leases {
		end := l.endsBy
		if l.excuse != 0 {
			end = ch.disturbances.after(l.at, l.timeout.to-l.at)
		}
		if l.answer == nil && l.conn.ending.from <= end {
			end = max(end, l.conn.ending.to+l.conn.MsgTimeout)
		}
		add(l.sent, end, func(a *answer) bool { return a.mayReach(l) })
	}
	for _, b := range ch.blind {
		if b.to >= k.visible.from {
			add(b.from, b.to+b.timeout, func(a *answer) bool { return a.reached == nil && a.to >= b.from })
		}
	}
	return merge(list, 0, 0)
}

// mayBeHeldUp reports whether other messages may keep this one from being delivered in an interval,
// because the channel is ordered or has reached max_retrying.
func (k *track) mayBeHeldUp(from, to int64) bool {
	ch := k.channel
	_, partitions := k.topic.partitions(from, to)
	limit, _ := ch.policy.bounds(from, to, func(p queue.Policy) int64 {
		if p.Ordered || p.Retries && p.MaxRetrying < len(ch.tracks)*partitions && k.topic.lettersFrom < never {
			return 1
		}
		return max(1, orNever(int64(p.MaxRetrying))/int64(partitions))
	})
	if limit > int64(len(ch.tracks)) {
		return false
	}
	ordered := ch.policy.may(from, to, isOrdered)
	return ch.unseenFrom() <= to && ch.isBlind(ch.unseenFrom(), to) || slices.ContainsFunc(ch.tracks, func(o *track) bool {
		return o != k && o.mayShare(k.storedCopy) && o.mayHold(from-ch.commit, to) && (ordered || o.mayBeRetrying(to)) && o.absences().touches(from-ch.commit, to)
	})
}
