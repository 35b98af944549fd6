/**
 * Counts what a node does on a real PostgreSQL, with the same result on every machine. From the first count on its clock stands
 * still, so no periodic work runs. A relay passes one request at a time, when the node is idle, so batches form in the same way.
 */
import { Clock, Duration, Effect, Latch, Record } from "effect"
import { Buffer } from "node:buffer"
import { connect, type Socket } from "node:net"
import { setImmediate } from "node:timers/promises"
import { serve } from "../../cluster/proxy.ts"

export type Counts = Record<"fibers" | "statements" | "trips", number>

/** After so many turns of the event loop, a node has done all that follows from an answer. */
const TURNS = 200

/** Returns a clock that stands still while the latch is closed. */
const stoppable = (real: Clock.Clock, isRunning: Latch.Latch): Clock.Clock => {
  const held = <A>(read: () => A): () => A => {
    let last = read()
    return () => isRunning.isOpen() ? last = read() : last
  }
  const millis = held(() => real.currentTimeMillisUnsafe())
  const nanos = held(() => real.currentTimeNanosUnsafe())
  const monotonic = held(() => real.monotonicTimeNanosUnsafe())
  return {
    currentTimeMillisUnsafe: millis,
    currentTimeMillis: Effect.sync(millis),
    currentTimeNanosUnsafe: nanos,
    currentTimeNanos: Effect.sync(nanos),
    monotonicTimeNanosUnsafe: monotonic,
    monotonicTimeNanos: Effect.sync(monotonic),
    sleep: (time) => Duration.isZero(time) ? real.sleep(time) : Effect.andThen(real.sleep(time), isRunning.await)
  }
}

export const startLockstep = Effect.fnUntraced(function* (serverPort: number) {
  const isRunning = yield* Latch.make(true)
  const clock = stoppable(yield* Clock.Clock, isRunning)
  const seen = { statements: 0, trips: 0 }
  const held: Array<readonly [Socket, Buffer]> = []
  const unanswered = new Set<Socket>()
  const pass = (far: Socket, request: Buffer): void => {
    if (far.writable) unanswered.add(far)
    far.write(request)
  }
  const port = yield* serve((near) => {
    const far = connect({ host: "127.0.0.1", port: serverPort, noDelay: true }).on("error", () => {})
    let rest = Buffer.alloc(0)
    near.setNoDelay().on("close", () => far.destroy())
    near.on("data", (request: Buffer) => isRunning.isOpen() ? pass(far, request) : held.push([far, request]))
    far.on("close", () => unanswered.delete(far)).on("end", () => near.end()).on("data", (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk])
      while (rest.length >= 5 && rest.length > rest.readInt32BE(1)) {
        const message = rest.subarray(0, rest.readInt32BE(1) + 1)
        rest = rest.subarray(message.length)
        // `C` ends a statement, and `Z` a round trip. `A` is a notification, which would race with the answer to its write
        const type = String.fromCharCode(message[0]!)
        if (type === "C") seen.statements++
        if (type === "Z" && unanswered.delete(far)) seen.trips++
        if (type !== "A" || isRunning.isOpen()) near.write(message)
      }
    })
  })

  const passAll = async (isDone: () => boolean, signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      for (let turns = 0; turns < TURNS; turns = unanswered.size > 0 ? 0 : turns + 1) await setImmediate()
      if (held.length > 0) pass(...held.shift()!)
      else if (isDone()) return
    }
  }
  const countsOf = Effect.fnUntraced(function* <E>(operation: Effect.Effect<unknown, E>) {
    yield* Effect.acquireRelease(isRunning.close, () => isRunning.open)
    yield* Effect.promise((signal) => passAll(() => true, signal))
    const fiber = yield* Effect.forkChild(Effect.provideService(operation, Clock.Clock, clock))
    // fibers are numbered in the order of their starts. The caller's own counts
    const before: Counts = { fibers: fiber.id, ...seen }
    yield* Effect.promise((signal) => passAll(() => fiber.pollUnsafe() !== undefined, signal))
    yield* fiber.pollUnsafe()!
    return Record.map({ fibers: Effect.runFork(Effect.void).id, ...seen }, (count, what) => count - before[what])
  })
  return { clock, port, countsOf }
})
