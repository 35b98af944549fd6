/** What really happened to a safe. A time is `Infinity` as long as its event has not happened. */
import type { Ending, Field } from "./plan.ts"

/** An acknowledged put. A _life_ is a state from its first put to its end, and is named by an entry. */
export interface Put {
  readonly id: number
  readonly key: string
  readonly life: string
  /** The number of puts in the state, with this one. */
  readonly count: number
  readonly sentMs: number
  readonly doneMs: number
}

export interface Change {
  readonly field: Field | "lease"
  readonly value: number
  readonly sentMs: number
  /** A later put to the same copy. Without one, the change may take effect at any time, or never. */
  confirmedBy?: Put
}

export interface End {
  readonly by: Ending
  readonly sentMs: number
  doneMs: number
}

/** A `stop` in `run`, with the state that its copy had. */
export interface Stop {
  readonly life: string
  readonly count: number
  readonly atMs: number
}

export interface Content extends Readonly<Record<Field, number>> {
  readonly life: string
  readonly puts: ReadonlyArray<number>
  /** The puts that the log has; `null` without a log. */
  readonly logged: ReadonlyArray<number> | null
}

export interface Audit {
  readonly when: string
  readonly atMs: number
  /** `undefined` if the name is not registered. */
  readonly content: Content | undefined
}

/** A row of the snapshot store with data of a safe. A _part_ is any row but the name's own. */
export interface Remnant {
  readonly key: string
  readonly isPart: boolean
  readonly writtenMs: number
}

export class SafeRecord {
  readonly name: string
  /** When registrations were sent. */
  readonly opensMs: Array<number> = []
  readonly puts: Array<Put> = []
  readonly changes: Array<Change> = []
  readonly ends: Array<End> = []
  readonly stops: Array<Stop> = []
  /** Each `clear` of the log, with the number of puts before it. */
  readonly clears: Array<{ readonly life: string; readonly count: number; doneMs: number }> = []
  readonly audits: Array<Audit> = []
  /** What has died, or kept failing after the faults. */
  readonly failures: Array<string> = []
  /** Each life that the name's row has had, and when it lost it. */
  readonly erasedMs = new Map<string, number>()
  /** What the store has after the last end; `undefined` if that has failed. */
  remnants: ReadonlyArray<Remnant> | undefined

  constructor(name: string) {
    this.name = name
  }
}

export class Records {
  readonly safes = new Map<string, SafeRecord>()
  readonly byLife = new Map<string, SafeRecord>()

  of(name: string): SafeRecord {
    if (!this.safes.has(name)) this.safes.set(name, new SafeRecord(name))
    return this.safes.get(name)!
  }
}
