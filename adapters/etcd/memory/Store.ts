/**
 * The data of the in-memory etcd: keys with their history, leases, and events since the last compaction. The time is
 * passed in. Keys are binary strings with one character per byte, so that they compare as in etcd.
 */
export interface StoredKey {
  readonly key: string
  /** The value in base64, as received. */
  readonly value: string
  readonly create: number
  readonly mod: number
  readonly version: number
  readonly lease: string
}

/** A change of a key; `entry` is `undefined` if it was deleted. */
export interface KeyChange {
  readonly revision: number
  readonly key: string
  readonly entry: StoredKey | undefined
  readonly before: StoredKey | undefined
}

/** A range of keys without its end. `to` is `undefined` for a single key, and `"\0"` for all following ones. */
export interface KeyRange {
  readonly from: string
  readonly to: string | undefined
}

export interface StoredLease {
  readonly id: string
  readonly ttlSeconds: number
  endsAtMs: number
  readonly keys: Set<string>
}

export const isIn = ({ from, to }: KeyRange, key: string): boolean =>
  to === undefined ? key === from : key >= from && (to === "\0" || key < to)

export class Store {
  readonly leases = new Map<string, StoredLease>()
  readonly #now = new Map<string, StoredKey>()
  #changes: Array<KeyChange> = []
  /** The keys as of the revision `compacted`. */
  #base = new Map<string, StoredKey>()
  #revision = 1
  #compacted = 0
  #grants = 0

  get revision(): number {
    return this.#revision
  }

  /** The oldest readable revision; 0 if none was compacted. */
  get compacted(): number {
    return this.#compacted
  }

  get(key: string): StoredKey | undefined {
    return this.#now.get(key)
  }

  /** Returns keys in order. `revision` must exist. */
  range(span: KeyRange, revision = this.#revision): Array<StoredKey> {
    const all = revision === this.#revision ? this.#now : this.#at(revision)
    const found = span.to === undefined
      ? [all.get(span.from)].filter((entry) => entry !== undefined)
      : [...all.values()].filter(({ key }) => isIn(span, key))
    return found.sort((a, b) => a.key < b.key ? -1 : 1)
  }

  /** Changes from a revision on, in the order in which they were made. */
  changes(span: KeyRange, from: number): Array<KeyChange> {
    let first = this.#changes.length
    while (first > 0 && this.#changes[first - 1]!.revision >= from) first--
    return this.#changes.slice(first).filter(({ key }) => isIn(span, key))
  }

  /** Groups writes into one revision; none is created if nothing changes. */
  write<A>(act: (writer: KeyWriter) => A): A {
    const revision = this.#revision + 1
    const change = (key: string, entry: StoredKey | undefined): StoredKey | undefined => {
      const before = this.#now.get(key)
      if (before !== undefined) this.leases.get(before.lease)?.keys.delete(key)
      if (entry === undefined) this.#now.delete(key)
      else this.#now.set(key, entry)
      if (entry !== undefined) this.leases.get(entry.lease)?.keys.add(key)
      this.#changes.push({ revision, key, entry, before })
      this.#revision = revision
      return before
    }
    return act({
      put: (key, value, lease) => {
        const before = this.#now.get(key)
        const create = before?.create ?? revision
        return change(key, { key, value, create, mod: revision, version: (before?.version ?? 0) + 1, lease })
      },
      remove: (key) => change(key, undefined)
    })
  }

  compact(revision: number): void {
    this.#base = this.#at(revision)
    this.#compacted = revision
    this.#changes = this.#changes.filter((change) => change.revision >= revision)
  }

  #at(revision: number): Map<string, StoredKey> {
    const all = new Map(this.#base)
    for (const change of this.#changes) {
      if (change.revision > revision) break
      if (change.entry === undefined) all.delete(change.key)
      else all.set(change.key, change.entry)
    }
    return all
  }

  // ---- leases

  grant(ttlSeconds: number, nowMs: number): StoredLease {
    // beyond the safe integers, like etcd's ids
    const id = String(7_587_000_000_000_000_000n + BigInt(++this.#grants))
    const lease = { id, ttlSeconds, endsAtMs: nowMs + ttlSeconds * 1000, keys: new Set<string>() }
    this.leases.set(id, lease)
    return lease
  }

  revoke(lease: StoredLease): void {
    this.write(({ remove }) => {
      for (const key of [...lease.keys].sort()) remove(key)
    })
    this.leases.delete(lease.id)
  }

  expire(nowMs: number): void {
    for (const lease of [...this.leases.values()]) if (lease.endsAtMs <= nowMs) this.revoke(lease)
  }
}

/** Writes within one revision; each returns the previous entry. */
export interface KeyWriter {
  readonly put: (key: string, value: string, lease: string) => StoredKey | undefined
  readonly remove: (key: string) => StoredKey | undefined
}
