// The main cases of the conformance suite on gossip over WebSockets.
import { conformanceInRealTime, mainCases } from "./suite.ts"
import { websocketHarness } from "./websocketHarness.ts"

conformanceInRealTime("websocket", websocketHarness, mainCases)
