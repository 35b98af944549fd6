import { it } from "vitest"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../engine/support.ts"
import { runOrdinaryWeek } from "./ordinaryWeek.ts"

for (const backend of TestCluster.backends) {
  for (const placement of [Placement.rendezvous, Placement.keepMajority()]) {
    it(
      `a cluster on ${backend} with the placement ${placement.name} survives an ordinary week`,
      () => runOrdinaryWeek(backend, placement),
      TIMEOUT_MS
    )
  }
}
