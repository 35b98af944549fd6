/**
 * Sends snapshots to replicas. For a large state, only a patch against the previous snapshot is sent, if the replica
 * has that snapshot.
 */
import { type Cause, type Effect, Exit } from "effect"
import { hasFailedAs } from "../messaging/requests/exchange.ts"
import type { Bequest, NamedSnapshot, PatchedSnapshot, ReplicaReply } from "../messaging/requests/messages/images.ts"
import type { NoResponse, Requests } from "../messaging/requests/requests.ts"
import { Method } from "../messaging/requests/table.ts"
import { bytesOf, diffOf } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { TakenSnapshot } from "../process/state/storage.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import { estimateBytes } from "../protocol/wire/estimateBytes.ts"
import * as Fiberless from "../util/effect/fiberless.ts"
import { SnapshotBatches } from "./snapshotBatches.ts"
import { type Transfer, TransferWindow } from "./transferWindow.ts"

const MIB = 1024 * 1024
/** How long to wait for a replica's response. */
export const REPLICA_TIMEOUT_MS = 2000
/**
 * How long to wait for a replica's response to a large state, which may have to wait for other states on a slow link.
 */
const LARGE_TIMEOUT_MS = 20_000
/**
 * The most bytes in flight to one node, for large states and for the others. A small state never waits behind large
 * ones, and the sum is far below the default of `maxBufferedBytes`, at which the transport closes the connection.
 */
const MAX_LARGE_BYTES_IN_FLIGHT = 16 * MIB
const MAX_SMALL_BYTES_IN_FLIGHT = 4 * MIB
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
  readonly whole: () => NamedSnapshot
  /** The patch against the previous snapshot, or `undefined` if the whole state has to be sent. */
  readonly changes: PatchedSnapshot | undefined
  /** The size of the whole state. */
  readonly bytes: number
  /** The size of the responses to remote calls, which are sent beside the state. */
  readonly responseBytes?: number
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
  const patch = before && bytes >= minPatchedBytes ? diffOf(before.state, state, MAX_PATCH_RATIO * bytes) : undefined
  const changes = before && patch && { sworm, name, snapshot: header, epoch: before.epoch, seq: before.seq, patch }
  return { whole, changes, bytes, responseBytes: estimateBytes(header.handled) }
}

/** Sends the snapshots of a node, as patches where possible, and limits the bytes in flight to each other node. */
export class SnapshotSender {
  readonly #requests: Requests
  readonly #batches: SnapshotBatches
  readonly #small = new TransferWindow(MAX_SMALL_BYTES_IN_FLIGHT)
  readonly #large = new TransferWindow(MAX_LARGE_BYTES_IN_FLIGHT)

  /** `frameBytes` is the size above which a request is sent in chunks. */
  constructor(requests: Requests, frameBytes: number) {
    this.#requests = requests
    // A size is only an estimate, which can be a third of the real size.
    this.#batches = new SnapshotBatches(
      frameBytes / 4,
      (node, bytes, snapshots) =>
        this.#transfer({ node, bytes, ask: () => requests.ask(node, Method.keepAll, snapshots(), timeoutFor(bytes)) })
    )
  }

  /** Number of nodes that snapshots are being sent to. A node counts twice if it gets large and small states. */
  get size(): number {
    return this.#small.size + this.#large.size
  }

  #transfer<Reply>(transfer: Transfer<Reply>): Effect.Effect<Reply, NoResponse> {
    return (transfer.bytes < MIB ? this.#small : this.#large).send(transfer)
  }

  #sendWhole(
    node: string,
    { bytes, responseBytes = 0, whole }: SnapshotSending
  ): Effect.Effect<ReplicaReply, NoResponse> {
    return this.#batches.send(node, { whole, bytes: bytes + responseBytes })
  }

  sendSpare(node: string, spare: NamedSnapshot): Effect.Effect<ReplicaReply, NoResponse> {
    const bytes = spare.snapshot.state.byteLength
    return this.#transfer({ node, bytes, ask: () => this.#requests.ask(node, Method.spare, spare, timeoutFor(bytes)) })
  }

  bequeath(node: string, bequest: Bequest): Effect.Effect<ReplicaReply, NoResponse> {
    const bytes = bequest.snapshot.state.byteLength
    return this.#transfer({
      node,
      bytes,
      ask: () => this.#requests.ask(node, Method.bequeath, bequest, timeoutFor(bytes))
    })
  }

  send(section: SectionId, sending: SnapshotSending): Effect.Effect<ReplicaReply, NoResponse> {
    const node = nodeOf(section)
    return sending.changes === undefined
      ? this.#sendWhole(node, sending)
      : this.#sendPatch(node, sending, sending.changes)
  }

  /** Sends a patch. A replica that can't apply it gets the whole state, which doesn't depend on an earlier snapshot. */
  #sendPatch(
    node: string,
    sending: SnapshotSending,
    changes: PatchedSnapshot
  ): Effect.Effect<ReplicaReply, NoResponse> {
    const { patch } = changes
    const timeoutMs = timeoutFor(sending.bytes)
    const ask = (): Effect.Effect<ReplicaReply, NoResponse> =>
      "at" in patch
        ? this.#requests.ask(node, Method.patchParts, { ...changes, patch }, timeoutMs)
        : this.#requests.ask(node, Method.patch, { ...changes, patch }, timeoutMs)
    const sent = Fiberless.orElse(
      this.#transfer({ node, bytes: estimateBytes(patch), ask }),
      undefined,
      asNoBase,
      undefined
    )
    return Fiberless.flatMap(
      sent,
      (reply) => reply.outcome === "no base" ? this.#sendWhole(node, sending) : Exit.succeed(reply)
    )
  }
}

/** Treats a patch on which the replica has failed like one for which it has no base. */
const asNoBase = (cause: Cause.Cause<NoResponse>): Effect.Effect<ReplicaReply, NoResponse> =>
  hasFailedAs(cause, "Died") ? Exit.succeed({ outcome: "no base", promised: 0 }) : Exit.failCause(cause)

const timeoutFor = (stateBytes: number): number => stateBytes < MIB ? REPLICA_TIMEOUT_MS : LARGE_TIMEOUT_MS
