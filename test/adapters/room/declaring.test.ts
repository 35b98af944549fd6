// The checks of `Room.from` and `Remote.expose`, and the hash of secrets.
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { createHash } from "node:crypto"
import { assert, it } from "vitest"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import { sha256 } from "../../../adapters/room/sha256.ts"
import { allowAll, Auth, makeChat } from "./chat.ts"

const plain = () => Process.make("Plain", { state: Schema.Int, protocol: [Rpc.make("leave")] })
const required = { join: Rpc.make("Join"), event: Schema.String }

it.each([
  [{ grace: 10 }, "at least 1 second"],
  [{ maxConnections: 0 }, "an integer above 0, not 0"],
  [{ maxReplayEvents: 5001 }, "from 1 to 5000"],
  [{ maxConections: 1 }, "Did you mean maxConnections?"],
  [{ signal: {} }, "give a schema"],
  [{ presence: Schema.String }, "give a Schema.Struct"]
])(
  "Room.from rejects %o",
  (options, text) => assert.throws(() => Room.from(plain(), { ...required, ...options as object }), text)
)

it("Room.from requires an owner if `join` has middleware", () => {
  // @ts-expect-error The owner is missing.
  assert.throws(() => Room.from(plain(), { ...required, join: Rpc.make("Join").middleware(Auth) }), "option owner")
})

it("the type of Room.handlers requires `connect` if a connection has data", () => {
  // @ts-expect-error The hook connect is missing.
  assert.property(Room.handlers(makeChat().Chat, { snapshot: () => Effect.succeed(0) }), "~Join")
})

it("exposing fails for a room's internal or reserved tag, and for `room: true` on a type that is not a room", () => {
  const { Chat, Chats } = makeChat()
  assert.throws(() => Remote.expose(Chat, ["~Join"]), '"~Join" is internal to rooms')
  assert.throws(
    () => Remote.expose(Room.from(plain(), required), ["leave"], { room: true }),
    'exposed as "leave" already'
  )
  const exposed = Remote.expose(plain(), [], { room: true })
  assert.throws(() => Web.served(Chats, exposed as never, { allow: allowAll } as never), "the result of Room.from")
})

it("exposing a room fails for a message that doesn't say whether a kicked client may send it", () => {
  const protocol = [
    Rpc.make("Say").middleware(Room.Member),
    Rpc.make("Watch").middleware(Room.Connected),
    Rpc.make("Erase").middleware(Auth)
  ] as const
  const Board = Room.from(Process.make("Board", { state: Schema.Int, protocol }), required)
  assert.throws(() => Remote.expose(Board, ["Say", "Erase"], { room: true }), /"Erase".*Room\.Member.*Room\.Connected/)
  assert.doesNotThrow(() => Remote.expose(Board, ["Say", "Watch"], { room: true }))
  // Without the option, clients have no connections, so nobody can be kicked.
  assert.doesNotThrow(() => Remote.expose(Board, ["Erase"]))
})

it("a connection's hash is the SHA-256 of its UTF-8", () => {
  assert.strictEqual(sha256("é"), createHash("sha256").update("é", "utf8").digest("hex"))
})
