/** Workflows that wait for many steps of one kind, whose results come one by one. */
import { Effect, Layer, Schema } from "effect"
import { DurableClock, DurableQueue } from "effect/workflow"
import { type Notes, workflowOf } from "./support.ts"

export const kinds = ["children", "jobs", "clocks"] as const
export type Kind = typeof kinds[number]

/** Its key is the kind. */
export const Wide = workflowOf("Wide")
const Part = workflowOf("Part")
const Jobs = DurableQueue.make({ name: "Jobs", payload: { at: Schema.Int }, idempotencyKey: ({ at }) => `${at}` })

export const layerWide = (notes: Notes, count: number, apartMs: number) => {
  const clock = (at: number) =>
    DurableClock.sleep({ name: `${at}`, duration: 3000 + at * apartMs, inMemoryThreshold: 0 })
  const steps = {
    children: (at: number) => Effect.asVoid(Part.execute({ key: `${at}` })),
    jobs: (at: number) => DurableQueue.process(Jobs, { at }),
    clocks: clock
  }
  const all = (kind: Kind) => Array.from({ length: count }, (_, at) => steps[kind](at))
  return Layer.mergeAll(
    Wide.toLayer(({ key }) => Effect.andThen(Effect.all(all(key as Kind), { concurrency: count }), notes.step(key))),
    Part.toLayer(({ key }) => Effect.andThen(clock(Number(key)), notes.step(`child ${key}`))),
    DurableQueue.worker(Jobs, ({ at }) => Effect.asVoid(Effect.delay(notes.note(`job ${at}`), apartMs)))
  )
}
