/** The services of a visitor: look-ups and calls. Everything else fails at once, since it needs a member. */
import { Effect, Exit, Stream } from "effect"
import { Unavailable } from "../SwormError.ts"
import type { Engine } from "../Engine.ts"

const DETAIL = "this node is a visitor, which looks up names and calls: do this on a node of the cluster"

const refusal = (operation: string): Exit.Exit<never, Unavailable> =>
  Exit.fail(new Unavailable({ operation, detail: DETAIL }))

const refuse = (operation: string) => (): Effect.Effect<never, Unavailable> => refusal(operation)

export const forVisitors = (engine: Engine): Engine => ({
  ...engine,
  registry: {
    ...engine.registry,
    adopt: refuse("adopt"),
    unregister: refuse("unregister"),
    unregisterAll: (_, names) => Effect.succeed(names.map(() => refusal("unregister"))),
    alias: refuse("give an alias"),
    setMetadata: refuse("set metadata"),
    updateMetadata: refuse("update metadata"),
    renew: refuse("renew a lease"),
    putMeta: refuse("write a value of the sworm"),
    deleteMeta: refuse("delete a value of the sworm"),
    join: refuse("join a group"),
    leave: refuse("leave a group")
  },
  supervisor: {
    ...engine.supervisor,
    start: refuse("register"),
    startAll: (requests) => Effect.succeed(requests.map(() => refusal("register"))),
    terminate: refuse("unregister"),
    link: refuse("link"),
    unlink: refuse("unlink"),
    reset: refuse("reset"),
    host: ({ id }) =>
      Effect.die(new Error(`A visitor runs no processes: provide the layerClient of "${id}" instead of its layer`))
  },
  handoff: {
    ...engine.handoff,
    move: refuse("move"),
    cordon: refuse("cordon"),
    uncordon: refuse("uncordon"),
    drain: () => Stream.fromEffect(refuse("drain")()),
    pause: refuse("pause"),
    resume: refuse("resume")
  }
})
