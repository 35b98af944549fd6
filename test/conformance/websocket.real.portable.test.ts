// Nightly only.
// The remaining cases of the conformance suite on gossip over WebSockets.
import { conformanceInRealTime, otherCases } from "./suite.ts"
import { websocketHarness } from "./websocketHarness.ts"

conformanceInRealTime("websocket", websocketHarness, otherCases)
