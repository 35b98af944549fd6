/** The counter as an entity of effect/cluster, called from another process over its own protocol, on WebSockets. */
import { Effect, Layer, Option } from "effect"
import {
  HttpRunner,
  MessageStorage,
  Runner,
  RunnerAddress,
  RunnerHealth,
  RunnerServer,
  RunnerStorage,
  ShardingConfig
} from "effect/cluster"
import { NetAddress } from "effect/net"
import { RpcSerialization, RpcServer } from "effect/rpc"
import { Socket, SocketServer } from "effect/socket"
import { once } from "node:events"
import { WebSocket, WebSocketServer } from "ws"
import { concurrently } from "../counters.ts"
import { seconds } from "../measure.ts"
import { start } from "../program.ts"
import { CounterEntity, CounterEntityLayer } from "./entities.ts"
import { leanConfig } from "./leanConfig.ts"

const HOST = "127.0.0.1"

/** Effect names this type, and `ws` has it with other event types of listeners. */
const asWebSocket = (socket: WebSocket): Socket.WebSocketLike => socket as unknown as Socket.WebSocketLike

const socketServer = (server: WebSocketServer, port: number): SocketServer.SocketServer["Service"] => ({
  address: NetAddress.inetAddressUnsafe(NetAddress.ipv4Loopback, port),
  run: (handler) =>
    Effect.flatMap(Effect.context<never>(), (context) =>
      Effect.callback<never>(() => {
        server.on("connection", (socket) =>
          void Effect.runForkWith(context)(
            Effect.flatMap(
              Socket.fromWebSocket(Effect.succeed(asWebSocket(socket))),
              handler as (socket: Socket.Socket) => Effect.Effect<unknown>
            )
          ))
      }))
})

const clientProtocol = HttpRunner.layerClientProtocolWebsocketDefault.pipe(
  Layer.provide(
    Layer.succeed(Socket.WebSocketConstructor)((url) =>
      asWebSocket(new WebSocket(url, { perMessageDeflate: false, generateMask: () => {} }))
    )
  )
)

/** The called side. Returns the port. */
export const serveEntities = async (): Promise<number> => {
  const server = new WebSocketServer({ host: HOST, port: 0, perMessageDeflate: false })
  await once(server, "listening")
  const { port } = server.address() as { readonly port: number }
  const runner = RunnerServer.layerWithClients.pipe(
    Layer.provide(RpcServer.layerProtocolSocketServer),
    Layer.provide([Layer.succeed(SocketServer.SocketServer)(socketServer(server, port)), clientProtocol]),
    Layer.provide([RpcSerialization.layerSchemaBinary(), MessageStorage.layerNoop, RunnerStorage.layerMemory]),
    Layer.provide([RunnerHealth.layerNoop]),
    Layer.provide(ShardingConfig.layer({
      ...leanConfig,
      runnerAddress: Option.some(RunnerAddress.make(HOST, port))
    }))
  )
  await start(CounterEntityLayer.pipe(Layer.provideMerge(runner)))
  return port
}

/** Runners that are known from the start: there is no storage that both processes share. */
const knownRunner = (port: number) =>
  Layer.effect(RunnerStorage.RunnerStorage)(Effect.gen(function* () {
    const storage = yield* RunnerStorage.makeMemory
    yield* storage.register(
      Runner.make({ address: RunnerAddress.make(HOST, port), groups: ["default"], weight: 1 }),
      true
    )
    return storage
  }))

/** The calling side. */
export const connectEntities = async (port: number) => {
  const { run, end } = await start(RunnerServer.layerClientOnly.pipe(
    Layer.provide(clientProtocol),
    Layer.provide([RpcSerialization.layerSchemaBinary(), MessageStorage.layerNoop, Layer.orDie(knownRunner(port))]),
    Layer.provideMerge(ShardingConfig.layer(leanConfig))
  ))
  const client = await run(CounterEntity.client)
  const counter = client("far")
  const increment = Effect.suspend(() => Effect.orDie(counter.Increment({ by: 1 })))
  return {
    /** Durations of the calls, in seconds. */
    each: async (calls: number): Promise<Array<number>> => {
      const took: Array<number> = []
      await run(Effect.gen(function* () {
        for (let i = 0; i < calls; i++) {
          const since = performance.now()
          yield* increment
          took.push((performance.now() - since) / 1000)
        }
      }))
      return took
    },
    /** Calls per second by this many callers together. */
    concurrently: async (callers: number, calls: number): Promise<number> =>
      calls / await seconds(() => run(concurrently(callers, calls, () => increment))),
    end
  }
}
