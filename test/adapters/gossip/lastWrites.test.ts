import { expect, it } from "@effect/vitest"
import { LastWrites } from "../../../adapters/gossip/failover/lastWrites.ts"
import { stub, times } from "../../support/stubs.ts"

it.each([[499, false, true], [500, false, false], [1, true, false]])(
  "after %i ms (all responded: %s), failover still waits for the last writes: %s",
  (afterMs, haveResponded, waits) => {
    let [nowMs, requests, completions] = [1000, 0, 0]
    const replication = {
      replica: { version: () => 1 },
      compareWithAll: () => requests++,
      peerVersions: { hasLatest: () => nowMs > 1000 && haveResponded }
    }
    const writes = new LastWrites(stub(replication), () => nowMs, () => {}, () => completions++)
    writes.start("dead")
    nowMs += afterMs
    times(2, () => writes.check())
    expect([writes.isPending("dead"), requests, completions]).toEqual([waits, 1, waits ? 0 : 1])
  }
)
