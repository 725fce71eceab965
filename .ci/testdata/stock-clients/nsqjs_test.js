// nsqjs against a three-node cluster. .ci/stock-clients starts it and sets NODES and CA_FILE.
const assert = require('node:assert/strict')
const {once} = require('node:events')
const fs = require('node:fs')
const {test} = require('node:test')
const {setTimeout: pause} = require('node:timers/promises')
const {promisify} = require('node:util')
const nsq = require('nsqjs')

const nodes = process.env.NODES.split(',') // HTTP addresses
const patience = 120_000 // ms

async function get(node, path) {
  return (await fetch(`http://${node}${path}`)).json()
}

// channels returns each node's statistics of the topic's channel.
async function channels(topic) {
  const all = await Promise.all(nodes.map((node) => get(node, `/stats?format=json&topic=${topic}&channel=c`)))
  return all.flatMap((stats) => stats.topics ?? []).map((t) => t.channels[0])
}

async function until(what, condition) {
  for (const deadline = Date.now() + patience; !(await condition()); await pause(20)) {
    assert.ok(Date.now() < deadline, `timed out waiting until ${what}`)
  }
}

async function publish(topic, options, batch) {
  const {producers} = await get(nodes[0], '/nodes')
  const writers = producers.map((p) => new nsq.Writer(p.broadcast_address, p.tcp_port, options))
  try {
    for (const writer of writers) {
      writer.connect()
      await once(writer, 'ready')
    }
    await promisify(writers[0].publish).call(writers[0], topic, 'requeue')
    await promisify(writers[1].publish).call(writers[1], topic, batch)
    await promisify(writers[2].deferPublish).call(writers[2], topic, ['deferred'], 100)
  } finally {
    writers.forEach((writer) => writer.close())
  }
}

async function exercise(topic, options) {
  const batch = Array.from({length: 20}, (_, i) => `batch ${i}\n`.repeat(100))
  await publish(topic, options, batch)

  const finished = new Map()
  const errors = []
  const reader = new nsq.Reader(topic, 'c', {
    lookupdHTTPAddresses: nodes, lookupdPollInterval: 1, lookupdPollJitter: 0.1, maxInFlight: 9, ...options,
  })
  reader.on('error', (error) => errors.push(error))
  reader.on('message', (message) => {
    if (message.body.toString() === 'requeue' && message.attempts === 1) {
      message.touch()
      message.requeue(0, false)
    } else {
      finished.set(message.body.toString(), message.attempts)
      message.finish()
    }
  })
  reader.connect()
  try {
    await until('the reader has found three nodes', async () => (await channels(topic)).filter((c) => c.client_count === 1).length === 3)
    await until('all messages have arrived', () => finished.size === batch.length + 2)
    assert.deepEqual(new Set(finished.keys()), new Set(['requeue', 'deferred', ...batch]))
    assert.ok(finished.get('requeue') >= 2)
    await until('every node knows that the messages are finished', async () =>
      (await channels(topic)).every((c) => c.depth + c.in_flight_count + c.deferred_count === 0))
    for (const {clients: [client]} of await channels(topic)) {
      assert.deepEqual([client.tls, client.deflate], [Boolean(options.tls), Boolean(options.deflate)])
    }
    assert.deepEqual(errors, [])
  } finally {
    reader.close()
  }
}

const tls = {tls: true, ca: fs.readFileSync(process.env.CA_FILE)}
test('plain', () => exercise('nsqjs_plain', {}))
test('TLS', () => exercise('nsqjs_tls', tls))
test('TLS and deflate', () => exercise('nsqjs_deflate', {...tls, deflate: true}))
