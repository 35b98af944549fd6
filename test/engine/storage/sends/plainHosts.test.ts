// A host without durable names delivers no sends, so it is given no process that has some.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { Handoff } from "@sworm/sworm"
import { ADA, backends, Tellers } from "./tellers.ts"

const RECEIVER = "receiver@a"

describe.each(backends)("on %s, in a cluster where one host has no durable names", (backend) => {
  it("a process with a pending send is never moved or drained to that host, and keeps its send through a failover", async () => {
    const bank = await new Tellers(backend, 1, { plainHost: "b" }).open(["a", "b"], ADA, RECEIVER)
    const { cluster } = bank
    await bank.done("a", ADA, `>${RECEIVER} wait door;+paid`)

    const move = Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Bank", ADA, "b"))
    assert.match((await cluster.get("a", () => Effect.flip(move))).message, /would erase: it lacks durable: true/)
    const drain = Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runLast(handoff.drain({ deadline: 500 })))
    const { stays } = Option.getOrThrow(await cluster.get("a", () => drain))
    assert.match(stays.find(({ name }) => name === ADA)!.detail, /Start a node that hosts "Bank" with durable names/)

    cluster.world.crash("a")
    await bank.do("b", ADA, "+on b")

    bank.opened.add("door")
    await bank.restart("a")
    await bank.settled([ADA, RECEIVER])
    assert.deepStrictEqual(await bank.lines("a", RECEIVER), ["paid"])
  })
})
