// A client program for Pestle that uses Apache Kafka's own Java client.
//
// Pestle starts this program once for each producer and consumer. It writes requests to
// standard input and reads answers from standard output, one JSON object per line. See
// docs/guides/extending.md.
//
// It needs a JDK of version 17 or later, and the JAR files of a Kafka release:
//
//   java -cp 'KAFKA/libs/*' Client.java

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Client {
    static final ObjectMapper JSON = new ObjectMapper();
    static final Duration TIMEOUT = Duration.ofSeconds(2);

    public static void main(String[] args) throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        JsonNode hello = JSON.readTree(input.readLine());
        JsonNode settings = hello.get("settings");
        if (!settings.path("transactions").asText("no").equals("no") || !settings.path("positions").asText("group").equals("group")) {
            write(answerTo(hello).put("error", "this example needs the target settings transactions: no and positions: group"));
            return;
        }
        try (Role role = hello.get("role").asText().equals("producer") ? new Producer(hello) : new Consumer(hello)) {
            // Answer hello only now, so that the time of the start does not count against Kafka.
            write(answerTo(hello).put("protocol", 1).put("parallel", 64).put("version", version()));
            // The input ends when Pestle wants the program to exit.
            for (String line; (line = input.readLine()) != null; ) {
                JsonNode request = JSON.readTree(line);
                try {
                    role.handle(request);
                } catch (KafkaException e) {
                    write(answerTo(request).put("error", e.toString()));
                }
            }
        }
    }

    static String version() throws IOException {
        var about = new Properties();
        try (var file = KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
            about.load(file);
        }
        return "kafka-clients " + about.getProperty("version");
    }

    static ObjectNode answerTo(JsonNode request) {
        return JSON.createObjectNode().put("id", request.get("id").asLong());
    }

    static synchronized void write(ObjectNode line) {
        System.out.println(line);
        System.out.flush();
    }

    static String position(int partition, long offset) {
        return partition + "/" + offset;
    }

    /** Returns the library's configuration. The scenario's settings override the defaults. */
    static Properties configuration(JsonNode hello, Map<String, String> defaults) {
        var addresses = new ArrayList<String>();
        hello.get("brokers").forEach(broker -> addresses.add(broker.get("address").asText()));
        var config = new Properties();
        config.put("bootstrap.servers", String.join(",", addresses));
        config.put("client.id", hello.get("name").asText());
        config.putAll(defaults);
        String prefix = hello.get("role").asText() + ".";
        hello.get("settings").fieldNames().forEachRemaining(name -> {
            if (name.startsWith(prefix)) {
                config.put(name.substring(prefix.length()), hello.get("settings").get(name).asText());
            }
        });
        return config;
    }

    interface Role extends AutoCloseable {
        /** Writes the answer to a request, now or later. */
        void handle(JsonNode request) throws IOException;

        @Override
        void close();
    }

    static class Producer implements Role {
        final KafkaProducer<String, byte[]> library;

        Producer(JsonNode hello) {
            String acks = Map.of("all", "all", "leader", "1", "none", "0").get(hello.get("settings").path("acks").asText("all"));
            // One send may store one copy at most, so the library may retry only with idempotence.
            boolean idempotent = acks.equals("all");
            library = new KafkaProducer<>(configuration(hello, Map.of(
                    "acks", acks, "enable.idempotence", "" + idempotent, "retries", idempotent ? "1000" : "0",
                    "max.block.ms", "1000", "request.timeout.ms", "2000", "delivery.timeout.ms", "5000")),
                    new StringSerializer(), new ByteArraySerializer());
        }

        @Override
        public void handle(JsonNode send) throws IOException {
            var record = new ProducerRecord<>(send.get("topic").asText(), send.get("keys").get(0).asText(), send.get("bodies").get(0).binaryValue());
            library.send(record, (stored, error) -> {
                ObjectNode answer = answerTo(send);
                if (error != null) {
                    // This is not a refusal: the library cannot say whether a retry was stored.
                    answer.put("error", error.toString());
                } else if (stored.hasOffset()) {
                    answer.putArray("positions").add(position(stored.partition(), stored.offset()));
                }
                write(answer);
            });
        }

        @Override
        public void close() {
            library.close(TIMEOUT);
        }
    }

    /** The progress in a partition since it was last assigned to this consumer. */
    static class Progress {
        final int round; // the group's generation
        final TreeSet<Long> unfinished = new TreeSet<>();
        long next = -1; // the offset after the latest delivery
        long committed = -1;

        Progress(int round) {
            this.round = round;
        }

        /** Deliveries are finished in any order, but only a prefix can be committed. */
        long finishedBelow() {
            return unfinished.isEmpty() ? next : unfinished.first();
        }
    }

    static class Consumer implements Role, ConsumerRebalanceListener {
        final KafkaConsumer<byte[], byte[]> library;
        final String topic;
        final ArrayDeque<ConsumerRecord<byte[], byte[]>> polled = new ArrayDeque<>();
        final Map<Integer, Progress> assigned = new HashMap<>();
        boolean committing;

        Consumer(JsonNode hello) {
            topic = hello.get("topic").asText();
            library = new KafkaConsumer<>(configuration(hello, Map.of(
                    "group.id", topic + "." + hello.get("channel").asText(), // Pestle watches this group's lag
                    "auto.offset.reset", "earliest", "enable.auto.commit", "false",
                    "session.timeout.ms", "6000", "heartbeat.interval.ms", "500", "max.poll.interval.ms", "10000",
                    "request.timeout.ms", "3000", "default.api.timeout.ms", "3000")),
                    new ByteArrayDeserializer(), new ByteArrayDeserializer());
            library.subscribe(List.of(topic), this);
        }

        @Override
        public void handle(JsonNode request) {
            ObjectNode answer = answerTo(request);
            switch (request.get("op").asText()) {
                case "open" -> { } // The library manages its own connections.
                case "fetch" -> fetch(request, answer.putArray("deliveries"));
                case "finish" -> finish(request.get("handle"));
                default -> answer.put("error", "unknown operation");
            }
            write(answer);
        }

        void fetch(JsonNode request, ArrayNode deliveries) {
            if (polled.isEmpty()) {
                commitInBackground();
                library.poll(Duration.ofMillis(request.get("wait_ms").asLong())).forEach(polled::add);
            }
            while (deliveries.size() < request.get("most").asInt() && !polled.isEmpty()) {
                var record = polled.remove();
                String position = position(record.partition(), record.offset());
                Progress progress = assigned.get(record.partition());
                if (progress.next < 0) {
                    write(JSON.createObjectNode().put("event", "assigned").put("position", position).put("round", progress.round));
                    progress.committed = record.offset();
                }
                progress.unfinished.add(record.offset());
                progress.next = record.offset() + 1;
                deliveries.addObject().put("body", record.value()).put("position", position).put("attempts", 1)
                        .putArray("handle").add(record.partition()).add(record.offset()).add(progress.round);
            }
        }

        void finish(JsonNode handle) {
            Progress progress = assigned.get(handle.get(0).asInt());
            if (progress != null && progress.round == handle.get(2).asInt()) { // Otherwise the next owner rereads it.
                progress.unfinished.remove(handle.get(1).asLong());
            }
        }

        Map<TopicPartition, OffsetAndMetadata> uncommitted() {
            var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
            assigned.forEach((partition, progress) -> {
                if (progress.finishedBelow() > progress.committed) {
                    offsets.put(new TopicPartition(topic, partition), new OffsetAndMetadata(progress.finishedBelow()));
                }
            });
            return offsets;
        }

        void commitInBackground() {
            var offsets = uncommitted();
            if (committing || offsets.isEmpty()) {
                return;
            }
            committing = true;
            library.commitAsync(offsets, (ignored, error) -> {
                committing = false;
                if (error == null) {
                    reportCommitted(offsets);
                }
            });
        }

        void reportCommitted(Map<TopicPartition, OffsetAndMetadata> offsets) {
            offsets.forEach((partition, at) -> {
                Progress progress = assigned.get(partition.partition());
                if (progress != null && progress.next >= 0 && at.offset() > progress.committed) {
                    progress.committed = at.offset();
                    write(JSON.createObjectNode().put("event", "committed").put("position", position(partition.partition(), at.offset())));
                }
            });
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> assigned.put(p.partition(), new Progress(library.groupMetadata().generationId())));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            var offsets = uncommitted();
            try {
                library.commitSync(offsets, TIMEOUT);
                reportCommitted(offsets);
            } catch (KafkaException e) {
                System.err.println("the next owner will reread messages, because a commit failed: " + e);
            }
            onPartitionsLost(partitions);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> assigned.remove(p.partition()));
        }

        @Override
        public void close() {
            library.close(); // This revokes the partitions, and so commits.
        }
    }
}
