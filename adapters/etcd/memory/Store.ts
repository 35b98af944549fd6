/**
 * The data of the in-memory etcd: keys with their history, leases, and the events since the last compaction. The caller
 * passes in the time. Keys are binary strings with one character per byte, so that they sort as they do in etcd.
 */
export interface StoredKey {
  readonly key: string
  /** The value in base64, as received. */
  readonly value: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: string
}

/** A change of a key. `entry` is `undefined` if the key was deleted. */
export interface KeyChange {
  readonly revision: number
  readonly key: string
  readonly entry: StoredKey | undefined
  readonly before: StoredKey | undefined
}

/**
 * A range of keys that excludes its end. `to` is `undefined` for a single key, and `"\0"` for all keys from `from` on.
 */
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

export const isInRange = ({ from, to }: KeyRange, key: string): boolean =>
  to === undefined ? key === from : key >= from && (to === "\0" || key < to)

/** The revisioned key-value data and the leases of the in-memory etcd. */
export class Store {
  readonly leases = new Map<string, StoredLease>()
  readonly #currentKeys = new Map<string, StoredKey>()
  #changes: Array<KeyChange> = []
  /** The keys and values as of the last compaction, from which `#keysAtRevision` rebuilds later revisions. */
  #keysAtCompaction = new Map<string, StoredKey>()
  #revision = 1
  #compactedRevision = 0
  #grantCount = 0

  get revision(): number {
    return this.#revision
  }

  /** The oldest readable revision, or 0 if the store was never compacted. */
  get compacted(): number {
    return this.#compactedRevision
  }

  get(key: string): StoredKey | undefined {
    return this.#currentKeys.get(key)
  }

  /** Returns the keys of a range in order. The revision must exist, and must not be compacted. */
  range(keyRange: KeyRange, revision = this.#revision): Array<StoredKey> {
    const keys = revision === this.#revision ? this.#currentKeys : this.#keysAtRevision(revision)
    const matches = keyRange.to === undefined
      ? [keys.get(keyRange.from)].filter((entry) => entry !== undefined)
      : [...keys.values()].filter(({ key }) => isInRange(keyRange, key))
    return matches.sort((a, b) => a.key < b.key ? -1 : 1)
  }

  /** Returns the changes since the revision `from`, in the order in which they were made. */
  changes(keyRange: KeyRange, from: number): Array<KeyChange> {
    let firstIndex = this.#changes.length
    while (firstIndex > 0 && this.#changes[firstIndex - 1]!.revision >= from) firstIndex--
    return this.#changes.slice(firstIndex).filter(({ key }) => isInRange(keyRange, key))
  }

  /** Groups writes into one revision. If nothing changes, no revision is created. */
  write<A>(action: (writer: KeyWriter) => A): A {
    const revision = this.#revision + 1
    const change = (key: string, entry: StoredKey | undefined): StoredKey | undefined => {
      const before = this.#currentKeys.get(key)
      if (before !== undefined) this.leases.get(before.lease)?.keys.delete(key)
      if (entry === undefined) this.#currentKeys.delete(key)
      else this.#currentKeys.set(key, entry)
      if (entry !== undefined) this.leases.get(entry.lease)?.keys.add(key)
      this.#changes.push({ revision, key, entry, before })
      this.#revision = revision
      return before
    }
    return action({
      put: (key, value, lease) => {
        const before = this.#currentKeys.get(key)
        const createRevision = before?.createRevision ?? revision
        return change(key, {
          key,
          value,
          createRevision,
          modRevision: revision,
          version: (before?.version ?? 0) + 1,
          lease
        })
      },
      remove: (key) => change(key, undefined)
    })
  }

  compact(revision: number): void {
    this.#keysAtCompaction = this.#keysAtRevision(revision)
    this.#compactedRevision = revision
    this.#changes = this.#changes.filter((change) => change.revision >= revision)
  }

  #keysAtRevision(revision: number): Map<string, StoredKey> {
    const keys = new Map(this.#keysAtCompaction)
    for (const change of this.#changes) {
      if (change.revision > revision) break
      if (change.entry === undefined) keys.delete(change.key)
      else keys.set(change.key, change.entry)
    }
    return keys
  }

  // ---- leases

  grant(ttlSeconds: number, nowMs: number): StoredLease {
    // Like etcd's lease ids, these ids exceed the safe integers.
    const id = String(7_587_000_000_000_000_000n + BigInt(++this.#grantCount))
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

/** Writes keys within one revision. Each method returns the key's previous entry. */
export interface KeyWriter {
  readonly put: (key: string, value: string, lease: string) => StoredKey | undefined
  readonly remove: (key: string) => StoredKey | undefined
}
