// The limits and the timing of one receiver's inbox, with stand-ins for its process and its collections.
import { describe, expect, it } from "@effect/vitest"
import { DateTime, Effect, Option, Ref } from "effect"
import type { InboxState, MessageFailure } from "../../../adapters/inbox/declaration.ts"
import { InboxTurn } from "../../../adapters/inbox/inboxTurn.ts"
import { type InboxOptions, settingsOf } from "../../../adapters/inbox/options.ts"
import { StoredMessages } from "../../../adapters/inbox/storedMessages.ts"
import { RETURNED_BY_OPERATOR } from "../../../src/services/extensionPoints.ts"
import { logged } from "../../support/logged.ts"
import { times } from "../../support/stubs.ts"

const HOUR_MS = 3_600_000
const run = <A, E>(effect: Effect.Effect<A, E>): A => Effect.runSync(logged(effect).effect)

const makeCollection = () => {
  const rows = new Map<string, unknown>()
  type Range = { prefix: string; limit: number; after?: string; before?: string }
  return {
    rows,
    get: (_: object, key: string) => Effect.sync(() => Option.fromUndefinedOr(rows.get(key))),
    getAll: (_: object, keys: Array<string>) =>
      Effect.sync(() => keys.map((key) => Option.fromUndefinedOr(rows.get(key)))),
    set: (_: object, key: string, value: unknown) => Effect.sync(() => rows.set(key, value)),
    remove: (_: object, key: string) => Effect.sync(() => rows.delete(key)),
    list: (_: object, { after = "", before = "~", limit, prefix }: Range) =>
      Effect.sync(() => ({
        entries: [...rows.keys()].filter((key) => key.startsWith(prefix) && key > after && key < before).sort()
          .slice(0, limit).map((key) => ({ key, value: rows.get(key) }))
      }))
  }
}

class Inbox {
  nowMs = 0
  tickMs: number | undefined
  isDeleted = false
  warningCount = 0
  /** The tags of the sends that have no receipt. Each message has its id as its tag. */
  readonly pending: Array<string> = []
  readonly collections = { entries: makeCollection(), agenda: makeCollection() }
  readonly #options: InboxOptions
  readonly #self = {
    name: "acme",
    state: Ref.makeUnsafe<InboxState>({
      ...{ nameHash: 7, sending: [], finished: [], finishedUntilMs: 0, sendAtMs: null, forgetAtMs: null },
      ...{ waitingCount: 0, failingCount: 0, deadCount: 0, nextSlot: 0 }
    }),
    countPendingSends: () => this.pending.length,
    send: (_to: unknown, _name: string, tag: string) => Effect.sync(() => this.pending.push(tag)),
    stop: Effect.sync(() => this.isDeleted = true),
    timers: {
      at: (_: string, atMs: number) => Effect.sync(() => this.tickMs = atMs),
      dueAt: () => Effect.sync(() => Option.map(Option.fromUndefinedOr(this.tickMs), DateTime.makeUnsafe))
    }
  }

  constructor(options: InboxOptions = {}) {
    this.#options = options
  }

  get messages(): StoredMessages {
    return new StoredMessages(this.collections as never, this.#self as never)
  }

  get turn(): InboxTurn {
    const [forwarding, settings] = [{ decode: () => ({}) }, settingsOf(this.#options)]
    const parts = { inbox: this.collections, forwarding, settings, warnOfRetry: () => this.warningCount++ }
    return new InboxTurn(parts as never, this.#self as never, this.nowMs)
  }

  put(id: string | number, { atMs = 0, bytes = 1, starts = false } = {}): this {
    const message = { tag: `${id}`, payload: new Uint8Array(bytes), start: starts ? new Uint8Array() : undefined }
    run(this.turn.put(`${id}`, message, atMs))
    return this
  }

  /** Returns the oldest pending send. */
  fail(reason: MessageFailure["reason"], detail = ""): this {
    run(this.turn.returned({ tag: this.pending.shift()!, payload: new Uint8Array(), reason, detail }))
    return this
  }

  /** Jumps to the next tick, and returns the time. */
  tick(): number {
    this.nowMs = this.tickMs!
    this.tickMs = undefined
    run(this.turn.tick())
    return this.nowMs
  }

  stateOf(id: string | number): string {
    return run(this.turn.status(`${id}`)).state
  }
}

describe("sending", () => {
  it.each([[1, 100], [16 * 1024, 16]])("takes at most 100 messages or 256 KiB (of %i bytes: %i)", (bytes, count) => {
    const [prompt, delayed] = [new Inbox(), new Inbox()]
    times(count + 1, (id) => [prompt.put(id, { bytes }), delayed.put(id, { bytes, atMs: 1000 })])
    delayed.tick()
    expect([prompt.pending, delayed.pending]).toEqual([times(count, String), times(count, String)])
  })

  it("refills when half of the room is free, and a new message doesn't overtake those that wait", () => {
    const inbox = new Inbox()
    times(160, (id) => inbox.put(id))
    inbox.pending.splice(0, 49)
    expect(inbox.put("new").pending).toHaveLength(51)
    inbox.pending.shift()
    inbox.tick()
    expect(inbox.pending).toEqual(times(100, (at) => `${at + 50}`))
  })

  it.each([
    [1, [2000, 4000, 8000, 16_000, 32_000, 64_000, 124_000]],
    [101, [50, 100, 200, 400, 800, 1600, 3200, 6400, 11_400]]
  ])("polls ever more rarely for receipts, and sooner with a backlog (%i messages)", (count, ticksMs) => {
    const inbox = new Inbox()
    times(count, (id) => inbox.put(id))
    expect(ticksMs.map(() => inbox.tick())).toEqual(ticksMs)
  })

  it("moves its timer to an earlier message, and back when that is cancelled", () => {
    const inbox = new Inbox().put("late", { atMs: 9000 }).put("early", { atMs: 3000 })
    expect(inbox.tickMs).toBe(3000)
    run(inbox.turn.cancel("early"))
    expect([inbox.tick(), inbox.pending]).toEqual([9000, ["late"]])
  })
})

describe("a failed message", () => {
  it("is retried after pauses that double from 10 seconds to 15 minutes, for the last time at the end of retryFor", () => {
    const inbox = new Inbox({ retryFor: "1 hour" }).put("a")
    const seconds: Array<number> = []
    while (inbox.fail("Crashed").stateOf("a") === "Waiting" && seconds.length < 20) {
      while (inbox.pending.length === 0) inbox.tick()
      seconds.push(inbox.nowMs / 1000)
    }
    expect(seconds).toEqual([10, 20, 40, 80, 160, 320, 640, 1280, 2180, 3080, 3600])
    expect(inbox.messages.state).toMatchObject({ deadCount: 1, failingCount: 0, waitingCount: 0 })
    expect(inbox.warningCount).toBe(1)
  })

  it.each(
    [
      ["Crashed", RETURNED_BY_OPERATOR, true, "Dead"],
      ["OutcomeUnknown", "", true, "Dead"],
      ["NotRegistered", "", false, "Dead"],
      ["NotRegistered", "", true, "Waiting"]
    ] as const
  )("is retried only if a deploy may help (%s %j, with start: %s)", (reason, detail, starts, state) => {
    const inbox = new Inbox().put("before").put("also before").put("a", { starts }).put("after")
    inbox.pending.splice(0, 2)
    inbox.fail(reason, detail)
    expect(["before", "also before", "a", "after"].map((id) => inbox.stateOf(id)))
      .toEqual(["Done", "Done", state, "Sending"])
  })

  it("is listed in pages of 16 dead letters, with 500 characters of its error", () => {
    const inbox = new Inbox()
    times(17, (id) => inbox.put(id).fail("Failed", "x".repeat(501)))
    const first = run(inbox.messages.deadPage(null))
    expect(first.letters.map(({ id }) => id)).toEqual(times(16, String))
    expect(run(inbox.messages.deadPage(first.next)))
      .toMatchObject({ letters: [{ id: "16", failure: { detail: "x".repeat(500) } }], next: null })
  })
})

it("Pending, waiting and dead messages all count towards the capacity, until they are delivered", () => {
  const inbox = new Inbox({ capacity: 3 }).put("dead").fail("Failed").put("pending").put("waiting", { atMs: 1000 })
  expect(() => inbox.put("new")).toThrow(expect.objectContaining({ capacity: 3, deadLetters: 1 }))
  inbox.pending.shift()
  expect(inbox.put("new").pending).toEqual(["new"])
})

it("Ids are remembered for at least rememberIds, and then forgotten in hourly steps, without a trace", () => {
  const inbox = new Inbox({ rememberIds: "2 hours" })
  times(40, (id) => run(inbox.turn.cancel(`${id}`)))
  expect([inbox.messages.state.finished.length, inbox.collections.entries.rows.size]).toEqual([8, 32])
  inbox.nowMs = 8
  run(inbox.turn.cancel("later"))
  const states = () => [0, 39, "later"].map((id) => inbox.stateOf(id)).join()
  expect(states()).toBe("Cancelled,Cancelled,Cancelled")
  // The offset of 7 ms comes from the hash of the receiver's name.
  expect([inbox.tick(), states(), inbox.isDeleted]).toEqual([2 * HOUR_MS + 7, "Unknown,Unknown,Cancelled", false])
  expect([inbox.tick(), inbox.isDeleted]).toEqual([3 * HOUR_MS + 7, true])
  expect(Object.values(inbox.collections).map(({ rows }) => rows.size)).toEqual([0, 0])
})

it("The options have their documented defaults and limits", () => {
  expect(settingsOf({})).toEqual({ retryForMs: 24 * HOUR_MS, rememberIdsMs: 24 * HOUR_MS, capacity: 100_000 })
  expect(settingsOf({ retryFor: 0, rememberIds: "3650 days", capacity: 1 })).toMatchObject({ retryForMs: 0 })
  for (
    const options of [{ retryFor: -1 }, { rememberIds: 0 }, { rememberIds: 3650 * 24 * HOUR_MS + 1 }, { capacity: 0 }]
  ) {
    expect(() => settingsOf(options)).toThrow(Object.keys(options)[0])
  }
})
