// A client program for Pestle, in Node.js 18 or later with no dependencies.
//
// Pestle starts this program once for each producer and consumer. It writes requests to standard
// input and reads answers from standard output, one JSON object per line. See
// docs/guides/extending.md.
//
// The program speaks the NSQ protocol, so it works with Pestle's own broker and with one nsqd.
// To test another library, keep main() and rewrite Producer and Consumer.
'use strict'

const net = require('node:net')
const readline = require('node:readline')

const TIMEOUT_MS = 2000 // for a connection attempt or a command
const HEARTBEAT_MS = 2000 // between the broker's heartbeats to a consumer
const RESPONSE = 0
const MESSAGE = 2 // NSQ's frame types; 1 is an error

/** The request failed, and may have had its effect. Any other exception is a bug here. */
class Failed extends Error {}

/** The request certainly had no effect. */
class Refused extends Failed {}

function sized (data) {
  const size = Buffer.alloc(4)
  size.writeUInt32BE(data.length)
  return Buffer.concat([size, data])
}

/** One TCP connection to a broker. This class stands in for your client library. */
class Connection {
  static async open (broker, options, ms) {
    const connection = new Connection(broker)
    await connection.call('IDENTIFY', Buffer.from(JSON.stringify(options)), ms)
    return connection
  }

  constructor (broker) {
    this.name = broker.name
    this.frames = []
    this.buffer = Buffer.alloc(0)
    this.heard = Date.now()
    this.socket = net.connect({ host: broker.host, port: broker.port, noDelay: true })
    this.socket.on('data', data => this.receive(data))
    this.socket.on('error', error => { this.error = error.message })
    this.socket.on('close', () => { this.error ??= 'the connection was closed'; this.wake?.() })
    this.socket.write('  V2')
  }

  receive (data) {
    this.buffer = Buffer.concat([this.buffer, data])
    this.heard = Date.now()
    while (this.buffer.length >= 4 && this.buffer.length >= 4 + this.buffer.readUInt32BE()) {
      const end = 4 + this.buffer.readUInt32BE()
      const frame = { kind: this.buffer.readUInt32BE(4), data: this.buffer.subarray(8, end) }
      this.buffer = this.buffer.subarray(end)
      if (frame.kind === RESPONSE && frame.data.toString() === '_heartbeat_') {
        this.write('NOP')
      } else {
        this.frames.push(frame)
        this.wake?.()
      }
    }
  }

  write (command, body) {
    this.socket.write(Buffer.concat([Buffer.from(command + '\n'), body ? sized(body) : Buffer.alloc(0)]))
  }

  /** Waits for a frame. It returns false if none arrives in time. */
  async wait (ms) {
    if (!this.frames.length && !this.error) {
      let timer
      await new Promise(resolve => { this.wake = resolve; timer = setTimeout(resolve, ms) })
      clearTimeout(timer)
    }
    if (!this.frames.length && this.error) throw new Failed(this.error)
    return this.frames.length > 0
  }

  /** Sends a command, and waits for the broker's OK. A failure closes the connection. */
  async call (command, body, ms) {
    try {
      this.write(command, body)
      if (!await this.wait(ms)) throw new Failed('no response in time')
      const frame = this.frames.shift()
      if (frame.kind !== RESPONSE) throw new Failed(frame.data.toString())
    } catch (error) {
      this.socket.destroy()
      throw error
    }
  }
}

class Producer {
  can = ['defer']

  constructor (hello) { this.brokers = hello.brokers }

  async send (request) {
    const command = request.delay_ms ? `DPUB ${request.topic} ${request.delay_ms}` : `PUB ${request.topic}`
    const connection = this.connection ?? await this.connect(request.within_ms)
    this.connection = null
    // If this fails, the broker may have stored the message, so that is not a refusal.
    await connection.call(command, Buffer.from(request.bodies[0], 'base64'), request.within_ms)
    this.connection = connection
  }

  async connect (ms) {
    const broker = this.brokers.shift()
    this.brokers.push(broker) // Try the next broker after the next failure.
    try {
      return await Connection.open(broker, { heartbeat_interval: -1 }, ms)
    } catch (error) {
      throw new Refused('not sent: ' + error.message)
    }
  }
}

class Consumer {
  can = ['requeue', 'touch']
  opened = 0 // A delivery can be answered only on its own connection.

  constructor (hello) {
    if (hello.system === 'nsq' && hello.brokers.length > 1) throw new Error('this example reads from one nsqd; set target.nodes to 1')
    this.hello = hello
  }

  async open (request) {
    this.connection?.socket.destroy()
    this.opened++
    this.connection = await Connection.open(request.broker, { heartbeat_interval: HEARTBEAT_MS, msg_timeout: this.hello.lease_ms }, TIMEOUT_MS)
    await this.connection.call(`SUB ${this.hello.topic} ${this.hello.channel}`, null, TIMEOUT_MS)
    this.connection.write(`RDY ${this.hello.in_flight}`)
  }

  async fetch (request) {
    const connection = this.connection // Pestle fetches only after a successful open.
    if (!await connection.wait(request.wait_ms) && Date.now() - connection.heard > 2 * HEARTBEAT_MS) {
      throw new Failed('the broker has stopped sending heartbeats')
    }
    const deliveries = []
    for (const { kind, data } of connection.frames.splice(0, request.most)) {
      if (kind !== MESSAGE) {
        console.error('the broker says:', data.toString())
        continue
      }
      const id = data.toString('ascii', 10, 26)
      deliveries.push({
        handle: [this.opened, id], body: data.toString('base64', 26), position: id, attempts: data.readUInt16BE(8), broker: connection.name
      })
    }
    return { deliveries }
  }

  finish (request) { this.respond(request, 'FIN', '') }
  requeue (request) { this.respond(request, 'REQ', ` ${request.delay_ms}`) }
  touch (request) { this.respond(request, 'TOUCH', '') }

  respond ({ handle: [opened, id] }, command, rest) {
    if (opened === this.opened) this.connection.write(`${command} ${id}${rest}`) // Otherwise the broker redelivers it.
  }
}

async function main () {
  let client
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const request = JSON.parse(line)
    let answer
    try {
      if (request.op === 'hello') {
        client = request.role === 'producer' ? new Producer(request) : new Consumer(request)
        answer = { protocol: 1, version: `NSQ example on Node.js ${process.versions.node}`, can: client.can }
      } else {
        answer = await client[request.op](request)
      }
    } catch (error) {
      if (!(error instanceof Failed)) throw error
      answer = { error: error.message, refused: error instanceof Refused }
    }
    console.log(JSON.stringify({ id: request.id, ...answer }))
  }
  client?.connection?.socket.end().unref() // The input ends when Pestle wants the program to exit.
}

main()
