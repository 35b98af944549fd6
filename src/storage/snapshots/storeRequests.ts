/** Requests to the snapshot store, with a time limit. Their failures are logged here. */
import { Cause, Effect, Exit } from "effect"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import type { Core } from "../../node/core.ts"
import { Patience } from "../../node/patience.ts"
import { describe } from "../../util/describe.ts"
import { StoreUse } from "./storeUse.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import * as Plain from "../../util/plain.ts"
import type { LogSubject } from "../../util/log.ts"

const TIMEOUT_MS = 2000

/** An operation of the store failed; its content is unknown. */
export interface Unstored {
  readonly detail: string
  /** Set if another cluster uses the store. */
  readonly refused?: string
  /** Set if the store has answered with something that is no snapshot, or that the snapshot is damaged. */
  readonly isDamaged?: boolean
  /** The row, if only its answers are damaged. */
  readonly row?: ProcessRow
}

/** Takes a damaged row for missing. A process that runs has its state in memory, or was reset. */
export const orMissing = <A>(read: Effect.Effect<A, Unstored>): Effect.Effect<A | undefined, Unstored> =>
  Effect.catch(read, (failure) => failure.isDamaged === true ? Effect.undefined : Effect.fail(failure))

export class StoreRequests {
  readonly use: StoreUse
  readonly #core: Core
  readonly #store: SnapshotStore
  readonly patience: Patience

  constructor(core: Core, store: SnapshotStore) {
    this.#core = core
    this.#store = store
    this.patience = new Patience(core.parts, "snapshots", TIMEOUT_MS)
    this.use = new StoreUse(core, store)
  }

  /** `record` is set for a write that the next one of that record must not overtake. `isAwaited`: a late answer is welcome. */
  run<A, E>(
    what: string,
    ask: (store: SnapshotStore) => Effect.Effect<A, E>,
    record?: string,
    isAwaited = false
  ): Effect.Effect<A, Unstored> {
    const { reports } = this.#core
    const onLate = (why: string): void => reports.storeFailures.report("snapshots", failedTo(what, why))
    const asked = this.patience.run(() => ask(this.#store), record, isAwaited ? onLate : undefined)
    return Plain.catchCause(asked, (cause) => {
      const detail = failedTo(what, describe(Exit.failCause(cause)))
      const error = Cause.squash(cause)
      const isDamaged = error instanceof SnapshotStoreError && error.isDamaged === true
      if (isDamaged) reports.warn(detail)
      else reports.storeFailures.report("snapshots", detail)
      return Effect.fail({ detail, isDamaged })
    })
  }

  /** Fails instead of running `use` while another cluster uses the store. */
  unlessRefused<A>(use: Effect.Effect<A, Unstored>): Effect.Effect<A, Unstored> {
    const { refusal } = this.use
    return Plain.flatMap(refusal, (refused): typeof use => refused ? Effect.fail({ detail: refused, refused }) : use)
  }

  /** Decodes an answer of the store; an exception means that it is damaged. */
  decoded<A>(what: string, decode: () => A, process?: Omit<LogSubject, "node">): Effect.Effect<A, Unstored> {
    try {
      return Exit.succeed(decode())
    } catch (error) {
      const detail = `The snapshot store has unexpected data instead of ${what}: ${String(error)}`
      if (process === undefined) this.#core.reports.warn(detail)
      else this.#core.reports.warnAbout(process, detail)
      return Exit.fail({ detail, isDamaged: true })
    }
  }
}

const failedTo = (what: string, why: string): string => `The snapshot store failed to ${what}: ${why}`
