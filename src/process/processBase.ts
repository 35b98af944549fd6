import type { Ref } from "effect"
import type { Hosted, ResolvedProcessOptions } from "../model/hosted/hostedSworm.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import type { Envelope, Failed } from "./messages/envelope.ts"
import type { ProcessSnapshots, SnapshottedProcess } from "./state/processSnapshots.ts"

/**
 * The members of a process that any part may use. Each part extends this interface with the other parts that it needs.
 */
export interface ProcessBase extends SnapshottedProcess {
  readonly hosted: Hosted
  readonly spec: Spec
  readonly options: ResolvedProcessOptions
  readonly state: Ref.Ref<unknown>
  readonly snapshots: ProcessSnapshots | undefined
  readonly isStopDue: boolean
  readonly isEnding: boolean
  readonly queued: ReadonlyArray<Envelope>
  mayHandle(envelope?: Envelope): boolean
  receive(envelope: Envelope): void
  processQueued(): void
  touch(): void
  onLastReaderLeft(): void
  crash(exit: Failed, envelope?: Envelope): void
}
