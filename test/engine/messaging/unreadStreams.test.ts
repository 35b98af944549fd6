// Streams that were expected from another node, and don't come from there: no data is kept for them.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Schema, Stream } from "effect"
import { Caller } from "../../../src/messaging/calls/caller.ts"
import { OutboundStreams } from "../../../src/messaging/calls/streams.ts"
import type { Message } from "../../../src/model/hosted/hostedSworm.ts"
import { CALL_ERROR } from "../../../src/protocol/wire/callFrames.ts"
import { plainCodec } from "../../../src/model/schemas/plainCodec.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import type { LocalProcesses } from "../../../src/process/localProcesses.ts"
import type { Envelope } from "../../../src/process/messages/envelope.ts"
import type { Transport } from "../../../src/Transport.ts"
import { idleLoadMonitor } from "../idleLoadMonitor.ts"

const section = "1/a"
const codec = plainCodec(Schema.Unknown)
const message: Message = {
  type: "Feed",
  tag: "Read",
  make: (input) => input,
  payload: codec,
  success: codec,
  error: codec,
  isStream: true
}
const callee = { sworm: "Feeds", name: "feed", timeoutMs: 5000 }

/** Calls a process of its own node, which takes the call so: at once, or when it has come there by the time it is looked for. */
const calling = (isHere: boolean, take: (envelope: Envelope) => void) => {
  const feed = { name: "feed", sworm: "Feeds", status: "running", receive: take, cancel: () => {} }
  const process = feed as unknown as LocalProcess
  const processes = { getProcessOrAdopted: () => process }
  const at = { name: "feed", section, epoch: 1, continuity: 1, isAdopted: false }
  const caller = new Caller({
    startedMs: 0,
    flushCasts: () => {},
    node: { id: "a", section },
    transport: { maxFrameBytes: 1 << 20, send: () => true } as unknown as Transport,
    processes: processes as unknown as LocalProcesses,
    directory: { find: () => at, locate: () => Effect.succeed(at), changed: () => Effect.never },
    loadMonitor: idleLoadMonitor(),
    nowMs: () => 0,
    after: () => {}
  }, () => assert.fail("nothing is sent to itself"))
  return { caller, answer: caller.call(callee, isHere ? process : undefined, message, 1, undefined, []) }
}

it("a stream is read locally if its process has moved to this node meanwhile", async () => {
  const { answer, caller } = calling(false, (envelope) => envelope.answer(Exit.succeed(Stream.make(1, 2))))
  const answered = await Effect.runPromise(answer) as Stream.Stream<number>
  assert.strictEqual(caller.streams.size, 0)
  assert.deepStrictEqual(await Effect.runPromise(Stream.runCollect(answered)), [1, 2])
})

it("a stream fails and leaves nothing behind if its process has moved away and rejects the call there", async () => {
  let seq: number | undefined
  const { answer, caller } = calling(true, (envelope) => void (seq = envelope.forward().seq))
  const answered = Effect.runPromise(Effect.exit(answer))
  assert.strictEqual(caller.streams.size, 1, "it may answer from there")
  caller.onReply("b", seq!, { _tag: "Answer", kind: CALL_ERROR, value: ["MailboxFull", ""] })
  assert.isTrue(Exit.isFailure(await answered))
  assert.strictEqual(caller.streams.size, 0)
})

it("a stream ends if its reader on the same node leaves while the first chunk is delivered", () => {
  let hasEnded = false
  const endless = Stream.ensuring(Stream.concat(Stream.make(1), Stream.never), Effect.sync(() => hasEnded = true))
  const streams: OutboundStreams = new OutboundStreams(
    () => streams.cancel(section, 1),
    () => 0,
    1 << 20,
    Effect.runFork
  )
  streams.start(section, 1, message, endless, () => assert.fail("a cancelled stream sends no end"))
  assert.deepStrictEqual([hasEnded, streams.size], [true, 0])
})
