// Nightly only.
// The conformance suite on etcd's in-memory stand-in, with a reliable network.
import { Effect } from "effect"
import * as Etcd from "@sworm/sworm/etcd"
import { harnessOn } from "../adapters/etcd/nodes.ts"
import { conformanceInVirtualTime } from "./suite.ts"

conformanceInVirtualTime(
  "etcd",
  Effect.flatMap(Etcd.EtcdMemory.make, (etcd) => harnessOn((name) => etcd.client({ name }), { sleepingNames: true }))
)
