/** Requests to the snapshot store, with a time limit. Their failures are logged here. */
import { Cause, Effect, Exit } from "effect"
import { AdaptiveTimeout, type TimedOperation } from "../../node/adaptiveTimeout.ts"
import type { Core } from "../../node/core.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"
import type { LogSubject } from "../../util/log.ts"
import { StoreGuard } from "./storeGuard.ts"

const TIMEOUT_MS = 2000

/** The failure of a request to the store. What the store contains afterwards is unknown. */
export interface StoreRequestFailure {
  readonly detail: string
  /**
   * The reason why this cluster must not use the store, if the request failed because another cluster uses the store.
   */
  readonly refused?: string
  /** True if the store has returned something other than a snapshot, or has reported that the snapshot is damaged. */
  readonly isDamaged?: boolean
  /** The process's decoded row, if only its separately stored responses are damaged. */
  readonly row?: ProcessRow
}

/**
 * Makes a read treat damaged data as missing. That is safe if the process is running with its state in memory, or was
 * reset.
 */
export const orMissing = <A>(
  read: Effect.Effect<A, StoreRequestFailure>
): Effect.Effect<A | undefined, StoreRequestFailure> =>
  Effect.catch(read, (failure) => failure.isDamaged === true ? Effect.undefined : Effect.fail(failure))

/** A request to the store, with the words that describe it in the log. */
export interface DescribedOperation<A, E> extends TimedOperation<A, E> {
  readonly what: string
}

/** Runs requests to the snapshot store with a time limit, and logs their failures. */
export class StoreRequests {
  readonly use: StoreGuard
  readonly #core: Core
  readonly #store: SnapshotStore
  readonly adaptiveTimeout: AdaptiveTimeout

  constructor(core: Core, store: SnapshotStore) {
    this.#core = core
    this.#store = store
    this.adaptiveTimeout = new AdaptiveTimeout(core.parts, "snapshots", TIMEOUT_MS)
    this.use = new StoreGuard(core, store)
  }

  /** Runs a request that needn't wait for any other request, and fails when the time limit has passed. */
  run<A, E>(
    what: string,
    operation: (store: SnapshotStore) => Effect.Effect<A, E>
  ): Effect.Effect<A, StoreRequestFailure> {
    return this.send({ what, begin: () => operation(this.#store) })
  }

  send<A, E>(request: DescribedOperation<A, E>): Effect.Effect<A, StoreRequestFailure> {
    return Fiberless.orElse(this.adaptiveTimeout.run(request), this, this.#reportFailure, request)
  }

  #reportFailure(
    cause: Cause.Cause<unknown>,
    { what }: { readonly what: string }
  ): Effect.Effect<never, StoreRequestFailure> {
    const { reports } = this.#core
    const detail = failureMessage(what, describe(Exit.failCause(cause)))
    const error = Cause.squash(cause)
    const isDamaged = error instanceof SnapshotStoreError && error.isDamaged === true
    if (isDamaged) reports.warn(detail)
    else reports.storeFailures.report("snapshots", detail)
    return Effect.fail({ detail, isDamaged })
  }

  /** Logs that a request is late, although its caller keeps waiting. */
  reportLate(what: string, reason: string): void {
    this.#core.reports.storeFailures.report("snapshots", failureMessage(what, reason))
  }

  /** Fails instead of running `use` while another cluster uses the store. */
  unlessLockedOut<A>(use: Effect.Effect<A, StoreRequestFailure>): Effect.Effect<A, StoreRequestFailure> {
    return Fiberless.andThen(
      this.use.lockoutReason as Effect.Effect<string | undefined, StoreRequestFailure>,
      undefined,
      failIfLockedOut<A>,
      use
    )
  }

  /** Decodes a response of the store. If `decode` throws, the data counts as damaged. */
  decoded<A>(what: string, decode: () => A, process?: Omit<LogSubject, "node">): Effect.Effect<A, StoreRequestFailure> {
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

const failIfLockedOut = <A>(
  refused: string | undefined,
  use: Effect.Effect<A, StoreRequestFailure>
): Effect.Effect<A, StoreRequestFailure> => refused ? Effect.fail({ detail: refused, refused }) : use

const failureMessage = (what: string, reason: string): string => `The snapshot store failed to ${what}: ${reason}`
