// A client program for Pestle that uses Apache Kafka's own Java client.
//
// Pestle starts this program once for each producer and consumer. It writes requests to
// standard input and reads answers from standard output, one JSON object per line. See
// docs/guides/extending.md.
//
// It needs JDK 25, the JAR files of a Kafka release, and an ordinary properties file:
//
//   java -cp 'KAFKA/libs/*' Client.java consumer.properties

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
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

    static void main(String[] args) throws IOException, InterruptedException {
        JsonNode hello = JSON.readTree(IO.readln());
        Role role;
        try {
            role = start(hello, args);
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            write(answerTo(hello).put("error", e + (e.getCause() == null ? "" : ": " + e.getCause())));
            return;
        }
        // Answer hello only now, so that the time of the start does not count against Kafka.
        ObjectNode greeting = answerTo(hello).put("protocol", 1).put("parallel", 64).put("version", version());
        greeting.putArray("can").add("ordering_keys");
        write(greeting);
        // The input ends when Pestle wants the program to exit.
        for (String line; (line = IO.readln()) != null; ) {
            JsonNode request = JSON.readTree(line);
            try {
                role.handle(request);
            } catch (KafkaException e) {
                write(answerTo(request).put("error", e.toString()));
            }
        }
        role.close();
    }

    static Role start(JsonNode hello, String[] args) throws IOException {
        JsonNode settings = hello.get("settings");
        boolean isPlain = settings.path("transactions").asText("no").equals("no") && settings.path("positions").asText("group").equals("group");
        if (!isPlain || hello.has("at_most_once")) {
            throw new IllegalArgumentException("this example needs transactions: no, positions: group and at-least-once delivery");
        }
        if (args.length != 1) {
            throw new IllegalArgumentException("the only argument must be a properties file");
        }
        Properties config = configuration(hello, Path.of(args[0]));
        return hello.get("role").asText().equals("producer") ? new Producer(hello, config) : new Consumer(hello, config);
    }

    /** Returns the file's properties with the brokers of the run. A setting such as consumer.NAME overrides one. */
    static Properties configuration(JsonNode hello, Path file) throws IOException {
        var config = new Properties();
        try (var in = Files.newInputStream(file)) {
            config.load(in);
        }
        var addresses = new ArrayList<String>();
        hello.get("brokers").forEach(broker -> addresses.add(broker.get("address").asText()));
        config.put("bootstrap.servers", String.join(",", addresses));
        config.putIfAbsent("client.id", hello.get("name").asText());
        String prefix = hello.get("role").asText() + ".";
        for (var setting : hello.get("settings").properties()) {
            if (setting.getKey().startsWith(prefix)) {
                config.put(setting.getKey().substring(prefix.length()), setting.getValue().asText());
            }
        }
        return config;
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

    static ObjectNode event(String name, int partition, long offset) {
        return JSON.createObjectNode().put("event", name).put("position", position(partition, offset));
    }

    static synchronized void write(ObjectNode line) {
        System.out.println(line);
        System.out.flush();
    }

    static String position(int partition, long offset) {
        return partition + "/" + offset;
    }

    interface Role {
        /** Writes the answer to a request, now or later. */
        void handle(JsonNode request) throws IOException, InterruptedException;

        void close() throws InterruptedException;
    }

    static class Producer implements Role {
        final KafkaProducer<String, byte[]> library;

        Producer(JsonNode hello, Properties config) {
            String weakerAcks = Map.of("leader", "1", "none", "0").get(hello.get("settings").path("acks").asText());
            if (weakerAcks != null) {
                config.putAll(Map.of("acks", weakerAcks, "enable.idempotence", "false"));
            }
            // One send may store one copy at most, so the library may retry only with idempotence.
            if (!Set.of("all", "-1").contains(config.getProperty("acks", "all")) || "false".equals(config.get("enable.idempotence"))) {
                config.putIfAbsent("retries", "0");
            }
            library = new KafkaProducer<>(config, new StringSerializer(), new ByteArraySerializer());
        }

        @Override
        public void handle(JsonNode send) throws IOException {
            String key = send.get(send.has("ordering_keys") ? "ordering_keys" : "keys").get(0).asText();
            var record = new ProducerRecord<>(send.get("topic").asText(), key, send.get("bodies").get(0).binaryValue());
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
        long next = -1; // the offset after the latest polled record
        long committed = -1;

        Progress(int round) {
            this.round = round;
        }

        /** Deliveries are finished in any order, but only a prefix can be committed. */
        long finishedBelow() {
            return unfinished.isEmpty() ? next : unfinished.first();
        }
    }

    record Polled(ConsumerRecord<byte[], byte[]> record, Progress progress) {}

    /**
     * One thread uses the library, so that the consumer takes part in a rebalance even while Pestle asks for
     * no messages. The consumer's lock guards the queue and the progress.
     */
    static class Consumer implements Role, ConsumerRebalanceListener {
        static final int MOST_QUEUED = 500;

        final KafkaConsumer<byte[], byte[]> library;
        final String topic;
        final Thread poller;
        final ArrayDeque<Polled> queue = new ArrayDeque<>();
        final Map<Integer, Progress> assigned = new HashMap<>();
        volatile boolean closing;

        Consumer(JsonNode hello, Properties config) {
            topic = hello.get("topic").asText();
            config.put("group.id", topic + "." + hello.get("channel").asText()); // Pestle watches this group's lag
            config.putIfAbsent("auto.offset.reset", "earliest");
            config.putIfAbsent("enable.auto.commit", "false");
            library = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            library.subscribe(List.of(topic), this);
            poller = Thread.ofPlatform().daemon().uncaughtExceptionHandler((_, error) -> {
                error.printStackTrace();
                System.exit(1);
            }).start(this::pollUntilClosed);
        }

        @Override
        public synchronized void handle(JsonNode request) throws InterruptedException {
            ObjectNode answer = answerTo(request);
            switch (request.get("op").asText()) {
                case "open" -> { } // The library manages its own connections.
                case "fetch" -> fetch(request, answer.putArray("deliveries"));
                case "finish" -> finish(request.get("handle"));
                default -> answer.put("error", "unknown operation");
            }
            write(answer);
        }

        void fetch(JsonNode request, ArrayNode deliveries) throws InterruptedException {
            if (queue.isEmpty()) {
                wait(Math.max(1, request.get("wait_ms").asLong()));
            }
            while (deliveries.size() < request.get("most").asInt() && !queue.isEmpty()) {
                Polled polled = queue.remove();
                var record = polled.record();
                if (assigned.get(record.partition()) == polled.progress()) { // Otherwise the next owner reads it.
                    deliveries.addObject().put("body", record.value()).put("position", position(record.partition(), record.offset()))
                            .put("attempts", 1).putArray("handle").add(record.partition()).add(record.offset()).add(polled.progress().round);
                }
            }
        }

        void finish(JsonNode handle) {
            Progress progress = assigned.get(handle.get(0).asInt());
            if (progress != null && progress.round == handle.get(2).asInt()) { // Otherwise the next owner rereads it.
                progress.unfinished.remove(handle.get(1).asLong());
            }
        }

        void pollUntilClosed() {
            while (!closing) {
                try {
                    if (isFull()) {
                        library.pause(library.assignment());
                    } else {
                        library.resume(library.paused());
                    }
                    library.poll(Duration.ofMillis(100)).forEach(this::track);
                } catch (KafkaException e) {
                    System.err.println("a poll failed: " + e);
                }
                commit();
            }
            library.close(); // This revokes the partitions, and so commits.
        }

        synchronized boolean isFull() {
            return queue.size() >= MOST_QUEUED;
        }

        synchronized void track(ConsumerRecord<byte[], byte[]> record) {
            Progress progress = assigned.get(record.partition());
            if (progress.next < 0) {
                write(event("assigned", record.partition(), record.offset()).put("round", progress.round));
                progress.committed = record.offset();
            }
            progress.unfinished.add(record.offset());
            progress.next = record.offset() + 1;
            enqueue(new Polled(record, progress));
        }

        /** Pestle gets the records in the order of these calls. Put your own threads or buffers before it. */
        synchronized void enqueue(Polled polled) {
            queue.add(polled);
            notifyAll();
        }

        synchronized Map<TopicPartition, OffsetAndMetadata> uncommitted() {
            var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
            assigned.forEach((partition, progress) -> {
                if (progress.finishedBelow() > progress.committed) {
                    offsets.put(new TopicPartition(topic, partition), new OffsetAndMetadata(progress.finishedBelow()));
                }
            });
            return offsets;
        }

        void commit() {
            var offsets = uncommitted();
            if (offsets.isEmpty()) {
                return;
            }
            try {
                library.commitSync(offsets, TIMEOUT);
                offsets.forEach(this::reportCommitted);
            } catch (KafkaException e) {
                System.err.println("a commit failed: " + e);
            }
        }

        synchronized void reportCommitted(TopicPartition partition, OffsetAndMetadata at) {
            Progress progress = assigned.get(partition.partition());
            if (progress != null && progress.next >= 0) {
                progress.committed = at.offset();
                write(event("committed", partition.partition(), at.offset()));
            }
        }

        @Override
        public synchronized void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> assigned.put(p.partition(), new Progress(library.groupMetadata().generationId())));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            commit();
            onPartitionsLost(partitions);
        }

        @Override
        public synchronized void onPartitionsLost(Collection<TopicPartition> partitions) {
            partitions.forEach(p -> assigned.remove(p.partition()));
        }

        @Override
        public void close() throws InterruptedException {
            closing = true;
            poller.join();
        }
    }
}
