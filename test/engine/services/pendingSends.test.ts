import { expect, it } from "vitest"
import { overdueSends, sendsOf, sendTotals } from "../../../src/services/inspection/pendingSends.ts"
import type { SendsOfProcess } from "../../../src/durable/sends/storedSends.ts"
import { stub, times } from "../../support/stubs.ts"

const NOW_MS = 100_000
/** A send's number contains its time. */
const NUMBERS_PER_MS = 1000

const send = (ageMs: number, name = "a", sworm = "Banks") => ({
  sworm,
  name,
  tag: "Pay",
  payload: "private",
  number: (NOW_MS - ageMs) * NUMBERS_PER_MS
})

const sender = (sworm: string, pending: Array<object>, senders: Array<object> = []): SendsOfProcess =>
  stub({
    pending,
    why: ({ name }: { name: string }) => name === "full" ? "its mailbox is full" : undefined,
    process: { sworm, name: "payer", isDraining: true, wallMs: () => NOW_MS, image: { parts: { ledger: { senders } } } }
  })

const summaryOf = (sends: SendsOfProcess) => sendsOf(stub({ of: () => sends }), sends.process)

it("The totals of a sworm count all its sends, and have the age of the oldest", () => {
  const all = [sender("A", [send(3)]), sender("A", [send(9), send(1)]), sender("B", []), sender("A", [send(5)])]
  expect(sendTotals(stub({ all }))).toEqual([{ sworm: "A", pending: 4, oldestMs: 9 }, {
    sworm: "B",
    pending: 0,
    oldestMs: 0
  }])
})

it("A summary has no payloads and no negative ages", () => {
  expect(summaryOf(sender("A", [send(-5)]))?.oldest).toEqual([{
    sworm: "Banks",
    name: "a",
    message: "Pay",
    ageMs: 0,
    why: "it is being delivered"
  }])
})

it("Only the first send to each receiver has a reason for failing", () => {
  const summary = summaryOf(sender("A", [send(3, "full"), send(2, "full"), send(1, "full", "Shops")]))
  expect(summary?.oldest.map(({ why }) => why)).toEqual([
    "its mailbox is full",
    "it follows an earlier send to this receiver",
    "its mailbox is full"
  ])
})

it("A summary counts all sends and distinct senders, and lists the first 50 of each", () => {
  const senders = times(52, (index) => ({ sworm: "B", name: `n${index}` }))
  expect(summaryOf(sender("A", times(51, (index) => send(99 - index)), [...senders, ...senders]))).toMatchObject({
    pending: 51,
    oldest: times(50, (index) => ({ ageMs: 99 - index })),
    senders: 52,
    firstSenders: senders.slice(0, 50),
    isEnding: true
  })
})

it("A process has a summary only if it has sends or senders", () => {
  expect(summaryOf(sender("A", []))).toBeUndefined()
  expect(summaryOf(sender("A", [], [{ sworm: "B", name: "b" }]))).toMatchObject({ pending: 0, senders: 1 })
})

it("Sends are overdue after ten seconds, and the oldest is described", () => {
  const recent = sender("C", [send(9999)])
  expect(overdueSends(stub({ all: [recent] }))).toBeUndefined()
  const all = [sender("A", [send(10_000)]), sender("B", [send(12_900, "full"), send(11_000)]), recent]
  expect(overdueSends(stub({ all }))).toEqual({
    count: 3,
    text: 'The send "Pay" of "payer" of "B" to "full" of "Banks" has been pending for 12 s: its mailbox is full'
  })
})
