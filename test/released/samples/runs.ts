/** Durable processes with `run`, which was running when their node stopped or was killed. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { defineSample } from "../sample.ts"

const declaration = {
  state: Schema.Int,
  protocol: [Rpc.make("Say", { success: Schema.Struct({ count: Schema.Int, timers: Schema.Int }) })]
} as const
const Feed = Process.make("Feed", declaration)
const Bot = Process.make("Bot", { ...declaration, restart: "temporary" })
class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed, Bot], durable: true }) {}

const TYPES = { feed: Feed, bot: Bot as unknown as typeof Feed }

/** Calls both processes of a node, and returns their responses. */
const say = (node: string) =>
  Feeds.use((feeds) =>
    Effect.forEach(Object.entries(TYPES), ([kind, type]) => feeds.ensure(type, `${kind} of ${node}`, {}).Say())
  )

export const sample = defineSample({
  layer: (scene) => {
    const layerOf = (type: typeof Feed | typeof Bot) =>
      Feeds.toLayer(type, {
        init: () => Effect.succeed(0),
        run: ({ name }) => Effect.andThen(scene.step(`run of ${name}`), Effect.never),
        handlers: {
          Say: (_, { state, timers }) =>
            Effect.all({
              count: Ref.updateAndGet(state, (count) => count + 1),
              timers: Effect.map(timers.list, ({ length }) => length)
            })
        }
      })
    return Layer.provide(Feeds.layer, [layerOf(Feed), layerOf(Bot)])
  },
  *prepare({ node }) {
    yield* say(node)
  },
  *write({ node }) {
    yield* say(node)
  },
  *read(scene) {
    const runs = ["feed of older", "bot of older", "feed of old", "bot of old"].map((name) => `run of ${name}`)
    // The first of these releases stores no timer that resumes a run, so its processes wait for a call.
    if (scene.isSince("57b42866")) yield* scene.haveBegun(...runs)
    for (const node of ["older", "old"]) assert.deepEqual(yield* say(node), Array(2).fill({ count: 2, timers: 0 }))
    yield* scene.haveBegun(...runs)
  }
})
