// An inbox during rolling deploys and rollbacks of its program.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { allHandled, deadLetters, good, idsUpTo, inbox, openCluster, send, sendAll } from "./cluster.ts"

it.each(["strict", "gossip"] as const)(
  "on the %s backend, messages outlast a rollback to a program without the inbox, and reach its receivers",
  async (backend) => {
    const { deploy, get, pass, until } = await openCluster(good, { backend })
    await get(Effect.all([sendAll("acme", ["before", "refuse1"]), send("acme", "delayed", 60_000)]))
    await until(deadLetters, ["refuse1 Failed"])
    await deploy({ layer: good.accounts })
    await pass(90_000)
    await get(Effect.flip(send("acme", "without a host")))
    assert.deepStrictEqual(await get(allHandled), ["before"])
    // From now on, only the node "b" hosts the receivers.
    await deploy({ layer: inbox.layer }, ["a"])
    await until(allHandled, ["before", "delayed"], 120_000)
    await get(Effect.all([sendAll("acme", ["before", "refuse2"]), send("other", "new")]))
    await until(Effect.all([allHandled, deadLetters]), [["before", "delayed", "new"], [
      "refuse1 Failed",
      "refuse2 Failed"
    ]])
  },
  TIMEOUT_MS
)

it.each(["strict", "gossip"] as const)(
  "on the %s backend, each message counts once during two rolling deploys",
  async (backend) => {
    const { deploy, get, until } = await openCluster(good, { backend })
    const [accounts, sent, refused] = [idsUpTo(8, "account"), new Array<string>(), new Array<string>()]
    for (const [step, host] of ["a", "b", "a", "b"].entries()) {
      for (const account of accounts) {
        const [now, later, failing] = [
          `now ${step} ${account}`,
          `later ${step} ${account}`,
          `refuse ${step} ${account}`
        ]
        await get(Effect.all([sendAll(account, [now, failing]), send(account, later, 20_000)]))
        sent.push(now, later)
        refused.push(`${failing} Failed`)
      }
      await deploy(good, [host])
    }
    await until(Effect.all([allHandled, deadLetters]), [sent.sort(), refused.sort()], 120_000)
  },
  TIMEOUT_MS
)
