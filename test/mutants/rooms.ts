/** Bugs in rooms: one for each of their four guarantees, some in logins and the shared stream, and those that the simulation has found. */
import { edit, type Mutant } from "./mutant.ts"

const host = "adapters/room/host.ts"

export const roomMutants: ReadonlyArray<Mutant> = [
  {
    id: "resume-skips-event",
    what: "a client that resumes its connection doesn't get the first entry that it has missed",
    rule: "rooms: 1",
    edits: edit(host, "(missedItems ?? []).filter(", "(missedItems ?? []).slice(1).filter("),
    rooms: true,
    seeds: [10]
  },
  {
    id: "event-before-commit",
    what: "a room publishes an event before its turn is stored",
    rule: "rooms: 2",
    edits: edit(
      "src/process/state/processImage.ts",
      "    return turn !== undefined\n  }\n\n  onStored(",
      "    if (turn !== undefined) this.#listener?.(value)\n    return turn !== undefined\n  }\n\n  onStored("
    ),
    rooms: true,
    seeds: [1]
  },
  {
    id: "close-outlived-by-record",
    what: "a closed connection stays in the store, so the next instance closes it again",
    rule: "rooms: 3",
    edits: edit(
      "adapters/room/records.ts",
      "Effect.andThen(this.#connections.remove(self, id), this.#data.remove(self, id))",
      "Effect.void"
    ),
    rooms: true,
    seeds: [1]
  },
  {
    id: "presence-forged",
    what: "a client can set a field of its presence that its connection's data declares and omits",
    rule: "rooms: 4",
    edits: edit("adapters/room/protocol.ts", "!Object.hasOwn(connection.fields, key)", "key !== undefined"),
    rooms: true,
    seeds: [1]
  },
  {
    id: "outdated-room-resumes",
    what: "an outdated instance gives a client a snapshot that is older than the client's events",
    rule: "rooms: 1",
    edits: edit(host, "if (mayReplay && after > (", "if (false && after! > ("),
    rooms: true,
    seeds: [829]
  },
  {
    id: "early-cancel-leaks-stream",
    what: "a stream whose reader has left at its first chunk stays open, so a room waits forever for that feed's claim",
    rule: "rooms: 3",
    edits: edit("src/messaging/calls/streams.ts", "return outbound.fiber.interruptUnsafe()", "return"),
    rooms: true,
    seeds: [5179],
    test: ["test/engine/messaging/unreadStreams.test.ts", "leaves while the first chunk is delivered"]
  },
  {
    id: "batches-never-merge",
    what: "a page keeps an HTTP response for each batch of subscriptions",
    rule: "rooms: shared stream",
    edits: edit("adapters/remote/sharedStream.ts", "live.length > 1 || ", ""),
    rooms: true,
    seeds: [2]
  },
  {
    id: "leaver-ends-batch",
    what: "a subscription that closes silently ends the shared stream of the others",
    rule: "rooms: shared stream",
    edits: edit("adapters/remote/sharedStream.ts", "if (batch.members.size > 0)", "if (batch.members.size < 0)"),
    rooms: true,
    seeds: [12]
  },
  {
    id: "expired-cookie-is-final",
    what: "a page ends when its socket's cookie expires, although it has a newer cookie",
    rule: "rooms: logins",
    edits: edit(
      "adapters/remote/subscription.ts",
      "logins.renew(0, outage.doubts)\n      return true",
      "return isLive === true"
    ),
    rooms: true,
    seeds: [9]
  },
  {
    id: "failing-allow-admits",
    what: "a request is accepted if allow dies",
    rule: "rooms: logins",
    edits: edit("adapters/web/authorization.ts", "Cause.pretty(cause)), undefined)", "Cause.pretty(cause)), true)"),
    rooms: true,
    seeds: [9]
  },
  {
    id: "reconnect-keeps-socket",
    what: "after Remote.reconnect, a page still sends the previous user's cookie",
    rule: "rooms: logins",
    edits: edit("adapters/remote/logins.ts", "this.#channels.retire(0)", ""),
    rooms: true,
    seeds: [29]
  },
  {
    id: "reconnect-keeps-calls",
    what: "a call that waits during Remote.reconnect runs as the next user",
    rule: "rooms: logins",
    edits: edit("adapters/remote/logins.ts", "this.#channels.abandon()", ""),
    rooms: true,
    seeds: [65]
  }
]
