/** The parts that the sending and the receiving side of calls and casts share. */
import type { LoadMonitor } from "../../process/load/loadMonitor.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Transport } from "../../Transport.ts"
import type { After } from "../../util/time/alarms.ts"
import type { Locator } from "./locator.ts"

export interface RoutingParts {
  readonly node: { readonly id: string; readonly section: SectionId }
  readonly transport: Transport
  readonly processes: LocalProcesses
  readonly loadMonitor: LoadMonitor
  readonly directory: Locator
  readonly nowMs: () => number
  /** Runs a function after a delay, unless the node has stopped by then. */
  readonly after: After
}
