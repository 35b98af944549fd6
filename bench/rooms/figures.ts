/**
 * Measures what 1,000 clients of one room cost their server, beside raw `ws` and Socket.IO. Each server is a program of its
 * own, and all clients are in this program.
 */
import { join } from "node:path"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { Callees } from "../callees.ts"
import { eachWanted, type Figure, type Figures, measure, roundMsOf, type Yardstick } from "../measure.ts"
import { folderOnDisk } from "../stored/disk.ts"
import { isInstalled } from "../yardsticks/packages.ts"
import { type BroadcastKind, type Join, joinRoom, joinSocketIo, joinWs, MARK } from "./clients.ts"
import type { ServerPorts } from "./servers.ts"

const CLIENTS = 1000
const CONCURRENT_JOINS = 10
const BURST = 10

/** Each server first sends messages to a few clients, until its code is compiled. */
const WARM_UP = { clients: 100, messages: 500 } as const

/** The rounds of the heap add the other clients, beginning with a round that doesn't count. */
const HEAP = { rounds: 5, clients: 150 } as const

/** A server and its clients. */
class Audience {
  readonly #ports: ServerPorts
  readonly #join: Join
  readonly #senders: Array<(kind: BroadcastKind) => void> = []
  #missing = 0
  #onDelivered = (): void => {}

  constructor(ports: unknown, join: Join) {
    this.#ports = ports as ServerPorts
    this.#join = join
  }

  async #read(what: "cpu" | "heap"): Promise<number> {
    return Number(await (await fetch(`http://127.0.0.1:${this.#ports.meter}/${what}`)).text())
  }

  readonly #receive = (text: string): void => {
    this.#missing -= text.split(MARK).length - 1
    if (this.#missing === 0) this.#onDelivered()
  }

  async growTo(clients: number): Promise<void> {
    while (this.#senders.length < clients) {
      const joins = Array.from({ length: CONCURRENT_JOINS }, () => this.#join(this.#ports.clients, this.#receive))
      this.#senders.push(...await Promise.all(joins))
    }
  }

  /** Adds clients, and returns the server's bytes for each. */
  async heapPerClient(): Promise<number> {
    const before = await this.#read("heap")
    await this.growTo(this.#senders.length + HEAP.clients)
    return (await this.#read("heap") - before) / HEAP.clients
  }

  /** Sends messages, and returns once all clients have them. */
  async broadcast(kind: BroadcastKind, messages: number): Promise<void> {
    this.#missing = messages * this.#senders.length
    for (let sent = 0; sent < messages; sent++) this.#senders[0]!(kind)
    await new Promise<void>((resolve) => this.#onDelivered = resolve)
  }

  /** Broadcasts one burst after another. Returns the server's microseconds for each delivery. */
  async cpuPerDelivery(kind: BroadcastKind, burst: number, roundMs: number): Promise<number> {
    const before = await this.#read("cpu")
    let messages = 0
    for (const untilMs = performance.now() + roundMs; performance.now() < untilMs; messages += burst) {
      await this.broadcast(kind, burst)
    }
    return (await this.#read("cpu") - before) / (messages * this.#senders.length)
  }
}

interface Baseline extends Omit<Yardstick, "round"> {
  readonly audience: Audience
}

/** Returns the rounds of the room and of the baselines. The figure's goal refers to the first baseline. */
const roundsOf = (
  room: Audience,
  baselines: ReadonlyArray<Baseline>,
  round: (audience: Audience) => Promise<number>
): Pick<Figure, "round" | "yardsticks"> => ({
  round: () => round(room),
  yardsticks: baselines.map(({ audience, ...names }) => ({ ...names, round: () => round(audience) }))
})

/** The figures exist for Node only, where `usedBytes` can collect the garbage and all three servers use the same sockets. */
export const roomFigures: Figures = async (wanted, options) => {
  if (currentRuntimeName !== "node") return
  const roundMs = roundMsOf(options)
  const callees = new Callees()
  try {
    const room = new Audience(await callees.start("room", ["--file", join(folderOnDisk(), "room.db")]), joinRoom)
    const ws = { name: "raw ws", suffix: "ws", audience: new Audience(await callees.start("ws"), joinWs) }
    const io = isInstalled("socket.io")
      ? [{ name: "Socket.IO", suffix: "socketio", audience: new Audience(await callees.start("io"), joinSocketIo) }]
      : []
    const audiences = [room, ...[ws, ...io].map(({ audience }) => audience)]
    for (const audience of audiences) {
      await audience.growTo(WARM_UP.clients)
      for (let sent = 0; sent < WARM_UP.messages; sent++) await audience.broadcast("event", 1)
    }
    const heap = async (): Promise<void> => {
      const rounds = roundsOf(room, io.length > 0 ? [...io, ws] : [], (audience) => audience.heapPerClient())
      await measure({
        id: "room.heap",
        unit: "bytes",
        params: { clients: HEAP.clients },
        rounds: HEAP.rounds,
        ...rounds
      }, options)
    }
    const time =
      (id: string, kind: BroadcastKind, burst: number, baselines: ReadonlyArray<Baseline>) =>
      async (): Promise<
        void
      > => {
        for (const audience of audiences) await audience.growTo(CLIENTS)
        const rounds = roundsOf(room, baselines, (audience) => audience.cpuPerDelivery(kind, burst, roundMs))
        await measure({ id, unit: "us", params: { clients: CLIENTS, burst, roundMs }, ...rounds }, options)
      }
    await eachWanted(wanted, {
      "room.heap": heap,
      "room.delivery": time("room.delivery", "event", 1, [ws, ...io]),
      "room.burst": time("room.burst", "event", BURST, io.length > 0 ? [...io, ws] : []),
      "room.signal": time("room.signal", "signal", 1, [ws])
    })
  } finally {
    callees.end()
  }
}
