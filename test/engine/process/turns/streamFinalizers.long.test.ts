// A move or a clean stop ends the streams of a process first, and keeps what their finalizers change.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch, Stream } from "effect"
import { Process } from "@sworm/sworm"
import { add, die, NAME, openLists, OTHER, sleep, type Step } from "./lists.ts"

const same = assert.deepStrictEqual
const atEnd = (...steps: ReadonlyArray<Step>): Step => (self, sworm) =>
  Effect.addFinalizer(() => Effect.ignore(Effect.forEach(steps, (step) => step(self, sworm)))) as Effect.Effect<void>

const open = async (isStrict = true, run?: () => Effect.Effect<void>) => {
  const lists = await openLists({ snapshot: "eachCall", hasNotes: true, isStrict }, run)
  const { cluster, jobOf, List } = lists
  const { machine } = cluster.world.nodes.get("a")!
  const readerLeft = Latch.makeUnsafe()
  const follow = async (id: string, ...steps: ReadonlyArray<Step>) => {
    const job = jobOf(...steps, () => Effect.never)
    const reading = cluster.begin(
      id,
      (sworm) => Effect.raceFirst(Stream.runDrain(sworm.client(List, NAME).Flow(job)), readerLeft.await)
    )
    await cluster.pass(500)
    return reading
  }
  const move = async () => (await cluster.ended(cluster.moving(NAME, "b", "a")))._tag
  const leaveAfter = (ms: number) => cluster.begin("a", () => Effect.delay(readerLeft.open, ms))
  return {
    ...lists,
    follow,
    leaveAfter,
    move,
    losses: () => machine.warnings.filter((text) => /be lost|not stored/.test(text))
  }
}

describe.each([true, false])("the state changes of a stream's finalizer (strict backend: %s)", (isStrict) => {
  it.each(["a leave", "the last node's stop", "a move", "a failed move"])(
    "are stored when a move or a shutdown ends the stream (%s)",
    async (event) => {
      const { burst, cluster, follow, jobOf, losses, move, notes, send, to, turn } = await open(isStrict)
      const note: Step = (self) => notes!.set(self, "n", 1)
      const timer: Step = (self) => self.timers.after("Do", 3000, jobOf(add("fired")))
      if (event === "the last node's stop") await cluster.leave("b")
      const finalizer = atEnd(sleep(300), add("left"), note, timer, send(OTHER, add("sent")))
      await follow(event === "a leave" ? "b" : "a", add("joined"), finalizer)
      if (event === "a failed move") cluster.world.hold("b", true)
      if (event.endsWith("move")) same(await move(), event === "a move" ? "Success" : "Failure")
      else await cluster.leave("a")
      for (const { id } of cluster.world.running) cluster.world.crash(id)
      await cluster.form("c")
      await cluster.pass(30_000)
      const hasNote: Step = (self) => Effect.flatMap(notes!.get(self, "n"), ({ _tag }) => Effect.fail(_tag))
      same(await burst("c", turn(), turn(hasNote), to(OTHER)), ["joined left fired", "Some", "sent"])
      same(losses(), [])
    }
  )
})

/** Makes a change as the manual recommends for a finalizer. */
const committed = (step: Step): Step => (self, sworm) => {
  const change = Effect.orDie(step(self, sworm))
  return Effect.catchIf(Process.commit(self, change), (error) => !error.mayHaveRun, () => change)
}

describe("a stream's finalizer whose reader leaves during a turn that is rolled back", () => {
  const leaveDuringTurn = async (finalizer: Step) => {
    const { cluster, follow, leaveAfter, losses, stored, turn } = await open()
    await follow("b", add("joined"), atEnd(finalizer))
    leaveAfter(100)
    await cluster.get("a", (sworm) => Effect.timeoutOption(turn(add("played"), sleep(5000))(sworm), 200))
    await cluster.pass(1000)
    return [stored(), losses()] as const
  }

  it("loses a change that it makes without Process.commit, and a warning recommends Process.commit", async () => {
    const [words, losses] = await leaveDuringTurn(add("left"))
    same([words, losses.length], ["joined", 1])
    assert.include(losses[0], "In a finalizer, make changes with Process.commit")
  })

  it("keeps a change that it makes with Process.commit", async () => {
    same(await leaveDuringTurn(committed(add("left"))), ["joined left", []])
  })
})

describe("a stream's finalizer that calls Process.commit after the process has crashed", () => {
  const crashWith = async (changeOf: (...args: Parameters<Step>) => Effect.Effect<unknown, unknown>) => {
    const { burst, cluster, jobOf, List, turn } = await open()
    let outcome: string | undefined
    const commitAtEnd: Step = (self, sworm) => {
      const commit = Effect.match(Process.commit(self, Effect.orDie(changeOf(self, sworm))), {
        onSuccess: () => "stored",
        onFailure: ({ reason }) => reason
      })
      return Effect.addFinalizer(() => Effect.map(commit, (text) => void (outcome = text))) as Effect.Effect<void>
    }
    const job = jobOf(add("joined"), commitAtEnd, () => Effect.never)
    cluster.begin("b", (sworm) => Stream.runDrain(sworm.client(List, NAME).Flow(job)))
    await cluster.pass(500)
    await burst("a", turn(die))
    await cluster.until("the commit has ended", () => outcome !== undefined)
    return [outcome, ...await burst("a", turn())]
  }

  it("changes the state of the restarted instance", async () => {
    same(await crashWith((self, sworm) => Effect.suspend(() => add("left")(self, sworm))), ["stored", "joined left"])
  })

  it("fails if it changes the Ref of the crashed instance", async () => {
    same(await crashWith(add("left")), ["Encoding", "joined"])
  })
})

describe("a stream that begins after a crash", () => {
  it("fails if it changes the Ref of the crashed instance", async () => {
    const { burst, jobOf, List, turn } = await open()
    let staleChange: Effect.Effect<unknown, unknown>
    await burst("a", turn((self, sworm) => Effect.succeed(staleChange = add("stale")(self, sworm)), die))
    const job = jobOf(add("new"), () => staleChange)
    same(await burst("a", (sworm) => Stream.runDrain(sworm.client(List, NAME).Flow(job))), ["OutcomeUnknown"])
    same(await burst("a", turn()), ["new"])
  })
})

describe.each([false, true])("a change that a stream's finalizer commits (with a `run` hook: %s)", (hasRun) => {
  it.each(["a move", "a move that waits for a turn", "the last node's stop"])(
    "is stored once when a move or a shutdown ends the stream (%s)",
    async (event) => {
      const { burst, cluster, follow, leaveAfter, losses, move, turn } = await open(
        true,
        hasRun ? () => Effect.never : undefined
      )
      await follow("a", add("joined"), atEnd(committed(add("left"))))
      if (event === "a move that waits for a turn") {
        cluster.begin("a", turn(sleep(500)))
        leaveAfter(100)
        await cluster.pass(10)
      }
      if (event === "the last node's stop") {
        for (const id of ["b", "a"]) await cluster.leave(id)
        await cluster.form("b")
      } else same(await move(), "Success")
      same([await burst("b", turn()), losses()], [["joined left"], []])
    }
  )
})

describe("a stream", () => {
  it("that changes nothing survives a failed move, and its finalizer's change is kept when the node leaves", async () => {
    const { cluster, follow, move, stored } = await open()
    const reading = await follow("a", atEnd(add("left")))
    cluster.world.network.partition(["a"], ["b"])
    same([await move(), reading.exit], ["Failure", undefined])
    await cluster.heal()
    await cluster.leave("a")
    same(stored(), "left")
  })

  it("with a slow finalizer doesn't prevent a move, and the loss of the finalizer's change is logged", async () => {
    const { burst, cluster, follow, losses, move, turn } = await open()
    await follow("b", add("joined"), atEnd(sleep(3000), add("left")))
    same(await move(), "Success")
    await cluster.pass(3000)
    same([await burst("b", turn()), losses().length], [["joined"], 1])
  })

  it("logs the loss if its last changes can't be stored at a shutdown", async () => {
    const { cluster, follow, losses, notes } = await open()
    await cluster.leave("b")
    await follow("a", atEnd((self) => notes!.set(self, "n", 1)))
    cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
    await cluster.leave("a")
    assert.isNotEmpty(losses())
  })
})
