/** Real nodes of `examples/fleet` on PostgreSQL, and the requests of their operator. */
import { Effect } from "effect"
import { setTimeout as sleep } from "node:timers/promises"
import type { Device } from "../../examples/fleet/devices.ts"
import type { RuntimeName } from "../../scripts/runtimes.ts"
import { startRelay } from "../adapters/postgres/relay.ts"
import { startServer } from "../adapters/postgres/servers.ts"
import { freePort, Server } from "./server.ts"

const PATIENCE_MS = 300_000
const RETRY_MS = 100
const CONCURRENT_REQUESTS = 25
/** Nothing listens on this port. */
const CLOSED_PORT = 1

type Relay = Effect.Success<ReturnType<typeof startRelay>>

export class FleetNode {
  readonly address: string
  readonly #spawn: () => Server
  readonly #relay: Relay
  readonly #databasePort: number
  server: Server | undefined

  constructor(runtime: RuntimeName, port: number, relay: Relay, databasePort: number) {
    class OnRuntime extends Server {
      static override readonly runtime = runtime
    }
    this.address = `127.0.0.1:${port}`
    this.#relay = relay
    this.#databasePort = databasePort
    this.#spawn = () => new OnRuntime({ DATABASE_URL: relay.url, HTTP_LISTEN: this.address }, "fleet/node.ts")
  }

  async start(): Promise<void> {
    this.server = this.#spawn()
    await this.server.says(/Listening on/)
  }

  cutOffFromDatabase(): void {
    this.#relay.lose(CLOSED_PORT)
  }

  reconnectToDatabase(): void {
    this.#relay.pointTo(this.#databasePort)
  }

  /** Repeats a request until it succeeds. */
  async ask(method: string, path: string, body?: object): Promise<unknown> {
    for (const untilMs = performance.now() + PATIENCE_MS;; await sleep(RETRY_MS)) {
      const response = await fetch(`http://${this.address}${path}`, {
        method,
        body: body ? JSON.stringify(body) : null
      })
      const answer: unknown = await response.json()
      if (response.ok) return answer
      if (performance.now() > untilMs) throw new Error(`${method} ${path} keeps failing: ${answer}`)
    }
  }
}

/** Starts a database and a node on each of these runtimes. The end of the scope kills them, and switches the devices off. */
export const startFleet = Effect.fnUntraced(
  function* (runtimes: ReadonlyArray<RuntimeName>, devices: ReadonlyArray<Device>) {
    const { port: databasePort, url: database } = yield* startServer()
    const port = yield* Effect.promise(() => freePort(...runtimes.keys().drop(1)))
    const nodes = yield* Effect.forEach(
      runtimes,
      (runtime, index) =>
        Effect.map(startRelay(database), (relay) => new FleetNode(runtime, port + index, relay, databasePort))
    )
    yield* Effect.addFinalizer(() =>
      Effect.promise(() => {
        for (const device of devices) {
          device.switchOff()
        }
        return Promise.all(nodes.map(({ server }) => server?.stop("SIGKILL")))
      })
    )
    yield* Effect.promise(() => Promise.all(nodes.map((node) => node.start())))
    return { database, nodes }
  }
)

const forAll = (
  devices: ReadonlyArray<Device>,
  request: (device: Device) => Promise<unknown>
): Promise<Array<unknown>> =>
  Effect.runPromise(
    Effect.forEach(devices, (device) => Effect.promise(() => request(device)), { concurrency: CONCURRENT_REQUESTS })
  )

export const provisionAll = (node: FleetNode, devices: ReadonlyArray<Device>): Promise<unknown> =>
  forAll(devices, ({ path, site }) => node.ask("PUT", path, { site: site.split("/")[1] }))

/** Sends a command to each device until it replies, and returns the replies. */
export const commandAll = (node: FleetNode, devices: ReadonlyArray<Device>, action: string): Promise<Array<unknown>> =>
  forAll(devices, ({ path }) => node.ask("POST", `${path}/commands`, { id: action, action }))
