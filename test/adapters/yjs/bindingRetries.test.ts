// When a binding retries and gives up, against a room whose responses the tests write.
import { afterEach, beforeEach, expect, it, vi } from "vitest"
import * as Y from "yjs"
import * as Room from "@sworm/sworm/room"
import * as Yjs from "@sworm/sworm/yjs"

beforeEach(() => {
  vi.useFakeTimers({ now: 0, toFake: ["setTimeout", "clearTimeout", "Date"] })
  vi.spyOn(Math, "random").mockReturnValue(1)
  vi.spyOn(console, "warn").mockImplementation(() => {})
})
afterEach(() => void vi.useRealTimers().restoreAllMocks())

const pass = (millis: number) => vi.advanceTimersByTimeAsync(millis)
const pausesOf = (timesMs: ReadonlyArray<number>) => timesMs.slice(1).map((atMs, index) => atMs - timesMs[index]!)

/** Binds a document with one unsaved edit. Each pause is the longest that its jitter allows. */
const bind = (respond: () => Promise<boolean>, connection = "live") => {
  const [savesMs, loadsMs, rejoinsMs] = [[] as Array<number>, [] as Array<number>, [] as Array<number>]
  const snapshot = Y.encodeSnapshot(Y.emptySnapshot)
  const header = { user: "ada", hasOwner: true, isReadOnly: false, snapshotBytes: snapshot.length }
  let onSnapshot: () => void
  const room = {
    call: {
      Load: () => (loadsMs.push(Date.now()), [header, snapshot, Uint8Array.of(0, 0)]),
      Save: () => (savesMs.push(Date.now()), respond())
    },
    getSnapshot: () => ({ connection }),
    listen: (listener: { readonly snapshot: () => void }) => (onSnapshot = listener.snapshot, () => {}),
    subscribe: () => () => {},
    retry: () => rejoinsMs.push(Date.now())
  }
  const doc = new Y.Doc()
  const type = () => doc.getText().insert(0, "x")
  type()
  const binding = Yjs.bind({ join: () => room as never }, "notes", doc)
  return { binding, loadsMs, rejoinsMs, savesMs, type, sendSnapshot: () => onSnapshot() }
}

const fail = () => Promise.reject(new Error("offline"))

it("The pause after a failed save doubles up to five seconds, and a success resets it", async () => {
  const { savesMs, type } = bind(() => savesMs.length === 8 ? Promise.resolve(true) : fail())
  await pass(20_000)
  expect(pausesOf(savesMs)).toEqual([250, 500, 1000, 2000, 4000, 5000, 5000])
  type()
  await pass(250)
  expect(savesMs.slice(8)).toEqual([20_000, 20_250])
})

it("The pause before a rejected binding joins again doubles up to 30 seconds", async () => {
  const { rejoinsMs } = bind(fail, "ended")
  await pass(100_000)
  expect(pausesOf([0, ...rejoinsMs])).toEqual([250, 500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000])
})

it.each([
  { outcome: "a broken connection", respond: fail, loadsMs: [0], rejoinsMs: [] },
  { outcome: "a missing earlier edit", respond: () => Promise.resolve(false), loadsMs: [0, 250], rejoinsMs: [] },
  {
    outcome: "InvalidUpdate",
    respond: () => Promise.reject(new Yjs.InvalidUpdate({ name: "notes", detail: "" })),
    loadsMs: [0, 250],
    rejoinsMs: []
  },
  {
    outcome: "NotConnected",
    respond: () => Promise.reject(new Room.NotConnected({ name: "notes" })),
    loadsMs: [0],
    rejoinsMs: [0, 250]
  }
])("After $outcome, a binding loads at $loadsMs and joins at $rejoinsMs", async ({ loadsMs, rejoinsMs, respond }) => {
  const seen = bind(respond)
  await pass(250)
  expect(seen).toMatchObject({ loadsMs, rejoinsMs, savesMs: [0, 250] })
})

it.each([
  [new Error("offline"), 100],
  [new Room.NotConnected({ name: "notes" }), 250]
])("A snapshot ends a pause, unless the binding itself has asked for that snapshot (%#)", async (error, loadMs) => {
  const { loadsMs, sendSnapshot } = bind(() => Promise.reject(error))
  await pass(100)
  sendSnapshot()
  await pass(150)
  expect(loadsMs).toEqual([0, loadMs])
})

it.each([
  { edits: "can't be saved", respond: fail, expected: [false, 20_000] },
  {
    edits: "are saved",
    respond: () => new Promise<boolean>((resolve) => setTimeout(resolve, 19_999, true)),
    expected: [true, 19_999]
  },
  {
    edits: "are too large",
    respond: () => Promise.reject(new Yjs.DocumentTooLarge({ name: "notes", maxDocumentBytes: 1 })),
    expected: [false, 0]
  }
])("If the edits $edits, `close` has this result and duration: $expected", async ({ expected, respond }) => {
  const closing = bind(respond).binding.close().then((isSaved) => [isSaved, Date.now()])
  await pass(30_000)
  expect([await closing, vi.getTimerCount()]).toEqual([expected, 0])
})
