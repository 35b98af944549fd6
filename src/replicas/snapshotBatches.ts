/**
 * Combines the small snapshots that go to one replica within a microtask into one request. A request costs about as much
 * as a small snapshot does, for its deadline, its deduplication and its response.
 */
import { type Context, Effect, Exit } from "effect"
import type { NamedSnapshot, ReplicaReply } from "../messaging/requests/messages/images.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import * as Fiberless from "../util/effect/fiberless.ts"

/** A snapshot that is to be sent whole. `whole` joins the parts of its state, so a waiting snapshot holds no copy. */
export interface WholeSnapshot {
  readonly whole: () => NamedSnapshot
  /** The size of the state and of the remembered responses. */
  readonly bytes: number
}

/** Sends one request. `snapshots` is called when the request may begin. */
export type SendSnapshots = (
  node: string,
  bytes: number,
  snapshots: () => ReadonlyArray<NamedSnapshot>
) => Effect.Effect<ReadonlyArray<ReplicaReply>, NoResponse>

/** An allowance for a snapshot's name and header. */
const HEADER_BYTES = 128

class BatchedSnapshot implements Fiberless.Interruptible {
  readonly node: string
  readonly snapshot: WholeSnapshot
  /** This is `undefined` before the snapshot is added, and after an interruption. */
  requester: Fiberless.Requester<ReplicaReply, NoResponse> | undefined

  constructor(node: string, snapshot: WholeSnapshot) {
    this.node = node
    this.snapshot = snapshot
  }

  interrupt(): Effect.Effect<void> {
    this.requester = undefined
    return Effect.void
  }
}

interface SnapshotBatch {
  readonly context: Context.Context<never>
  entries: Array<BatchedSnapshot>
  /** Invariant: the value exceeds the limit only if the batch has a single entry. */
  bytes: number
}

export class SnapshotBatches {
  readonly #maxBytes: number
  readonly #send: SendSnapshots
  /** The batch that is being filled for each node. Invariant: a flush is scheduled if there is any. */
  #open = new Map<string, SnapshotBatch>()

  constructor(maxBytes: number, send: SendSnapshots) {
    this.#maxBytes = maxBytes
    this.#send = send
  }

  send(node: string, snapshot: WholeSnapshot): Effect.Effect<ReplicaReply, NoResponse> {
    return Fiberless.request(this, this.#add, new BatchedSnapshot(node, snapshot))
  }

  #add(requester: Fiberless.Requester<ReplicaReply, NoResponse>, entry: BatchedSnapshot): Fiberless.Interruptible {
    entry.requester = requester
    const bytes = entry.snapshot.bytes + HEADER_BYTES
    const batch = this.#open.get(entry.node)
    if (batch !== undefined && batch.bytes + bytes <= this.#maxBytes) {
      batch.entries.push(entry)
      batch.bytes += bytes
      return entry
    }
    if (this.#open.size === 0) queueMicrotask(this.#flush)
    this.#open.set(entry.node, { context: requester.context, entries: [entry], bytes })
    if (batch !== undefined) this.#sendBatch(entry.node, batch)
    return entry
  }

  readonly #flush = (): void => {
    const batches = this.#open
    this.#open = new Map()
    for (const [node, batch] of batches) this.#sendBatch(node, batch)
  }

  #sendBatch(node: string, batch: SnapshotBatch): void {
    const snapshots = (): ReadonlyArray<NamedSnapshot> => {
      batch.entries = batch.entries.filter(({ requester }) => requester !== undefined)
      return batch.entries.map(({ snapshot }) => snapshot.whole())
    }
    Fiberless.start(batch.context, this.#send(node, batch.bytes, snapshots), this, this.#onResponse, batch)
  }

  #onResponse(exit: Exit.Exit<ReadonlyArray<ReplicaReply>, NoResponse>, { entries }: SnapshotBatch): void {
    entries.forEach(({ requester }, at) =>
      requester?.answer(Exit.isSuccess(exit) ? Exit.succeed(exit.value[at]!) : Exit.failCause(exit.cause))
    )
  }
}
