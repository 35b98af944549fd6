import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber } from "effect"
import { NoResponse, type Requests } from "../../../../src/messaging/requests/requests.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { SnapshotSender } from "../../../../src/replicas/snapshotSender.ts"

const KIB = 1024

/** Begins to send 1,024 states of 64 KiB to one node, whose responses the test decides. */
const sendMany = Effect.gen(function* () {
  const responses: Array<Deferred.Deferred<unknown, NoResponse>> = []
  const ask = () => Deferred.await(responses[responses.push(Deferred.makeUnsafe()) - 1]!)
  const sender = new SnapshotSender({ ask } as unknown as Requests, 256 * 1024)
  const send = sender.send(sectionId("b", 1), { whole: () => ({}) as never, changes: undefined, bytes: 64 * KIB })
  const fibers = yield* Effect.replicateEffect(Effect.forkChild(send, { startImmediately: true }), 1024)
  return { fibers, responses, sender }
})

it.effect("small snapshots wait while 4 MiB of them are in flight to their node", () =>
  Effect.gen(function* () {
    const { fibers, responses, sender } = yield* sendMany
    for (let done = 0; done < fibers.length; done++) {
      expect(responses.length).toBe(Math.min(done + 64, fibers.length))
      yield* Deferred.succeed(responses[done]!, { outcome: "kept" })
      yield* Fiber.join(fibers[done]!)
    }
    expect(sender.size).toBe(0)
  }))

it.effect("the waiting snapshots fail as soon as their node doesn't respond", () =>
  Effect.gen(function* () {
    const { fibers, responses } = yield* sendMany
    yield* Deferred.fail(responses[0]!, new NoResponse("b", "no answer"))
    expect((yield* Fiber.awaitAll(fibers.slice(64))).every(Exit.isFailure)).toBe(true)
    expect(responses.length).toBe(64)
  }))
