// The changes of a stream are stored before its next element or its end, and never with half of a turn.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Queue, Stream } from "effect"
import { Process } from "@sworm/sworm"
import { add, addInPlace, type Call, die, NAME, openLists, OTHER, type Service, sleep, type Step } from "./lists.ts"

const same = assert.deepStrictEqual
const UNKNOWN = "OutcomeUnknown"
const all = (...steps: ReadonlyArray<Step>): Step => (self, sworm) => Effect.forEach(steps, (step) => step(self, sworm))
const atEnd = (step: Step): Step => (self, sworm) =>
  Effect.addFinalizer(() => Effect.ignore(step(self, sworm))) as Effect.Effect<void>
const interrupt: Step = () => Effect.interrupt
const stop: Step = (self) => self.stop
const later = (ms: number, call: Call): Call => (sworm) => Effect.delay(call(sworm), ms)

const open = async (options: Parameters<typeof openLists>[0] = {}) => {
  const lists = await openLists({ snapshot: "eachCall", hasNotes: true, isStrict: true, ...options })
  const { burst, jobOf, List, notes, turn, witness } = lists
  const elements = (sworm: Service, ...steps: ReadonlyArray<Step>) => sworm.client(List, NAME).Flow(jobOf(...steps))
  const flow = (...steps: ReadonlyArray<Step>): Call => (sworm) =>
    Stream.runCollect(Stream.tap(elements(sworm, ...steps), witness))
  const note = (key: string, value = 1): Step => (self) => notes!.set(self, key, value)
  const timer = (word: string): Step => (self) => self.timers.after("Do", 3000, jobOf(add(word)))
  const failWithKeys: Step = (self) =>
    Effect.flatMap(notes!.list(self), ({ entries }) => Effect.fail(entries.map(({ key }) => key).join(" ")))
  /** The list and the keys of the notes, once all timers have fired. */
  const contents = () => burst("b", later(30_000, turn()), later(30_000, turn(failWithKeys)))
  return { ...lists, contents, elements, flow, note, timer }
}

describe("the state changes that a stream makes", () => {
  it.each([["a", true], ["b", true], ["b", false]])(
    "are stored before each element is emitted: reader on %s, strict backend: %s",
    async (id, isStrict) => {
      const { burst, flow, witnessed, writes } = await open({ isStrict })
      same(await burst(id, flow(all(add("1"), sleep(2000), add("2")), all(), add("3"))), ["1 2,1 2,1 2 3"])
      same(witnessed, ["1 2", "1 2", "1 2 3"])
      same(writes, ["1 2", "1 2 3"])
    }
  )

  it("are stored before the reader gets the stream's error", async () => {
    const { burst, flow, writes } = await open()
    same(await burst("b", flow(all(add("1"), () => Effect.fail("declined")))), ["declined"])
    same(writes, ["1"])
  })

  it("are stored before its end, if a finalizer makes them", async () => {
    const { burst, flow, writes } = await open()
    await burst("b", flow(atEnd(add("last"))))
    same(writes, ["last"])
  })

  it("are stored when its reader leaves", async () => {
    const { burst, cluster, flow, writes } = await open()
    await burst("b", (sworm) => Effect.timeout(flow(all(add("1"), atEnd(add("2")), sleep(9000)))(sworm), 500))
    await cluster.pass(500)
    same(writes, ["1 2"])
  })

  it("survive a kill together with its collection entries, timers and sends", async () => {
    const { burst, cluster, contents, flow, note, send, timer, to } = await open()
    await burst("b", flow(add("1"), note("n"), send(OTHER, add("sent")), timer("fired")))
    cluster.world.crash("a")
    same(await contents(), ["1 fired", "n"])
    same(await burst("b", to(OTHER)), ["sent"])
  })

  it("move to the next node with the stream's collection entries, and no more are made once the move begins", async () => {
    const { cluster, contents, flow, note } = await open()
    cluster.begin("a", flow(all(add("s"), note("n"), sleep(550), add("late"), note("late"), sleep(9000))))
    await cluster.pass(500)
    same((await cluster.ended(cluster.moving(NAME, "b", "a")))._tag, "Success")
    same(await contents(), ["s", "n"])
  })

  it("don't move to another node without the stream's collection entries while the store is unavailable", async () => {
    const { cluster, contents, flow, note } = await open()
    cluster.begin("a", flow(all(add("s"), note("n"), sleep(9000))))
    await cluster.pass(500)
    cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
    const move = cluster.moving(NAME, "b", "a")
    await cluster.pass(3000)
    cluster.world.stores.heal()
    await cluster.ended(move)
    assert.oneOf((await contents()).join(""), ["sn", ""])
  })

  it("are immediately visible to the stream itself", async () => {
    const { burst, flow, note, notes } = await open()
    const copy: Step = (self, sworm) =>
      Effect.flatMap(notes!.get(self, "n"), (found) => add(`${Option.getOrNull(found)}`)(self, sworm))
    same(await burst("b", flow(all(note("n", 7), copy))), ["7"])
  })

  it("are stored only at the end of a running turn", async () => {
    const { burst, flow, turn, writes } = await open()
    await burst("a", flow(all(sleep(100), add("s"))), turn(add("1"), sleep(1000), add("2")))
    same(writes, ["1 s 2"])
  })

  it("are committed within a reentrant handler that reads the stream", async () => {
    const { burst, flow, turn, witnessed } = await open({ reentrant: true })
    same(await burst("a", turn((_, sworm) => flow(add("s"))(sworm))), ["s"])
    same(witnessed, ["s"])
  })

  it.each([add, addInPlace])("survive the rollback of a later turn: %#", async (change) => {
    const { burst, contents, flow, note, turn } = await open()
    const [shown] = await burst("a", flow(all(add("s"), note("n"), sleep(1000))), turn(change("1"), interrupt))
    same([shown, await contents()], ["s", ["s", "n"]])
  })

  it.each([1, 3])("keep pace with a burst of calls that feed %i streams through bounded queues", async (streams) => {
    const { burst, flow, stored, turn } = await open()
    const queues = Effect.runSync(Effect.replicateEffect(Queue.bounded<void>(1), streams))
    const times = <A>(one: A): Array<A> => Array.from({ length: 20 }, () => one)
    const flows = queues.map((queue) => flow(...times(all(() => Queue.take(queue), add("s")))))
    const feed: Step = () => Effect.forEach(queues, (queue) => Queue.offer(queue, undefined))
    assert.notInclude(await burst("a", ...flows, ...times(later(500, turn(feed, add("t"))))), "Timeout")
    assert.lengthOf(stored()!.split(" "), 20 * (streams + 1))
  })

  it("don't starve calls, however busy two streams are", async () => {
    const { burst, flow, stored, turn } = await open()
    const busy = flow(sleep(100), ...Array.from({ length: 50 }, () => add("s")))
    await burst("a", busy, busy, later(110, turn(add("t"))))
    assert.isBelow(stored()!.split(" ").indexOf("t"), 20)
  })

  it("are stored although the mailbox is full", async () => {
    const { burst, flow, stored } = await open({ mailboxCapacity: 1 })
    const ends = await burst("a", ...["1", "2", "3"].map((word) => flow(all(sleep(100), add(word)))))
    same([ends, stored()], [["1", "1 2", "1 2 3"], "1 2 3"])
  })

  it.each([200, 9000])(
    "can stop the process before queued calls are handled (the reader stays for %i ms)",
    async (ms) => {
      const { burst, flow, turn } = await open()
      const stopping: Call = (sworm) => Effect.timeout(flow(all(sleep(100), stop))(sworm), ms)
      same((await burst("a", stopping, turn(sleep(300)), turn(add("1"))))[2], "Stopped")
    }
  )

  it("can delete the process by `stop` before the stream's last elements", async () => {
    const { burst, cluster, contents, flow } = await open()
    same(await burst("b", flow(all(add("1"), stop), all())), ["1,1"])
    cluster.world.crash("a")
    same(await contents(), ["NotRegistered", "NotRegistered"])
  })
})

describe("a stream that changes its process's state fails", () => {
  it.each([["an undo", interrupt], ["a crash", die]])(
    "and makes no more changes if its changes are discarded (by %s)",
    async (_, end) => {
      const { burst, contents, flow, note, timer, turn, witnessed } = await open()
      const step = all(sleep(100), add("s"), note("n"), timer("fired"), sleep(1000), add("late"), note("late"))
      same((await burst("a", flow(step), turn(add("1"), sleep(500), end)))[0], UNKNOWN)
      same([witnessed, await contents()], [[], ["", ""]])
    }
  )

  it("and its finalizer's cleanup is stored if the stream's earlier change was stored", async () => {
    const { burst, contents, flow, note } = await open()
    const unfit: Step = (self, sworm) => Effect.catchCause(note("n", 0.5)(self, sworm), () => add("late")(self, sworm))
    same(await burst("a", flow(all(add("joined"), atEnd(add("left"))), unfit)), [UNKNOWN])
    same(await contents(), ["joined left", ""])
  })

  it("and its finalizer's cleanup is discarded if the stream's earlier change was discarded", async () => {
    const { burst, contents, flow, turn } = await open()
    await burst("a", flow(all(sleep(100), add("joined"), atEnd(add("left")))), turn(sleep(500), interrupt))
    same(await contents(), ["", ""])
  })

  it("with `OutcomeUnknown` if its node has dropped the reader during a partition", async () => {
    const { cluster, flow } = await open()
    const reading = cluster.begin("b", flow(add("1"), () => Effect.never))
    await cluster.pass(500)
    cluster.world.network.partition(["a"], ["b"])
    await cluster.pass(60_000)
    cluster.world.network.heal()
    assert.match(String(await cluster.ended(reading)), /OutcomeUnknown.*no such stream/)
  })

  it("if the store rejects its changes", async () => {
    const { burst, cluster, flow, loseStore, turn, witnessed } = await open({ isStrict: false })
    const restore = await loseStore()
    same(await burst("a", flow(all(add("early"), sleep(2000))), flow(add("s"))), [UNKNOWN, UNKNOWN])
    await restore()
    same([witnessed, await cluster.get("a", turn())], [[], ""])
  })

  it("if the store stays unavailable", async () => {
    const { burst, cluster, flow, witnessed } = await open()
    cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
    same([await burst("a", flow(add("s"))), witnessed], [[UNKNOWN], []])
  })

  it("and changes nothing if it writes an invalid entry, even if it catches the error", async () => {
    const { burst, contents, flow, note } = await open()
    const unfit: Step = (self, sworm) => Effect.ignore(note("unfit", 0.5)(self, sworm))
    same(await burst("b", flow(all(add("s"), note("n"), unfit, add("late")))), ["Encoding"])
    same(await contents(), ["", ""])
  })

  it("with OutcomeUnknown, and doesn't claim that nothing has changed, if one of its changes is stored", async () => {
    const { cluster, flow, note, stored, turn } = await open()
    const unfit = note("unfit", 0.5)
    const calls = [
      flow(add("1"), unfit),
      flow(all((self, sworm) => Process.commit(self, add("2")(self, sworm)), unfit)),
      flow(all(add("3"), (_, sworm) => turn()(sworm), unfit))
    ]
    for (const call of calls) {
      const error = String(await cluster.get("b", (sworm) => Effect.flip(call(sworm))))
      assert.match(error, /OutcomeUnknown.*in "notes"/)
      assert.notInclude(error, "changed nothing")
    }
    same(stored(), "1 2 3")
  })

  it("with `Stopped` only if it has changed nothing", async () => {
    const { burst, flow, turn } = await open()
    const ends = await burst("a", flow(sleep(9000)), flow(add("1"), sleep(9000)), later(1000, turn(stop)))
    same(ends, ["Stopped", UNKNOWN, "1"])
  })
})

describe("a stream", () => {
  it("doesn't block other messages while it waits for its source or its reader", async () => {
    const { burst, elements, turn } = await open()
    const slowly: Call = (sworm) =>
      Stream.runForEach(elements(sworm, all(add("1"), sleep(2000)), add("2"), add("3")), () => Effect.sleep(5000))
    const quickly: Call = (sworm) => Effect.timeout(turn()(sworm), 500)
    same((await burst("a", slowly, later(500, quickly), later(4000, quickly))).slice(1), ["1", "1 2"])
  })

  it.each([3, 30])("that changes nothing neither writes nor waits for turns: %i elements", async (length) => {
    const { burst, flow, turn, witnessed, writes } = await open()
    await burst("a", flow(...Array.from({ length }, () => sleep(10))), turn(add("1"), sleep(1000)))
    same([witnessed, writes], [Array(length).fill(""), ["1"]])
  })
})
