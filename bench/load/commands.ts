/** The commands that `bench/load.ts` gives to its nodes. */
import { fileURLToPath } from "node:url"
import { Round } from "../cluster/nodes.ts"

export interface NodeOptions {
  readonly database: string
  readonly listen?: string
  readonly peers?: ReadonlyArray<string>
}

/** What a node has seen since its last report. */
export interface Report {
  readonly leasesLost: number
  readonly starts: number
  /** The largest sample of the used heap, with its garbage. */
  readonly heapMB: number
}

export interface Commands {
  readonly hostSheets: { takes: NodeOptions; answers: void }
  /** Like `hostSheets`, but a call stores `STATE_BYTES` instead of computing, and has the timeout of `Setup`. */
  readonly hostLargeSheets: { takes: NodeOptions; answers: void }
  readonly members: { takes: null; answers: number }
  /** Answers with `Answered`, `Overloaded` or `Failed`. */
  readonly call: { takes: string; answers: string }
  readonly hostBills: { takes: NodeOptions; answers: void }
  /** Answers with the seconds until all executions have ended. */
  readonly bill: { takes: { count: number; concurrency: number }; answers: number }
  readonly report: { takes: null; answers: Report }
}

export const HANDLER_MS = 100
export const STATE_BYTES = 20_000
export const TIMEOUT_MS = 5000

export const newRound = (): Round<Commands> => new Round(fileURLToPath(new URL("node.ts", import.meta.url)))
