/** What has really happened in a run: the room's changes, what the store has, and what each page has seen. */
import type { Audience, CloseReason } from "@sworm/sworm/room"
import { Trace } from "../../../src/testing/simulation/Trace.ts"
import type { ClientKind, LoginCheck } from "./plan.ts"

/** A page's _visit_ lasts until its next `Remote.reconnect`. A user's name contains the number of the visit. */
export const userOf = (page: number, visit: number): string => `user${page}.${visit}`
export const visitOf = (user: string): number => parseInt(user.split(".")[1]!)

export type Deed =
  | { readonly kind: "connect"; readonly connection: number; readonly page: number; readonly user: string }
  | { readonly kind: "close"; readonly connection: number; readonly reason: CloseReason }
  | { readonly kind: "kick"; readonly connection: number }
  /** `connection` is the result of `caller`, and `user` is the user of the message. */
  | { readonly kind: "say"; readonly connection: number; readonly user: string }
  /** `listed` is the result of `connections`. */
  | { readonly kind: "audit"; readonly listed: ReadonlyArray<number> }

/**
 * A change of the room. Each emits its id as an event, and makes that id the room's state. The changes therefore form
 * a tree, and a state identifies its whole past.
 */
export type Change = Deed & Audience & {
  readonly id: number
  readonly parent: Change | undefined
  readonly atMs: number
  /** When the store got this change, or `Infinity`. */
  storedMs: number
}

export interface Period {
  readonly fromMs: number
  toMs: number
}

export interface Update {
  readonly atMs: number
  readonly change: number
  /** Set for a snapshot. */
  readonly connection?: number
}

export interface Presence {
  readonly user?: string
  readonly role?: string
  readonly mood?: number
}

/** One subscription to the view of the room's latest change. */
export interface ViewRecord extends Period {
  change?: number
  firstValueMs?: number
  error?: string
}

/** A run of `allow` that has accepted a request. */
export interface Admission {
  readonly atMs: number
  readonly tag: string
  readonly request: string
}

export interface PageRecord {
  readonly id: number
  readonly client: ClientKind
  /** When each visit began. */
  readonly visits: Array<number>
  readonly views: Array<ViewRecord>
  readonly admissions: Array<Admission>
  /** The requests that have reached the room's middleware. */
  readonly arrivals: Set<string>
  /** For each run of `Post`, the visit in which the page made the call, and the user as whom it ran. */
  readonly posts: Array<{ readonly visit: number; readonly user: string }>
  /** The number of open sockets, or of open HTTP requests for subscriptions. */
  readonly lastingWires: { now: number; peak: number }
  readonly updates: Array<Update>
  /** Each presence that the page has shown, as JSON, with its connection. */
  readonly shownPeers: Map<string, readonly [connection: number, Presence]>
  readonly moods: Array<{ readonly mood: number; readonly visit: number }>
  /** The times in which the page or its socket had a fault, or its login was not valid. */
  readonly troubles: Array<Period>
  /** The times from the end of a socket, or from a request to join, until the next welcome. */
  readonly absences: Array<Period>
  user: string
  peers: Readonly<Record<number, Presence>>
  status: "open" | "left" | "vanished" | "ended"
  /** The tag or the reason of the error with which the page has ended. */
  error?: string
  endedMs?: number
  revokedMs?: number
  /** Whether the page has left while it and the cluster had no fault, so that the room must learn of that. */
  hasLeftCalmly?: boolean
}

export class History {
  readonly trace = new Trace()
  /** By their ids. */
  readonly changes: Array<Change> = []
  readonly pages: Array<PageRecord> = []
  /** The times in which a node could not reach another node or the store. Moves, kills and deploys are not among them. */
  readonly outages: Array<Period> = []
  /** The times in which a check of logins dies. */
  readonly checkFailures: Array<Period & { readonly check: LoginCheck }> = []
  /** The state in the store. */
  stored: Change | undefined
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get nowMs(): number {
    return this.#nowMs()
  }

  note(text: string): void {
    this.trace.note(this.nowMs, text)
  }

  /** Records a change, and returns its id. */
  add(node: string, parentId: number | undefined, deed: Deed & Audience): number {
    const id = this.changes.length
    this.changes.push({ ...deed, id, parent: this.changes[parentId ?? -1], atMs: this.nowMs, storedMs: Infinity })
    this.note(`${node} makes change ${id} after ${parentId}: ${JSON.stringify(deed)}`)
    return id
  }

  store(id: number): void {
    if (this.stored?.id !== id) this.note(`the store has change ${id}`)
    this.stored = this.changes[id]
    for (let one = this.stored; one?.storedMs === Infinity; one = one.parent) one.storedMs = this.nowMs
  }

  /** The changes that have led to the stored state, the oldest first. */
  get committed(): ReadonlyArray<Change> {
    const all: Array<Change> = []
    for (let one = this.stored; one !== undefined; one = one.parent) all.push(one)
    return all.reverse()
  }
}
