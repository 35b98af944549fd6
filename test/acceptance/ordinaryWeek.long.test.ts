import { it } from "vitest"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../engine/support.ts"
import { runOrdinaryWeek } from "./ordinaryWeek.ts"

it.each(TestCluster.backends)(
  "a cluster on %s survives an ordinary week",
  (backend) => runOrdinaryWeek(backend, Placement.rendezvous),
  TIMEOUT_MS
)
