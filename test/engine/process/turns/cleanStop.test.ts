// The last commit of a process that no other node takes over.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Ref, Stream } from "effect"
import { add, addInPlace, type Call, type Lists, NAME, openLists, sleep, type Step } from "./lists.ts"

const options = { snapshot: "eachCall", isStrict: true, hasNotes: true, reentrant: true } as const

/** Lets the last node leave during a call, and returns the lists that it has written since the call began. */
const writesOf = async ({ cluster, writes }: Lists, call: Call): Promise<ReadonlyArray<string>> => {
  await cluster.ended(cluster.world.leave("b")!)
  await cluster.pass(2000)
  const before = writes.length
  cluster.begin("a", call)
  await cluster.pass(300)
  await cluster.ended(cluster.world.leave("a")!)
  return writes.slice(before)
}

describe("a graceful shutdown", () => {
  it("stores no in-place mutation of an unfinished handler, even if the process has a `run` hook", async () => {
    const lists = await openLists(options, () => Effect.never)
    assert.notInclude(await writesOf(lists, lists.turn(addInPlace("half"), sleep(9000))), "half")
  })

  it("stores no change of a handler that waits for a reentrant call", async () => {
    const lists = await openLists(options)
    const inner: Step = (_, sworm) => lists.turn(sleep(9000))(sworm)
    assert.notInclude(await writesOf(lists, lists.turn(add("half"), inner)), "half")
  })

  it("doesn't store a state that a finalizer has emptied in place", async () => {
    const lists = await openLists(options)
    const emptyAtEnd: Step = ({ state }) =>
      Effect.addFinalizer(() => Effect.map(Ref.get(state), (words) => words.splice(0))) as Effect.Effect<void>
    assert.deepStrictEqual(await writesOf(lists, lists.turn(add("1"), emptyAtEnd)), ["1"])
  })

  it("stores a collection entry written by a stream that is still waiting for its next element", async () => {
    const lists = await openLists(options)
    const job = lists.jobOf((self) => Effect.andThen(lists.notes!.set(self, "n", 1), Effect.never))
    assert.lengthOf(await writesOf(lists, (sworm) => Stream.runDrain(sworm.client(lists.List, NAME).Flow(job))), 1)
  })
})
