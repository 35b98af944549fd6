// What a node finds out about the releases of others, and how it adapts its requests.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { type Exchange, NoAnswer } from "../../../src/requests/exchange.ts"
import { makeRequests } from "../../../src/requests/requests.ts"
import { ABILITIES, Method } from "../../../src/requests/table.ts"
import { Peers } from "../../../src/requests/peers.ts"
import { SnapshotSender } from "../../../src/snapshots/sending.ts"
import { onTheWire } from "../../decoders/requests.ts"

type Respond = (method: number, body: ReadonlyArray<unknown>) => Exit.Exit<unknown, NoAnswer>

const dies = (text: string): Exit.Exit<never, NoAnswer> => Exit.fail(new NoAnswer("b", `it failed: ${text}`, "Died"))

/** Requests to the member "b", which responds like this. `sent`: the number and the length of each. */
const askingB = (respond: Respond, letsSleep?: boolean) => {
  const b = { boot: 1 }
  const sent: Array<readonly [method: number, length: number]> = []
  const exchange: Exchange = {
    ask: (_, method, body) =>
      Effect.suspend(() => {
        sent.push([method, (body as ReadonlyArray<unknown>).length])
        return respond(method, body as ReadonlyArray<unknown>)
      }),
    answer: () => {},
    announce: () => {},
    underWay: () => 0
  }
  return { b, sent, requests: makeRequests(exchange, { member: () => b, letsSleep }) }
}

const named = { sworm: "S", name: "name" }
const longOffer = Method.offer.body.decode(onTheWire.offer[3]![0])
const prepared = Exit.succeed([true, 9, 8])
const firstRelease: Respond = (method, { length }) =>
  method > 22
    ? dies(`Cause([Die("no method ${method}")])`)
    : length > 7
    ? dies("Cause([Die(BadFrame: Expected an array of 7)])")
    : prepared

describe("[U4] a node of an earlier release", () => {
  it.effect("gets the earlier form of a request, from then on at once, until it restarts", () =>
    Effect.gen(function* () {
      const { b, requests, sent } = askingB(firstRelease)
      const offer = requests.ask("b", Method.offer, longOffer, 1000)
      for (const _ of [1, 2]) assert.isTrue((yield* offer).ok)
      b.boot++
      yield* offer
      assert.deepStrictEqual(sent.map(([, length]) => length), [10, 7, 7, 10, 7])
    }))

  it.effect("[H23] gets the whole state in place of a patch, from then on at once", () =>
    Effect.gen(function* () {
      const { requests, sent } = askingB((method) => method === 19 ? Exit.succeed([0, 0]) : dies(`no method ${method}`))
      const changes = Method.patch.body.decode(onTheWire.patch[1]![0])
      const kept = new SnapshotSender(requests).send("1/b", { whole: () => changes, changes, bytes: 1 })
      for (const _ of [1, 2]) assert.strictEqual((yield* kept).outcome, "kept")
      assert.deepStrictEqual(sent.map(([method]) => method), [24, 19, 19])
    }))

  it.effect("is asked again for what can't be done without, since it may only have been starting", () =>
    Effect.gen(function* () {
      const { requests, sent } = askingB(firstRelease)
      const restart = Effect.flip(requests.ask("b", Method.restart, named, 1000))
      for (const _ of [1, 2]) assert.strictEqual((yield* restart).reason, "Unknown")
      assert.lengthOf(sent, 2)
    }))

  it.effect.each<
    readonly [letsSleep: boolean | undefined, response: Exit.Exit<unknown, NoAnswer>, can: boolean | undefined]
  >([
    [undefined, Exit.succeed(["it has stopped hosting"]), true],
    [undefined, dies("no method 34"), false],
    [undefined, dies("TypeError: a defect"), undefined],
    [true, Exit.succeed(true), true],
    [true, Exit.succeed(["it has stopped hosting"]), false]
  ])("is probed for whether names may sleep: %#", ([letsSleep, response, can]) =>
    Effect.gen(function* () {
      const { requests: { peers } } = askingB(() => response, letsSleep)
      assert.strictEqual(yield* peers.allLetSleep(["1/b"], 1000), can)
    }))
})

describe("a node that has announced its abilities", () => {
  const from = { id: "b", boot: 1, address: "" }

  it.effect("is not probed for what it lacks", () =>
    Effect.gen(function* () {
      const { requests, sent } = askingB(() => prepared)
      requests.peers.onAnnounced(from, [Method.offer.number, "an ability of a later release"])
      yield* requests.ask("b", Method.offer, longOffer, 1000)
      assert.strictEqual((yield* Effect.flip(requests.ask("b", Method.restart, named, 1000))).reason, "Unknown")
      assert.isFalse(yield* requests.peers.allLetSleep(["1/b"], 1000))
      assert.deepStrictEqual(sent, [[8, 7]])
    }))

  it.effect("is not taken for an earlier release, even if it fails with the words of one", () =>
    Effect.gen(function* () {
      const { requests, sent } = askingB(firstRelease)
      requests.peers.onAnnounced(from, requests.peers.own)
      assert.strictEqual((yield* Effect.flip(requests.ask("b", Method.offer, longOffer, 1000))).reason, "Died")
      assert.strictEqual((yield* Effect.flip(requests.ask("b", Method.restart, named, 1000))).reason, "Died")
      assert.lengthOf(sent, 2)
    }))

  it("may have been replaced by an earlier release when it has restarted", () => {
    const { b, requests: { peers } } = askingB(firstRelease)
    peers.onAnnounced(from, peers.own)
    b.boot++
    assert.isUndefined(peers.can("b", "longOffers"))
  })

  it("is remembered however many visitors come, and they are not", () => {
    const members = new Map([["b", { boot: 1 }]])
    const peers = new Peers(() => Effect.never, { member: (id) => members.get(id), letsSleep: undefined })
    peers.onAnnounced(from, peers.own)
    for (let n = 0; n < 2000; n++) peers.onAnnounced({ ...from, id: `visitor ${n}` }, peers.own)
    members.set("visitor 0", { boot: 1 })
    assert.deepStrictEqual([peers.can("b", "longOffers"), peers.can("visitor 0", "longOffers")], [true, undefined])
  })
})

it("the names of abilities never change, since nodes announce them", () => {
  assert.includeMembers([...ABILITIES], ["longOffers", "commitHeaders", "settleAttachments", "sleepingNames"])
})

describe("a failure of the receiver is not taken for an earlier release", () => {
  it.effect.each([
    "TypeError: a defect",
    "there is no method in it",
    "no method 80",
    "BadFrame: Expected an array of 3"
  ])(
    "%s",
    (text) =>
      Effect.gen(function* () {
        const { requests, sent } = askingB(() => dies(text))
        const offer = Effect.flip(requests.ask("b", Method.offer, longOffer, 1000))
        for (const _ of [1, 2]) assert.strictEqual((yield* offer).reason, "Died")
        assert.deepStrictEqual(sent, [[8, 10], [8, 10]])
      })
  )
})

it.effect.each([{ reply: [3] }, { reply: [3, {}] }])(
  "a reply that doesn't fit its request is a failure, not a defect: %j",
  ({ reply }) =>
    Effect.gen(function* () {
      const { requests } = askingB(() => Exit.succeed(reply))
      const two = [1, 2].map(() => ({ ...named, registrations: [] }))
      const { detail } = yield* Effect.flip(requests.ask("b", Method.unregisterAll, two, 1000))
      assert.strictEqual(detail, "its answer can't be read")
    })
)
