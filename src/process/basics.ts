import type { Ref } from "effect"
import type { Hosted, HostedType, ResolvedProcessOptions } from "../model/hosted/hosted.ts"
import type { ProcessSnapshots } from "./processSnapshots.ts"
import type { LifecycleFacts, ProcessStatus } from "./status.ts"
import type { Envelope, Failed } from "./envelope.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import type { Workload } from "./workload.ts"

/** The members of a process that any part may use. Each part extends this with the other parts that it needs. */
export interface ProcessBasics {
  readonly sworm: string
  readonly name: string
  readonly hosted: Hosted
  readonly spec: Spec
  readonly epoch: number
  readonly type: HostedType
  readonly options: ResolvedProcessOptions
  readonly status: ProcessStatus
  readonly lifecycle: LifecycleFacts
  readonly state: Ref.Ref<unknown>
  readonly workload: Workload
  readonly snapshots: ProcessSnapshots | undefined
  readonly isAtomic: boolean
  readonly isFree: boolean
  readonly isServing: boolean
  readonly isMovable: boolean
  readonly isYetToStart: boolean
  readonly isStopDue: boolean
  readonly isDraining: boolean
  readonly hasRun: boolean
  readonly atHand: Envelope | undefined
  readonly queued: ReadonlyArray<Envelope>
  mayHandle(envelope?: Envelope): boolean
  receive(envelope: Envelope): void
  cancel(envelope: Envelope): boolean
  pump(): void
  touch(): void
  crash(exit: Failed, envelope?: Envelope): void
  nowMs(): number
  wallMs(): number
  /** Logs a warning, rate-limited by kind. */
  warn(text: string, kind: string): void
}
