/**
 * Kills and freezes two nodes and their PostgreSQL at random for minutes. This program keeps a log of what they print, and
 * judges by it: whether a name was served by two copies, and whether a name that was registered is lost.
 */
import { Context, Effect, Exit, Layer, Option, Scope } from "effect"
import * as Postgres from "@sworm/sworm/postgres"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { openStore } from "../../../adapters/postgres/openStore.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { startNode } from "../etcd/frozen.ts"
import { KEY, LEASE, pad, type Told, Writer, Writers } from "../etcd/told.ts"
import { diceOf } from "../../linearizability/support.ts"
import { startServer } from "./servers.ts"

/** A line that a node printed, in the order in which they were begun. */
interface Line extends Told {
  readonly node: string
}

/** A message whose handler a freeze has interrupted goes on afterwards, so one late line for each is none too many. */
const twice = (lines: ReadonlyArray<Line>, thaws: ReadonlyArray<number>): ReadonlyArray<Line> => {
  const excused = new Set<number>()
  let highest = 0
  return lines.toSorted((a, b) => a.atMs - b.atMs).filter((line) => {
    if (line.epoch >= highest) {
      highest = line.epoch
      return false
    }
    const thaw = thaws.findLast((atMs) => atMs <= line.atMs + 5)
    if (thaw === undefined || line.atMs - thaw > 1000 || excused.has(thaw)) return true
    excused.add(thaw)
    return false
  })
}

export const soak = ({ minutes, seed }: { readonly minutes: number; readonly seed: number }) =>
  Effect.gen(function* () {
    const dice = diceOf(seed)
    const server = yield* startServer()
    const { store } = yield* openStore(connectToServer({ url: server.url }), {})
    // the process writes only over a lower epoch
    yield* store.txn({ then: [{ put: KEY, value: pad(0) }] })
    const scope = yield* Effect.scope
    const lines: Array<Line> = []
    const thaws: Array<number> = []
    const faults: { [kind: string]: number } = {}
    const start = (id: string) =>
      Effect.gen(function* () {
        const own = yield* Scope.fork(scope)
        return { node: yield* Scope.provide(startNode(id, server.url), own), own }
      })
    const nodes = { a: yield* start("a"), b: yield* start("b") }
    const collect = (id: "a" | "b") =>
      void lines.push(...nodes[id].node.told.splice(0).map((told) => ({ ...told, node: id })))

    const judge = yield* Layer.build(Writers.layerClient.pipe(
      Layer.provide(Postgres.layer({ url: server.url, leaseTtl: LEASE })),
      Layer.provide(WebSocketTransport.layer({ id: "judge", cluster: "frozen", listen: "127.0.0.1:0" }))
    ))
    const writers = Context.get(judge, Writers)
    const acknowledged: Array<string> = []
    let tried = 0
    const registering = Effect.forever(Effect.suspend(() => {
      const name = `name ${++tried}`
      return Effect.matchEffect(writers.register(name, Writer, {}), {
        onFailure: () => Effect.sleep("100 millis"),
        onSuccess: () => Effect.andThen(Effect.sync(() => void acknowledged.push(name)), Effect.sleep("100 millis"))
      })
    }))
    yield* Effect.forkScoped(registering)

    const untilMs = Date.now() + minutes * 60_000
    while (Date.now() < untilMs) {
      yield* Effect.sleep(dice.between(500, 6000))
      const kind = dice.pick(["nodeKilled", "nodeFrozen", "nodeFrozen", "serverKilled", "serverFrozen"] as const)
      const id = dice.pick(["a", "b"] as const)
      const forMs = dice.between(100, 6000)
      faults[kind] = (faults[kind] ?? 0) + 1
      if (kind === "serverKilled") {
        yield* server.kill
        yield* Effect.sleep(forMs / 2)
        yield* server.start
      } else if (kind === "serverFrozen") {
        yield* server.pause
        yield* Effect.sleep(forMs)
        yield* server.resume
      } else if (kind === "nodeFrozen") {
        nodes[id].node.signal("SIGSTOP")
        yield* Effect.sleep(forMs)
        thaws.push(Date.now())
        nodes[id].node.signal("SIGCONT")
      } else {
        collect(id)
        yield* Scope.close(nodes[id].own, Exit.void)
        nodes[id] = yield* start(id)
      }
    }
    const names = [...acknowledged]
    const lost: Array<string> = []
    for (const name of names) {
      const answers = Effect.gen(function* () {
        yield* writers.client(Writer, name, { timeout: "2 seconds" }).Write()
        return Option.isSome(yield* writers.running().whereis(name))
      })
      const found = yield* Effect.exit(waitUntil(name, Effect.orElseSucceed(answers, () => false), "60 seconds"))
      if (Exit.isFailure(found)) lost.push(name)
    }
    for (const id of ["a", "b"] as const) collect(id)
    const handled = lines.filter(({ what }) => what === "handled")
    const epochs = new Set(handled.map(({ epoch }) => epoch)).size
    const ranTwice = twice(handled, thaws)
    return {
      ...{ kind: "postgres", minutes, failed: ranTwice.length + lost.length, faults, handled: handled.length, epochs },
      ...{
        refused: lines.filter(({ what }) => what === "was refused").length,
        acknowledged: names.length,
        lost,
        ranTwice
      }
    }
  }).pipe(Effect.scoped, Effect.orDie)
