/** A node that waits for a signal. Its arguments are the way in which it runs, its peer, and a file for its progress. */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, Layer, ManagedRuntime } from "effect"
import { appendFileSync } from "node:fs"
import process from "node:process"
import * as Etcd from "../../../adapters/etcd/mod.ts"
import * as Gossip from "../../../adapters/gossip/mod.ts"
import * as Setup from "../../../adapters/setup/mod.ts"
import * as WebSocketTransport from "../../../adapters/websocket/mod.ts"
import { Discovery, Membership } from "../../../mod.ts"
import { Counter, Counters, countersRecording } from "./signalledSworm.ts"

const [way, peer, file] = process.argv.slice(2) as [string, string, string]
const record = (event: string): void => appendFileSync(file, `${event}\n`)
const address = { id: "child", listen: "127.0.0.1:0" }
const options = { ...address, peers: [peer], expect: 2 }
const Live = countersRecording(record)
const App = Layer.provideMerge(Live, Setup.layerWithoutDatabase(options))

const begin = Effect.gen(function* () {
  yield* (yield* Membership.Membership).awaitSynced
  yield* (yield* Counters).ensure(Counter, "one", {}).Add()
  record(`ready ${process.pid}`)
})
const serve = Effect.andThen(begin, Effect.never)
const start = async (signals?: boolean) => {
  const node = await Setup.startWithoutDatabase(Live, { ...options, signals })
  await node.run(begin)
  return node
}

const ways: Readonly<Record<string, () => unknown>> = {
  "start": () => start(),
  "signals: false": () => start(false),
  "a script that fails": async () => {
    const counters = (await start()).sworm(Counters)
    while (true) {
      await counters.running().count()
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
  },
  "its own listener": () => {
    process.once("SIGTERM", async () => {
      // The delay gives a wrong shutdown the time to show.
      await Effect.runPromise(Effect.sleep(200))
      record(`handled while ${(await (await node).run(Membership.Membership.use(({ self }) => self))).status}`)
    })
    const node = start()
    return node
  },
  "Setup.runMain": () => Setup.runMain(Effect.provide(serve, App)),
  "a listener that reloads": () => {
    // The delay gives a wrong shutdown the time to show.
    process.on("SIGHUP", () => void setTimeout(() => record("reloaded"), 200))
    Setup.runMain(Effect.provide(Effect.onInterrupt(serve, () => Effect.sync(() => record("interrupted"))), App))
  },
  "Effect's runMain": () => NodeRuntime.runMain(Effect.provide(serve, App)),
  "runPromise": () => Effect.runPromise(Effect.provide(serve, App)),
  "an effect that fails": () => {
    const hasBegunToLeave = Effect.map(
      Membership.Membership.use(({ self }) => self),
      ({ status }) => status !== "alive"
    )
    const untilLeaving = Effect.repeat(Effect.delay(hasBegunToLeave, 10), { until: (isSo) => isSo })
    return Effect.runPromise(Effect.provide(Effect.all([begin, untilLeaving, Effect.fail("no node")]), App))
  },
  "ManagedRuntime": () => ManagedRuntime.make(App).runPromise(begin),
  "two backends on one transport": () => {
    const Transport = WebSocketTransport.layer({ ...address, discovery: Discovery.seeds([peer]) })
    // The backend without a sworm has left long before the other one has handed its process over.
    const Idle = Layer.effectDiscard(Membership.Membership.use(({ awaitSynced }) => awaitSynced))
    const OnEtcd = Idle.pipe(
      Layer.provide(Etcd.layerClient()),
      Layer.provide(Etcd.EtcdMemory.layerClient()),
      Layer.provide(Etcd.EtcdMemory.layer)
    )
    const Node = Layer.provide(Layer.provideMerge(Gossip.layer({ expect: 2 }), OnEtcd), Transport)
    return Effect.runFork(Effect.provide(serve, Layer.provideMerge(Live, Node)))
  },
  "its own layers": () => {
    const Transport = WebSocketTransport.layer({ ...address, discovery: Discovery.seeds([peer]) })
    const Node = Layer.provideMerge(Gossip.layer({ expect: 2 }), Transport)
    return Effect.runFork(Effect.provide(serve, Layer.provideMerge(Live, Node)))
  }
}
await ways[way]!()
