// With `groupCommit`, turns run while a write is under way, and nothing of Sworm's shows their changes before those are stored.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Ref, Schedule, Schema, Stream } from "effect"
import { Membership, Process, Sworm } from "@sworm/sworm"
import { slowCalls } from "../../../../adapters/observe/slowCalls.ts"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import {
  add,
  addInPlace,
  type Call,
  die,
  type Lists,
  NAME,
  openLists,
  OTHER,
  sleep,
  type Step,
  WRITE_MS
} from "./lists.ts"

const same = assert.deepStrictEqual
const UNKNOWN = "OutcomeUnknown"
const SNAPSHOTS_OF_A = { node: "a", store: "snapshots" } as const
const calling = (call: Call): Step => (_, sworm) => call(sworm)
const later = (ms: number, call: Call): Call => (sworm) => Effect.delay(call(sworm), ms)
const changes = [["a new state", add], ["a change in place", addInPlace]] as const

describe("with groupCommit, turns that end during a write", () => {
  it.each(["a", "b"])("share the next write, and respond after it: callers on %s", async (id) => {
    const { burst, turn, witness, witnessed, writes } = await openLists()
    const calls = [turn(add("1")), turn(add("2")), turn(), turn(add("3"), () => Effect.fail("declined"))]
    const answers = await burst(id, ...calls.map((call): Call => (sworm) => Effect.onExit(call(sworm), witness)))
    same(answers, ["1", "1 2", "1 2", "declined"])
    same(writes, ["1", "1 2 3"])
    same(witnessed, ["1", "1 2 3", "1 2 3", "1 2 3"])
  })

  it("don't exist if groupCommit is off, because each turn waits for the previous write", async () => {
    const { burst, turn, witness, witnessed } = await openLists({ snapshot: "eachCall" })
    await burst("a", turn(add("1")), turn(witness, add("2")), turn(witness))
    same(witnessed, ["1", "1 2"])
  })

  it.each(changes)(
    "are stored without the changes of a later handler that is still running (%s)",
    async (_, change) => {
      const { burst, turn, writes } = await openLists()
      await burst("a", turn(change("1")), turn(change("2")), turn(change("3"), sleep(1000)))
      same(writes, ["1", "1 2", "1 2 3"])
    }
  )

  it("are limited to the capacity of the mailbox", async () => {
    const { burst, turn, witness, witnessed } = await openLists({ mailboxCapacity: 2 })
    const answers = await burst("a", ...[..."12345"].map((word) => turn(witness, add(word))))
    same([answers.slice(3), witnessed], [["1 2 3 4", "MailboxFull"], ["", "", "1", "1 2 3"]])
  })

  it("run once per idempotency key, and a retry waits for the write", async () => {
    const { burst, jobOf, List, cluster, turn, witness, witnessed } = await openLists()
    const job = jobOf(add("2"))
    const once: Call = (sworm) => Effect.tap(sworm.client(List, NAME).Once(job), witness)
    same(await burst("b", turn(add("1")), once, turn(add("3")), once), ["1", "1 2", "1 2 3", "1 2"])
    same(witnessed, ["1 2 3", "1 2 3"])
    cluster.world.crash("a")
    same(await burst("b", later(1000, once)), ["1 2"])
  })
})

describe("with groupCommit, a state that is not stored yet", () => {
  it("is not visible to reads", async () => {
    const { burst, read, turn } = await openLists()
    const answers = await burst(
      "a",
      turn(add("1")),
      turn(add("2")),
      read,
      later(WRITE_MS, read),
      later(2 * WRITE_MS, read)
    )
    same(answers.slice(2), ["", "1", "1 2"])
  })

  it.each(["a", "b"])(
    "is not in the response of an earlier turn that has returned the state: caller on %s",
    async (id) => {
      const { burst, List, turn } = await openLists()
      const length: Call = (sworm) => Effect.map(sworm.client(List, NAME).Get(), (words) => words.length)
      same(await burst(id, turn(add("1")), length, turn(add("lost"), sleep(1000), die)), ["1", "1", "Crashed"])
    }
  )

  it.each(changes)("is not shown to followers: %s", async (_, change) => {
    const { burst, stored, Text, cluster, turn } = await openLists()
    const shown: Array<[string, string]> = []
    cluster.begin(
      "b",
      (sworm) => Stream.runForEach(sworm.follow(Text, NAME), (text) => Effect.sync(() => shown.push([text, stored()])))
    )
    await cluster.until("it is followed", () => shown.length > 0)
    await burst("a", turn(change("1")), turn(change("2")), turn(change("3"), sleep(1000), die))
    same(shown.slice(0, 3), [["", ""], ["1", "1"], ["1 2", "1 2"]])
  })

  const outputs: Record<string, (lists: Lists) => Step> = {
    "a timer": ({ jobOf, witness }) => ({ timers }) => timers.after("Do", 1, jobOf(witness)),
    "a send": ({ send, witness }) => send(OTHER, witness),
    "a call": ({ to, witness }) => calling(to(OTHER, witness)),
    "a forked call": ({ to, witness }) => (_, sworm) => Effect.forkDetach(to(OTHER, witness)(sworm)),
    "a cast": ({ jobOf, List, witness }) => (_, sworm) => sworm.cast(List, OTHER, "Do", jobOf(witness)),
    "ensure": ({ jobOf, List, witness }) => (_, sworm) => sworm.ensure(List, "new@b", {}).Do(jobOf(witness)),
    "publish": ({ jobOf, List, witness }) => (_, sworm) => sworm.publish(List, "readers", "Do", jobOf(witness)),
    "join": ({ witness }) => (_, sworm) => Effect.tap(sworm.join("group", OTHER), witness),
    "register": ({ List, witness }) => (_, sworm) => Effect.tap(sworm.register("new@b", List, {}), witness),
    "unregister": ({ witness }) => (_, sworm) => Effect.tap(sworm.unregister(OTHER), witness)
  }

  it.each(Object.keys(outputs))("can't be observed through any message that the process sends (%s)", async (output) => {
    const lists = await openLists()
    const { burst, cluster, turn, witnessed } = lists
    await burst("a", (sworm) => sworm.join("readers", OTHER))
    same(await burst("a", turn(add("1")), turn(add("2")), turn(outputs[output]!(lists))), ["1", "1 2", "1 2"])
    await cluster.until("it has arrived", () => witnessed.length > 0)
    same(witnessed, ["1 2"])
  })
})

describe("groupCommit causes no deadlock", () => {
  it.each([OTHER, "near@a"])(
    "if a handler calls a process (%s) that waits for the response of an uncommitted turn",
    async (name) => {
      const { burst, List, to, turn } = await openLists()
      await burst("a", (sworm) => sworm.whereisOrRegister(name, List, {}))
      const answers = await burst(
        "a",
        turn(add("1")),
        to(name, calling(turn(add("2")))),
        turn(calling(to(name)), add("3"))
      )
      same(answers, ["1", "", "1 2 3"])
    }
  )

  it("if a handler waits for the caller of an earlier turn", async () => {
    const { burst, turn } = await openLists()
    const answered = Deferred.makeUnsafe<void>()
    const second: Call = (sworm) => Effect.tap(turn(add("2"))(sworm), Deferred.succeed(answered, undefined))
    same(await burst("a", turn(add("1")), second, turn(() => Deferred.await(answered))), ["1", "1 2", "1 2"])
  })

  it.each([[true, "1 2 3", "1 2 3 4"], [false, "Reentrant", "1 2 4"]])(
    "if processes call each other in a cycle (reentrant: %s)",
    async (reentrant, inner, last) => {
      const { burst, stored, to, turn } = await openLists({ reentrant })
      let answer: unknown
      const back: Step = (_, sworm) =>
        Effect.match(turn(add("3"))(sworm), {
          onSuccess: (text) => answer = text,
          onFailure: (error) => answer = Object(error).reason
        })
      await burst("a", turn(add("1")), turn(add("2"), calling(to(OTHER, back))), turn(add("4")))
      same([answer, stored()], [inner, last])
    }
  )

  it("if a process is never idle: its timer fires, its send arrives, and it moves", async () => {
    const { burst, jobOf, send, cluster, turn, witness, witnessed } = await openLists()
    let count = 0
    const busy = cluster.begin(
      "a",
      (sworm) =>
        Effect.forever(Effect.delay(Effect.forkChild(Effect.suspend(() => turn(add(`${count++}`))(sworm))), 30))
    )
    await burst("a", later(100, turn(send(OTHER, witness), ({ timers }) => timers.after("Do", 1, jobOf(witness)))))
    await cluster.until("both have arrived", () => witnessed.length === 2, 10 * WRITE_MS)
    await cluster.ended(cluster.moving(NAME, "b", "a"))
    same([cluster.whereis("a", NAME), busy.exit], ["b", undefined])
  })
})

describe.each(changes)("with groupCommit, a handler that doesn't finish after making a change (%s)", (_, change) => {
  const endings: ReadonlyArray<readonly [string, ReadonlyArray<Step>, string]> = [
    ["dies immediately", [die], "Crashed"],
    ["dies during the second write", [sleep(WRITE_MS), die], "Crashed"],
    ["leaves a state that doesn't encode", [({ state }) => Ref.set(state, [1 as never])], "Crashed"],
    ["is interrupted immediately", [() => Effect.interrupt], "Timeout"],
    ["is interrupted during the second write", [sleep(WRITE_MS), () => Effect.interrupt], "Timeout"],
    ["outlasts its caller", [() => Effect.never], "Timeout"]
  ]
  it.each(endings)("has only its own turn rolled back (it %s)", async (_, ending, reason) => {
    const { burst, jobOf, send, cluster, turn, witness, witnessed, writes } = await openLists()
    const lost = turn(
      change("lost"),
      send(OTHER, witness),
      ({ timers }) => timers.after("Do", 1, jobOf(witness)),
      ({ stop }) => stop,
      ...ending
    )
    const last = later(4 * WRITE_MS, turn(change("3")))
    same(await burst("a", turn(change("1")), turn(change("2")), lost, last), ["1", "1 2", reason, "1 2 3"])
    await cluster.always("nothing is left of it", () => witnessed.length === 0 && !writes.join().includes("lost"), 1000)
  })
})

it("a reentrant call that dies rolls back the waiting handler's turn, and no earlier one", async () => {
  const { burst, turn } = await openLists({ reentrant: true })
  const [first, , last] = await burst(
    "a",
    turn(add("1")),
    turn(add("outer"), calling(turn(add("inner"), die))),
    turn(add("2"))
  )
  same([first, last], ["1", "1 2"])
})

it("delivering a send while its sender restarts doesn't store the change of the sender's crashed handler", async () => {
  const { burst, send, to, cluster, turn, witness, witnessed, writes } = await openLists({
    backoff: Schedule.spaced(2000)
  })
  await burst("a", to(OTHER, sleep(500)), turn(add("1"), send(OTHER, witness)), later(300, turn(add("lost"), die)))
  await cluster.until("the send has arrived", () => witnessed.length > 0)
  same([...new Set(writes)], ["1"])
})

describe("a write that the store rejects", () => {
  it.each(changes)("rolls back all turns since the last write, with their keys and timers: %s", async (_, change) => {
    const { burst, jobOf, List, loseStore, cluster, turn, witness, witnessed } = await openLists()
    await burst("a", turn(change("1")))
    const regain = await loseStore()
    const job = jobOf(change("keyed"))
    const once: Call = (sworm) => sworm.client(List, NAME).Once(job)
    const timer = turn(({ timers }) => timers.after("Do", 1, jobOf(witness)))
    same(
      await burst("a", turn(change("2")), once, timer, turn(), turn(change("3"), sleep(1000))),
      Array(5).fill(UNKNOWN)
    )
    await regain()
    same(await burst("a", once), ["1 keyed"])
    await cluster.always("no timer fires", () => witnessed.length === 0, 1000)
  })

  it.each([0, 2 * WRITE_MS])(
    "prevents a later uninterruptible handler from calling other processes (after %d ms)",
    async (ms) => {
      const { burst, loseStore, read, to, turn, witness, witnessed } = await openLists()
      const regain = await loseStore()
      const insist: Step = (self, sworm) =>
        Effect.uninterruptible(Effect.all([Effect.sleep(ms), add("2")(self, sworm), to(OTHER, witness)(sworm)]))
      same(await burst("a", turn(add("1")), turn(insist)), [UNKNOWN, UNKNOWN])
      await regain()
      same([witnessed, await burst("a", read, turn(add("3")))], [[], ["", "3"]])
    }
  )

  it.each([true, false])(
    "prevents the handler of a later send from calling other processes (groupCommit: %s)",
    async (groupCommit) => {
      const { burst, List, loseStore, send, to, cluster, turn, witness, witnessed } = await openLists({
        snapshot: { every: "call", groupCommit }
      })
      await burst("b", (sworm) => sworm.register("third@b", List, {}), to(OTHER, send(NAME)))
      await cluster.pass(1000)
      const isLost = Deferred.makeUnsafe<void>()
      const ifSeen: Step = (self, sworm) =>
        Ref.getUnsafe(self.state).length === 0 ? Effect.void : later(2 * WRITE_MS, to(OTHER, witness))(sworm)
      await burst(
        "b",
        to(OTHER, send(NAME, () => Deferred.await(isLost), add("1"))),
        later(50, to("third@b", send(NAME, ifSeen)))
      )
      await loseStore()
      await burst("a", () => Deferred.succeed(isLost, undefined), turn())
      await cluster.always("nobody is called", () => witnessed.length === 0, 1000)
    }
  )

  it.each([true, false])("keeps a timer that `run` has set meanwhile, with groupCommit: %s", async (groupCommit) => {
    const job = Deferred.makeUnsafe<{ job: number }>()
    const { burst, jobOf, loseStore, cluster, turn, witness, witnessed } = await openLists(
      { snapshot: { every: "call", groupCommit } },
      ({ timers }) =>
        Deferred.await(job).pipe(
          Effect.flatMap((payload) => timers.after("Do", 1, payload)),
          Effect.andThen(Effect.never)
        )
    )
    const regain = await loseStore()
    same(await burst("a", turn(add("1")), () => Deferred.succeed(job, jobOf(witness))), [UNKNOWN, "true"])
    await regain()
    await cluster.until("the timer fires", () => witnessed.length > 0, 20_000)
  })
})

describe("with groupCommit, turns that wait to be stored", () => {
  it("are answered before a stop, after which no handler runs", async () => {
    const { burst, cluster, turn, witness, witnessed } = await openLists()
    const answers = await burst("a", turn(add("1")), turn(add("2")), turn(add("3"), ({ stop }) => stop), turn(witness))
    same([answers.slice(0, 3), witnessed, cluster.isRegistered("a", NAME)], [["1", "1 2", "1 2 3"], [], false])
  })

  it.each(["its move", "its node's leaving"])(
    "are stored and answered before the process is handed to another node (%s)",
    async (what) => {
      const { burst, cluster, turn } = await openLists()
      const go = () =>
        Effect.sync(() => void (what === "its move" ? cluster.moving(NAME, "b", "a") : cluster.world.leave("a")))
      const answers = await burst("b", turn(add("1")), turn(add("2")), go, later(20, turn(add("3"))))
      same(answers, ["1", "1 2", "undefined", "1 2 3"])
      await cluster.until("it has moved", () => cluster.whereis("b", NAME) === "b")
      same(await burst("b", turn()), ["1 2 3"])
    }
  )

  it.each([{ away: "refusing" }, { lostAnswers: 1 }] as const)(
    "survive a fault of the store (%o)",
    async (condition) => {
      const { burst, read, stored, cluster: { world }, turn } = await openLists()
      world.stores.change(condition, SNAPSHOTS_OF_A)
      const readAndHeal: Call = (sworm) => Effect.tap(read(sworm), Effect.sync(() => world.stores.heal()))
      const answers = await burst(
        "b",
        turn(add("1")),
        turn(add("2")),
        turn(add("lost"), die),
        turn(add("3")),
        later(1000, readAndHeal)
      )
      same([answers, stored()], [["1", "1 2", "Crashed", "1 2 3", ""], "1 2 3"])
    }
  )

  it("delay a call from a later handler no longer than that call's timeout", async () => {
    const { burst, jobOf, List, cluster, turn, witness, witnessed } = await openLists()
    cluster.world.stores.change({ away: "refusing" }, SNAPSHOTS_OF_A)
    let failure = ""
    const call: Step = (_, sworm) =>
      Effect.map(
        Effect.flip(sworm.client(List, OTHER, { timeout: 500 }).Do(jobOf(witness))),
        (error) => failure = String(error)
      )
    same([await burst("a", turn(add("1")), turn(call)), witnessed], [["Timeout", "Timeout"], []])
    assert.include(failure, `earlier changes of "${NAME}" were not stored within 500 ms`)
  })

  it.each([[20, "1"], [WRITE_MS + 20, "1 2 3"]])(
    "are all kept or all lost if the node is killed (after %d ms)",
    async (ms, kept) => {
      const { burst, stored, cluster, turn } = await openLists()
      // the write that is under way arrives before the next copy starts
      cluster.world.stores.change({ delay: { minMs: WRITE_MS, maxMs: WRITE_MS } }, { node: "b" })
      const cast = (word: string): Call => (sworm) => Effect.forkDetach(turn(add(word))(sworm))
      await burst("a", cast("1"), cast("2"), cast("3"), () => Effect.sleep(ms))
      cluster.world.crash("a")
      same([await burst("b", later(2000, turn())), stored()], [[kept], kept])
    }
  )
})

it.each([false, true])(
  "`doctor` advises groupCommit only where it would help a waiting process, with groupCommit: %s",
  async (groupCommit) => {
    const { cluster, turn } = await openLists({ snapshot: { every: "call", groupCommit } })
    cluster.world.stores.heal()
    await cluster.get(
      "a",
      (sworm) => Effect.forEach(Array(300).keys(), (n) => turn(add(`${n}`))(sworm), { concurrency: 100 })
    )
    const conditions = await cluster.get(
      "a",
      () => Effect.flatMap(Membership.Membership, (one) => nodeInternalsOf(one)!.conditionsWithProblems)
    )
    const advice =
      'the turns before them wait for the store: let them share writes, by snapshot: { every: "call", groupCommit: true }'
    same(
      slowCalls(conditions.filter((one) => "cpuMs" in one)).flatMap((finding) => finding.advice ?? []),
      groupCommit ? [] : [advice]
    )
  }
)

it("groupCommit is a mistake if no call waits for a write", () => {
  const declare = (every: "1 second" | "call") => () => {
    const Type = Process.make("Type", { state: Schema.Int, snapshot: { every, groupCommit: true }, protocol: [] })
    return Sworm.Service<never>()("Types", { processes: [Type] })
  }
  assert.throws(declare("1 second"), /groupCommit of .* has no effect/)
  assert.doesNotThrow(declare("call"))
})
