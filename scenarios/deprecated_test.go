package scenarios

import "testing"

func TestDeprecatedNamesSelectWorldsDisksAndClients(t *testing.T) {
	for _, disk := range []string{DiskSlow, DiskLying} {
		if _, err := Load("first-light", []string{"worlds=[" + Sim + ", " + Docker + "]", "target.disk=" + disk}); err != nil {
			t.Error(err)
		}
	}
	s, err := Load("first-light", nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	producer, consumer := p.Workload.Producers[0], p.Workload.Consumers[0]
	if got, err := p.ProducerConfig(producer.Name); err != nil || got.Seed != producer.Seed || got.Topic != p.Workload.Topic {
		t.Errorf("ProducerConfig(%q) = %+v, %v", producer.Name, got, err)
	}
	if planned, got, err := p.ConsumerConfig(consumer.Name); err != nil || planned != consumer || got.Channel != consumer.Channel {
		t.Errorf("ConsumerConfig(%q) = %+v, %+v, %v", consumer.Name, planned, got, err)
	}
	for _, name := range []string{consumer.Name, "nobody"} {
		if _, err := p.ProducerConfig(name); err == nil {
			t.Errorf("ProducerConfig(%q) found a producer", name)
		}
	}
	if _, _, err := p.ConsumerConfig(producer.Name); err == nil {
		t.Errorf("ConsumerConfig(%q) found a consumer", producer.Name)
	}
}
