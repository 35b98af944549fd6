/** A program with any number of transports, whose proofs of death a test uses. Commands apply to the latest transport. */
import { Context, Effect, Exit, Layer, Scope } from "effect"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { Channel } from "../../src/protocol/wire/wire.ts"
import { Transport } from "../../src/Transport.ts"
import { serveCommands } from "./commands.ts"

let scope: Scope.Closeable
let transport: Transport

serveCommands({
  open: async (options: WebSocketTransport.WebSocketOptions) => {
    scope = Scope.makeUnsafe()
    const context = await Effect.runPromise(Layer.buildWithScope(WebSocketTransport.layer(options), scope))
    transport = Context.get(context, Transport)
    return transport.deathProofs!.describePort()
  },
  close: () => Effect.runPromise(Scope.close(scope, Exit.void)),
  isAbandoned: (port: string) => Effect.runPromise(transport.deathProofs!.isAbandoned(port)),
  forget: (port: string) => transport.deathProofs!.forget(port),
  sendAtExit: async (address: string) => {
    const { connect, deathProofs, send } = transport
    const { id } = await Effect.runPromise(connect(address))
    deathProofs!.onExit(() => send(id, Channel.exit, Uint8Array.of(1), "protocol"))
  }
})
