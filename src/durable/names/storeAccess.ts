/**
 * Runs operations of the store with a time limit. Their errors say what failed, and are logged with a rate limit.
 */
import { type Cause, type Effect, Exit } from "effect"
import type { CountQuery, NameCount, NameRecords, StoredName } from "../../model/rows/nameRecords.ts"
import { AdaptiveTimeout } from "../../node/adaptiveTimeout.ts"
import type { CoreParts } from "../../node/coreParts.ts"
import type { EventReporter } from "../../node/eventReporter.ts"
import { decodeDurableName, type DurableName, withStoredFields } from "../../protocol/rules/durableNames.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { describe } from "../../util/describe.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

const TIMEOUT_MS = 5000

/** This string is part of the wire format: nodes respond to `wake` with it, and compare it. */
export const UNREADABLE_RECORD = "its record in the store can't be read, and is kept as it is. Run the " +
  "release that has written it, or restore the record from a backup"

/** Wraps the store, so that each operation has a time limit, and failures are logged. */
export class StoreAccess {
  readonly #store: NameRecords
  readonly #reports: EventReporter
  readonly adaptiveTimeout: AdaptiveTimeout
  #lastFailure: string | undefined

  constructor(
    store: NameRecords,
    reports: EventReporter,
    parts: Pick<CoreParts, "fork" | "nowMs" | "timings" | "loadMonitor">
  ) {
    this.#store = store
    this.#reports = reports
    this.adaptiveTimeout = new AdaptiveTimeout(parts, "names", TIMEOUT_MS)
  }

  get id(): string {
    return this.#store.id
  }

  /** Why the last operation failed, or `undefined` if it succeeded. */
  get lastFailure(): string | undefined {
    return this.#lastFailure
  }

  /** Runs an operation. `what` names it in errors, as in "read names". */
  use<A, E>(what: string, operation: (store: NameRecords) => Effect.Effect<A, E>): Effect.Effect<A, string> {
    const response = this.adaptiveTimeout.run({ begin: () => operation(this.#store) })
    return Fiberless.andThen(
      Fiberless.orElse(response, this, this.#reportFailure, what),
      this,
      this.#noteSuccess<A>,
      what
    )
  }

  #reportFailure(cause: Cause.Cause<unknown>, what: string): Exit.Exit<never, string> {
    const failure = `${what}: ${describe(Exit.failCause(cause))}`
    this.#lastFailure = `the store failed to ${failure}`
    this.#reports.storeFailures.report("names", `The store failed to ${failure}`, `names: ${what}`)
    return Exit.fail(this.#lastFailure)
  }

  #noteSuccess<A>(value: A): Exit.Exit<A> {
    this.#lastFailure = undefined
    return Exit.succeed(value)
  }

  due(sworm: string, query: Parameters<NameRecords["due"]>[1]): Effect.Effect<ReadonlyArray<StoredName>, string> {
    return this.use("look for due names", (store) => store.due(sworm, query))
  }

  count(sworm: string, query: CountQuery): Effect.Effect<NameCount, string> {
    return this.use("count names", (store) => store.countPage(sworm, query))
  }

  /**
   * Decodes a name's record for a lookup. An undecodable record is a failure, since the name must not be reported as
   * absent.
   */
  decodeFound(stored: StoredName): Exit.Exit<DurableName, string> {
    const decoded = this.decode(stored)
    return decoded === "undecodable" ? Exit.fail(UNREADABLE_RECORD) : Exit.succeed(decoded)
  }

  decode(stored: StoredName): DurableName | "undecodable" {
    const { data, name, sworm } = stored
    try {
      return withStoredFields(decodeDurableName(data), stored)
    } catch (error) {
      const text = `"${name}" of "${sworm}" can't be woken or changed (${textOf(error)}): ${UNREADABLE_RECORD}`
      this.#reports.warnAbout({ sworm, name }, text, "record")
      return "undecodable"
    }
  }
}
