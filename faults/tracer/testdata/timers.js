// Timers and a slow reply. The test runs this on the run's clock.
const net = require("net");

const began = performance.now();
const sleep = (seconds) => new Promise((done) => setTimeout(done, seconds * 1000));

async function timer(due) {
  await sleep(due);
  // Node rounds the start of a timer down to a millisecond.
  console.log("timer", due, Math.ceil(performance.now() - began) + 1);
}

async function main() {
  await Promise.all([3600, 60, 1800, 900, 2].map(timer));
  const server = net.createServer((conn) => conn.on("data", () => sleep(5).then(() => conn.write("k"))));
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  const client = net.connect(server.address().port, "127.0.0.1");
  client.setTimeout(7000, () => process.exit(1));
  for (let i = 0; i < 5; i++) {
    client.write("ab");
    await new Promise((done) => client.once("data", done));
  }
  console.log("replied");
  process.exit(0);
}

main();
