// The rules of stored sends: numbers, limits, deliveries, and what a receiver remembers.
import { assert, describe, it } from "vitest"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import * as Rules from "../../src/durable/sends/rules.ts"

const { EMPTY_LEDGER, MAX_PENDING_BYTES, MAX_PENDING_SENDS, MAX_SEND_BYTES, MAX_WAITING_OUTBOXES } = Rules

const BO = { sworm: "Bank", name: "bo" }

const send = (number: number, change: Partial<Rules.StoredSend> = {}): Rules.StoredSend => ({
  ...BO,
  series: "one",
  number,
  pinned: undefined,
  type: "Account",
  tag: "Credit",
  payload: new Uint8Array(),
  start: undefined,
  span: null,
  ...change
})

const sized = (bytes: number): Partial<Rules.StoredSend> => ({ payload: new Uint8Array(bytes) })
const sends = (count: number): ReadonlyArray<Rules.StoredSend> => Array.from({ length: count }, (_, at) => send(at + 1))
const ledgerOf = (...pending: ReadonlyArray<Rules.StoredSend>): Rules.SendLedger => ({ ...EMPTY_LEDGER, pending })
const numbersOf = ({ pending }: Rules.SendLedger): ReadonlyArray<number> => pending.map(({ number }) => number)

const handled = (ledger: Rules.SendLedger, number: number, series = "one", to = "bo"): Rules.SendLedger =>
  Rules.withRecord(ledger, { sworm: "Bank", name: "ada", series, number, to, refusal: undefined })

describe("the sender of a send", () => {
  it.each([
    ["follows the clock", 0, 5.9, 5000],
    ["rises within a millisecond", 5000, 5, 5001],
    ["rises when the clock has gone back", 9000, 5, 9001]
  ])("picks a number that %s", (_, last, wallMs, number) => assert.strictEqual(Rules.nextNumber(last, wallMs), number))

  it("keeps its sends in the order of sending, and the last number when they are gone", () => {
    const ledger = sends(3).reduce(Rules.withSend, EMPTY_LEDGER)
    assert.deepStrictEqual(numbersOf(ledger), [1, 2, 3])
    assert.strictEqual(Rules.withoutSends(ledger, () => false), ledger)
    for (const after of [Rules.withoutSends(ledger, () => true), Rules.emptiedLedger(ledger)]) {
      assert.deepStrictEqual([after.pending, after.lastNumber, Rules.isInUse(after)], [[], 3, false])
    }
  })

  const args = { start: { args: new Uint8Array(1), restart: "transient" } } as const
  it.each([
    ["the 1,000th send", sends(MAX_PENDING_SENDS - 1), send(0), false, true],
    ["the 1,001st send", sends(MAX_PENDING_SENDS), send(0), false, false],
    ["the last byte", [send(1, sized(MAX_PENDING_BYTES - 1))], send(0, sized(1)), false, true],
    ["one byte more", [send(1, sized(MAX_PENDING_BYTES))], send(0, sized(1)), false, false],
    ["one byte more, of args", [send(1, sized(MAX_PENDING_BYTES))], send(0, args), false, false],
    ["the 2,000th send, from `returned`", sends(2 * MAX_PENDING_SENDS - 1), send(0), true, true],
    ["one more send from `returned`", sends(2 * MAX_PENDING_SENDS), send(0), true, false],
    ["the last byte from `returned`", [send(1, sized(2 * MAX_PENDING_BYTES - 1))], send(0, sized(1)), true, true],
    ["one byte more from `returned`", [send(1, sized(2 * MAX_PENDING_BYTES))], send(0, sized(1)), true, false]
  ])("decides whether its outbox has room for %s", (_, pending, next, isOfReturned, hasRoom) => {
    assert.strictEqual(Rules.hasRoomFor(ledgerOf(...pending), next, isOfReturned), hasRoom)
  })

  it.each([
    ["at most 100 sends", sends(101), 100],
    ["256 KiB at most", [send(1, sized(MAX_SEND_BYTES - 1)), send(2, sized(1)), send(3, sized(1))], 2],
    ["the first send, however large", [send(1, sized(MAX_SEND_BYTES + 1)), send(2)], 1],
    ["the sends of one series", [send(1), send(2, { series: "two" }), send(3)], 1],
    ["the sends for one process of an alias", [send(1), send(2, { pinned: "cy" })], 1],
    ["the sends for one type", [send(1), send(2), send(3, { type: "Shop" })], 2],
    ["nothing if no send is pending", [], 0]
  ])("delivers in one batch %s", (_, all, count) => assert.deepStrictEqual(Rules.nextBatch(all), all.slice(0, count)))

  it("removes a rejected send with the earlier ones to that name, and no other", () => {
    const refused = send(4)
    const ledger = ledgerOf(send(1), send(2, { name: "cy" }), send(3, { sworm: "Other" }), refused, send(5))
    assert.deepStrictEqual(numbersOf(Rules.withoutReturned(ledger, refused)), [2, 3, 5])
  })

  it("resolves the alias of each pending send only once", () => {
    const ledger = ledgerOf(send(1, { pinned: "first" }), send(2), send(3, { name: "cy" }))
    const { pending } = Rules.withPin(ledger, BO, "second")
    assert.deepStrictEqual(pending.map(({ pinned }) => pinned), ["first", "second", undefined])
  })

  it.each([
    ["that send", send(5), false],
    ["an earlier one", send(4), false],
    ["a later one", send(6), true],
    ["one of another series", send(5, { series: "two" }), true],
    ["one to another name", send(5, { name: "cy" }), true],
    ["one to another sworm", send(5, { sworm: "Other" }), true]
  ])("decides whether a send is complete while %s is pending", (_, pending, isDone) => {
    assert.strictEqual(Rules.hasFinishedSendsUpToNumber(ledgerOf(pending), BO, { series: "one", number: 5 }), isDone)
  })
})

describe("the receiver of a send", () => {
  it("has one record for each series of a sender, and each name that it has used", () => {
    const ledger = handled(handled(handled(handled(EMPTY_LEDGER, 1), 2), 3, "two"), 4, "one", "robert")
    const found = [["one", "bo"], ["two", "bo"], ["one", "robert"], ["two", "robert"]]
      .map(([series, to]) => Rules.recordOf(ledger, series!, to!)?.number)
    assert.deepStrictEqual([found, ledger.senders.length], [[2, 3, 4, undefined], 3])
    assert.strictEqual(Rules.withoutRecords(ledger, () => false), ledger)
  })

  // has forgotten number 5, with serial 1
  const forgetful = Rules.withoutRecords(handled(EMPTY_LEDGER, 5), () => true)
  it.each([
    ["no proof", 6, undefined, false],
    ["a higher number", 6, { continuity: 1, ticket: undefined }, true],
    ["a forgotten number", 5, { continuity: 1, ticket: undefined }, false],
    ["a proof for another process of its name", 6, { continuity: 2, ticket: 1 }, false],
    ["a ticket from before it forgot", 5, { continuity: 1, ticket: 0 }, false],
    ["a ticket from after that", 5, { continuity: 1, ticket: 1 }, true]
  ])("decides whether a send is new or a possible duplicate, given %s", (_, number, proof, isNew) => {
    assert.strictEqual(Rules.isNew(forgetful, 1, number, proof), isNew)
  })

  it("invalidates a sender's ticket when it forgets a send that it handled after issuing the ticket", () => {
    const before = handled(EMPTY_LEDGER, 1)
    const proof = { continuity: 1, ticket: Rules.issueSenderTicket(before) }
    assert.isTrue(Rules.isNew(Rules.withoutRecords(before, () => true), 1, 1, proof))
    assert.isFalse(Rules.isNew(Rules.withoutRecords(handled(before, 2), () => true), 1, 2, proof))
  })

  it("treats earlier sends as possible duplicates after its state was dropped", () => {
    const dropped = Rules.emptiedLedger(handled(EMPTY_LEDGER, 5))
    assert.isFalse(Rules.isNew(dropped, 1, 5, { continuity: 1, ticket: undefined }))
  })

  it.each([
    ["no pending send", [], undefined],
    ["sends that wait for something else", [0], 1],
    ["one such send among others", [MAX_WAITING_OUTBOXES, 0], 1],
    ["a chain of full outboxes", [MAX_WAITING_OUTBOXES - 1], MAX_WAITING_OUTBOXES],
    ["a cycle of full outboxes", [MAX_WAITING_OUTBOXES], "Refused"]
  ])("with a full outbox fails, delays or returns a send, given %s", (_, depths, expected) => {
    const obstacle = Rules.fullOutboxObstacle(depths)
    assert.strictEqual(obstacle?._tag === "Full" ? obstacle.depth : obstacle?._tag, expected)
  })
})

/** Senders with clocks that jump, and a network that repeats any delivery at any time. Returns the counts of the outcomes. */
const history = (seed: number): Record<"doubted" | "forgotten" | "handled", number> => {
  const random = seededRandom(seed)
  const pick = <A>(all: ReadonlyArray<A>): A | undefined => all[Math.floor(random() * all.length)]
  const counts = { doubted: 0, forgotten: 0, handled: 0 }
  const senders = ["one", "two", "three"].map((series) => ({
    series,
    ledger: EMPTY_LEDGER,
    proof: { continuity: 1, ticket: undefined } as Rules.Proof,
    sent: [] as Array<number>,
    arrived: [] as Array<number>
  }))
  type Sender = typeof senders[number]
  const network: Array<readonly [Sender, number, Rules.Proof]> = []
  let receiver = EMPTY_LEDGER

  const receive = (sender: Sender, number: number, proof: Rules.Proof): void => {
    const record = Rules.recordOf(receiver, sender.series, "bo")
    if (record === undefined && !Rules.isNew(receiver, 1, number, proof)) {
      counts.doubted++
      sender.proof = { continuity: 1, ticket: Rules.issueSenderTicket(receiver) }
      return
    }
    if (number > (record?.number ?? -1)) {
      counts.handled++
      sender.arrived.push(number)
      receiver = handled(receiver, number, sender.series)
    }
    // a receipt may be lost
    if (random() < 0.7) sender.ledger = Rules.withoutSends(sender.ledger, (one) => one.number <= number)
  }
  const deliver = (sender: Sender): void => {
    const [first] = sender.ledger.pending
    if (first !== undefined) receive(...network[network.push([sender, first.number, sender.proof]) - 1]!)
  }

  for (let step = 0; step < 200; step++) {
    const sender = pick(senders)!
    const { ledger, series } = sender
    const chance = random()
    if (chance < 0.15) {
      const number = Rules.nextNumber(ledger.lastNumber, random() * step)
      sender.ledger = Rules.withSend(ledger, send(number, { series }))
      sender.sent.push(number)
    } else if (chance < 0.55) deliver(sender)
    else if (chance < 0.8 && network.length > 0) receive(...pick(network)!)
    else {
      const before = receiver
      receiver = Rules.withoutRecords(
        receiver,
        (one) => one.series === series && Rules.hasFinishedSendsUpToNumber(ledger, BO, one)
      )
      if (receiver !== before) counts.forgotten++
    }
  }
  for (const sender of senders) {
    for (let tries = 0; tries < 1000 && sender.ledger.pending.length > 0; tries++) deliver(sender)
    assert.deepStrictEqual(sender.arrived, sender.sent, `seed ${seed}, series ${sender.series}`)
  }
  return counts
}

it("in random histories each send is handled once and in order, although its receiver drops old records", () => {
  const all = Array.from({ length: 200 }, (_, seed) => history(seed + 1))
  for (const kind of ["doubted", "forgotten", "handled"] as const) {
    assert.isAbove(all.reduce((sum, counts) => sum + counts[kind], 0), 1000, kind)
  }
})

describe("a process's first record of sends", () => {
  it("treats earlier sends and tickets as possible duplicates, and accepts later ones", () => {
    const [erased, ledger] = [Rules.firstLedger(1000), Rules.firstLedger(2000)]
    const isNew = (sentMs: number, ticket?: number): boolean =>
      Rules.isNew(ledger, 1, Rules.nextNumber(0, sentMs), { continuity: 1, ticket })
    assert.deepStrictEqual(
      [
        isNew(1500),
        isNew(1500, Rules.issueSenderTicket(erased)),
        isNew(1500, Rules.issueSenderTicket(ledger)),
        isNew(2001)
      ],
      [false, false, true, true]
    )
  })
})
