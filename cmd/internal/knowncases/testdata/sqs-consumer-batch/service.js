// Handles batches of ten. sqs-consumer 5.5.0 deletes all of a batch or nothing, so one failure repeats the others.
const { appendFile } = require("fs/promises");
const { Consumer } = require(`sqs-consumer-${process.env.VERSION}`);

async function handleMessageBatch(messages) {
  const done = [];
  for (const message of messages) {
    try {
      const { id } = JSON.parse(message.Body);
      if (typeof id !== "string") throw new Error("not an order");
      await appendFile(process.env.EFFECTS, `${id}\n`, { flush: true });
      done.push(message);
    } catch (error) {
      console.log("failed:", message.MessageId, error.message);
      if (process.env.VERSION === "buggy") throw error;
    }
  }
  return done;
}

const log = (error) => console.log(error.message);
Consumer.create({ sqs: require("./queue"), queueUrl: "orders", batchSize: 10, pollingWaitTimeMs: 100, handleMessageBatch })
  .on("error", log).on("processing_error", log).start();
