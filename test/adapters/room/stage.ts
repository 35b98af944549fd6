/** A room with signals, whose handler and hooks run the code that a test gives them. */
import { Context, Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import { type Protocol, serverOf, Wire } from "../web/virtual/wire.ts"
import { allowAll, Auth, record, User } from "./chat.ts"
import { startNode } from "./served.ts"

type StageOptions = Room.RoomLimits & { readonly signal?: Schema.Codec<string> | undefined }

export const declareStage = (options: StageOptions) => {
  const Stage = Room.from(
    Process.make("Stage", { state: Schema.Int, protocol: [Rpc.make("Act").middleware(Room.Connected)] }),
    {
      join: Rpc.make("Join", { success: Schema.Int }).middleware(Auth),
      owner: User,
      connection: Schema.Struct({ seat: Schema.Int }),
      event: Schema.String,
      signal: Schema.String,
      ...options
    }
  )
  return { Stage, StageApi: Remote.expose(Stage, ["Act"], { room: true }) }
}

export const serveStage = Effect.fnUntraced(function* (options: StageOptions = {}, name: string = "r") {
  const { Stage, StageApi } = declareStage(options)
  class Stages extends Sworm.Service<Stages>()("Stages", { processes: [Stage], durable: true }) {}
  const code = {
    login: Effect.succeed("ada"),
    connect: (_id: number) => Effect.succeed({ seat: 1 }),
    snapshot: Effect.succeed(0),
    close: Effect.void,
    act: Effect.void
  }
  let self!: Sworm.SelfOf<typeof Stage>
  const implementation = Stages.toLayer(Stage, {
    init: () => Effect.succeed(0),
    run: (own) => Effect.sync(() => void (self = own)),
    handlers: {
      ...Room.handlers(Stage, {
        connect: ({ id }) => code.connect(id),
        snapshot: () => code.snapshot,
        close: () => code.close
      }),
      Act: () => code.act
    }
  })
  const auth = Layer.succeed(Auth)((handler) => Effect.provideServiceEffect(handler, User, code.login))
  const { logs, node } = yield* startNode(
    Stages.layer.pipe(Layer.provide(implementation), Layer.provide([auth, Room.layer]))
  )
  const stages = Context.get(node, Stages)
  yield* stages.register(name, Stage, {})
  const routes = Web.layer(Stages, StageApi, { path: "/rooms", allow: allowAll })
  const wire = yield* Wire.make(yield* Effect.provideContext(serverOf(routes), node))
  const join = Effect.fnUntraced(
    function* (over: Wire = wire, protocol: Protocol = "websocket", api: typeof StageApi = StageApi) {
      const room = yield* (yield* Remote.connect(api, over.options(protocol))).join(name)
      const heard: Array<string> = []
      yield* Effect.forkScoped(Stream.runForEach(room.signals, (signal) => Effect.sync(() => heard.push(signal))))
      return { ...room, heard, id: (yield* room.value).id, seen: yield* record(room.updates) }
    }
  )
  return {
    code,
    join,
    logs,
    StageApi,
    wire,
    room: stages.client(Stage, name),
    store: Context.get(node, SnapshotStore.SnapshotStore),
    /** Runs the steps in one handler. Outside this function, the operations below act like the code of `run`. */
    inTurn: (...steps: ReadonlyArray<Effect.Effect<void>>) =>
      Effect.suspend(() => {
        code.act = Effect.all(steps, { discard: true })
        return stages.client(Stage, name).Act()
      }),
    emit: (event: string, audience?: Room.Audience) => Effect.suspend(() => Stage.emit(self, event, audience)),
    signal: (signal: string, audience?: Room.Audience) => Effect.suspend(() => Stage.signal(self, signal, audience)),
    kick: (id: number) => Effect.suspend(() => Stage.kick(self, id))
  }
})
