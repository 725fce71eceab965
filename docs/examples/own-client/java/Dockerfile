# Build it with: docker build --tag own-client .
ARG KAFKA=apache/kafka:4.4.0
ARG JDK=eclipse-temurin:25-jdk

FROM $KAFKA AS kafka

FROM $JDK
WORKDIR /client
COPY --from=kafka /opt/kafka/libs libs
COPY Client.java *.properties ./
