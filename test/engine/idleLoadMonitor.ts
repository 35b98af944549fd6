/** For parts of a node that are tested alone: no time passes, and nothing is held back. */
import { LoadMonitor } from "../../src/process/load/loadMonitor.ts"
import { unpaced } from "../../src/util/pacing/pacer.ts"

export const idleLoadMonitor = (): LoadMonitor =>
  new LoadMonitor({ pacer: unpaced(), nowMs: () => 0, after: () => {}, hasRoomForStreams: () => true, warn: () => {} })
