/**
 * Defines the keys of the store and their values. All keys begin with the prefix.
 *
 * - `m/<section>`: a member. The key is bound to the member's lease, and disappears when the lease ends.
 * - `n/<name>`: the owner of a name and its epoch, or for an alias the name that it stands for.
 * - `p/<section>`: a member's presence, through which other nodes can evict the member early, and
 *   know its release. It has the same lease.
 * - `s/<section> <key>`: an entry that a node has written, such as a claim or a hosted sworm.
 * - `v/<section>`: the version of a section.
 * - `x/<name>`: the state of a process during a move. This key is not watched.
 * - `y/<name>`: the moving process's responses for idempotency keys. This key is not watched either.
 * - `ended`: a key whose revision shows when a name was last deleted.
 */
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { MemberRecord, Status } from "../../protocol/rules/members.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import type { Versions } from "../../protocol/rules/versions.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asArray, asCount, asFlag, asIndexOf, asSection, asText } from "../../protocol/wire/decoders.ts"
import { decodeValue, encodeValue } from "../../protocol/wire/entries.ts"
import { bootOf, nodeOf } from "../../protocol/rules/ids.ts"
import { orUndefined } from "../../util/orUndefined.ts"

/** A parsed key of the store. */
export type StoreKey =
  | { readonly _tag: "Member"; readonly section: SectionId }
  | { readonly _tag: "Presence"; readonly section: SectionId }
  | { readonly _tag: "Name"; readonly name: string }
  | { readonly _tag: "Entry"; readonly section: SectionId; readonly key: string }
  | { readonly _tag: "Version"; readonly section: SectionId }
  | { readonly _tag: "Ended" }

/** Builds and parses the keys that a cluster uses in the store. */
export class KeyLayout {
  readonly prefix: string

  constructor(prefix: string) {
    this.prefix = prefix
  }

  get ended(): string {
    return `${this.prefix}ended`
  }

  member(section: SectionId): string {
    return `${this.prefix}m/${section}`
  }

  presence(section: SectionId): string {
    return `${this.prefix}p/${section}`
  }

  name(name: string): string {
    return `${this.prefix}n/${name}`
  }

  /**
   * Returns the key prefix of the registry entries that one node has written. The separator is a space, since node ids
   * contain no spaces.
   */
  entries(section: SectionId): string {
    return `${this.prefix}s/${section} `
  }

  entry(section: SectionId, key: string): string {
    return `${this.prefix}s/${section} ${key}`
  }

  version(section: SectionId): string {
    return `${this.prefix}v/${section}`
  }

  state(name: string): string {
    return `${this.prefix}x/${name}`
  }

  answers(name: string): string {
    return `${this.prefix}y/${name}`
  }

  get members(): { readonly from: string; readonly to: string } {
    return { from: `${this.prefix}m/`, to: `${this.prefix}m0` }
  }

  get presences(): { readonly from: string; readonly to: string } {
    return { from: `${this.prefix}p/`, to: `${this.prefix}p0` }
  }

  /** The range of watched keys, which excludes only the states and responses of moving processes. */
  get watched(): { readonly from: string; readonly to: string } {
    return { from: this.prefix, to: `${this.prefix}x/` }
  }

  parse(key: string): StoreKey | undefined {
    if (key === this.ended) return { _tag: "Ended" }
    if (!key.startsWith(this.prefix) || key[this.prefix.length + 1] !== "/") return undefined
    const rest = key.slice(this.prefix.length + 2)
    switch (key[this.prefix.length]) {
      case "m":
        return isSection(rest) ? { _tag: "Member", section: rest } : undefined
      case "n":
        return { _tag: "Name", name: rest }
      case "p":
        return isSection(rest) ? { _tag: "Presence", section: rest } : undefined
      case "v":
        return isSection(rest) ? { _tag: "Version", section: rest } : undefined
      case "s": {
        const section = rest.slice(0, Math.max(0, rest.indexOf(" ")))
        return isSection(section) ? { _tag: "Entry", section, key: rest.slice(section.length + 1) } : undefined
      }
      default:
        return undefined
    }
  }
}

// Other programs may write to the store, so the decoders below return `undefined` for values that they can't read.

const isSection = (text: string): boolean => orUndefined(() => asSection(text)) !== undefined

// ---- members

const STATUSES: ReadonlyArray<Status> = ["alive", "leaving"]

export const encodeMember = ({ address, cordoned, incarnation, labels, status, synced }: MemberRecord): Uint8Array =>
  msgpack.encode([STATUSES.indexOf(status), incarnation, address, synced, cordoned === true, Object.entries(labels)])

export const decodeMember = (section: SectionId, value: Uint8Array): MemberRecord | undefined =>
  orUndefined(() => {
    const [status, incarnation, address, synced, cordoned, labels] = asArray(msgpack.decode(value), 6)
    const id = nodeOf(section)
    return {
      id,
      boot: bootOf(section),
      incarnation: asCount(incarnation),
      status: asIndexOf(STATUSES, status),
      address: asText(address),
      synced: asFlag(synced),
      cordoned: asFlag(cordoned),
      labels: Object.fromEntries(
        asArray(labels).map((pair) => {
          const [key, text] = asArray(pair, 2)
          return [asText(key), asText(text)]
        })
      ),
      hash: hash32(id)
    }
  })

/** The data that other members need to evict a node (see `eviction.ts`). */
export interface Presence {
  readonly lease: string
  /** The transport's description of the node's port, or an empty string if the transport has none. */
  readonly port: string
  readonly evictsOnSuspicion: boolean
  /**
   * Set by another member that suspects this node to be dead. This node proves that it is alive by writing its presence
   * key again.
   */
  readonly isSuspected: boolean
  /** The protocol versions that the member supports. */
  readonly versions: Versions
}

export const encodePresence = ({ evictsOnSuspicion, isSuspected, lease, port, versions }: Presence): Uint8Array =>
  msgpack.encode([lease, port, evictsOnSuspicion, isSuspected, versions.oldest, versions.newest])

export const decodePresence = (value: Uint8Array): Presence | undefined =>
  orUndefined(() => {
    const [lease, port, evicts, suspected, oldest, newest] = asArray(msgpack.decode(value))
    return {
      lease: asText(lease),
      port: asText(port),
      evictsOnSuspicion: asFlag(evicts),
      isSuspected: asFlag(suspected),
      versions: { oldest: asCount(oldest), newest: asCount(newest) }
    }
  })

// ---- entries

export const encodeEntry = (key: string, version: number, value: unknown): Uint8Array =>
  msgpack.encode([version, encodeValue(key, value)])

export const decodeEntry = (
  key: string,
  bytes: Uint8Array
): { readonly version: number; readonly value: unknown } | undefined =>
  orUndefined(() => {
    const [version, value] = asArray(msgpack.decode(bytes), 2)
    return { version: asCount(version), value: decodeValue(key, value) }
  })

// ---- names

/** The owner of a name. `holder` is empty while the name is registered, but no node owns it. */
export type NameRecord =
  | { readonly _tag: "Held"; readonly holder: SectionId; readonly epoch: number; readonly isNew: boolean }
  /** An additional name of the process with the name `of`. */
  | { readonly _tag: "Alias"; readonly of: string }

export const encodeName = (record: NameRecord): Uint8Array =>
  msgpack.encode(record._tag === "Alias" ? [record.of] : [record.holder, record.epoch, record.isNew])

export const decodeName = (bytes: Uint8Array): NameRecord | undefined =>
  orUndefined(() => {
    const fields = asArray(msgpack.decode(bytes))
    if (fields.length === 1) return { _tag: "Alias", of: asText(fields[0]) }
    const [holder, epoch, isNew] = asArray(fields, 3)
    return { _tag: "Held", holder: holder === "" ? "" : asSection(holder), epoch: asCount(epoch), isNew: asFlag(isNew) }
  })

// ---- states

export const encodeState = (epoch: number, state: unknown): Uint8Array => msgpack.encode([epoch, state])

export const decodeState = (bytes: Uint8Array): { readonly epoch: number; readonly state: unknown } | undefined =>
  orUndefined(() => {
    const [epoch, state] = asArray(msgpack.decode(bytes), 2)
    return { epoch: asCount(epoch), state }
  })

export const encodeVersion = (version: number): string => String(version)

export const decodeVersion = (bytes: Uint8Array): number | undefined => {
  const version = Number(new TextDecoder().decode(bytes))
  return Number.isSafeInteger(version) && version >= 0 ? version : undefined
}
