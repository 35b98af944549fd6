// The dashboard and the probes work with a `Membership` that the program has wrapped.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Membership, Memory, Process, Sworm } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"

const Job = Process.make("Job", { protocol: [] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job] }) {}
const JobsLive = Layer.provide(Jobs.layer, Jobs.toLayer(Job, { init: () => Effect.void, handlers: {} }))

const wrappers: Record<string, (inner: Membership.Membership) => Membership.Membership> = {
  "spreads the original": (inner) => ({ ...inner }),
  "lists each member": ({ awaitSynced, changes, leave, members, self, setLabels }) => (
    { awaitSynced, changes, leave, members, self, setLabels }
  )
}

for (const [title, wrap] of Object.entries(wrappers)) {
  it.live(`a Membership wrapper that ${title} keeps the routes working, and is used by them`, () =>
    Effect.gen(function* () {
      let isLeaving = false
      const wrapped = Layer.effect(Membership.Membership)(Membership.Membership.useSync((inner) => ({
        ...wrap(inner),
        self: Effect.map(inner.self, (self) => isLeaving ? { ...self, status: "leaving" as const } : self)
      })))
      const services = yield* Layer.build(
        Layer.merge(Observe.layer({ listen: "127.0.0.1:0" }), JobsLive).pipe(
          Layer.provideMerge(wrapped),
          Layer.provide(Memory.layerTest)
        )
      )
      yield* Context.get(services, Membership.Membership).awaitSynced
      yield* Context.get(services, Jobs).register("billing", Job, {})
      const get = (path: string) =>
        Effect.promise(async () => {
          const response = await fetch(`http://${Context.get(services, Observe.Shown).address}${path}`)
          return `${response.status} ${await response.text()}`
        })
      assert.match(yield* get("/find?text=bill"), /^200 .*billing/s)
      assert.match(yield* get("/ready"), /^200/)
      isLeaving = true
      assert.match(yield* get("/ready"), /^503/)
    }))
}
