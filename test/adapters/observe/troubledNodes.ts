/** A cluster of the program `troubledNode.ts`, with its dashboard in a browser. */
import { Effect } from "effect"
import { join } from "node:path"
import { freePort, Server } from "../../examples/server.ts"
import { SECRET } from "../../support/secrets.ts"
import { aBrowser, patiently, shows } from "./pageActions.ts"

const IDS = ["a", "b", "c"]

interface ClusterOptions {
  readonly database?: string | undefined
  /** Whether the nodes keep calling the counters with replicas, and create no others. */
  readonly isBusy?: boolean
}

/** Starts three nodes, and opens the dashboard of the first. */
export const openCluster = Effect.fnUntraced(function* ({ database, isBusy = false }: ClusterOptions = {}) {
  const port = yield* Effect.promise(() => freePort(1, 2, 3))
  const addressOf = (id: string): string => `127.0.0.1:${port + IDS.indexOf(id)}`
  const dashboard = `127.0.0.1:${port + 3}`
  const start = Effect.fnUntraced(function* (id: string) {
    const env = {
      SWORM_ID: id,
      SWORM_LISTEN: addressOf(id),
      SWORM_SECRET: SECRET,
      ...database === undefined ? { SWORM_PEERS: IDS.map(addressOf).join() } : { DATABASE_URL: database },
      ...isBusy && { IS_BUSY: "1" },
      ...id === "a" && { SWORM_OBSERVE: dashboard }
    }
    const server = yield* Effect.acquireRelease(
      Effect.sync(() => new Server(env, join(import.meta.dirname, "troubledNode.ts"))),
      (server) => Effect.promise(() => server.stop("SIGKILL"))
    )
    yield* patiently(Effect.promise(() => server.says(/All counters are called/)))
    return server
  })
  const [a, b, c] = yield* Effect.forEach(IDS, start, { concurrency: "unbounded" })
  const browser = yield* aBrowser
  const page = yield* Effect.promise(() => browser.open(`http://${dashboard}/`))
  yield* patiently(shows(page, ".health", "All is well"))
  return { a: a!, b: b!, c: c!, start, page }
})
