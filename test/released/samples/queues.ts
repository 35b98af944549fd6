/** The items of a persisted queue: one that is done, one that was taken, one that is ready, and a delayed one. */
import { Effect, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import assert from "node:assert/strict"
import { defineSample, DELAY_MS, type Scene } from "../sample.ts"
import { WorkflowsLayer } from "./workflows.ts"

const openQueue = (scene: Scene) =>
  Effect.map(PersistedQueue.make({ name: "mails", schema: Schema.String }), (mails) => ({
    offer: (id: string, delay = 0) => mails.offer(`${id} of ${scene.node}`, { id, delay }),
    take: mails.take((mail, { attempts }) => Effect.as(scene.step(`mail: ${mail}`), `${mail}, attempt ${attempts}`))
  }))

export const sample = defineSample({
  layer: () => WorkflowsLayer,
  *write(scene) {
    const { offer, take } = yield* openQueue(scene)
    yield* Effect.andThen(offer("done"), take)
    scene.hold("mail: taken of old")
    yield* Effect.andThen(offer("taken"), Effect.forkScoped(take))
    yield* scene.haveBegun("mail: taken of old")
    yield* Effect.all([offer("ready"), offer("delayed", DELAY_MS)])
  },
  *read(scene) {
    const { offer, take } = yield* openQueue(scene)
    // The queue knows this id, and ignores the offer.
    yield* offer("done")
    assert.deepEqual(
      (yield* Effect.replicateEffect(take, 3)).sort(),
      ["delayed of old, attempt 1", "ready of old, attempt 1", "taken of old, attempt 2"]
    )
    yield* offer("last")
    assert.equal(yield* take, "last of new, attempt 1")
  }
})
