/** Devices with an index by site and firmware. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Index, Process, Sends, Sworm } from "@sworm/sworm"

const State = Schema.Struct({ site: Schema.String, firmware: Schema.Int, readings: Schema.Int })
const payload = { site: Schema.String }

/** No key for the site "", and an exception for "nowhere". */
const keyOf = ({ firmware, site }: typeof State.Type): readonly [string, number] | undefined => {
  if (site === "nowhere") throw new Error("no such site")
  return site === "" ? undefined : [site, firmware]
}

/** `init` dies for a device of `closedSite`. */
const programOf = (closedSite?: string) => {
  const Twin = Process.make("Twin", {
    args: { ...payload, firmware: Schema.Int },
    state: State,
    idleTimeout: "5 seconds",
    protocol: [
      Rpc.make("Move", { payload }),
      Rpc.make("MoveOnce", { payload, primaryKey: ({ site }) => site }),
      Rpc.make("MoveAndHang", { payload }),
      Rpc.make("MoveInPlace", { payload }),
      Rpc.make("MoveInStream", { payload, success: Schema.Void, stream: true }),
      Rpc.make("MoveBySend", { payload }),
      Rpc.make("MoveLater", { payload }),
      Rpc.make("Report", { success: State })
    ]
  })
  class Fleet extends Sworm.Service<Fleet>()("Fleet", { processes: [Twin], durable: true }) {}
  const Move = ({ site }: { readonly site: string }, { state }: { readonly state: Ref.Ref<typeof State.Type> }) =>
    Ref.update(state, (twin) => ({ ...twin, site }))
  const TwinLayer = Fleet.toLayer(Sends.from(Twin, [Twin]), {
    init: ({ args }) =>
      args.site === closedSite ? Effect.die("no such site") : Effect.succeed({ ...args, readings: 0 }),
    handlers: {
      Move,
      MoveOnce: Move,
      MoveAndHang: (to, self) => Effect.andThen(Move(to, self), Effect.never),
      MoveInPlace: (to, { state }) => Effect.map(Ref.get(state), (twin) => void Object.assign(twin, to)),
      MoveInStream: (to, self) => Stream.fromEffect(Move(to, self)),
      MoveBySend: (to, self) => self.send(Twin, self.name, "Move", to),
      MoveLater: (to, self) => Effect.asVoid(Effect.forkScoped(Effect.delay(Move(to, self), 100))),
      Report: (_, { state }) => Ref.updateAndGet(state, (twin) => ({ ...twin, readings: twin.readings + 1 }))
    },
    returned: () => Effect.void
  })
  const register = (name: string, site: string, firmware = 1) =>
    Effect.flatMap(Fleet, (fleet) => fleet.register(name, Twin, { site, firmware }))
  const client = (name: string) => Effect.map(Fleet, (fleet) => fleet.client(Twin, name))
  return {
    Twin,
    Fleet,
    layer: Layer.provide(Fleet.layer, TwinLayer),
    register,
    client,
    /** Stores a state also without an index. */
    create: (name: string, site: string) =>
      Effect.flatMap(Fleet, (fleet) => fleet.ensure(Twin, name, { site, firmware: 1 }).Report()),
    move: (name: string, site: string) => Effect.flatMap(client(name), (twin) => twin.Move({ site })),
    end: (name: string) => Effect.flatMap(Fleet, (fleet) => fleet.unregister(name))
  }
}

export const withoutIndex = () => programOf()

export const indexed = programOf("closed")
export const bySite = Index.of(indexed.Twin, "bySite", keyOf)

/** The whole index, as `name site` in its order. */
export const listed = Stream.runCollect(
  Stream.map(Index.find(indexed.Fleet, bySite), ({ key: [site], name }) => `${name} ${site}`)
)

export const onceBuilt = Effect.retry(Effect.delay(listed, 50), {
  while: (error) => error._tag === "IndexUnavailable" && error.reason !== "UnreadableState"
})
