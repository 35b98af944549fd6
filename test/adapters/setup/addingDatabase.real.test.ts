// Nightly only.
// "Add a database" of docs/gossip.md, on real sockets and PostgreSQL.
import { expect } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { Discovery, Membership, Process, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Setup from "@sworm/sworm/setup"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { freePort } from "../../examples/server.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { account, accounting } from "../../support/account.ts"
import { needing, onNode } from "../../support/needs.ts"
import { loggingTo } from "./support.ts"

const tests = needing(onNode, withPostgres)
const NAMES = Array.from({ length: 20 }, (_, n) => `account-${n}`)
const Account = Process.make("Account", account)

const start = Effect.fnUntraced(function* <E>(
  backend: Layer.Layer<Sworm.Backend | Membership.Membership, E>,
  options: Omit<Sworm.SwormOptions<[]>, "processes">
) {
  class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], ...options }) {}
  const lines: Array<string> = []
  const scope = yield* Scope.fork(yield* Effect.scope)
  const program = Layer.provide(Bank.layer, Bank.toLayer(Account, accounting))
  const node = program.pipe(Layer.provideMerge(backend), Layer.provide(loggingTo(lines)))
  const services = yield* Layer.buildWithScope(Layer.fresh(node), scope)
  yield* Context.get(services, Membership.Membership).awaitSynced
  return {
    bank: Context.get(services, Bank),
    stop: Scope.close(scope, Exit.void),
    hasWarned: (text: string) => lines.some((line) => line.startsWith("Warn") && line.includes(text))
  }
})

/** Starts two nodes without a database, and adds one operation to each account. */
const startOldCluster = Effect.fnUntraced(function* (snapshot: false | undefined) {
  const port = yield* Effect.promise(() => freePort(2))
  const peers = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`]
  const nodes = yield* Effect.forEach(peers, (listen) => {
    const transport = WebSocketTransport.layer({ listen, discovery: Discovery.seeds(peers) })
    return start(Layer.provide(Gossip.layer({ preset: "wan", redialInterval: 500 }), transport), { snapshot })
  })
  yield* Effect.forEach(NAMES, (name) => nodes[0]!.bank.ensure(Account, name, {}).Add({ op: name }))
  return { nodes, peers }
})

for (const snapshot of [undefined, false] as const) {
  tests.live(`adding a database keeps all states, with snapshot: ${snapshot}`, () =>
    Effect.gen(function* () {
      const { url: database } = yield* startServer()
      const { nodes, peers } = yield* startOldCluster(snapshot)
      const replaced = yield* Effect.forEach(nodes, ({ stop }, at) =>
        Effect.andThen(stop, start(Setup.layer({ database, peers, listen: peers[at] }), { durable: true })))
      yield* Effect.forEach(replaced, ({ stop }) =>
        stop, { concurrency: "unbounded" })
      const { bank } = yield* start(Setup.layer({ database }), { durable: true })
      expect(
        yield* Effect.forEach(NAMES, (name) =>
          bank.client(Account, name).Get())
      ).toEqual(NAMES.map((op) => [op]))
    }), timeout_ms)
}

tests.live(
  "if a database is added without `peers`, both clusters warn, and the last old node names its lost states",
  () =>
    Effect.gen(function* () {
      const { url: database } = yield* startServer()
      const { nodes: [first, last], peers } = yield* startOldCluster(undefined)
      yield* first!.stop
      const added = yield* start(Setup.layer({ database, listen: peers[0] }), { durable: true })
      yield* waitUntil(
        "both warn",
        Effect.sync(() => [added, last!].every((node) => node.hasWarned("uses another backend")))
      )
      yield* last!.stop
      expect(last!.hasWarned("20 states are lost")).toBe(true)
    }),
  timeout_ms
)
