/**
 * Sends snapshots to replicas. Of a large state only the difference to the last snapshot is sent, if the replica has that
 * one and supports differences.
 */
import { Effect } from "effect"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { bytesOf, diffOf } from "../../process/image/packedState.ts"
import type { NoAnswer, Requests } from "../../messaging/requests/requests.ts"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import type { PatchedSnapshot, ReplicaReply } from "../../messaging/requests/messages/images.ts"
import type { Taken } from "../../process/storage.ts"
import { KeyedSemaphore } from "../../util/keyedSemaphore.ts"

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

export interface SnapshotSending {
  readonly whole: () => BodyOf<typeof Method.keep>
  /** The difference to the last snapshot. */
  readonly changes: PatchedSnapshot | undefined
  /** Size of the whole state. */
  readonly bytes: number
}

/** `rest`: the snapshot without its state. */
export const sendingOf = (
  { name, sworm }: LocalProcess,
  rest: Snapshot,
  { before, state }: Pick<Taken, "before" | "state">
): SnapshotSending => {
  const whole = () => ({ sworm, name, snapshot: { ...rest, state: bytesOf(state) } })
  const bytes = state.byteLength
  const least = state instanceof Uint8Array ? MIN_PATCHED_BYTES : MIN_PATCHED_ANSWERS
  if (before === undefined || bytes < least) return { whole, changes: undefined, bytes }
  const patch = diffOf(before.state, state, MAX_SHARE * bytes)
  if (patch === undefined) return { whole, changes: undefined, bytes }
  return { whole, changes: { sworm, name, snapshot: rest, epoch: before.epoch, seq: before.seq, patch }, bytes }
}

export class SnapshotSender {
  readonly #requests: Requests
  readonly #turns = new KeyedSemaphore(MAX_UNDER_WAY_MIB)

  constructor(requests: Requests) {
    this.#requests = requests
  }

  /** Number of nodes that large states are being sent to. */
  get size(): number {
    return this.#turns.size
  }

  #sendWhole(node: string, { bytes, whole }: SnapshotSending): Effect.Effect<ReplicaReply, NoAnswer> {
    if (bytes < MIB) return this.#requests.ask(node, Method.keep, whole(), TIMEOUT_MS)
    const send = Effect.suspend(() => this.#requests.ask(node, Method.keep, whole(), LARGE_TIMEOUT_MS))
    return this.#turns.withPermits(node, Math.min(MAX_UNDER_WAY_MIB, Math.ceil(bytes / MIB)), send)
  }

  send(section: SectionId, sending: SnapshotSending): Effect.Effect<ReplicaReply, NoAnswer> {
    const { changes } = sending
    const node = nodeOf(section)
    const all = Effect.suspend(() => this.#sendWhole(node, sending))
    if (changes === undefined) return all
    const { patch } = changes
    const timeoutMs = sending.bytes < MIB ? TIMEOUT_MS : LARGE_TIMEOUT_MS
    const patched = "at" in patch
      ? this.#requests.ask(node, Method.patchParts, { ...changes, patch }, timeoutMs)
      : this.#requests.ask(node, Method.patch, { ...changes, patch }, timeoutMs)
    return Effect.matchEffect(patched, {
      // a replica that could not apply the difference needs no base for the whole state
      onFailure: (error) => error.reason === "Died" ? all : Effect.fail(error),
      onSuccess: (reply) => reply.outcome === "no base" ? all : Effect.succeed(reply)
    })
  }
}
