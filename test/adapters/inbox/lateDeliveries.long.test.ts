// A receiver without a stored state demands no ticket. It must still doubt a late delivery to an earlier state of its name.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Dispatch } from "../../../src/Dispatch.ts"
import { Deliver } from "../../../src/messaging/calls/storedSendMessages.ts"
import type { Receipt, SendBatch } from "../../../src/durable/sends/rules.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { good, handledBy, openCluster, send, stateOf } from "./cluster.ts"
import { removeRow, rowOf, spoilRow, spoilState } from "./rows.ts"

const reset = good.Billing.use((billing) => billing.reset("acme", { dropState: true }))
const recreate = good.Billing.use((billing) =>
  Effect.andThen(billing.unregister("acme"), billing.register("acme", good.Account, {}))
)

/** Delivers a message as an outdated instance of its inbox would, with the proof that it once had. */
const deliverLate = (continuity: number) => {
  const delivery: SendBatch = {
    from: { sworm: "inbox/Billing/Account", name: "acme" },
    series: "outdated",
    to: "acme",
    name: "acme",
    type: "Account",
    sends: [{ number: 1, tag: "Add", payload: new Uint8Array(msgpack.encode({ id: "late" })), span: null }],
    proof: { continuity, ticket: undefined },
    isLastTry: false
  }
  return Effect.flatMap(
    Dispatch,
    ({ call }) => call({ sworm: "Billing", name: "acme", timeoutMs: 20_000 }, Deliver, delivery)
  ) as Effect.Effect<Receipt, unknown>
}

describe.each(["strict", "gossip"] as const)("on the %s backend, a late delivery is doubted", (backend) => {
  it.each(
    [
      ["after a restart", Effect.void, Effect.void],
      ["after a reset", Effect.void, reset],
      ["by a new process with the name", Effect.void, recreate],
      ["after the reset of a state that can't be decoded", spoilState("acme"), reset],
      ["after the reset of a damaged row", spoilRow("acme"), reset],
      ["after the loss of the row", removeRow("acme"), Effect.void]
    ] as const
  )("%s", async (_, damage, repair) => {
    const { get, pass, start, until, world } = await openCluster(good, { backend, hosts: ["a"] })
    await get(send("acme", "first"))
    await until(stateOf("acme", "first"), "Done")
    // The receiver forgets its sender, so only its ledger or its lineage can reveal the duplicate.
    await pass(10_000)
    const { continuity } = (await get(rowOf("acme")))!
    world.crash("a")
    await get(damage)
    await start("a")
    await pass(15_000)
    await get(Effect.asVoid<unknown, unknown, Effect.Services<typeof reset>>(repair))
    const { handled, obstacle } = await get(deliverLate(continuity))
    assert.deepStrictEqual([handled, obstacle?._tag], [0, "Doubted"])
    await get(send("acme", "next"))
    await until(Effect.map(handledBy("acme"), (ids) => ids.filter((id) => id !== "first")), ["next"])
  }, TIMEOUT_MS)
})
