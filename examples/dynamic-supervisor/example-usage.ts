/** `MyApp.ExampleUsage` of Swarm.DynamicSupervisor's README, with the groups that it leaves for later. */
import { Effect } from "effect"
import { MySupervisor, startChild, Worker } from "./supervisor.ts"

const FOO = "foo"

/** Starts a worker and makes it a member of the group `foo`. */
export const startWorker = Effect.fn("startWorker")(function* (name: string) {
  const ref = yield* startChild(name)
  yield* (yield* MySupervisor).join(FOO, name)
  return ref
})

/** Crashes a worker, and returns the code with which the call fails: `Crashed`. */
export const crash = Effect.fn("crash")(function* (name: string) {
  const { code } = yield* Effect.flip((yield* MySupervisor).client(Worker, name).Crash())
  return code
})

/** Number of times that a worker has said hi since its last start. */
export const hellos = Effect.fn("hellos")(function* (name: string) {
  return yield* (yield* MySupervisor).client(Worker, name).Hellos()
})

/** The ref of the process that has the name. */
export const whereis = Effect.fn("whereis")(function* (name: string) {
  return yield* (yield* MySupervisor).running().whereis(name)
})

/** The names of the members of the group `foo`. */
export const getFoos = Effect.gen(function* () {
  return (yield* (yield* MySupervisor).members(FOO)).map(({ name }) => name)
})
