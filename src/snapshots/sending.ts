/**
 * Sends snapshots to replicas. Of a large state only the difference to the last snapshot is sent, if the replica has that
 * one and supports differences.
 */
import { Effect, Semaphore } from "effect"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { decodePatch, decodeSplitPatch, encodePatch, encodeSplitPatch } from "../protocol/wire/patches.ts"
import { PatchedBytes } from "../protocol/wire/patchedBytes.ts"
import { asArray, asText } from "../protocol/wire/reading.ts"
import { decodeSnapshot, encodeSnapshot, type Snapshot, type SnapshotTable } from "../protocol/rules/snapshots.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { bytesOf, diffOf } from "../image/packedState.ts"
import type { Taken } from "../process/takeSnapshots.ts"
import { keyOf } from "../util/keyOf.ts"
import { Method, type NoAnswer, type Requests } from "../requests/requests.ts"

/** Answer of a replica that lacks the snapshot to which the difference applies. */
export const NOT_THERE = 4

const MIB = 1024 * 1024
/** Timeout of a replica. */
const TIMEOUT_MS = 2000
/** Timeout with a large state, which may wait for others on a slow link. */
const LARGE_TIMEOUT_MS = 20_000
/** Limit of large states in flight to one node; more of them wait for their turn. */
const MAX_UNDER_WAY_MIB = 16
/** Smaller states are always sent whole. */
const MIN_PATCHED_BYTES = 16 * 1024
/** The same for states with answers to messages with a key, whose difference is small and known. */
const MIN_PATCHED_ANSWERS = 1024
/** Largest difference that is sent, as a share of its state. */
const MAX_SHARE = 0.5

/** Limit of remembered nodes; beyond it they are forgotten, and asked once more. */
const MAX_UNSUPPORTED = 1000

export interface Sending {
  readonly whole: () => ReadonlyArray<unknown>
  /** The difference to the last snapshot, and the method that sends it. */
  readonly changes: { readonly method: number; readonly body: ReadonlyArray<unknown> } | undefined
  /** Size of the whole state. */
  readonly bytes: number
}

/** `rest`: the snapshot without its state. */
export const sendingOf = (
  { name, sworm }: LocalProcess,
  rest: Snapshot,
  { before, state }: Pick<Taken, "before" | "state">
): Sending => {
  const whole = () => [sworm, name, encodeSnapshot({ ...rest, state: bytesOf(state) })]
  const bytes = state.byteLength
  const least = state instanceof Uint8Array ? MIN_PATCHED_BYTES : MIN_PATCHED_ANSWERS
  if (before === undefined || bytes < least) return { whole, changes: undefined, bytes }
  const patch = diffOf(before.state, state, MAX_SHARE * bytes)
  if (patch === undefined) return { whole, changes: undefined, bytes }
  const [method, encoded] = "at" in patch
    ? [Method.patchParts, encodeSplitPatch(patch)]
    : [Method.patch, encodePatch(patch)]
  const body = [sworm, name, encodeSnapshot(rest), before.epoch, before.seq, encoded]
  return { whole, changes: { method, body }, bytes }
}

export class SnapshotSender {
  readonly #requests: Requests
  /** Nodes of earlier releases, and the methods that they don't support: they get whole snapshots instead. */
  readonly #unsupported = new Set<string>()
  readonly #turns = new Map<string, { readonly permits: Semaphore.Semaphore; count: number }>()

  constructor(requests: Requests) {
    this.#requests = requests
  }

  /** Number of nodes that large states are being sent to. */
  get size(): number {
    return this.#turns.size
  }

  #sendWhole(node: string, { bytes, whole }: Sending): Effect.Effect<unknown, NoAnswer> {
    if (bytes < MIB) return this.#requests.ask(node, Method.keep, whole(), TIMEOUT_MS)
    const turns = this.#turns.get(node) ?? { permits: Semaphore.makeUnsafe(MAX_UNDER_WAY_MIB), count: 0 }
    this.#turns.set(node, turns)
    turns.count++
    const share = Math.min(MAX_UNDER_WAY_MIB, Math.ceil(bytes / MIB))
    const sent = turns.permits.withPermits(share)(
      Effect.suspend(() => this.#requests.ask(node, Method.keep, whole(), LARGE_TIMEOUT_MS))
    )
    return Effect.ensuring(sent, Effect.sync(() => void (--turns.count === 0 && this.#turns.delete(node))))
  }

  #note(unsupported: string): void {
    if (this.#unsupported.size >= MAX_UNSUPPORTED) this.#unsupported.clear()
    this.#unsupported.add(unsupported)
  }

  send(section: SectionId, sending: Sending): Effect.Effect<unknown, NoAnswer> {
    const { changes } = sending
    const node = nodeOf(section)
    const all = Effect.suspend(() => this.#sendWhole(node, sending))
    if (changes === undefined) return all
    const { body, method } = changes
    const id = `${method} ${section}`
    if (this.#unsupported.has(id)) return all
    const timeoutMs = sending.bytes < MIB ? TIMEOUT_MS : LARGE_TIMEOUT_MS
    return Effect.matchEffect(this.#requests.ask(node, method, body, timeoutMs), {
      onFailure: (error) => {
        if (error.reason === "Unknown") this.#note(id)
        else if (error.reason !== "Died") return Effect.fail(error)
        return all
      },
      onSuccess: (reply) => asArray(reply, 2)[0] === NOT_THERE ? all : Effect.succeed(reply)
    })
  }
}

/** Returns the snapshot that results from a difference; `undefined` if its base is missing. */
export const readPatched = (
  table: SnapshotTable,
  method: number,
  body: unknown,
  maxBytes: number
): { readonly sworm: string; readonly name: string; readonly snapshot: Snapshot } | undefined => {
  const [swormField, nameField, snapshotField, epoch, seq, patch] = asArray(body, 6)
  const [sworm, name] = [asText(swormField), asText(nameField)]
  const snapshot = decodeSnapshot(snapshotField)
  const before = table.of(keyOf(sworm, name)).find((kept) =>
    kept.holder === snapshot.holder && kept.epoch === epoch && kept.seq === seq
  )?.state
  if (before === undefined) return undefined
  const base = before instanceof Uint8Array ? new PatchedBytes([before]) : before
  const state = method === Method.patch
    ? base.patch(decodePatch(patch, before.byteLength, maxBytes))
    : base.patchSplit(decodeSplitPatch(patch, before.byteLength, maxBytes))
  return { sworm, name, snapshot: { ...snapshot, state } }
}
