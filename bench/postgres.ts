/** Figures of the PostgreSQL backend, on a real server that this starts; without one they are left out. */
import { Effect, type Scope } from "effect"
import { connectToServer } from "../adapters/postgres/connections.ts"
import { openStore } from "../adapters/postgres/openStore.ts"
import { harnessOn } from "../test/adapters/postgres/nodes.ts"
import { type Server, startServer, withPostgres } from "../test/adapters/postgres/servers.ts"
import { Counter, type Hosting, hosting, namesOf, printed, timed } from "./etcd.ts"
import { notify } from "./logs.ts"
import { type Figures, type Options, roundsOf } from "./measure.ts"

const ID = "postgres.register"
const NAMES = 10_000
const CALLERS = 100

/** Each name is used by the next free caller; callers are spread over the nodes, or stores. */
const spread = <On, A, E>(
  names: ReadonlyArray<string>,
  over: ReadonlyArray<On>,
  use: (on: On, name: string) => Effect.Effect<A, E>
): Effect.Effect<void, E> =>
  Effect.forEach(names, (name, at) => use(over[at % over.length]!, name), { concurrency: CALLERS, discard: true })

const register = Effect.fnUntraced(function* (nodes: ReadonlyArray<Hosting>, server: Server, options: Options) {
  const stores = yield* Effect.forEach(
    nodes,
    () => Effect.map(openStore(connectToServer({ url: server.url }), { tablePrefix: "raw_" }), ({ store }) => store)
  )
  const rounds: Array<readonly [number, number]> = []
  for (let round = 0; round <= roundsOf(options); round++) {
    const names = namesOf(NAMES, round)
    const ours = yield* timed(
      spread(names, nodes, ({ counters }, name) => counters.register(name, Counter, { start: 0 }))
    )
    const raw = yield* timed(spread(names, stores, (store, name) =>
      store.txn({
        when: [{ key: name, createRevision: 0 }],
        then: [{ put: name, value: "a claim of about as many bytes as ours has, or some more" }]
      })))
    yield* spread(names, nodes, ({ counters }, name) => counters.unregister(name))
    if (round > 0) rounds.push([NAMES / ours, NAMES / raw])
  }
  const params = { names: NAMES, callers: CALLERS, nodes: nodes.length }
  printed({ id: ID, unit: "ops/s", params }, rounds, `ordered transactions of one name each, ${CALLERS} callers`)
})

export const postgresFigures: Figures = async (wanted, options) => {
  if (!wanted(ID)) return
  if (!withPostgres.isMet) {
    return notify(`The figures of PostgreSQL are left out: ${withPostgres.otherwise}`)
  }
  const program: Effect.Effect<void, unknown, Scope.Scope> = Effect.gen(function* () {
    const server = yield* startServer()
    const harness = yield* harnessOn(server, {})
    const nodes = yield* Effect.forEach(["a", "b", "c"], (id) => hosting(harness, id))
    yield* register(nodes, server, options)
  })
  await Effect.runPromise(Effect.scoped(program))
}
