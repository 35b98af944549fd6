/** The cluster's services for senders and receivers: calls to each other, starts, and whether a name has ended. */
import { Effect, Exit } from "effect"
import type { LedgerMessage } from "../../messaging/calls/sendMessages.ts"
import { DEFAULT_TIMEOUT_MS } from "../../Dispatch.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { Waking } from "../names/waking.ts"
import type { Core } from "../../node/core.ts"
import { hasEndedByForce } from "../../protocol/rules/durableNames.ts"
import { type SendAddress, sentMs, type StoredSend } from "../../protocol/rules/sends.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { Registration } from "../../messaging/requests/messages/registration.ts"
import { CallError, type RegisterError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { keyOf } from "../../util/keyOf.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { KeyedSemaphore } from "../../util/keyedSemaphore.ts"

const FIRST_PAUSE_MS = 100
export const MAX_PAUSE_MS = 6400
/** How far the clocks of a sender and of a node that ends a name may differ. */
const SKEW_MS = 60 * 60_000
/** Limit of the receivers whose lineage a node remembers. */
const MAX_LINEAGES = 50_000

/** Limit of a node's deliveries to one receiver at a time: a crowd waits here, since each repetition costs its sender a write. */
const MAX_DELIVERING = 128

/** The outcome of a call. `Absent`: no process has the name. */
export type Reached<Reply> =
  | { readonly _tag: "Replied"; readonly reply: Reply }
  | { readonly _tag: "Absent"; readonly isAdopted: boolean }
  | { readonly _tag: "Unknown"; readonly detail: string }

export interface PostParts {
  readonly core: Core
  readonly durable: Pick<DurableNames, "hasStore" | "read">
  readonly waking: Pick<Waking, "declare">
  readonly registering: { register(registration: Registration): Effect.Effect<unknown, RegisterError> }
}

export class Post {
  readonly #parts: PostParts
  /** The receiver that was used last comes last. */
  readonly #lineages = new OrderedMap<string, number>(MAX_LINEAGES)
  readonly #lines = new KeyedSemaphore(MAX_DELIVERING)

  constructor(parts: PostParts) {
    this.#parts = parts
  }

  /**
   * Returns the lineage that a receiver has reported in a receipt, which it gives only once its name is stored. The registry
   * has it earlier, while other nodes may still find the name absent and let a send come back.
   */
  lineageOf(receiver: SendAddress): number | undefined {
    const continuity = this.#lineages.get(keyOf(receiver.sworm, receiver.name))
    if (continuity !== undefined) this.noteLineage(receiver, continuity)
    return continuity
  }

  noteLineage({ name, sworm }: SendAddress, continuity: number): void {
    this.#lineages.set(keyOf(sworm, name), continuity)
  }

  /** Runs the attempt of a lane in its turn among those to the same receiver. */
  inLine<A>({ name, sworm }: SendAddress, attempt: Effect.Effect<A>): Effect.Effect<A> {
    return this.#lines.withPermits(keyOf(sworm, name), 1, attempt)
  }

  /** `isLate`: it waits as long as the program's calls do, which could otherwise keep it out of a busy mailbox for ever. */
  call<Payload, Reply>(
    { name, sworm }: SendAddress,
    message: LedgerMessage<Payload, Reply>,
    payload: Payload,
    isLate = false
  ): Effect.Effect<Reached<Reply>> {
    const { core, waking } = this.#parts
    // then a name doesn't count as absent while no node hosts its sworm
    waking.declare(sworm)
    const timeoutMs = Math.max(DEFAULT_TIMEOUT_MS, isLate ? core.parts.dispatch.timeoutMs ?? 0 : 0)
    const called = core.parts.dispatch.call({ sworm, name, timeoutMs }, message, payload)
    return Effect.flatMap(Effect.exit(called), (exit): Effect.Effect<Reached<Reply>> => {
      if (exit._tag === "Success") return Exit.succeed({ _tag: "Replied", reply: exit.value as Reply })
      const [first] = exit.cause.reasons
      const reason = first?._tag === "Fail" && first.error instanceof CallError ? first.error.reason : undefined
      if (reason === "NotRegistered") return this.#confirmAbsent(sworm, name)
      const detail = core.hosts.of(sworm).length === 0 ? `no node hosts "${sworm}" now` : describe(exit)
      return Exit.succeed({ _tag: "Unknown", detail })
    })
  }

  /** Asks a strict backend itself, since this node's registry may be behind. */
  #confirmAbsent(sworm: string, name: string): Effect.Effect<Reached<never>> {
    const { authority, directory } = this.#parts.core.parts
    const isAdopted = directory.resolve(sworm, name)?.view.claims[0]?.claim.mode === "adopted"
    if (authority === undefined || isAdopted) return Exit.succeed({ _tag: "Absent", isAdopted })
    return Effect.match(authority.registered(sworm, name), {
      onFailure: ({ detail }) => ({ _tag: "Unknown", detail }),
      onSuccess: (found) =>
        found === undefined ? { _tag: "Absent", isAdopted } : { _tag: "Unknown", detail: "it is starting" }
    })
  }

  /** Registers the receiver of a send that has args. */
  start({ name, start, sworm, type }: StoredSend): Effect.Effect<unknown, RegisterError> {
    const spec = { type, args: msgpack.decode(start!.args), restart: start!.restart }
    return this.#parts.registering.register({ sworm, name, spec, metadata: undefined, leaseMs: undefined })
  }

  /**
   * Whether the receiver's name was ended with senders on record since this send was made. That takes a split, or a process that
   * no node can start: otherwise a name ends only when its senders are done.
   */
  mayHaveEndedWith(send: StoredSend): Effect.Effect<boolean, string> {
    const { core: { parts: { directory } }, durable } = this.#parts
    if (!durable.hasStore) return Exit.succeed(false)
    const { name, pinned = name, sworm } = send
    return Effect.map(
      durable.read(sworm, pinned),
      (record) =>
        record !== undefined && hasEndedByForce(record, directory.view(sworm, pinned).tombed, sentMs(send) - SKEW_MS)
    )
  }

  /** Waits after a failure. All pauses of one length end together, so that the retries of a process share a fenced write. */
  pause(failures: number): Effect.Effect<void> {
    const pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(failures, 16))
    return Effect.sleep(pauseMs - this.#parts.core.parts.nowMs() % pauseMs)
  }
}
