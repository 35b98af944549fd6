/**
 * `MyApp.Listener` of Swarm's first README, `MyApp.ExampleUsages` of later ones: operations on workers, which work on
 * every node.
 */
import { Effect, Exit } from "effect"
import { Worker, Workers } from "./worker.ts"

const FOO = "foo"

/** Starts a worker under a name that is unique in the cluster, and makes it a member of the group `foo`. */
export const startWorker = Effect.fn("startWorker")(function* (name: string) {
  const workers = yield* Workers
  const ref = yield* workers.register(name, Worker, {})
  yield* workers.join(FOO, name)
  return ref
})

/** The holder of the name: a ref with node and epoch, instead of a pid. */
export const getWorker = Effect.fn("getWorker")(function* (name: string) {
  return yield* (yield* Workers).running().whereis(name)
})

/** The members of the group `foo`. */
export const getFoos = Effect.gen(function* () {
  return yield* (yield* Workers).members(FOO)
})

/** Calls a worker by name and waits for its answer. */
export const callWorker = Effect.fn("callWorker")(function* (name: string) {
  return yield* (yield* Workers).client(Worker, name).Status()
})

/** Casts a message to a worker, without waiting. Returns `false` if nobody has the name. */
export const castWorker = Effect.fn("castWorker")(function* (name: string, text: string) {
  return yield* (yield* Workers).cast(Worker, name, "Say", { text })
})

/** Publishes a message to every member of `foo`, and returns the number of members. */
export const publishFoos = Effect.fn("publishFoos")(function* (text: string) {
  return yield* (yield* Workers).publish(Worker, FOO, "Say", { text })
})

/** Calls every member of `foo`. A member that failed is one failed result, filtered out here as Swarm does. */
export const callFoos = Effect.gen(function* () {
  const results = yield* (yield* Workers).multicall(Worker, FOO, "Status")
  return results.flatMap(({ exit }) => Exit.isSuccess(exit) ? [exit.value] : [])
})
