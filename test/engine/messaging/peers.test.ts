// What a node finds out about the releases of others.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { type Exchange, NoResponse } from "../../../src/messaging/requests/exchange.ts"
import { makeRequests } from "../../../src/messaging/requests/requests.ts"
import { Method, PEER_CAPABILITIES } from "../../../src/messaging/requests/table.ts"
import { Peers } from "../../../src/messaging/requests/peers.ts"

type Respond = (method: number, body: ReadonlyArray<unknown>) => Exit.Exit<unknown, NoResponse>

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
    countInFlight: () => 0
  }
  return { b, sent, requests: makeRequests(exchange, { member: () => b, letsSleep }) }
}

const named = { sworm: "S", name: "name" }

it.effect.each<readonly [response: Exit.Exit<unknown, NoResponse>, lets: boolean | undefined]>([
  [Exit.succeed(true), true],
  [Exit.succeed(false), false],
  [Exit.fail(new NoResponse("b", "it can't be reached")), undefined]
])(
  "on a strict backend, a node whose supported features are unknown is asked whether processes may sleep: %#",
  ([response, lets]) =>
    Effect.gen(function* () {
      const { requests: { peers } } = askingB(() => response, true)
      assert.strictEqual(yield* peers.doAllSupportSleeping(["1/b"], 1000), lets)
    })
)

describe("a node that has announced its supported features", () => {
  const from = { id: "b", boot: 1, address: "" }

  it("isn't assumed to keep them after a restart, which may be a downgrade", () => {
    const { b, requests: { peers } } = askingB(() => Exit.void)
    peers.onAnnounced(from, peers.own)
    b.boot++
    assert.isUndefined(peers.can("b", "sleepingNames"))
  })

  it("is remembered however many visitors connect, whereas the oldest visitor's features are forgotten", () => {
    const members = new Map([["b", { boot: 1 }]])
    const peers = new Peers(() => Effect.never, { member: (id) => members.get(id), letsSleep: undefined })
    peers.onAnnounced(from, peers.own)
    for (let n = 0; n < 2000; n++) peers.onAnnounced({ ...from, id: `visitor ${n}` }, peers.own)
    members.set("visitor 0", { boot: 1 })
    assert.deepStrictEqual([peers.can("b", "sleepingNames"), peers.can("visitor 0", "sleepingNames")], [
      true,
      undefined
    ])
  })
})

it("the names of supported features never change, since nodes announce them to each other", () => {
  assert.includeMembers([...PEER_CAPABILITIES], ["sleepingNames", "version5", "version6", "version7"])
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
