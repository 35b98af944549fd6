/** Two versions of one program in a cluster: the later one's state has an additional field. */
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { type Placement, Process, Sworm } from "@sworm/sworm"
import { type App, steer } from "./support.ts"
import { EngineCluster, type EngineClusterOptions } from "./engineCluster.ts"

const protocol = [
  Rpc.make("Visit", { success: Schema.Int }),
  Rpc.make("Set", { payload: { visits: Schema.Number } }),
  Rpc.make("Note", { payload: { bytes: Schema.Int } }),
  Rpc.make("Get", { success: Schema.String })
] as const

interface State {
  readonly visits: number
  readonly notes?: string
}

const version = <S extends State>(state: Schema.Codec<S, unknown>, first: S, placement: Placement.Placement) => {
  const User = Process.make("User", { state, protocol, snapshot: false })
  /** The same type, with its state kept elsewhere with each call. */
  const Member = Process.make("Member", { state, protocol, snapshot: "eachCall" })
  /** … or now and then. */
  const Guest = Process.make("Guest", { state, protocol, snapshot: { every: "1 second" } })
  class Users extends Sworm.Service<Users>()("Users", {
    processes: [User, Member, Guest],
    placement,
    restart: "permanent"
  }) {}
  const implementation = {
    init: () => Effect.succeed(first),
    handlers: {
      Visit: (_: unknown, { state }: Process.Self<S>) =>
        Ref.modify(state, (now) => [now.visits + 1, { ...now, visits: now.visits + 1 }]),
      Set: ({ visits }: State, { state }: Process.Self<S>) => Ref.update(state, (now) => ({ ...now, visits })),
      Note: ({ bytes }: { readonly bytes: number }, { state }: Process.Self<S>) =>
        Ref.update(state, (now) => ({ ...now, notes: "x".repeat(bytes) })),
      Get: (_: unknown, { state }: Process.Self<S>) => Effect.map(Ref.get(state), (now) => JSON.stringify(now))
    }
  }
  return {
    service: Users,
    layer: Users.layer.pipe(
      Layer.provide([
        Users.toLayer(User, implementation as never),
        Users.toLayer(Member, implementation as never),
        Users.toLayer(Guest, implementation as never)
      ])
    ) as App<Users, unknown>["layer"],
    User,
    Member,
    Guest
  }
}

const notes = Schema.optionalKey(Schema.String)
const versionsOf = (placement: Placement.Placement) => ({
  old: version(Schema.Struct({ visits: Schema.Int, notes }), { visits: 0 }, placement),
  next: version(
    Schema.Struct({ visits: Schema.Int, notes, plan: Schema.String }),
    { visits: 0, plan: "free" },
    placement
  )
})
const steered = versionsOf(steer)
export const { old } = steered

export type Users = Context.Service.Shape<typeof old.service>
export type Versions = EngineCluster<typeof old.service.Identifier, Users>
export type Kind = "User" | "Member" | "Guest"

const bare = { ...old, layer: Layer.succeed(old.service)({} as Users) }

/** Nodes named `new…` run the later version, `bare…` none. */
export const clusterOf = (options: EngineClusterOptions = {}, placement?: Placement.Placement): Versions => {
  const apps = placement === undefined ? steered : versionsOf(placement)
  return new EngineCluster(
    (id: string) => (id.startsWith("new") ? apps.next : id.startsWith("bare") ? bare : apps.old) as typeof old,
    options
  )
}

/** A bare node runs the later version for as long as this holds. */
export const runWhile = (cluster: Versions, id: string, holds: () => boolean) =>
  cluster.begin(
    id,
    () =>
      Effect.scoped(Effect.andThen(Layer.build(steered.next.layer), Effect.repeat(Effect.sleep(50), { while: holds })))
  )

export const register = (cluster: Versions, id: string, name: string, kind: Kind = "User") =>
  cluster.get(id, (users) => users.register(name, old[kind] as typeof old.User, {}))

export const clientOf = (users: Users, name: string, kind: Kind = "User") =>
  users.client(old[kind] as typeof old.User, name)

export const state = (cluster: Versions, id: string, name: string, kind?: Kind): Promise<string> =>
  cluster.get(id, (users) => clientOf(users, name, kind).Get())
