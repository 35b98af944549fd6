// The stored form of a ledger, and the forms of deliveries and receipts.
import { assert, describe, it } from "vitest"
import { decodeAttachments, packImage } from "../../src/process/image/formats.ts"
import { bytesOf, unpack } from "../../src/process/image/packedState.ts"
import { NO_EXTRAS } from "../../src/protocol/rules/claimExtras.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import type { SendLedger, SendRejection } from "../../src/durable/sends/rules.ts"
import { decodeSnapshot, encodeSnapshot } from "../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { decodeClaim, encodeClaim } from "../../src/protocol/wire/entries.ts"
import * as Wire from "../../src/durable/sends/codec.ts"
import { delivery, ledger, receipts } from "./sendSamples.ts"
import { claim } from "./support.ts"

const sent = (fields: unknown): unknown => msgpack.decode(new Uint8Array(msgpack.encode(fields)))

/** A snapshot as stores have it. Never change it: later releases have to read it. */
const STORED = [
  "mgMCrzE4MDAwMDAwMDAwMDAvYZDLQnoxhcUHsAAJw6dBY2NvdW50xQEykl/GAAABK5SmYWdlbmRhAACTkMOQlKVzZW5kcwAAlpKasTE4MDAwMDAw",
  "MDAwMDAvYS8xy0MZlFyiaYHgpEJhbmuiYm/Ap0FjY291bnSmQ3JlZGl0xAEFwMCasTE4MDAwMDAwMDAwMDAvYS8xy0MZlFyiaYHkpEJhbmumcm9i",
  "ZXJ0omJvp0FjY291bnSmQ3JlZGl0xAEFksQBgAKT2SAwYWY3NjUxOTE2Y2Q0M2RkODQ0OGViMjExYzgwMzE5Y7BiN2FkNmI3MTY5MjAzMzMxw8tD",
  "GZRcommB5JKXsTE4MDAwMDAwMDAwMDAvYi8yB6VTaG9wc6JjeaNhZGEDwJexMTgwMDAwMDAwMDAwMC9iLzIHpVNob3BzomN5pWFkZWxlBJMAqGRl",
  "Y2xpbmVkxAEBBAYCwA=="
].join("")

describe("a stored snapshot with a record of sends", () => {
  const timerState = { timers: [], ended: [], isStopping: true }

  it("is decoded from its fixed format", () => {
    const snapshot = decodeSnapshot(msgpack.decode(Uint8Array.from(atob(STORED), (char) => char.charCodeAt(0))))
    const { answers, state } = unpack(snapshot.state as Uint8Array)
    const attachments = decodeAttachments(undefined, answers, { nowMs: 0, wallMs: 0 })
    assert.deepStrictEqual([state, attachments.timerState, attachments.ledger], [95, timerState, ledger])
  })

  it("is encoded in the same format", () => {
    const state = bytesOf(packImage(95, { timerState, ledger }))
    const rest = { epoch: 3, seq: 2, holder: "1800000000000/a", after: [], takenMs: 1_800_000_000_123, continuity: 9 }
    const bytes = msgpack.encode(encodeSnapshot({ ...rest, isComplete: true, type: "Account", state, handled: null }))
    assert.strictEqual(btoa(String.fromCharCode(...bytes)), STORED)
  })
})

describe("sends on the wire", () => {
  it("a delivery keeps its fixed fields", () => {
    const [first, second] = delivery.sends.map(({ number, payload, span }) => [number, "Credit", payload, span])
    const fields = ["Bank", "ada", "1800000000000/a/1", "robert", "bo", "Account", [first, second], [9, 4], true]
    assert.deepStrictEqual(Wire.deliveryFormat.encode(delivery), fields)
    assert.deepStrictEqual(Wire.deliveryFormat.decode(sent(fields)), delivery)
    const bound = { ...delivery, boundTo: { store: "main", server: 7 } }
    assert.deepStrictEqual(Wire.deliveryFormat.decode(sent([...fields, ["main", 7], "a later field"])), bound)
  })

  it("receipts keep their fixed fields", () => {
    const refused = [0, [0, "declined", Uint8Array.of(1)]]
    const obstacles = [null, refused, [1, "boom"], [2, "busy"], [3, [9, null]], [4, "bo"], [5, null], [6, 2]]
    assert.deepStrictEqual(receipts.map(Wire.receiptFormat.encode), obstacles.map((obstacle) => [1, obstacle]))
    assert.deepStrictEqual(obstacles.map((one) => Wire.receiptFormat.decode(sent([1, one, "a later field"]))), receipts)
  })

  it.each([
    [
      "a delivery without sends",
      () => Wire.deliveryFormat.decode(Wire.deliveryFormat.encode({ ...delivery, sends: [] }))
    ],
    ["an unknown obstacle", () => Wire.receiptFormat.decode([0, [99, null]])],
    ["an unknown reason", () => Wire.rejectionFormat.decode([99, "", null])],
    ["a negative count", () => Wire.receiptFormat.decode([-1, null])],
    ["half a ledger", () => Wire.ledgerFormat.decode((Wire.ledgerFormat.encode(ledger) as Array<unknown>).slice(0, 3))]
  ])("%s is rejected", (_, decode) => assert.throws(decode))

  it("the claim of a process with sends has a type that earlier releases don't host", () => {
    const marked = claim(1, ["1/5/a"], { extras: { ...NO_EXTRAS, hasSends: true } })
    assert.include(JSON.stringify(encodeClaim(marked)), JSON.stringify("Counter\nsends"))
    const { extras, spec } = decodeClaim(sent(encodeClaim(marked)))
    assert.deepStrictEqual([spec?.type, extras?.hasSends], ["Counter", true])
  })
})

it("random records of sends arrive unchanged, and share no bytes with their frame", () => {
  const random = seededRandom(1)
  const below = (limit: number): number => Math.floor(random() * limit)
  const pick = <const A>(...all: ReadonlyArray<A>): A => all[below(all.length)]!
  const list = <A>(make: () => A): Array<A> => Array.from({ length: below(4) }, make)
  const text = (): string => list(() => pick("a", "\n", "é", "😀", " ", "/")).join("")
  const count = (): number => pick(0, below(300), below(2 ** 33), Number.MAX_SAFE_INTEGER - below(9))
  const bytes = (): Uint8Array => Uint8Array.from(list(() => 1 + below(255)))
  const id = () => ({ series: text(), number: count(), sworm: text(), name: text() })
  const refusal = (): SendRejection => ({
    reason: pick("Failed", "Crashed", "NotRegistered", "OutcomeUnknown"),
    detail: text(),
    error: pick(undefined, bytes())
  })
  for (let round = 0; round < 300; round++) {
    const one: SendLedger = {
      pending: list(() => ({
        ...id(),
        pinned: pick(undefined, text()),
        type: text(),
        tag: text(),
        payload: bytes(),
        start: pick(undefined, { args: bytes(), restart: pick("permanent", "transient", "temporary") }),
        span: pick(null, [text(), text(), true])
      })),
      lastNumber: count(),
      senders: list(() => ({ ...id(), to: text(), serial: count(), refusal: pick(undefined, refusal()) })),
      lastSerial: count(),
      refunds: pick(undefined, count()),
      forgottenNumber: count(),
      forgottenSerial: count()
    }
    const frame = new Uint8Array(msgpack.encode(Wire.ledgerFormat.encode(one)))
    const decoded = Wire.ledgerFormat.decode(msgpack.decode(frame))
    frame.fill(0)
    assert.deepStrictEqual(decoded, one, `round ${round}`)
  }
})
