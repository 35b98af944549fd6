/**
 * A network of TCP proxies in the test's process. Each node is dialled through its own proxy, which learns the dialler's
 * id from the handshake, so that each direction between two nodes can be cut and healed.
 */
import { Effect, type Scope } from "effect"
import process from "node:process"
import { connect, createServer, type Server, type Socket } from "node:net"
import type { AddressInfo } from "node:net"

/**
 * How the proxy treats the bytes of one direction. `"drop"`: they are lost silently, also the end of the connection;
 * such a connection is reset when the network heals. `"hold"`: they arrive when it heals, as after retransmissions.
 */
export type Flow = "pass" | "drop" | "hold" | Brief

/**
 * Each connection carries this many bytes, for example the handshake; everything after that is lost as with `"drop"`.
 */
export interface Brief {
  readonly bytes: number
}

export interface Network {
  /** The addresses for a node's `--listen` and `--advertise`. */
  readonly optionsOf: (id: string) => { readonly listen: string; readonly advertise: string }
  /** Sets the flow for all connections from one node to the other, present and future. */
  readonly set: (from: string, to: string, flow: Flow) => void
  /**
   * Drops silently, for ever, all data from one node to the other on their present connections, as a firewall does that
   * has forgotten them. New connections work. Returns how many there were.
   */
  readonly forget: (from: string, to: string) => number
  /** Connections to a node are accepted and nothing ever is answered. */
  readonly silence: (id: string) => void
  /** Cuts all connections through the proxies; new ones work. Returns how many there were. */
  readonly reset: () => number
  /** Everything passes again. */
  readonly heal: () => void
}

/** Sets the flow of all connections between a node and the others, in both directions. */
export const isolate = (
  network: Network,
  id: string,
  others: ReadonlyArray<string>,
  flows: { readonly says?: Flow; readonly hears?: Flow }
): void => {
  for (const other of others) {
    if (flows.says !== undefined) network.set(id, other, flows.says)
    if (flows.hears !== undefined) network.set(other, id, flows.hears)
  }
}

const HOST = "127.0.0.1"

/** A server on a free port; the sockets it has are cut with it. */
export const serve = (onSocket: (socket: Socket) => void, port = 0): Effect.Effect<number, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.callback<{ readonly server: Server; readonly sockets: Set<Socket> }>((resume) => {
      const sockets = new Set<Socket>()
      const server = createServer({ allowHalfOpen: true }, (socket) => {
        sockets.add(socket)
        socket.on("close", () => sockets.delete(socket)).on("error", () => {})
        onSocket(socket)
      })
      server.once("error", (error) => resume(Effect.die(error)))
      server.listen(port, HOST, () => resume(Effect.succeed({ server, sockets })))
    }),
    ({ server, sockets }) =>
      Effect.callback<void>((resume) => {
        server.close(() => resume(Effect.void))
        for (const socket of sockets) socket.destroy()
      })
  ).pipe(Effect.map(({ server }) => (server.address() as AddressInfo).port))

/**
 * Ports below those that operating systems assign to connections and servers, so that no other program gets one in
 * between.
 */
const FIRST_PORT = 10_000
const PORTS_EACH = 200
const SHARES = 100
let given = Math.floor(Math.random() * PORTS_EACH)

/** A free port, from a range that belongs to this test process. */
export const freePort: Effect.Effect<number> = Effect.suspend(() => {
  const share = process.pid + 17 * Number(process.env["VITEST_POOL_ID"] ?? 0)
  const port = FIRST_PORT + (share % SHARES) * PORTS_EACH + (given++ % PORTS_EACH)
  return Effect.scoped(serve((socket) => void socket.destroy(), port)).pipe(
    Effect.catchDefect(() => freePort)
  )
})

/** A free address. */
export const freeAddress: Effect.Effect<string> = Effect.map(freePort, (port) => `${HOST}:${port}`)

/** Whether a program listens there. */
export const listens = (address: string): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const [host, port] = address.split(":")
    const socket = connect({ host: host!, port: Number(port) })
    const found = (is: boolean): void => {
      socket.destroy()
      resume(Effect.succeed(is))
    }
    socket.once("connect", () => found(true)).once("error", () => found(false))
  })

/** Address of a server that accepts connections and never responds. */
export const silentAddress: Effect.Effect<string, never, Scope.Scope> = Effect.map(
  serve((socket) => void socket.resume()),
  (port) => `${HOST}:${port}`
)

/** A direction of a connection. */
class Direction {
  readonly #to: Socket
  readonly #flow: () => Flow
  #bytes = 0
  #held: Array<Buffer> = []
  #hasEnded = false
  #isOver = false
  hasLost = false
  isForgotten = false

  constructor(from: Socket, to: Socket, flow: () => Flow, look: (data: Buffer) => void) {
    this.#to = to
    this.#flow = flow
    from.on("data", (data: Buffer) => {
      look(data)
      this.#bytes += data.byteLength
      this.#held.push(data)
      this.release()
    })
    from.on("end", () => this.#end()).on("close", () => this.#end())
  }

  /** Forwards held data, if the flow allows it now. */
  release(): void {
    const given = this.#flow()
    const flow = typeof given === "string" ? given : this.#bytes > given.bytes ? "drop" : "pass"
    if (this.isForgotten) this.#held = []
    if (flow === "hold" || this.isForgotten) return
    if (flow === "drop") {
      this.hasLost ||= this.#held.length > 0 || this.#hasEnded
      this.#held = []
      return
    }
    if (this.hasLost) return
    for (const data of this.#held) this.#to.write(data)
    this.#held = []
    if (!this.#hasEnded || this.#isOver) return
    this.#isOver = true
    this.#to.end()
  }

  #end(): void {
    this.#hasEnded = true
    this.release()
  }
}

/** Reads the dialler's id in the greeting, its first message after the HTTP upgrade. */
class Greeting {
  #bytes: Buffer | undefined = Buffer.alloc(0)
  id: string | undefined

  take(data: Buffer): void {
    if (this.#bytes === undefined) return
    this.#bytes = Buffer.concat([this.#bytes, data])
    const head = this.#bytes.indexOf("\r\n\r\n")
    const frame = head < 0 ? Buffer.alloc(0) : this.#bytes.subarray(head + 4)
    if (frame.byteLength < 2) return
    const short = frame[1]! & 0x7f
    const at = short === 126 ? 4 : 2
    if (frame.byteLength < at + 4) return
    const length = short === 126 ? frame.readUInt16BE(2) : short
    if (frame.byteLength < at + 4 + length) return
    const mask = frame.subarray(at, at + 4)
    const text = Buffer.from(frame.subarray(at + 4, at + 4 + length)).map((byte, i) => byte ^ mask[i % 4]!)
    this.#bytes = undefined
    this.id = (JSON.parse(Buffer.from(text).toString("utf8")) as { readonly id: string }).id
  }
}

interface Wire {
  readonly directions: ReadonlyArray<Direction>
  readonly between: () => readonly [dialler: string | undefined, target: string]
  readonly cut: () => void
}

export const makeNetwork = (ids: ReadonlyArray<string>): Effect.Effect<Network, never, Scope.Scope> =>
  Effect.gen(function* () {
    const flows = new Map<string, Flow>()
    const silent = new Set<string>()
    const wires = new Set<Wire>()
    const options = new Map<string, { readonly listen: string; readonly advertise: string }>()

    const join = (id: string, listen: string, dialler: Socket): void => {
      if (silent.has(id)) {
        dialler.resume()
        const wire: Wire = { directions: [], between: () => [undefined, id], cut: () => dialler.destroy() }
        wires.add(wire)
        dialler.on("close", () => wires.delete(wire))
        return
      }
      const [host, port] = listen.split(":")
      const target = connect({ host: host!, port: Number(port), allowHalfOpen: true })
      // if the target refuses a connection, the proxy resets it, which looks the same to the dialler
      target.on("error", () => dialler.destroy())
      const greeting = new Greeting()
      // the dialler is known only from its handshake, so nothing before that can be cut
      const flow = (back: boolean) => (): Flow => {
        const [from, to] = back ? [id, greeting.id] : [greeting.id, id]
        return flows.get(`${from} ${to}`) ?? "pass"
      }
      const there = new Direction(dialler, target, flow(false), (data) => greeting.take(data))
      const back = new Direction(target, dialler, flow(true), () => {})
      const wire: Wire = {
        directions: [there, back],
        between: () => [greeting.id, id],
        cut: () => {
          dialler.destroy()
          target.destroy()
        }
      }
      wires.add(wire)
      let open = 2
      for (const socket of [dialler, target]) socket.on("close", () => --open === 0 && wires.delete(wire))
    }

    for (const id of ids) {
      const listen = yield* freeAddress
      const port = yield* serve((socket) => join(id, listen, socket))
      options.set(id, { listen, advertise: `${HOST}:${port}` })
    }
    const network: Network = {
      optionsOf: (id) => options.get(id)!,
      set: (from, to, flow) => {
        flows.set(`${from} ${to}`, flow)
        for (const { directions } of wires) for (const direction of directions) direction.release()
      },
      forget: (from, to) => {
        let count = 0
        for (const { between, directions } of wires) {
          const [dialler, target] = between()
          const at = dialler === from && target === to ? 0 : dialler === to && target === from ? 1 : undefined
          if (at === undefined || directions[at]!.isForgotten) continue
          directions[at]!.isForgotten = true
          count++
        }
        return count
      },
      silence: (id) => void silent.add(id),
      reset: () => {
        const all = [...wires]
        for (const { cut } of all) cut()
        return all.length
      },
      heal: () => {
        flows.clear()
        silent.clear()
        for (const { cut, directions } of [...wires]) {
          if (directions.length === 0 || directions.some(({ hasLost }) => hasLost)) cut()
          else for (const direction of directions) direction.release()
        }
      }
    }
    yield* Effect.addFinalizer(() => Effect.sync(() => void network.reset()))
    return network
  })
