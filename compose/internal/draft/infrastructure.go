package draft

import (
	"regexp"
	"slices"

	"pestle/systems/catalog"
)

// This file tells the team's services from those of vendors.

// foreignBrokers lists the queues that Pestle has no adapter for, by the end of their images' names.
var foreignBrokers = []struct {
	product string
	images  *regexp.Regexp
}{
	{"Mosquitto (MQTT)", imageNamed(`(eclipse-)?mosquitto(-go-auth)?`)}, //nolint:misspell // the product is spelled so
	{"EMQX (MQTT)", imageNamed(`emqx(-enterprise)?`)},
	{"an MQTT broker", imageNamed(`hivemq(4|-ce|-edge)?|vernemq|nanomq|mochimqtt/server`)},
	{"ElasticMQ (SQS)", imageNamed(`elasticmq(-native)?|alpine-sqs`)},
	{"an emulator of SQS and other AWS services", imageNamed(`goaws|motoserver/moto`)},
	{"LocalStack (SQS)", imageNamed(`localstack(-pro|-light|-full)?`)},
	{"Pulsar", imageNamed(`pulsar(-all|-standalone)?`)},
	{"RocketMQ", imageNamed(`rocketmq`)},
	{"an emulator of Pub/Sub", imageNamed(`[\w-]*pubsub-emulator`)},
	{"an emulator of an Azure queue", imageNamed(`azurite|servicebus-emulator|eventhubs-emulator`)},
	{"Temporal", imageNamed(`temporalio/(auto-setup|server|temporal)`)},
	{"Faktory", imageNamed(`faktory`)},
	{"Gearman", imageNamed(`gearmand?`)},
	{"IBM MQ", imageNamed(`ibm-messaging/mq|ibmcom/mq`)},
	{"Solace", imageNamed(`solace-pubsub-standard`)},
}

// vendorImages matches the images of object stores, search engines, caches, mail catchers,
// coordinators, identity providers and monitoring.
var vendorImages = imageNamed(`minio|minio/mc|seaweedfs|garage|rustfs|fake-gcs-server|s3mock|` +
	`elasticsearch(-oss)?|opensearch(-dashboards)?|kibana|logstash|solr|meilisearch|typesense|qdrant|weaviate|milvus|chroma|` +
	`memcached|dragonfly|cassandra|scylla|couchdb|couchbase|cockroach|neo4j|influxdb|dynamodb-local|` +
	`mailhog|mailpit|maildev|mailcatcher|smtp4dev|inbucket|postfix|` +
	`(cp-)?zookeeper|etcd|consul|vault|keycloak|dexidp/dex|oryd/\w+|` +
	`jaeger|jaegertracing/[\w-]+|zipkin|loki|promtail|tempo|alertmanager|cadvisor|fluent-bit|fluentd|statsd|` +
	`caddy|haproxy|httpd|varnish|kong|certbot|ngrok|cloudflared|wiremock|mockserver|stripe-(cli|mock)|gotenberg|tika|` +
	`mongo-express|pgweb|bull-board|rq-dashboard|asynqmon|temporalio/ui|swagger-ui|portainer(-ce)?|watchtower`)

func imageNamed(names string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|/)(` + names + `)(:[^/]*)?(@.*)?$`)
}

// foreignBroker returns the product in a container that is a queue without an adapter, or "".
func foreignBroker(c catalog.Container) string {
	for _, b := range foreignBrokers {
		if b.images.MatchString(c.Image) {
			return b.product
		}
	}
	return ""
}

// isInfrastructure reports whether a container runs a vendor's program, and so not the team's code.
// The brokers that Pestle knows and the stores count too.
func (d *Draft) isInfrastructure(c catalog.Container) bool {
	isBroker := slices.ContainsFunc(d.clusters, func(o catalog.Cluster) bool { return o.Has(c.Service) })
	if isBroker || d.isStore(c.Service) || foreignBroker(c) != "" || vendorImages.MatchString(c.Image) {
		return true
	}
	return tool.MatchString(c.Repository()) || celeryMonitor.MatchString(c.Service+" "+c.Text())
}

// celeryMonitor matches Flower, which is usually started from the team's own image.
var celeryMonitor = regexp.MustCompile(`^([\w.-]*[-_])?flower |^[^\n]*\bcelery\b[^\n]* flower\b`)
