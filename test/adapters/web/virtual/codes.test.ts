// The code of a CallError and its mayHaveRun reach web clients.
import { assert, describe } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { itVirtual } from "../../../support/virtualTime.ts"
import { asking, startFeeds } from "../routes.ts"
import { office } from "./desks.ts"
import { protocols } from "./wire.ts"

const fails = (call: Effect.Effect<unknown, object>, code: string, mayHaveRun: boolean) =>
  Effect.map(Effect.flip(call), (error) => assert.include(error, { code, mayHaveRun }))

describe.for(protocols)("over %s", (protocol) => {
  itVirtual("mayHaveRun is false only for a rejected call", () =>
    Effect.gen(function* () {
      const { remote } = yield* office(protocol, { timeout: "1 second" })
      yield* fails(remote("nobody").Notes(), "NotRegistered", false)
      yield* fails(remote("a").Bid({ cents: 0 }), "Encoding", false)
      yield* fails(remote("a").Note({ text: "slow", ms: 2000 }), "Timeout", true)
    }))

  itVirtual("a stream fails with mayHaveRun if a recheck of `allow` times out", () =>
    Effect.gen(function* () {
      let checks = 0
      const { remote } = yield* office(protocol, { allow: () => checks++ === 0 ? Effect.succeed(true) : Effect.never })
      const ticks = Stream.runDrain(remote("a").Ticks({ ms: 3_600_000 }))
      yield* fails(ticks, "MailboxFull", true)
      yield* fails(ticks, "MailboxFull", false)
    }))
})

itVirtual("a rejection has mayHaveRun after a lost attempt", () =>
  Effect.gen(function* () {
    const { remote, wire } = yield* office("http")
    let lost = 1
    wire.proxy = (pass) => pass().then((response) => lost-- > 0 ? new Response("", { status: 503 }) : response)
    yield* fails(remote("nobody").Notes(), "NotRegistered", true)
  }))

itVirtual("plain HTTP has code and mayHaveRun in the body", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    assert.include(JSON.parse((yield* ask("POST /feeds/nobody/Clear")).text), {
      code: "NotRegistered",
      mayHaveRun: false
    })
    assert.include(JSON.parse((yield* ask("POST /feeds/a/Forward")).text), { code: "NotRegistered", mayHaveRun: true })
  }))
