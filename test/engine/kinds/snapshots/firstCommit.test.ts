// After a failover, messages wait for the first commit and for the start of `run`, in whichever order those happen.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../../support.ts"
import { backends, BO, openBank } from "../../durable/sends/tellers.ts"

const WRITE_MS = 100

describe.each(backends)("after a failover on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("a call that arrives after `run` has begun is delayed only by writes to the store", async () => {
    let runs = 0
    const run = ({ name }: { readonly name: string }) =>
      Effect.andThen(Effect.sync(() => name === BO && runs++), Effect.never)
    const bank = await openBank(backend, { run })
    await bank.done("a", BO, "+before")
    bank.onWrite = ({ store }, apply) => store === "snapshots" ? Effect.delay(apply, WRITE_MS) : apply
    runs = 0
    bank.cluster.world.crash("b")
    await bank.cluster.until("run has begun again", () => runs > 0)
    const sinceMs = bank.cluster.nowMs
    await bank.done("a", BO, "+after")
    // The call waits for two writes: the instance's first commit, and its own.
    assert.isBelow(bank.cluster.nowMs - sinceMs, 3 * WRITE_MS)
  })
})
