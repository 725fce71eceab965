// The two calls of SQS that sqs-consumer makes, on a Redis stream, which outlives a restart as SQS does.
// A message is hidden for 30 s, and becomes a dead letter after five receipts.
const Redis = require("ioredis");
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 20000, socketTimeout: 20000, retryStrategy: () => 5000, autoResendUnfulfilledCommands: false });
redis.on("error", (error) => console.log(error.message));

const reclaim = `local entries = {}
for _, pending in ipairs(redis.call('XPENDING', 'orders', 'billing', 'IDLE', 30000, '-', '+', ARGV[1])) do
  local entry = redis.call('XCLAIM', 'orders', 'billing', 'worker', 0, pending[1])[1]
  if pending[4] < 5 then
    table.insert(entries, entry)
  else
    redis.call('XADD', 'orders-failed', '*', unpack(entry[2]))
    redis.call('XACK', 'orders', 'billing', pending[1])
  end
end
return entries`;

async function receive({ MaxNumberOfMessages: count }) {
  let entries = await redis.eval(reclaim, 0, count);
  if (!entries.length) {
    const streams = await redis.xreadgroup("GROUP", "billing", "worker", "COUNT", count, "BLOCK", 10000, "STREAMS", "orders", ">");
    entries = streams?.[0][1] ?? [];
  }
  return { Messages: entries.map(([id, fields]) => ({ MessageId: id, ReceiptHandle: id, Body: fields[fields.indexOf("message") + 1] })) };
}
const remove = ({ Entries }) => redis.xack("orders", "billing", ...Entries.map((entry) => entry.ReceiptHandle));

// Version 5 calls the methods of the AWS SDK 2, and version 6 sends the commands of the SDK 3.
module.exports = {
  receiveMessage: (input) => ({ promise: () => receive(input) }),
  deleteMessageBatch: (input) => ({ promise: () => remove(input) }),
  send: ({ input }) => (input.Entries ? remove(input) : receive(input)),
};
