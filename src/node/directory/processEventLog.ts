/**
 * A bounded table of the events of this node's processes. A repeated event increases a count instead of adding an
 * entry.
 */
import type { ProcessNote } from "../../protocol/rules/history.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import type { ProcessRef } from "../../SwormError.ts"

/** The most entries that each table of the history holds, for all names together. */
export const HISTORY_SIZE = 2048

export type NotedProcess = Omit<ProcessRef, "node">

type NoteEntry = ProcessNote & NotedProcess

/** All tables share this counter, so that ids can order notes from the same millisecond. */
let lastId = 0

/** Holds the most recent events of this node's processes, for `explain`. */
export class ProcessEventLog {
  /** The notes, least recently updated first. */
  readonly #entries = new OrderedMap<string, NoteEntry>(HISTORY_SIZE)

  add({ epoch, name, sworm }: NotedProcess, what: string, atMs: number): void {
    const key = `${sworm}\n${epoch}\n${what}\n${name}`
    const count = (this.#entries.get(key)?.count ?? 0) + 1
    this.#entries.set(key, { id: ++lastId, sworm, name, epoch, atMs, count, what })
  }

  of(sworm: string, name: string): ReadonlyArray<ProcessNote> {
    return [...this.#entries.values()].filter((entry) => entry.name === name && entry.sworm === sworm)
  }
}
