// Nightly only.
// Sources report invalid responses as errors.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Stream } from "effect"
import { consul, kubernetes, type Source, SourceError } from "@sworm/sworm/discovery"
import { parseList } from "../../../adapters/discovery/addressLists.ts"
import { parseAddress } from "../../../adapters/websocket/address.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { TransportError } from "../../../src/SwormError.ts"
import { pod, startCluster } from "./apiServer.ts"
import { startAgent } from "./consulAgent.ts"

const TIMES = 300

const odd: ReadonlyArray<unknown> = [null, true, -1, 1e300, "", "\u0000", "..", "a b:[", [], [null], {}, { status: {} }]

/** A document like this one, with something in it that does not belong there, or with its end cut off. */
const spoil = (document: unknown, random: () => number): string => {
  const rate = random() * 0.2
  const text = JSON.stringify(
    document,
    (_, value) => random() < rate ? structuredClone(odd[Math.floor(random() * odd.length)]) : value
  )
  return random() < 0.2 ? text.slice(0, Math.floor(random() * text.length)) : text
}

/** Checks that a source returns only valid addresses, or fails; returns whether it found any. */
const check = (source: Source, given: () => string) =>
  Effect.map(Effect.exit(source.look), (exit) => {
    if (Exit.isSuccess(exit)) assert.isTrue(exit.value.every((one) => typeof one === "string"), given())
    else assert.instanceOf(Cause.squash(exit.cause), SourceError, given())
    return Exit.isSuccess(exit)
  })

const checkMany = (source: Source, answer: (text: string) => void, document: unknown, seed: number) =>
  Effect.gen(function* () {
    const random = seededRandom(seed)
    let [good, bad] = [0, 0]
    for (let time = 0; time < TIMES; time++) {
      const text = spoil(document, random)
      answer(text)
      if (yield* check(source, () => text)) good++
      else bad++
    }
    assert.isAbove(good, 10)
    assert.isAbove(bad, 10)
  })

describe("an invalid response", () => {
  it.live("of Kubernetes, to a request or a watch, is reported", () =>
    Effect.gen(function* () {
      const { api, credentials, url } = yield* startCluster
      const source = kubernetes({ labelSelector: "a", credentials, url })
      const pods = [pod("a", "10.0.0.1"), pod("b", "10.0.0.2", { phase: "Pending" })]
      const answer = (text: string): void => void (api.raw = text)
      yield* checkMany(source, answer, { metadata: { resourceVersion: "5" }, items: pods }, 1)
      const random = seededRandom(2)
      for (let time = 0; time < TIMES / 3; time++) {
        api.raw = undefined
        yield* source.look
        api.raw = [1, 2, 3].map(() => spoil({ type: "ADDED", object: pods[0] }, random)).join("\n")
        const exit = yield* Effect.exit(Stream.runDrain(source.news!))
        if (Exit.isFailure(exit)) assert.instanceOf(Cause.squash(exit.cause), SourceError, api.raw)
      }
    }))

  it.live("of Consul is reported", () =>
    Effect.gen(function* () {
      const { agent, url } = yield* startAgent
      const instance = { Node: { Address: "10.0.0.1" }, Service: { Address: "", Port: 4100 } }
      const answer = (text: string): void => void (agent.refusal = { code: 200, text })
      yield* checkMany(consul({ service: "a", url }), answer, [instance, instance], 3)
    }))

  it("in a list is reported for each entry that is no address", () => {
    const random = seededRandom(4)
    const pieces = [
      "a",
      "-",
      ".",
      ":",
      "[",
      "]",
      "4100",
      "99999",
      "10.0.0.1",
      "fd00::1",
      "#",
      " ",
      ",",
      "\n",
      "\r",
      "\ufeff",
      "é",
      "%"
    ]
    for (let time = 0; time < 5_000; time++) {
      const text = Array.from({ length: 1 + random() * 12 }, () => pieces[Math.floor(random() * pieces.length)]).join(
        ""
      )
      const { addresses, invalid } = parseList(text)
      for (const one of addresses) assert.notInstanceOf(parseAddress(one), TransportError, JSON.stringify(text))
      for (const { line, text: entry } of invalid) {
        assert.include(text.split(/\r\n|[\n\r]/)[line - 1], entry, JSON.stringify(text))
      }
    }
  })
})
