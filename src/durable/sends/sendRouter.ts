/**
 * The cluster operations that senders and receivers need: calling each other, starting a receiver, and finding out
 * whether a process was deleted.
 */
import { Effect, Exit } from "effect"
import type { LedgerMessage } from "../../messaging/calls/storedSendMessages.ts"
import type { Registration } from "../../messaging/requests/messages/registration.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { hasEndedByForce } from "../../protocol/rules/durableNames.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { type BoundServer, type SendAddress, sentMs, type StoredSend } from "./rules.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { CallError, type ProcessRef, type RegisterError } from "../../SwormError.ts"
import { KeyedSemaphore } from "../../util/concurrency/keyedSemaphore.ts"
import { describe } from "../../util/describe.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { Waker } from "../names/waker.ts"
import type { RowStore } from "../store/rowStore.ts"
import { boundServerOf } from "./sameServer.ts"

/** The timeout of a delivery. Only a late delivery waits longer, for the node's `callTimeout`. */
const MIN_TIMEOUT_MS = 5000
const FIRST_PAUSE_MS = 100
export const MAX_PAUSE_MS = 6400
/** The tolerated clock difference between a sender and the node that deletes its receiver. */
const MAX_CLOCK_SKEW_MS = 60 * 60_000
/** The maximum number of receivers for which a node remembers the lineage. */
const MAX_LINEAGES = 50_000

/**
 * The maximum number of concurrent deliveries from this node to one receiver. Further senders queue here instead of
 * timing out, since each retry costs its sender a write.
 */
const MAX_CONCURRENT_DELIVERIES = 128

/** The outcome of a call. `Absent` means that no process has the name. */
export type LedgerCallOutcome<Reply> =
  | { readonly _tag: "Replied"; readonly reply: Reply }
  | { readonly _tag: "Absent"; readonly isAdopted: boolean }
  | { readonly _tag: "Unknown"; readonly detail: string }

export interface SendRouterParts {
  readonly core: Core
  readonly rows: RowStore | undefined
  readonly durable: Pick<DurableNames, "read">
  readonly waker: Pick<Waker, "declare">
  readonly registerClient: { register(registration: Registration): Effect.Effect<ProcessRef, RegisterError> }
}

/** Gives senders and receivers access to the cluster: calls them, starts receivers, and checks for deletions. */
export class SendRouter {
  readonly #parts: SendRouterParts
  /** An LRU cache with each receiver's lineage, which changes when the receiver starts over from its args. */
  readonly #lineages = new OrderedMap<string, number>(MAX_LINEAGES)
  readonly #deliveryPermits = new KeyedSemaphore(MAX_CONCURRENT_DELIVERIES)

  constructor(parts: SendRouterParts) {
    this.#parts = parts
  }

  /**
   * Returns the lineage that a receiver has reported in a receipt, or that it got when a send started it. In both cases,
   * its name was already stored. The registry isn't used, because it has the lineage earlier, while other nodes may still
   * find the name absent and return a send.
   */
  lineageOf(receiver: SendAddress): number | undefined {
    const continuity = this.#lineages.get(keyOf(receiver.sworm, receiver.name))
    if (continuity !== undefined) this.recordLineage(receiver, continuity)
    return continuity
  }

  boundServerOf(process: LocalProcess): BoundServer | undefined {
    return boundServerOf(this.#parts.rows, process)
  }

  recordLineage({ name, sworm }: SendAddress, continuity: number): void {
    this.#lineages.set(keyOf(sworm, name), continuity)
  }

  /** Runs an attempt to deliver sends, within the limit on concurrent deliveries to that receiver. */
  withDeliveryPermit<A>({ name, sworm }: SendAddress, attempt: Effect.Effect<A>): Effect.Effect<A> {
    return this.#deliveryPermits.withPermits(keyOf(sworm, name), 1, attempt)
  }

  /**
   * Calls a sender or a receiver with an internal message. With `isLate`, the timeout is at least as long as that of
   * the program's own calls, which could otherwise crowd this call out of a busy mailbox forever.
   */
  call<Payload, Reply>(
    { name, sworm }: SendAddress,
    message: LedgerMessage<Payload, Reply>,
    payload: Payload,
    isLate = false
  ): Effect.Effect<LedgerCallOutcome<Reply>> {
    const { core, waker } = this.#parts
    // Declaring the sworm as durable ensures that its names don't count as absent merely because no node hosts the
    // sworm.
    waker.declare(sworm)
    const timeoutMs = Math.max(MIN_TIMEOUT_MS, isLate ? core.parts.dispatch.timeoutMs ?? 0 : 0)
    const call = core.parts.dispatch.call({ sworm, name, timeoutMs }, message, payload)
    return Effect.flatMap(Effect.exit(call), (exit): Effect.Effect<LedgerCallOutcome<Reply>> => {
      if (exit._tag === "Success") return Exit.succeed({ _tag: "Replied", reply: exit.value as Reply })
      const [first] = exit.cause.reasons
      const code = first?._tag === "Fail" && first.error instanceof CallError ? first.error.code : undefined
      if (code === "NotRegistered") return this.#confirmAbsent(sworm, name)
      const detail = core.hosts.of(sworm).length === 0 ? `no node hosts "${sworm}" now` : describe(exit)
      return Exit.succeed({ _tag: "Unknown", detail })
    })
  }

  /** Confirms a name's absence with the strict backend, if there is one, since this node's registry may be behind. */
  #confirmAbsent(sworm: string, name: string): Effect.Effect<LedgerCallOutcome<never>> {
    const { authority, directory } = this.#parts.core.parts
    const isAdopted = directory.resolve(sworm, name)?.view.claims[0]?.claim.mode === "adopted"
    if (authority === undefined || isAdopted) return Exit.succeed({ _tag: "Absent", isAdopted })
    return Effect.match(authority.registered(sworm, name), {
      onFailure: ({ detail }) => ({ _tag: "Unknown", detail }),
      onSuccess: (registration) =>
        registration === undefined ? { _tag: "Absent", isAdopted } : { _tag: "Unknown", detail: "it is starting" }
    })
  }

  /**
   * Registers the receiver of a send that has the option `start`, with the args from that option. Returns the receiver's
   * lineage, unless another instance has replaced the registered one. Only the name of that one is known to be stored.
   */
  start({ name, start, sworm, type }: StoredSend): Effect.Effect<number | undefined, RegisterError> {
    const { core, registerClient } = this.#parts
    const spec = { type, args: msgpack.decode(start!.args), restart: start!.restart }
    const registration = { sworm, name, spec, metadata: undefined, leaseMs: undefined, isForSends: true }
    return Effect.map(registerClient.register(registration), ({ epoch, node }) => {
      const location = core.parts.directory.find(sworm, name)
      if (location?.epoch !== epoch || nodeOf(location.section) !== node) return undefined
      this.recordLineage({ sworm, name }, location.continuity)
      return location.continuity
    })
  }

  /**
   * Whether the receiver was forcibly deleted after this send was made, while the receiver still remembered senders.
   * That requires a network partition, or a process that no node can start. Otherwise, a deletion waits until all
   * senders have stored their receipts.
   */
  mayHaveBeenDeletedSince(send: StoredSend): Effect.Effect<boolean, string> {
    const { core: { parts: { directory } }, durable } = this.#parts
    const { name, pinned = name, sworm } = send
    return Effect.map(
      durable.read(sworm, pinned),
      (record) =>
        record !== undefined &&
        hasEndedByForce(record, directory.view(sworm, pinned).deletedIds, sentMs(send) - MAX_CLOCK_SKEW_MS)
    )
  }

  /**
   * Waits before a failed delivery is retried. All pauses of the same length end at the same moment, so that the
   * retries of one process can share a conditional write.
   */
  pause(failures: number): Effect.Effect<void> {
    const pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(failures, 16))
    return Effect.sleep(pauseMs - this.#parts.core.parts.nowMs() % pauseMs)
  }
}
