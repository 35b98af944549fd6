import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber } from "effect"
import { NoResponse, type Requests } from "../../../../src/messaging/requests/requests.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { ReplicaRequests } from "../../../../src/replicas/replicaRequests.ts"
import { SnapshotSender, type SnapshotSending } from "../../../../src/replicas/snapshotSender.ts"
import { stub } from "../../../support/stubs.ts"

const KIB = 1024
/** With its header, a snapshot of this size takes just under 64 KiB, so that it fills a request. */
const FULL_BYTES = 63.5 * KIB

interface SentRequest {
  readonly names: ReadonlyArray<string>
  readonly response: Deferred.Deferred<unknown, NoResponse>
}

const nextMicrotask = Effect.promise(() => Promise.resolve())

/** Begins to send snapshots with the names 0, 1 and so on to one node, whose responses the test decides. */
const beginSending = Effect.fnUntraced(
  function* (count: number, size: Pick<SnapshotSending, "bytes" | "responseBytes">) {
    const sent: Array<SentRequest> = []
    const ask = (_node: string, _kind: unknown, body: ReadonlyArray<{ readonly name: string }>) => {
      sent.push({ names: body.map(({ name }) => name), response: Deferred.makeUnsafe() })
      return Deferred.await(sent.at(-1)!.response)
    }
    const sender = new SnapshotSender({ ask } as unknown as Requests, 256 * KIB)
    const fibers = Array.from(
      { length: count },
      (_, at) =>
        Effect.runFork(sender.send(sectionId("b", 1), {
          ...size,
          whole: () => ({ name: `${at}` }) as never,
          changes: undefined
        }))
    )
    yield* nextMicrotask
    return { fibers, sender, sent }
  }
)

it.effect.each([{ bytes: FULL_BYTES }, { bytes: 0, responseBytes: FULL_BYTES }])(
  "small snapshots wait while 4 MiB of them are in flight to their node (%j)",
  (size) =>
    Effect.gen(function* () {
      const { fibers, sender, sent } = yield* beginSending(1024, size)
      for (let done = 0; done < fibers.length; done++) {
        expect(sent.length).toBe(Math.min(done + 64, fibers.length))
        yield* Deferred.succeed(sent[done]!.response, [{ outcome: "kept" }])
        yield* Fiber.join(fibers[done]!)
      }
      expect(sender.size).toBe(0)
    })
)

it.effect("the waiting snapshots fail as soon as their node doesn't respond", () =>
  Effect.gen(function* () {
    const { fibers, sent } = yield* beginSending(1024, { bytes: FULL_BYTES })
    yield* Deferred.fail(sent[0]!.response, new NoResponse("b", "no answer"))
    expect((yield* Fiber.awaitAll(fibers.slice(64))).every(Exit.isFailure)).toBe(true)
    expect(sent.length).toBe(64)
  }))

it.effect.each([[100, 1], [1000, 3]])(
  "%i tiny snapshots take %i requests, and each gets its own verdict",
  ([count, requests]) =>
    Effect.gen(function* () {
      const { fibers, sent } = yield* beginSending(count!, { bytes: 10 })
      expect(sent.length).toBe(requests)
      for (const { names, response } of sent) {
        yield* Deferred.succeed(response, names.map((name) => ({ promised: +name })))
      }
      expect((yield* Fiber.joinAll(fibers)).map(({ promised }) => promised)).toEqual(fibers.map((_, at) => at))
    })
)

it.effect("a snapshot whose commit is interrupted while it waits is left out of its request", () =>
  Effect.gen(function* () {
    // Two snapshots share each request, and the last request waits for the window.
    const { fibers, sent } = yield* beginSending(130, { bytes: FULL_BYTES / 2 })
    yield* Fiber.interrupt(fibers[128]!)
    yield* Deferred.succeed(sent[0]!.response, [{ outcome: "kept" }, { outcome: "kept" }])
    expect(sent[64]!.names).toEqual(["129"])
    yield* Deferred.succeed(sent[64]!.response, [{ outcome: "full" }])
    expect(yield* Fiber.join(fibers[129]!)).toEqual({ outcome: "full" })
  }))

it.effect("a failover has at most 128 requests for snapshots in flight to a replica, whose responses may each fill a frame", () =>
  Effect.gen(function* () {
    const responses: Array<Deferred.Deferred<unknown>> = []
    const ask = () => Deferred.await(responses[responses.push(Deferred.makeUnsafe()) - 1]!)
    const requests = new ReplicaRequests(
      stub({ parts: { options: { deltaBytes: 256 * KIB }, requests: { ask } } }),
      stub({})
    )
    const recall = requests.askAll({ all: [sectionId("b", 1)], listed: [], possible: [] }, stub({}))
    const fibers = yield* Effect.replicateEffect(Effect.forkChild(recall, { startImmediately: true }), 1000)
    for (let done = 0; done < fibers.length; done++) {
      expect(responses.length).toBe(Math.min(done + 128, fibers.length))
      yield* Deferred.succeed(responses[done]!, [done])
      expect((yield* Fiber.join(fibers[done]!)).found).toEqual([done])
    }
  }))
