import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Random, Stream } from "effect"
import { TestClock } from "effect/testing"
import { watch } from "../../../adapters/etcd/watch.ts"
import { stub, timeParts } from "../../support/stubs.ts"

const progress = (revision: number) => Stream.make({ header: { revision: `${revision}` } })
const silence = (ms: number) => Stream.drain(Stream.fromEffect(Effect.sleep(ms)))

/** Watches through these connections until the watch fails. All further connections break immediately. */
const watchThrough = (...connections: Array<Stream.Stream<unknown>>) =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const dials: Array<{ atMs: number; from: string | undefined }> = []
    const revisions: Array<number> = []
    const connect = (_info: unknown, _path: string, body: { create_request: { start_revision?: string } }) => {
      dials.push({ atMs: nowMs(), from: body.create_request.start_revision })
      return { messages: connections.shift() ?? Stream.empty, dropToken: () => false }
    }
    const session = {
      connect,
      nowMs,
      endpoint: "stub",
      requestTimeoutMs: 100,
      failed: () => Effect.void,
      newRejections: () => undefined,
      warnOfEndpoints: () => Effect.void
    }
    const fiber = yield* watch(stub(session), { watchIdleMs: 9000, watchRetryForMs: 300 }, { key: "k" }).pipe(
      Stream.runForEach(({ revision }) => Effect.sync(() => revisions.push(revision))),
      Effect.flip,
      Effect.provideService(Random.Random, { nextDoubleUnsafe: () => 0, nextIntUnsafe: () => 0 }),
      Effect.forkChild
    )
    yield* TestClock.adjust("1 minute")
    return { error: yield* Fiber.join(fiber), dials, revisions }
  })

it.effect("each outage of a watch has its own backoff and time limit", () =>
  Effect.gen(function* () {
    const { dials, error } = yield* watchThrough(Stream.empty, Stream.empty, Stream.concat(progress(1), silence(4925)))
    expect(dials.map(({ atMs }) => atMs)).toEqual([0, 25, 75, 5025, 5075, 5175])
    expect(error.reason).toEqual("Unreachable")
  }))

it.effect("an idle connection is replaced, and a lagging server doesn't move the watch backwards", () =>
  Effect.gen(function* () {
    const { dials, revisions } = yield* watchThrough(Stream.concat(progress(5), Stream.never), progress(4), progress(6))
    expect(dials[1]).toEqual({ atMs: 9000, from: "6" })
    expect(revisions).toEqual([5, 6])
  }))

it.effect("a compaction fails the watch without a retry", () =>
  Effect.gen(function* () {
    const { dials, error } = yield* watchThrough(
      Stream.make({ header: { revision: "9" }, canceled: true, compact_revision: "7" })
    )
    expect([error.reason, error.compactRevision, dials.length]).toEqual(["Compacted", 7, 1])
  }))
