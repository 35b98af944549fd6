import type { Hosted, HostedType, ResolvedProcessOptions } from "../model/hosted/hosted.ts"
import type { ProcessSnapshots } from "./processSnapshots.ts"
import type { ProcessStatus } from "./status.ts"
import type { Envelope } from "./envelope.ts"
import type { Spec } from "../protocol/rules/claims.ts"

/** The facts that every part may read of its process. Each part extends this with what else it needs. */
export interface ProcessBasics {
  readonly sworm: string
  readonly name: string
  readonly hosted: Hosted
  readonly spec: Spec
  readonly epoch: number
  readonly type: HostedType
  readonly options: ResolvedProcessOptions
  readonly status: ProcessStatus
  readonly snapshots: ProcessSnapshots | undefined
  readonly isAtomic: boolean
  readonly isFree: boolean
  readonly isServing: boolean
  readonly isStopDue: boolean
  readonly atHand: Envelope | undefined
}
