// A host that keeps the sworm in memory delivers no sends, so it is given no process that has some.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { Handoff } from "@sworm/sworm"
import { ADA, backends, Tellers } from "./tellers.ts"

const RECEIVER = "receiver@a"

describe.each(backends)("on %s, in a cluster where one host keeps the sworm in memory", (backend) => {
  it("a process with a pending send is never moved or drained to that host, and keeps its send through a failover", async () => {
    const bank = await new Tellers(backend, 1, { plainHost: "b" }).open(["a"], ADA, RECEIVER)
    const { cluster } = bank
    cluster.start("b")
    await cluster.untilLasting("the nodes have met", () => ["a", "b"].every((id) => cluster.syncedOn(id).length === 2))
    await bank.done("a", ADA, `>${RECEIVER} wait door;+paid`)

    const move = Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Bank", ADA, "b"))
    assert.match(
      (await cluster.get("a", () => Effect.flip(move))).message,
      /it is durable, and that node keeps "Bank" in memory/
    )
    const drain = Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runLast(handoff.drain({ deadline: 500 })))
    const { stays } = Option.getOrThrow(await cluster.get("a", () => drain))
    assert.match(stays.find(({ name }) => name === ADA)!.detail, /Start a node that hosts it with durable: true/)

    cluster.world.crash("a")
    await bank.do("b", ADA, "+on b")

    bank.opened.add("door")
    await bank.restart("a")
    await bank.settled([ADA, RECEIVER])
    assert.deepStrictEqual(await bank.lines("a", RECEIVER), ["paid"])
  })
})
