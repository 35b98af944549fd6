/**
 * Sends snapshots to replicas. For a large state, only a patch against the previous snapshot is sent, if the replica
 * has that snapshot and supports patches.
 */
import { Effect } from "effect"
import type { PatchedSnapshot, ReplicaReply } from "../messaging/requests/messages/images.ts"
import type { NoResponse, Requests } from "../messaging/requests/requests.ts"
import { type BodyOf, Method } from "../messaging/requests/table.ts"
import { bytesOf, diffOf } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { TakenSnapshot } from "../process/state/storage.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { KeyedSemaphore } from "../util/concurrency/keyedSemaphore.ts"

const MIB = 1024 * 1024
/** How long to wait for a replica's response. */
export const REPLICA_TIMEOUT_MS = 2000
/**
 * How long to wait for a replica's response to a large state, which may have to wait for other states on a slow link.
 */
const LARGE_TIMEOUT_MS = 20_000
/** The maximum total size of large states in flight to one node. Further states wait in a queue. */
const MAX_IN_FLIGHT_MIB = 16
/** States below this size are always sent to replicas whole, never as a patch. */
const MIN_PATCHED_BYTES = 16 * 1024
/**
 * The minimum size at which a state with remembered responses is sent as a patch. The limit is lower than for other
 * states, since such patches are small and already known.
 */
const MIN_PATCHED_BYTES_WITH_RESPONSES = 1024
/** The maximum size of a patch, as a fraction of its state's size. Beyond it, the whole state is sent. */
const MAX_PATCH_RATIO = 0.5

export interface SnapshotSending {
  readonly whole: () => BodyOf<typeof Method.keep>
  /** The patch against the previous snapshot, or `undefined` if the whole state has to be sent. */
  readonly changes: PatchedSnapshot | undefined
  /** The size of the whole state. */
  readonly bytes: number
}

/** Prepares a snapshot for sending. `header` is the snapshot without its state. */
export const prepareSending = (
  { name, sworm }: LocalProcess,
  header: Snapshot,
  { before, state }: Pick<TakenSnapshot, "before" | "state">
): SnapshotSending => {
  const whole = () => ({ sworm, name, snapshot: { ...header, state: bytesOf(state) } })
  const bytes = state.byteLength
  const minPatchedBytes = state instanceof Uint8Array ? MIN_PATCHED_BYTES : MIN_PATCHED_BYTES_WITH_RESPONSES
  if (before === undefined || bytes < minPatchedBytes) return { whole, changes: undefined, bytes }
  const patch = diffOf(before.state, state, MAX_PATCH_RATIO * bytes)
  if (patch === undefined) return { whole, changes: undefined, bytes }
  return { whole, changes: { sworm, name, snapshot: header, epoch: before.epoch, seq: before.seq, patch }, bytes }
}

/** Sends snapshots to replicas, as patches where possible, and limits the bytes in flight to each node. */
export class SnapshotSender {
  readonly #requests: Requests
  readonly #inFlightPermits = new KeyedSemaphore(MAX_IN_FLIGHT_MIB)

  constructor(requests: Requests) {
    this.#requests = requests
  }

  /** Number of nodes that large states are being sent to. */
  get size(): number {
    return this.#inFlightPermits.size
  }

  #sendWhole(
    node: string,
    { bytes, whole }: Omit<SnapshotSending, "changes">,
    method = Method.keep
  ): Effect.Effect<ReplicaReply, NoResponse> {
    if (bytes < MIB) return this.#requests.ask(node, method, whole(), REPLICA_TIMEOUT_MS)
    const send = Effect.suspend(() => this.#requests.ask(node, method, whole(), LARGE_TIMEOUT_MS))
    return this.#inFlightPermits.withPermits(node, Math.min(MAX_IN_FLIGHT_MIB, Math.ceil(bytes / MIB)), send)
  }

  sendSpare(section: SectionId, body: BodyOf<typeof Method.spare>): Effect.Effect<ReplicaReply, NoResponse> {
    return this.#sendWhole(nodeOf(section), { bytes: body.snapshot.state.byteLength, whole: () => body }, Method.spare)
  }

  send(section: SectionId, sending: SnapshotSending): Effect.Effect<ReplicaReply, NoResponse> {
    const { changes } = sending
    const node = nodeOf(section)
    const sendWhole = Effect.suspend(() => this.#sendWhole(node, sending))
    if (changes === undefined) return sendWhole
    const { patch } = changes
    const timeoutMs = sending.bytes < MIB ? REPLICA_TIMEOUT_MS : LARGE_TIMEOUT_MS
    const sendPatch = "at" in patch
      ? this.#requests.ask(node, Method.patchParts, { ...changes, patch }, timeoutMs)
      : this.#requests.ask(node, Method.patch, { ...changes, patch }, timeoutMs)
    return Effect.matchEffect(sendPatch, {
      // A replica that couldn't apply the patch gets the whole state, which doesn't depend on an earlier snapshot.
      onFailure: (error) => error.reason === "Died" ? sendWhole : Effect.fail(error),
      onSuccess: (reply) => reply.outcome === "no base" ? sendWhole : Effect.succeed(reply)
    })
  }
}
