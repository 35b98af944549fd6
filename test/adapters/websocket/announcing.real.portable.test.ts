// Log lines at level info of nodes on real ports.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Layer, Logger, Scope } from "effect"
import { Discovery } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { waitUntil } from "./support.ts"

const linesOf = () => {
  const lines: Array<string> = []
  const log = Logger.layer([Logger.make(({ logLevel, message }) => void lines.push(`${logLevel} ${String(message)}`))])
  return { lines, log }
}

it.live(
  "log lines say when a node listens, is ready and has left, and which others come and go",
  () =>
    Effect.gen(function* () {
      const start = (id: string, seeds: ReadonlyArray<string>) =>
        Effect.gen(function* () {
          const { lines, log } = linesOf()
          const scope = yield* Scope.make()
          const transport = WebSocketTransport.layer({ id, listen: "127.0.0.1:0", discovery: Discovery.seeds(seeds) })
          const node = Gossip.layer({ preset: "local" }).pipe(Layer.provide(transport), Layer.provide(log))
          yield* Layer.buildWithScope(Layer.fresh(node), scope)
          return { lines, stop: Scope.close(scope, Exit.void) }
        })
      const says = ({ lines }: { readonly lines: ReadonlyArray<string> }, line: string) =>
        waitUntil(`${line} among ${lines.join("; ")}`, () => lines.includes(`Info ${line}`))
      const a = yield* start("a", [])
      const listening = /^Info "a" listens on (127\.0\.0\.1:\d+)$/.exec(a.lines[0] ?? "")
      assert.isNotNull(listening, a.lines[0])
      yield* says(a, `"a" is ready: the first node of a new cluster`)
      const b = yield* start("b", [listening![1]!])
      yield* says(b, `"b" is ready: it joined a cluster, now of 2 nodes`)
      yield* says(a, `"b" joined: 2 nodes in the cluster now`)
      yield* b.stop
      yield* says(b, `"b" has left the cluster`)
      yield* says(a, `"b" left: 1 node in the cluster now`)
      yield* a.stop
      assert.strictEqual(a.lines.at(-1), `Info "a" has left the cluster`)
      assert.deepStrictEqual(a.lines.filter((line) => !line.startsWith("Info")), [])
    })
)
