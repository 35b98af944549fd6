// The conformance suite on gossip, over a reliable network.
import { conformanceInVirtualTime, memoryHarness } from "./suite.ts"

conformanceInVirtualTime("memory", memoryHarness({ shutdownTimeout: "5 seconds" }))
