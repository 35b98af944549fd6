// A reentrant call commits the changes of the waiting handler, which must then not be repeated.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { SwormError } from "@sworm/sworm"
import { type Code, die, type Init, inOrder, note, onlyAt, openDiaries, sleep, type Tools } from "./diaries.ts"

const nodes = ["a", "b"]
const callItself: Code = (_, { client }) => client.Inner()
const readItself: Code = (_, { client }) => Stream.runDrain(client.Flow())
const firstHalf = inOrder(note("first"), callItself, sleep(1000))
const bothHalves = inOrder(firstHalf, note("second"))
const keyed = ({ client }: Tools) => client.Keyed({ id: "key" })

describe("a call that has committed only some of its changes", () => {
  it.each(["strict", "gossip"] as const)("is not repeated after the loss of its node, on %s", async (backend) => {
    const { begin, cluster, outcome, words } = await openDiaries({ backend, nodes, work: bothHalves })
    const call = begin(({ client }) => client.Work())
    await cluster.pass(500)
    cluster.world.crash("a")
    expect(await outcome(call)).toBe("OutcomeUnknown")
    expect(await words()).toBe("first")
  })

  it.each(["defect", "kill", "interruption"])(
    "rejects a retry with the same key after this fault: %s",
    async (fault) => {
      const { ask, begin, cluster, words } = await openDiaries({ nodes, work: inOrder(firstHalf, onlyAt(1, die)) })
      begin((tools) => Effect.timeout(keyed(tools), fault === "interruption" ? 500 : 5000), "a")
      await cluster.pass(500)
      if (fault === "kill") cluster.world.crash("a")
      await cluster.pass(15_000)
      const error = await ask((tools) => Effect.flip(keyed(tools)))
      expect(error).toMatchObject({ reason: "OutcomeUnknown" })
      expect(SwormError.isRetryable(error)).toBe(false)
      expect(await words()).toBe("first")
    }
  )

  it("has its final response remembered for retries once it finishes, even after a failover", async () => {
    const { ask, cluster } = await openDiaries({ nodes, work: bothHalves })
    expect([await ask(keyed), await ask(keyed)]).toEqual(["first second", "first second"])
    cluster.world.crash("a")
    expect(await ask(keyed)).toBe("first second")
  })
})

describe.each(["defect", "kill"])(
  "a timer whose handler is interrupted (by a %s) after it has made a reentrant call",
  (fault) => {
    const cutShort = async (how: "after" | "every", before: Code) => {
      const init: Init = onlyAt(1, ({ timers }) => timers[how]("Work", 5000))
      const work = inOrder(before, fault === "defect" ? onlyAt(1, die) : sleep(0), note("second"))
      const diaries = await openDiaries({ nodes, init, work })
      await diaries.cluster.pass(5500)
      if (fault === "kill") diaries.cluster.world.crash("a")
      await diaries.cluster.pass(30_000)
      return [await diaries.words(), diaries.failedTimers]
    }

    it("is reported once, and not repeated, if that call has committed some of its changes", async () => {
      expect(await cutShort("after", firstHalf)).toEqual(["first", ["Work"]])
    })

    it("continues with its next tick if it is a repeated one", async () => {
      expect(await cutShort("every", firstHalf)).toEqual([expect.stringMatching(/^first( first second){2,}$/), [
        "Work"
      ]])
    })

    it("fires again if none of its changes was committed", async () => {
      expect(await cutShort("after", inOrder(callItself, note("first"), sleep(1000)))).toEqual(["first second", []])
    })
  }
)

it("a timer handler that commits some changes early and then finishes is not reported as interrupted, even after a failover", async () => {
  const init: Init = onlyAt(1, ({ timers }) => timers.after("Work", 100))
  const { cluster, failedTimers, words } = await openDiaries({ nodes, init, work: bothHalves })
  await cluster.pass(3000)
  cluster.world.crash("a")
  expect(await words()).toBe("first second")
  await cluster.pass(3000)
  expect(failedTimers).toEqual([])
})

it.each([["call", callItself], ["stream", readItself]])(
  "a reentrant message (a %s) needs no access to the store if nothing has changed",
  async (_, nested) => {
    let hasReturned = false
    const work = inOrder(nested, () => Effect.sync(() => hasReturned = true))
    const { ask, begin, cluster } = await openDiaries({ work })
    await ask(({ client }) => client.Note({ word: "stored" }))
    cluster.world.stores.change({ delay: { minMs: 1000, maxMs: 1000 } })
    begin(keyed)
    await cluster.pass(100)
    expect(hasReturned).toBe(true)
  }
)

it("a handler fails if rolling back a reentrant call also removes a change made by a fiber that the handler forked", async () => {
  const { ask, words } = await openDiaries({
    inner: inOrder(note("inner"), sleep(5000)),
    work: inOrder(
      (self, tools) => Effect.forkChild(Effect.delay(note("fork")(self, tools), 100)),
      ({ name }, { Diary, sworm }) => Effect.ignore(sworm.client(Diary, name, { timeout: 500 }).Inner()),
      note("outer")
    )
  })
  expect(await ask(({ client }) => client.Work())).toBe("OutcomeUnknown")
  expect(await words()).toBe("")
})

it.each(nodes)(
  "a stream that is interrupted after it has changed the state fails with OutcomeUnknown (reader on %s)",
  async (id) => {
    const { ask } = await openDiaries({ nodes, inner: inOrder(note("taken"), sleep(100), () => Effect.interrupt) })
    expect(await ask(({ client }) => Stream.runDrain(client.Flow()), id)).toBe("OutcomeUnknown")
  }
)
