/** Cameras that accept one connection at a time, and processes that hold these connections. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { type Placement, Process, Sworm } from "@sworm/sworm"
import { type App, Stage, startCluster, steer, type TestNode } from "./support.ts"

/** Each takes one connection at a time, as cameras do. */
export class CameraRack {
  readonly stage = new Stage()
  /** The address and the picture that each `init` has seen. */
  readonly inits: Array<string> = []
  readonly #connected = new Map<string, string>()
  /** Nodes that no camera lets in. */
  readonly shut = new Set<string>()
  /** How long it takes to get in from a node; nothing interrupts that. */
  readonly slowMs = new Map<string, number>()

  connect(address: string, from: string) {
    const open = Effect.suspend(() => {
      if (this.shut.has(from)) {
        return Effect.andThen(this.stage.note(`${address} shut to ${from}`), Effect.fail(`no way from ${from}`))
      }
      const other = this.#connected.get(address)
      if (other !== undefined) {
        return Effect.andThen(
          this.stage.note(`${address} busy for ${from}`),
          Effect.fail(`${address} is connected to ${other}`)
        )
      }
      this.#connected.set(address, from)
      return Effect.as(this.stage.note(`${address} open on ${from}`), { snap: Effect.succeed(`${address} by ${from}`) })
    })
    const close = Effect.suspend(() => {
      this.#connected.delete(address)
      return this.stage.note(`${address} closed on ${from}`)
    })
    const wait = Effect.suspend(() => Effect.sleep(this.slowMs.get(from) ?? 0))
    return Effect.acquireRelease(Effect.andThen(wait, open), () => Effect.andThen(Effect.sleep("20 millis"), close))
  }
}

const cameraNamed = (name: string, options: Process.ProcessOptions = {}) =>
  Process.make(name, {
    ...options,
    args: { address: Schema.String },
    state: Schema.Int,
    restartLimit: { max: 2, within: "1 minute" },
    protocol: [
      Rpc.make("Snap", { success: Schema.String }),
      Rpc.make("Count", { success: Schema.Int }),
      Rpc.make("Args", { success: Schema.String }),
      Rpc.make("Break")
    ]
  })
export const Camera = cameraNamed("Camera")
/** A camera whose state is kept elsewhere with each call. */
export const KeptCamera = cameraNamed("KeptCamera", { snapshot: "eachCall" })

interface Cameras {
  readonly "~cameras": never
}

export type Client = Sworm.SwormClient<typeof Camera>

/** The cameras as one node implements them: it opens its connections under its own name. */
const appOn = (rack: CameraRack, node: string, placement: Placement.Placement): App<Cameras, Client> => {
  const options = { processes: [Camera, KeptCamera], placement, redistribution: "passive" } as const
  class Service extends Sworm.Service<Cameras>()("Cameras", options) {}
  const implement = (type: typeof Camera) =>
    Service.toLayer(type, ({ args }) => rack.connect(args.address, node), {
      init: Effect.fnUntraced(function* ({ args, handoff, held }) {
        rack.inits.push(`${args.address}: ${yield* held.snap}`)
        return handoff ?? 0
      }),
      handlers: {
        Snap: Effect.fnUntraced(function* (_, { held, state }) {
          yield* Ref.update(state, (n) => n + 1)
          return yield* held.snap
        }),
        Count: (_, { state }) => Ref.get(state),
        Args: (_, { args }) => Effect.succeed(args.address),
        Break: () => Effect.die("dropped")
      },
      stop: (reason, { args, held }) =>
        Effect.flatMap(held.snap, (picture) => rack.stage.note(`${args.address} ${reason}: ${picture}`))
    })
  return { service: Service, layer: Layer.provide(Service.layer, [implement(Camera), implement(KeptCamera)]) }
}

export const cluster = (rack: CameraRack, ids: ReadonlyArray<string>, placement = steer) =>
  Effect.gen(function* () {
    const [first, ...others] = ids
    const made = yield* startCluster(appOn(rack, first!, placement), [first!])
    for (const id of others) yield* made.add(id, appOn(rack, id, placement))
    yield* made.together
    const [a, b, c] = made.nodes as [TestNode<Client>, TestNode<Client>, TestNode<Client>]
    return { a, b, c, network: made.network }
  })
