// Nightly only.
// Connections and logins get no answer, as during a failover. No time limit ends them in these tests, so they have to be replaced.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { connect, type Socket } from "node:net"
import { connectionsOf, connectToServer } from "../../../adapters/postgres/connections.ts"
import { loginsByClient } from "../../../adapters/postgres/sqlClient.ts"
import { StorePool } from "../../../adapters/postgres/StorePool.ts"
import { serve } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { onOneServer, ownClient, type TestDatabase } from "./databases.ts"
import { startRelay } from "./relay.ts"
import { withPostgres } from "./servers.ts"

const PID = { operation: "test", sql: "select pg_backend_pid() as pid", params: [], limitMs: 60_000 }

/** A proxy that holds each login until the test admits it, except those for which `admits` is true. */
const startGate = Effect.fnUntraced(function* ({ server, url }: TestDatabase, admits: (index: number) => boolean) {
  const logins: Array<{ readonly socket: Socket; readonly admit: () => void }> = []
  const port = yield* serve((socket) => {
    const far = connect(server.port, "127.0.0.1").on("error", () => {})
    socket.on("end", () => socket.destroy()).on("close", () => far.destroy()).pipe(far)
    const admit = () => void far.pipe(socket)
    if (admits(logins.length)) admit()
    logins.push({ socket, admit })
  })
  return {
    url: `${url.replace(`:${server.port}`, `:${port}`)}?sslmode=disable&connect_timeout=600`,
    logins,
    hasOpen: (count: number) =>
      waitUntil(
        `${count} connections are open`,
        () => logins.filter(({ socket }) => !socket.destroyed).length === count
      )
  }
})

/** The connections of a backend and a pool of stores, which share their logins as in a node. */
const connectNode = Effect.fnUntraced(function* (url: string) {
  const client = Context.get(yield* Layer.build(ownClient({ url })), SqlClient.SqlClient)
  const pool = yield* StorePool.make(loginsByClient().get(client)!)
  const askPool = Effect.scoped(Effect.flatMap(pool.reserve, (loan) => loan.query(PID.sql, [])))
  return { ...yield* connectionsOf(client), pool, askPool }
})

needing(withPostgres).describe("without a response from PostgreSQL", () => {
  const aDatabase = onOneServer()()

  it.live("a later login overtakes those that hang, and they are closed", () =>
    Effect.gen(function* () {
      const gate = yield* startGate(yield* aDatabase, (index) => index >= 3)
      yield* (yield* connectToServer({ url: gate.url })).renewals.run(PID)
      yield* gate.hasOpen(1)
    }))

  it.live("a slow login still succeeds, and the later ones are closed", () =>
    Effect.gen(function* () {
      const gate = yield* startGate(yield* aDatabase, () => false)
      const asked = yield* Effect.forkScoped((yield* connectToServer({ url: gate.url })).renewals.run(PID))
      yield* waitUntil("logins overlap", () => gate.logins.length >= 3)
      gate.logins[0]!.admit()
      yield* Fiber.join(asked)
      yield* gate.hasOpen(1)
    }))

  it.live("a node that closes leaves no pending login", () =>
    Effect.gen(function* () {
      const gate = yield* startGate(yield* aDatabase, () => false)
      yield* Effect.scoped(Effect.gen(function* () {
        yield* Effect.forkScoped((yield* connectToServer({ url: gate.url })).renewals.run(PID))
        yield* waitUntil("logins overlap", () => gate.logins.length >= 2)
      }))
      yield* gate.hasOpen(0)
    }))

  it.live("busy and idle connections are replaced once the backend has replaced one of its own", () =>
    Effect.gen(function* () {
      const { server, url } = yield* aDatabase
      const relay = yield* startRelay(url)
      const { askPool, changes, pool, renewals } = yield* connectNode(relay.url)
      const busy = yield* pool.reserve
      yield* Effect.all([askPool, changes.run(PID), renewals.run(PID)])
      relay.lose(server.port)
      const waiting = yield* Effect.forkScoped(Effect.flip(busy.query(PID.sql, [])))
      assert.strictEqual((yield* Effect.flip(renewals.run({ ...PID, limitMs: 100 }))).reason, "Timeout")
      yield* waitUntil("the backend has a new connection", Effect.isSuccess(renewals.run(PID)))
      yield* waitUntil("the waiting statement fails", Effect.as(Fiber.join(waiting), true))
      yield* waitUntil("the stores have a new connection", Effect.isSuccess(askPool))
      yield* waitUntil("changes have a new connection", Effect.isSuccess(changes.run(PID)))
    }))

  it.live("a connection of the stores stays if it has answered since the backend lost its own", () =>
    Effect.gen(function* () {
      const { askPool, renewals } = yield* connectNode((yield* aDatabase).url)
      yield* renewals.run(PID)
      yield* Effect.flip(renewals.run({ ...PID, sql: "select pg_terminate_backend(pg_backend_pid())" }))
      const before = yield* askPool
      yield* waitUntil("the backend has a new connection", Effect.isSuccess(renewals.run(PID)))
      assert.deepStrictEqual(yield* askPool, before)
    }))
})
