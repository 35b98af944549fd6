/**
 * Restricts the services of a visitor to look-ups and calls. All other operations need a member, and fail immediately.
 */
import { Effect, Exit, Stream } from "effect"
import { Unavailable } from "../SwormError.ts"
import type { Engine } from "../Engine.ts"

const VISITOR_DETAIL = "this node is a visitor, which looks up names and calls: do this on a node of the cluster"

const rejection = (operation: string): Exit.Exit<never, Unavailable> =>
  Exit.fail(new Unavailable({ operation, detail: VISITOR_DETAIL }))

const reject = (operation: string) => (): Effect.Effect<never, Unavailable> => rejection(operation)

export const forVisitors = (engine: Engine): Engine => ({
  ...engine,
  registry: {
    ...engine.registry,
    remoteIndex: undefined,
    projections: undefined,
    adopt: reject("adopt"),
    unregister: reject("unregister"),
    unregisterAll: (_, names) => Effect.succeed(names.map(() => rejection("unregister"))),
    alias: reject("give an alias"),
    setMetadata: reject("set metadata"),
    updateMetadata: reject("update metadata"),
    renew: reject("renew a lease"),
    putMeta: reject("write a value of the sworm"),
    deleteMeta: reject("delete a value of the sworm"),
    join: reject("join a group"),
    leave: reject("leave a group")
  },
  supervisor: {
    ...engine.supervisor,
    start: reject("register"),
    startAll: (requests) => Effect.succeed(requests.map(() => rejection("register"))),
    terminate: reject("unregister"),
    link: reject("link"),
    unlink: reject("unlink"),
    reset: reject("reset"),
    host: ({ id }) =>
      Effect.die(new Error(`A visitor runs no processes: provide the layerClient of "${id}" instead of its layer`))
  },
  handoff: {
    ...engine.handoff,
    move: reject("move"),
    cordon: reject("cordon"),
    uncordon: reject("uncordon"),
    drain: () => Stream.fromEffect(reject("drain")()),
    pause: reject("pause"),
    resume: reject("resume")
  }
})
