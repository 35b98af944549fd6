/** Limits the bytes of the snapshots that are in flight between this node and each other node. */
import { Effect, Exit } from "effect"
import { hasFailedAs } from "../messaging/requests/exchange.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import * as Fiberless from "../util/effect/fiberless.ts"

/** A request that carries or fetches snapshots. `ask` encodes the request, so a waiting transfer holds no further copy. */
export interface Transfer<Reply = unknown> {
  readonly node: string
  readonly bytes: number
  readonly ask: () => Effect.Effect<Reply, NoResponse>
}

interface QueuedTransfer {
  readonly transfer: Transfer
  readonly requester: Fiberless.Requester<unknown, NoResponse>
  readonly lane: TransferLane
  work: Fiberless.Interruptible | undefined
}

/** The transfers to one node. */
interface TransferLane {
  /** Invariant: the value exceeds the window's limit only while a single transfer is in flight. */
  bytes: number
  count: number
  /** A process has one transfer at a time with each node, so the number of processes bounds this queue. */
  readonly waiting: Set<QueuedTransfer>
  isAdvancing: boolean
}

/** Runs the transfers to each node in order, as far as they fit into a window of bytes. */
export class TransferWindow {
  readonly #maxBytes: number
  readonly #lanes = new Map<string, TransferLane>()

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** The number of nodes to which transfers are in flight. */
  get size(): number {
    return this.#lanes.size
  }

  send<Reply>(transfer: Transfer<Reply>): Effect.Effect<Reply, NoResponse> {
    return Fiberless.request(this, this.#add, transfer) as Effect.Effect<Reply, NoResponse>
  }

  #add(requester: QueuedTransfer["requester"], transfer: Transfer): Fiberless.Interruptible {
    let lane = this.#lanes.get(transfer.node)
    if (lane === undefined) {
      this.#lanes.set(transfer.node, lane = { bytes: 0, count: 0, waiting: new Set(), isAdvancing: false })
    }
    const entry: QueuedTransfer = { transfer, requester, lane, work: undefined }
    if (lane.waiting.size === 0 && this.#fits(entry)) this.#begin(entry)
    else lane.waiting.add(entry)
    return { interrupt: () => entry.lane.waiting.delete(entry) ? Effect.void : Fiberless.interrupt(entry.work) }
  }

  #fits({ lane, transfer }: QueuedTransfer): boolean {
    return lane.count === 0 || lane.bytes + transfer.bytes <= this.#maxBytes
  }

  #begin(entry: QueuedTransfer): void {
    const { lane, requester, transfer } = entry
    lane.bytes += transfer.bytes
    lane.count++
    entry.work = Fiberless.start(requester.context, transfer.ask(), this, this.#onEnded, entry)
  }

  #onEnded(exit: Exit.Exit<unknown, NoResponse>, { lane, requester, transfer }: QueuedTransfer): void {
    lane.bytes -= transfer.bytes
    lane.count--
    // The waiting transfers fail with this one, since each window of them would otherwise wait for its own timeout.
    const failed = lane.waiting.size > 0 && Exit.isFailure(exit) && hasFailedAs(exit.cause, "Unreachable")
      ? [...lane.waiting]
      : undefined
    if (failed !== undefined) lane.waiting.clear()
    this.#advance(transfer.node, lane)
    requester.answer(exit)
    failed?.forEach((waiting) => waiting.requester.answer(exit))
  }

  /** Begins the waiting transfers that fit. A transfer may end synchronously, which must not nest this loop. */
  #advance(node: string, lane: TransferLane): void {
    if (lane.isAdvancing) return
    lane.isAdvancing = true
    for (const entry of lane.waiting) {
      if (!this.#fits(entry)) break
      lane.waiting.delete(entry)
      this.#begin(entry)
    }
    lane.isAdvancing = false
    if (lane.count === 0) this.#lanes.delete(node)
  }
}
