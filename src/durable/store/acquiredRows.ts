/** Passes the row that an acquisition has returned to the restore that follows it immediately. */
import type { StoredParts } from "../../model/rows/transactions.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import type { NamedProcess } from "./storedResponses.ts"

export class AcquiredRows {
  readonly #rows = new Map<string, StoredParts["row"]>()

  /** Keeps a row until the end of this microtask. A later restore reads the row again, since it may have changed. */
  lend({ name, sworm }: NamedProcess, row: StoredParts["row"]): void {
    if (this.#rows.size === 0) queueMicrotask(() => this.#rows.clear())
    this.#rows.set(keyOf(sworm, name), row)
  }

  take({ name, sworm }: NamedProcess): StoredParts["row"] {
    const key = keyOf(sworm, name)
    const row = this.#rows.get(key)
    this.#rows.delete(key)
    return row
  }
}
