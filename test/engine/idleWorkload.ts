/** For parts of a node that are tested alone: no time passes, and nothing is held back. */
import { Workload } from "../../src/process/workload.ts"
import { unpaced } from "../../src/util/pacer.ts"

export const idleWorkload = (): Workload =>
  new Workload({ pacer: unpaced(), nowMs: () => 0, after: () => {}, hasRoomForStreams: () => true, warn: () => {} })
