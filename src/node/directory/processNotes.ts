/** A bounded table of what has happened to the processes of this node. Repetitions are counted, and take no room. */
import type { ProcessNote } from "../../protocol/rules/history.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import type { ProcessRef } from "../../SwormError.ts"

/** Limit of each table of the history, for all names together. */
export const HISTORY_SIZE = 2048

export type NotedProcess = Omit<ProcessRef, "node">

type NoteEntry = ProcessNote & NotedProcess

/** Ids rise over all tables, so they order notes of the same millisecond. */
let lastId = 0

export class ProcessNotes {
  /** The least recent first. */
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
