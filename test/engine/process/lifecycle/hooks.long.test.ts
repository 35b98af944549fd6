// What hooks can do while their process starts or stops, and what a stop keeps.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { type Code, die, type Init, inOrder, MINUTE_MS, NAME, note, onlyAt, openDiaries, sleep } from "./diaries.ts"

const cast = (word: string): Code<unknown> => (_, tools) => tools.cast(word)
const join: Init = ({ name }, { sworm }) => sworm.join("room", name)
const publish: Code<unknown> = (_, { Diary, sworm }) => sworm.publish(Diary, "room", "Note", { word: "hello" })

describe.each(["strict", "gossip"] as const)("on %s,", (backend) => {
  const sleepy = { backend, idleTimeout: 2000 }

  describe.each([["cast", cast("hello")], ["publish", publish]])(
    "a message that a process sends to itself (by %s)",
    (_, greet) => {
      it("doesn't block init during a wake", async () => {
        const { cluster, words } = await openDiaries({ ...sleepy, init: inOrder(join, onlyAt(2, greet)) })
        await cluster.until("it sleeps", () => cluster.names("a").length === 0)
        const sinceMs = cluster.nowMs
        await words()
        expect(cluster.nowMs - sinceMs).toBeLessThan(1000)
        await cluster.pass(500)
        expect(await words()).toBe("hello")
      })

      it("is delivered if the stop hook sends it before a sleep, and the process still falls asleep", async () => {
        const { cluster, words } = await openDiaries({ ...sleepy, init: join, stop: onlyAt(1, greet) })
        await cluster.until("it sleeps", () => cluster.names("a").length === 0)
        expect(await words()).toBe("hello")
      })

      it("is delivered if the stop hook sends it during a move", async () => {
        const { cluster, words } = await openDiaries({ backend, nodes: ["a", "b"], init: join, stop: onlyAt(1, greet) })
        cluster.moving(NAME, "b", "a")
        await cluster.pass(1000)
        expect(cluster.running()).toEqual([`${NAME} on b`])
        expect(await words()).toBe("hello")
      })
    }
  )

  it("the casts of init arrive before later casts", async () => {
    const init = onlyAt(2, inOrder(cast("one"), cast("two")))
    const { ask, cluster, words } = await openDiaries({
      ...sleepy,
      init,
      work: cast("four"),
      run: onlyAt(2, cast("three"))
    })
    await cluster.until("it sleeps", () => cluster.names("a").length === 0)
    await ask(({ client }) => client.Work())
    await cluster.pass(500)
    expect(await words()).toBe("one two three four")
  })

  it.each(["other@a", "other@b"])("two starting processes can cast to each other: %s", async (other) => {
    let greets = false
    const init: Init = ({ name }, tools) => greets ? tools.cast("hello", name === NAME ? other : NAME) : Effect.void
    const { begin, cluster, words } = await openDiaries({ ...sleepy, init, nodes: ["a", "b"], names: [NAME, other] })
    await cluster.until("they sleep", () => cluster.names("a").length === 0)
    greets = true
    begin(({ client }) => client.Get())
    await cluster.pass(1500)
    expect(cluster.running()).toHaveLength(2)
    expect([await words(), await words(other)]).toEqual(["hello", "hello"])
  })
})

describe.each(["sleep", "crash"])(
  "a stop hook that is still running after shutdownTimeout (cause of the stop: %s)",
  (cause) => {
    const outlive = async (late: Code, early: Code = () => Effect.void) => {
      let phase = "serving"
      const enter = (next: string): Code => () => Effect.sync(() => phase = next)
      const hook = inOrder(enter("stopping"), early, sleep(2000), late, enter("done"))
      const stop = onlyAt(1, (self, tools) => Effect.uninterruptible(hook(self, tools)))
      const { ask, cluster, words } = await openDiaries({ idleTimeout: 5000, shutdownTimeout: 500, stop, work: die })
      if (cause === "crash") await ask(({ client }) => client.Work())
      await cluster.until("the hook runs", () => phase === "stopping")
      await ask(({ client }) => client.Note({ word: "next" }))
      expect(phase).toBe("stopping")
      await cluster.until("the hook has ended", () => phase === "done")
      await cluster.pass(1500)
      return words()
    }

    it.each<[string, Code]>([
      ["state", note("late")],
      ["timers", (self) => self.timers.after("Note", 10, { word: "late" })],
      ["stop", (self) => self.stop]
    ])("can't reach the next instance through self.%s", async (_, late) => {
      expect(await outlive(late)).toBe("next")
    })

    it("keeps the epoch and the token of its own instance", async () => {
      const seen: Array<unknown> = []
      const look: Code = ({ epoch, token }) => Effect.sync(() => seen.push({ epoch, token }))
      await outlive(look, look)
      expect(seen).toEqual([seen[0], seen[0]])
    })

    it("keeps the resource of its own instance", async () => {
      let held: unknown
      await outlive((self) => Effect.sync(() => held = self.held))
      expect(held).toBe(1)
    })
  }
)

it("a change that a stop hook makes before it times out is stored, even if the call that wakes the process is rolled back", async () => {
  let isStopping = false
  const stop = onlyAt(1, inOrder(note("early"), () => Effect.sync(() => isStopping = true), sleep(5000)))
  const { ask, cluster, words } = await openDiaries({
    nodes: ["a", "b"],
    idleTimeout: 5000,
    shutdownTimeout: 2000,
    stop,
    work: sleep(MINUTE_MS)
  })
  await cluster.until("the hook runs", () => isStopping)
  await ask(({ client }) => Effect.timeoutOption(client.Work(), 4000))
  await cluster.pass(1500)
  cluster.world.crash("a")
  expect(await words()).toBe("early")
})

it("no change of an unfinished handler is stored if the `run` hook changes the state meanwhile", async () => {
  const run = onlyAt(1, inOrder(sleep(500), note("loose")))
  const { begin, cluster, words } = await openDiaries({
    nodes: ["a", "b"],
    run,
    work: inOrder(note("half"), sleep(5000))
  })
  begin(({ client }) => client.Work(), "a")
  await cluster.pass(3000)
  cluster.world.crash("a")
  expect(await words()).toBe("")
})

describe("the restart of a crashed process", () => {
  it("waits for a commit that is under way", async () => {
    const { ask, cluster, words } = await openDiaries({ run: onlyAt(1, inOrder(sleep(3500), die)), work: note("kept") })
    await cluster.pass(3000)
    cluster.world.stores.change({ delay: { minMs: 800, maxMs: 800 } })
    expect(await ask(({ client }) => client.Work())).toBe("kept")
    expect(await words()).toBe("kept")
  })

  it("keeps a stored timer that `run` has set, and logs the loss of a timer that was set during the crashed turn", async () => {
    const ring = (word: string): Code => (self) => self.timers.after("Note", 3000, { word }, { id: word })
    const run = onlyAt(1, inOrder(ring("stored"), sleep(1000), ring("unstored")))
    const { ask, cluster, warnings, words } = await openDiaries({ run, work: inOrder(sleep(1000), die) })
    await cluster.pass(500)
    expect(await ask(({ client }) => client.Work())).toBe("Crashed")
    await cluster.pass(4000)
    expect(await words()).toBe("stored")
    expect(warnings()).toContain("is not stored: its process has crashed")
  })
})

it.each([["gossip", ["a"]], ["strict", ["a"]], ["gossip", ["a", "b"]], ["strict", ["a", "b"]]] as const)(
  "when a process whose name was registered again falls asleep, its monitor doesn't report a deletion (%s, nodes %j)",
  async (backend, nodes) => {
    const { ask, begin, cluster, words } = await openDiaries({ backend, nodes, idleTimeout: 2000 })
    await ask(({ client }) => client.Note({ word: "old" }))
    await ask(({ sworm }) => sworm.unregister(NAME))
    await ask(({ Diary, sworm }) => sworm.ensure(Diary, NAME, {}).Note({ word: "new" }))
    const events: Array<unknown> = []
    begin(({ sworm }) => Stream.runForEach(sworm.monitor(NAME), (event) => Effect.sync(() => events.push(event))))
    await cluster.pass(2 * MINUTE_MS)
    expect(cluster.names("a")).toEqual([])
    expect(await words()).toBe("new")
    expect(events).toContainEqual(expect.objectContaining({ _tag: "Down", isFinal: false }))
    expect(events).not.toContainEqual(expect.objectContaining({ isFinal: true }))
  }
)
