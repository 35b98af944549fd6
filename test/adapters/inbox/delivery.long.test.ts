// An inbox through long, broken deploys, and through races with its own deletion.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../../engine/support.ts"
import {
  allHandled,
  deadLetters,
  good,
  handledBy,
  idsUpTo,
  inbox,
  inboxNames,
  openCluster,
  programOf,
  send,
  sendAll
} from "./cluster.ts"

describe.each(["strict", "gossip"] as const)("an inbox on the %s backend", { timeout: TIMEOUT_MS }, (backend) => {
  it.each(["broken handler", "broken init", "broken schema"] as const)(
    "retries its messages during a deploy with a %s, and delivers them after the fix",
    async (version) => {
      const { deploy, get, log, pass, until } = await openCluster(programOf(version), { backend })
      await get(sendAll("acme", idsUpTo(3)))
      await pass(60_000)
      assert.deepStrictEqual([await get(allHandled), await get(deadLetters)], [[], []])
      assert.include(log(), 'The message "0" for "acme" in "inbox/Billing/Account" will be retried')
      await deploy(good)
      await until(allHandled, idsUpTo(3), 120_000)
    }
  )
})

describe("an inbox", { timeout: TIMEOUT_MS }, () => {
  it("reports a message as `Sending` while its receiver can't decode it, and delivers the backlog in order afterwards", async () => {
    const { deploy, get, pass, until } = await openCluster({ layer: inbox.layer })
    await deploy({ layer: programOf("broken schema").accounts }, ["b"])
    await get(sendAll("acme", idsUpTo(250)))
    await pass(30_000)
    assert.deepStrictEqual([await get(inbox.cancel("acme", "0")), await get(deadLetters)], ["Sending", []])
    assert.strictEqual((await get(Effect.flip(inbox.clear("acme"))))._tag, "Unavailable")
    await deploy({ layer: good.accounts }, ["b"])
    await get(sendAll("acme", idsUpTo(400).slice(250)))
    await until(handledBy("acme"), idsUpTo(400))
  })

  it("accepts messages that arrive while the empty inbox is deleted", async () => {
    const { get, until } = await openCluster(programOf("good", { rememberIds: 1 }))
    const race = (name: string, at: number) =>
      Effect.andThen(send(name, `${name} first`), Effect.delay(send(name, `${name} second`), 1940 + 2 * at))
    await get(Effect.forEach(idsUpTo(80), race, { concurrency: "unbounded" }), "a")
    await until(allHandled, idsUpTo(80).flatMap((name) => [`${name} first`, `${name} second`]).sort())
    await until(inboxNames, [])
  })
})
