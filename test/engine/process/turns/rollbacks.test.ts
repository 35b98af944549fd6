// Turns that end badly: what their undoing takes back, and what it must leave.
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { add, addInPlace, type Call, NAME, openLists, OTHER, sleep, type Step } from "./lists.ts"

const same = assert.deepStrictEqual

const open = async (run?: () => Effect.Effect<void>) => {
  const lists = await openLists({ snapshot: "eachCall", isStrict: true, reentrant: true }, run)
  /** Calls a name, and goes on after the timeout at the latest. */
  const tryFor = (timeout: number, name: string, ...steps: ReadonlyArray<Step>): Step => (_, sworm) =>
    Effect.ignore(sworm.client(lists.List, name, { timeout }).Do(lists.jobOf(...steps)))
  /** A call that has the same key each time. */
  const once = (...steps: ReadonlyArray<Step>): Call => {
    const job = lists.jobOf(...steps)
    return (sworm) => sworm.client(lists.List, NAME).Once(job)
  }
  return { ...lists, tryFor, once }
}

const hang: Step = () => Effect.never
const hangAndCleanUp: Step = () => Effect.ensuring(Effect.never, Effect.sleep(200))
const toItsEnd = (...steps: ReadonlyArray<Step>): Step => (self, sworm) =>
  Effect.uninterruptible(Effect.forEach(steps, (step) => step(self, sworm)))

describe("a reentrant call that times out", () => {
  it.each([[hang, 0], [hangAndCleanUp, 1000]])("keeps the changes of the waiting handler: %#", async (wait, ms) => {
    const { burst, tryFor, turn, writes } = await open()
    await burst("a", turn(tryFor(500, OTHER, tryFor(4000, NAME, add("half"), wait)), add("1"), sleep(ms)))
    same([await burst("a", turn()), writes], [["1"], ["1"]])
  })

  it.each([
    ["both change", addInPlace, addInPlace, ["OutcomeUnknown", "1"]],
    ["it changes", add, addInPlace, ["OutcomeUnknown", "1"]],
    ["the waiting handler changes", addInPlace, add, ["1 2 3", "1 2 3"]]
  ])(
    "commits none of its changes, even if the state was mutated in place (%s it)",
    async (_, outer, inner, outcomes) => {
      const { burst, tryFor, turn } = await open()
      await burst("a", turn(add("1")))
      same(await burst("a", turn(outer("2"), tryFor(500, NAME, inner("half"), hang), outer("3")), turn()), outcomes)
    }
  )

  it("doesn't have its changes committed when it is retried", async () => {
    const { burst, tryFor, turn } = await open()
    const twice = [tryFor(500, NAME, add("half"), hangAndCleanUp), tryFor(1000, NAME, add("1"))]
    same(await burst("a", turn(tryFor(4000, OTHER, ...twice))), ["1"])
  })

  it("is rolled back even if its retry times out before it begins", async () => {
    const { burst, tryFor, turn } = await open()
    const twice = [tryFor(500, NAME, add("half"), hangAndCleanUp), tryFor(50, NAME, add("late"))]
    same(await burst("a", turn(tryFor(4000, OTHER, ...twice), add("1"))), ["1"])
  })

  it("is interrupted even if the intermediate node has died", async () => {
    const { burst, cluster, tryFor, turn, writes } = await open()
    cluster.begin("a", turn(tryFor(500, OTHER, tryFor(60_000, NAME, add("half"), hang)), add("1")))
    await cluster.pass(100)
    cluster.world.crash("b")
    await cluster.pass(1600)
    same([[...writes], await burst("a", turn())], [["1"], ["1"]])
  })

  it("is awaited by the outer message if its handler is uninterruptible, and the changes of both are kept", async () => {
    const { burst, tryFor, turn } = await open()
    const back = toItsEnd(tryFor(4000, NAME, sleep(2500), add("1")))
    same(await burst("a", turn(toItsEnd(tryFor(500, OTHER, back)), add("2"))), ["1 2"])
  })

  it("doesn't commit the changes of a later message", async () => {
    const { List, burst, tryFor, turn } = await open()
    await burst("a", (sworm) => sworm.register("near@a", List, {}))
    await burst("a", turn(tryFor(500, "near@a", toItsEnd(sleep(1000), tryFor(4000, NAME, add("1"))))))
    await burst("a", turn(add("half"), tryFor(1000, OTHER, hang), () => Effect.interrupt))
    same(await burst("a", turn()), ["1"])
  })

  it("doesn't make its process forget its first idempotency key", async () => {
    const { burst, once, tryFor } = await open()
    const pay = once(tryFor(500, NAME, hang), add("1"))
    same(await burst("a", pay, pay), ["1", "1"])
  })
})

describe("a call with an idempotency key takes effect once", () => {
  it("even if it fails with an error that can't be encoded", async () => {
    const { burst, once, turn } = await open()
    const pay = once(add("1"), () => Effect.fail(0.5))
    same(await burst("a", pay, pay, turn()), ["Encoding", "Encoding", "1"])
  })

  it("at whichever step its handler is interrupted", async () => {
    const { burst, once, stored } = await open(() => Effect.never)
    const counts = Array.from({ length: 24 }, (_, at) => 2024 + at)
    for (const currentOpCount of counts) {
      let runs = 0
      // a fiber yields after 2,048 steps, and the interruption arrives then
      const interruptSoon = Effect.withFiber((fiber) => {
        Object.assign(fiber, { currentOpCount }).currentDispatcher.scheduleTask(() => fiber.interruptUnsafe(), 0)
        return Effect.void
      })
      const pay = once(add(`${currentOpCount}`), () => runs++ === 0 ? interruptSoon : Effect.void)
      await burst("a", pay, pay)
    }
    same(stored(), counts.join(" "))
  })
})

describe("an in-place mutation of the state in a process's first turn is rolled back", () => {
  const NEW = "new@a"

  it("if the turn is interrupted", async () => {
    const { List, burst, to } = await open()
    await burst("a", (sworm) => sworm.register(NEW, List, {}))
    same(await burst("a", to(NEW, addInPlace("half"), () => Effect.interrupt), to(NEW)), ["Timeout", ""])
  })

  it("if the store rejects it", async () => {
    const { List, burst, loseStore, to } = await openLists()
    await burst("a", (sworm) => sworm.register(NEW, List, {}))
    const regain = await loseStore()
    same(await burst("a", to(NEW, addInPlace("half"))), ["OutcomeUnknown"])
    await regain()
    same(await burst("a", to(NEW)), [""])
  })
})

it("a handler whose caller has died is interrupted after its timeout", async () => {
  const { List, burst, cluster, jobOf, turn } = await open()
  cluster.begin("b", (sworm) => sworm.client(List, NAME, { timeout: 60_000 }).Do(jobOf(add("half"), hang)))
  await cluster.pass(100)
  cluster.world.crash("b")
  await cluster.pass(50_000)
  same(await burst("a", turn()), ["Timeout"])
  await cluster.pass(10_000)
  same(await burst("a", turn()), [""])
})

it("the timeout of a handler's call includes its wait for a shared write", async () => {
  const { List, burst, jobOf, turn } = await openLists()
  let tookMs = 0
  const call: Step = (_, sworm) =>
    sworm.client(List, OTHER, { timeout: 500 }).Do(jobOf(hang)).pipe(
      Effect.ignore,
      Effect.timed,
      Effect.map(([took]) => tookMs = Duration.toMillis(took))
    )
  await burst("a", turn(add("1")), turn(call))
  assert.closeTo(tookMs, 500, 10)
})
