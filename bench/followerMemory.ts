/** Measures the heap that a server needs for each web client that follows a view. The clients run in another program. */
import { Context, Effect, Exit, Layer, Schema, Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Memory, Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { currentRuntimeName } from "../scripts/runtimes.ts"
import { usedBytes } from "../test/support/heap.ts"
import { Callees } from "./callees.ts"
import { eachWanted, type Figures, measure, type Options } from "./measure.ts"
import { start } from "./program.ts"
import { serve } from "./web.ts"

/** The followers that each round adds. */
const FOLLOWERS = 500
const IN_BATCHES = { concurrency: 50 }

const Lot = Process.make("Lot", { state: Schema.Int, protocol: [] })
const Price = View.of(Lot, "Price", Schema.Int, (price) => price)
const LotApi = Remote.expose(Lot, [], { views: [Price] })

class Lots extends Sworm.Service<Lots>()("Lots", { processes: [Lot], snapshot: false }) {}

/** The yardstick: a response that stays open, without a follower. */
const endless = HttpServerResponse.stream(Stream.concat(Stream.make(Uint8Array.of(10)), Stream.never))

/** Serves one view, and the size of the heap. Returns the port. */
export const serveView = async (): Promise<number> => {
  const LotLayer = Lots.toLayer(Lot, { init: () => Effect.succeed(0), handlers: {} })
  const node = await start(Layer.provide(Lots.layer, [LotLayer, Memory.layer]))
  await node.run(Context.get(node.context, Lots).register("vase", Lot, {}))
  const routes = Layer.mergeAll(
    Web.layer(Lots, LotApi, { path: "/lots", allow: () => Effect.succeed(true) }),
    HttpRouter.add("GET", "/endless", Effect.succeed(endless)),
    HttpRouter.add("GET", "/heap", Effect.sync(() => HttpServerResponse.jsonUnsafe(usedBytes())))
  )
  return await serve(Layer.provide(routes, Layer.succeedContext(node.context)))
}

/** Adds the followers of a round, and returns once each has its first value. They stay until the scope closes. */
type AddFollowers = (origin: string) => Effect.Effect<unknown, unknown, Scope.Scope>

const byFetch = (path: string): AddFollowers => (origin) =>
  Effect.replicateEffect(
    Effect.acquireRelease(
      Effect.filterOrFail(Effect.promise(() => fetch(origin + path)), ({ ok }) => ok),
      (response) => Effect.promise(() => response.body!.cancel())
    ),
    FOLLOWERS,
    IN_BATCHES
  )

const byClients = (protocol: "http" | "websocket", clients: number): AddFollowers => (origin) =>
  Effect.replicateEffect(
    Effect.flatMap(Remote.connect(LotApi, { url: `${origin}/lots`, protocol }), (lots) => {
      const follow = Effect.flatMap(
        Stream.toPull(lots.follow(Price, "vase")),
        (pull) => Effect.andThen(pull, Effect.forkScoped(pull))
      )
      return Effect.replicateEffect(follow, FOLLOWERS / clients, IN_BATCHES)
    }),
    clients,
    IN_BATCHES
  )

const measureHeap = async (id: string, follow: AddFollowers, options: Options): Promise<void> => {
  const [callees, scope] = [new Callees(), Scope.makeUnsafe()]
  try {
    const origin = `http://127.0.0.1:${await callees.start("view")}`
    const heap = async (): Promise<number> => Number(await (await fetch(`${origin}/heap`)).text())
    const roundOf = (add: AddFollowers) => async (): Promise<number> => {
      const before = await heap()
      await Effect.runPromise(Scope.provide(add(origin), scope))
      return (await heap() - before) / FOLLOWERS
    }
    const yardsticks = [{ name: "an open response", round: roundOf(byFetch("/endless")) }]
    await measure({
      id,
      unit: "bytes",
      params: { followers: FOLLOWERS },
      rounds: 3,
      round: roundOf(follow),
      yardsticks
    }, options)
  } finally {
    await Effect.runPromise(Scope.close(scope, Exit.void)).finally(() => callees.end())
  }
}

const kinds: Readonly<Record<string, AddFollowers>> = {
  "follow.heap.events": byFetch("/lots/vase/Price"),
  "follow.heap.http": byClients("http", 1),
  "follow.heap.websocket": byClients("websocket", FOLLOWERS),
  "follow.heap.further": byClients("websocket", 1)
}

/** The figures exist for Node only, where `usedBytes` can collect the garbage. */
export const followerMemoryFigures: Figures = (wanted, options) =>
  eachWanted(
    (id) => currentRuntimeName === "node" && wanted(id),
    Object.fromEntries(Object.entries(kinds).map(([id, follow]) => [id, () => measureHeap(id, follow, options)]))
  )
