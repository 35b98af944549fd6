// Nightly only.
// The conformance suite on etcd's in-memory stand-in, with a reliable network.
import { Effect } from "effect"
import * as EtcdMemory from "../../adapters/etcd/memory.ts"
import { harnessOn } from "../adapters/etcd/nodes.ts"
import { conformanceInVirtualTime } from "./suite.ts"

conformanceInVirtualTime(
  "etcd",
  Effect.flatMap(EtcdMemory.make, (etcd) => harnessOn((name) => etcd.client({ name }), {}))
)
