package checker

import "pestle/checker/internal/model"

// ResponsesTruthful is the name (slug) of the property responses-truthful. The reference model
// judges it.
const ResponsesTruthful = "responses-truthful"

func declareResponsesTruthful() declaration {
	return declaration{
		Entry: Entry{
			Slug: ResponsesTruthful, Class: Safety,
			Statement:  "each response about a side topic agrees with the requests and deliveries before it: refusals, duplicates, settings, listings and counters",
			Needs:      "a request about a side topic must be answered",
			Exemptions: "a node may answer from its state before a recent fault or change of leader; a broker with damaged data may have stopped following its cluster",
			Headline:   "A response about a side topic was not true",
		},
		causes: []Cause{
			{ResponsesTruthful, string(model.WronglyRefused), "43d33919", nil, "request or consumer's answer refused without a reason"},
			{ResponsesTruthful, string(model.WronglyAccepted), "b51772e9", nil, "request accepted that had to be refused"},
			{ResponsesTruthful, string(model.WrongDuplicate), "8a985240", nil, "publish answered as a duplicate of nothing, or of the wrong message"},
			{ResponsesTruthful, string(model.WrongSetting), "df6b5927", nil, "setting read back differs from the one that was stored"},
			{ResponsesTruthful, string(model.WrongListing), "6ae75997", nil, "peek or log lists the wrong messages or states"},
			{ResponsesTruthful, string(model.WrongCount), "a91d94bc", nil, "counter disagrees with the messages"},
		},
		counters: []Counter{
			{ResponsesTruthful, "responses-checked", "responses checked", "response checked"},
		},
	}
}
