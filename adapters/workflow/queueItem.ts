/**
 * The process of an item in a persisted queue. Its name contains the item's id, so a repeated offer finds the same
 * process. A ready item stays in memory and shows its status in its metadata, which is how workers find it (see
 * `queueStore.ts`). Only the item decides which worker gets it.
 */
import { Clock, Effect, Latch, type Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "../../mod.ts"
import { MaskedText } from "./maskedSchemas.ts"
import type { Messenger } from "./messenger.ts"
import type { Retrier } from "./retry.ts"
import { DURABLE_QUEUE_PREFIX, executionOf } from "./runningJobs.ts"
import { annotateWith, warn } from "./warn.ts"

/** How long an item remains assigned to a worker that doesn't renew its lease. */
export const LEASE_MS = 30_000
/** The maximum number of items in memory on one node. */
const MAX_ITEMS = 100_000
/**
 * The maximum total length of the queue elements that one node hosts. Each element is in memory twice: as a string, and
 * encoded.
 */
const MAX_BACKLOG_LENGTH = 128 * 2 ** 20

export const BACKLOG_ADVICE = "Add workers or nodes, or offer less"

const Full = Schema.TaggedStruct("Full", { message: Schema.String })

/** The sizes of the elements that wait on this node. */
class ItemBacklog {
  readonly #lengths = new WeakMap<object, number>()
  total = 0

  set(item: object, length: number): void {
    this.total += length - (this.#lengths.get(item) ?? 0)
    this.#lengths.set(item, length)
  }
}

const ItemStatus = Schema.Literals(["New", "Delayed", "Ready", "Taken", "Done", "Failed"])

/** The metadata of an item. `round` counts the status changes, so that workers notice when an item is ready again. */
const ItemListed = Schema.Struct({ status: ItemStatus, round: Schema.Int, sinceMs: Schema.Number })
export type ItemListed = typeof ItemListed.Type

const ItemState = Schema.Struct({
  ...ItemListed.fields,
  element: MaskedText,
  attempts: Schema.Int,
  /** Identifies the `Take` message with which the current worker has acquired the item. */
  token: Schema.String,
  /** The latest status change, counted by `round`, that is known to have been copied to the process's metadata. */
  listedRound: Schema.Int
})
type ItemState = typeof ItemState.Type

const token = Schema.String

export const Item = Process.make("Item", {
  state: ItemState,
  protocol: [
    Rpc.make("Offer", {
      payload: { element: Schema.String, delayMs: Schema.Number, isRenewable: Schema.Boolean },
      error: Full
    }),
    Rpc.make("Take", {
      payload: { token, maxAttempts: Schema.Number },
      success: Schema.NullOr(Schema.Struct({ element: Schema.String, attempts: Schema.Int }))
    }),
    Rpc.make("Renew", { payload: { token } }),
    Rpc.make("Settle", {
      payload: { token, as: Schema.Literals(["Done", "Failed", "Retried", "Released"]), delayMs: Schema.Number }
    }),
    Rpc.make("Forget", { payload: { round: Schema.Int } }),
    Rpc.make("Due")
  ],
  snapshot: "eachCall",
  idleTimeout: "5 seconds"
})

export interface QueueSworm {
  readonly _: unique symbol
}

export const Queues: Sworm.ServiceClass<QueueSworm, "workflow-queues", typeof Item, string, ItemListed> = Sworm.Service<
  QueueSworm
>()("workflow-queues", { processes: [Item], metadata: ItemListed, durable: true, maxChildren: MAX_ITEMS })

type ItemSelf = Process.Self<ItemState, typeof Item.protocol[number], unknown, Latch.Latch>

const NEW_ITEM: ItemState = { status: "New", round: 0, sinceMs: 0, element: "", attempts: 0, token: "", listedRound: 0 }

const isDoneOrFailed = ({ status }: ItemState): boolean => status === "Done" || status === "Failed"

/** Changes an item's status. The item is marked as busy until its metadata shows the new status. */
const changeStatus = Effect.fnUntraced(function* (self: ItemSelf, changes: Partial<ItemState>, dueInMs?: number) {
  const sinceMs = yield* Clock.currentTimeMillis
  yield* Ref.update(self.state, (state) => ({ ...state, token: "", ...changes, round: state.round + 1, sinceMs }))
  yield* dueInMs === undefined ? self.timers.cancel("Due") : self.timers.after("Due", dueInMs)
  yield* Process.markBusy(self, true)
  yield* self.held.open
})

const makeReadyAfter = (self: ItemSelf, delayMs: number, changes: Partial<ItemState> = {}): Effect.Effect<void> =>
  delayMs > 0
    ? changeStatus(self, { ...changes, status: "Delayed" }, delayMs)
    : changeStatus(self, { ...changes, status: "Ready" })

/**
 * Creates an item's `run`, which updates the metadata, and notifies the waiting execution if a job has failed
 * permanently.
 */
const makeItemRun = (retrier: Retrier, messenger: Messenger, backlog: ItemBacklog) =>
  Effect.fnUntraced(function* (self: ItemSelf) {
    const queues = yield* Queues
    const describeItem = (): string => `item "${self.name}" of a queue`
    while (true) {
      yield* self.held.await
      yield* self.held.close
      const { element, listedRound, round, sinceMs, status } = yield* retrier.retryInProcess(
        describeItem,
        Process.commit(self, Ref.get(self.state))
      )
      backlog.set(self, element.length)
      if (Option.getOrUndefined(yield* queues.entry(self.name))?.metadata?.round !== round) {
        yield* retrier.retryInProcess(
          describeItem,
          queues.updateMetadata(self.name, () => ({ status, round, sinceMs }))
        )
      }
      // Nothing is left to do if this status change was already handled. An item that is `Ready` or `Taken` also keeps
      // its busy flag, since its status will soon change again.
      if (listedRound === round || status === "Ready" || status === "Taken") continue
      const isFailedJob = status === "Failed" && self.name.startsWith(`"${DURABLE_QUEUE_PREFIX}`)
      const execution = isFailedJob ? executionOf(JSON.parse(element)) : undefined
      if (execution !== undefined) yield* messenger.check(execution)
      const markIdle = Effect.suspend(() => {
        const state = Ref.getUnsafe(self.state)
        if (state.round !== round) return Effect.void
        return Effect.andThen(Ref.set(self.state, { ...state, listedRound: round }), Process.markBusy(self, false))
      })
      yield* retrier.retryInProcess(describeItem, Process.commit(self, markIdle))
    }
  })

export const layerItems = (
  retrier: Retrier,
  messenger: Messenger,
  backlog: ItemBacklog = new ItemBacklog()
): Layer.Layer<Sworm.Implemented<QueueSworm, "Item">> =>
  Queues.toLayer(Item, ({ handoff }) => Latch.make(handoff !== undefined), {
    // The timer deletes an item whose offer never arrives.
    init: ({ handoff, timers }) =>
      Effect.as(handoff === undefined ? timers.after("Due", LEASE_MS) : Effect.void, NEW_ITEM),
    run: makeItemRun(retrier, messenger, backlog),
    stop: (_, self) => Effect.sync(() => backlog.set(self, 0)),
    // Items are never quarantined, since only workers run user code, and the item counts their attempts itself.
    quarantine: { attempt: () => undefined },
    handlers: {
      Offer: ({ delayMs, element, isRenewable }, self) => {
        const state = Ref.getUnsafe(self.state)
        const acceptsOffer = state.status === "New" || (isRenewable && isDoneOrFailed(state))
        if (!acceptsOffer) return Effect.void
        if (backlog.total + element.length > MAX_BACKLOG_LENGTH) {
          const message = `The queues are full: ${
            MAX_BACKLOG_LENGTH / 2 ** 20
          } MiB of items wait on "${self.node}". ${BACKLOG_ADVICE}`
          return Effect.fail({ _tag: "Full", message } as const)
        }
        backlog.set(self, element.length)
        return makeReadyAfter(self, delayMs, { element, attempts: 0 })
      },
      Take: Effect.fnUntraced(function* ({ maxAttempts, token }, self) {
        const { attempts, element, status, token: currentToken } = Ref.getUnsafe(self.state)
        if (status === "Taken" && currentToken === token) return { element, attempts }
        if (status !== "Ready") return null
        if (attempts < maxAttempts) {
          yield* changeStatus(self, { status: "Taken", token, attempts: attempts + 1 }, LEASE_MS)
          return { element, attempts: attempts + 1 }
        }
        yield* annotateWith(
          self,
          warn(
            `The item "${self.name}" of a queue is given up: its last worker was lost in attempt ${attempts}`
          )
        )
        yield* changeStatus(self, { status: "Failed" })
        return null
      }),
      Renew: ({ token }, self) =>
        Ref.getUnsafe(self.state).token === token ? self.timers.after("Due", LEASE_MS) : Effect.void,
      Settle: ({ as, delayMs, token }, self) => {
        const state = Ref.getUnsafe(self.state)
        if (state.token !== token) return Effect.void
        if (as === "Done" || as === "Failed") {
          return changeStatus(self, { status: as, ...as === "Done" ? { element: "" } : {} })
        }
        return makeReadyAfter(self, delayMs, { attempts: as === "Released" ? state.attempts - 1 : state.attempts })
      },
      Forget: ({ round }, self) => {
        const state = Ref.getUnsafe(self.state)
        return isDoneOrFailed(state) && state.round === round ? self.stop : Effect.void
      },
      Due: (_, self) => {
        const { status } = Ref.getUnsafe(self.state)
        if (status === "New") return self.stop
        return status === "Delayed" || status === "Taken" ? makeReadyAfter(self, 0) : Effect.void
      }
    }
  })
