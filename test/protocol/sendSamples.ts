/** A ledger, a delivery and receipts that use every field. */
import type { Receipt, SendBatch, SendLedger, StoredSend } from "../../src/durable/sends/rules.ts"

const plain: StoredSend = {
  series: "1800000000000/a/1",
  number: 1_800_000_000_123_000,
  sworm: "Bank",
  name: "bo",
  pinned: undefined,
  type: "Account",
  tag: "Credit",
  payload: Uint8Array.of(5),
  start: undefined,
  span: null
}

const full: StoredSend = {
  ...plain,
  number: plain.number + 1,
  name: "robert",
  pinned: "bo",
  start: { args: Uint8Array.of(0x80), restart: "temporary" },
  span: ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331", true]
}

const refusal = { reason: "Failed", detail: "declined", error: Uint8Array.of(1) } as const
const sender = { series: "1800000000000/b/2", number: 7, sworm: "Shops", name: "cy", to: "ada" }

export const ledger: SendLedger = {
  pending: [plain, full],
  lastNumber: full.number,
  senders: [{ ...sender, serial: 3, refusal: undefined }, { ...sender, to: "adele", serial: 4, refusal }],
  lastSerial: 4,
  refunds: undefined,
  forgottenNumber: 6,
  forgottenSerial: 2
}

export const delivery: SendBatch = {
  from: { sworm: "Bank", name: "ada" },
  series: plain.series,
  to: "robert",
  name: "bo",
  type: "Account",
  sends: [plain, full].map(({ number, payload, span, tag }) => ({ number, tag, payload, span })),
  proof: { continuity: 9, ticket: 4 },
  isLastTry: true
}

export const receipts: ReadonlyArray<Receipt> = ([
  undefined,
  { _tag: "Refused", refusal },
  { _tag: "Died", detail: "boom" },
  { _tag: "Later", detail: "busy" },
  { _tag: "Doubted", proof: { continuity: 9, ticket: undefined } },
  { _tag: "Alias", name: "bo" },
  { _tag: "Ending", wait: undefined },
  { _tag: "Full", depth: 2 }
] as const).map((obstacle) => ({ handled: 1, obstacle }))
