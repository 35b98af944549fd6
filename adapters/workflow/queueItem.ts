/**
 * The process of an item of a persisted queue. Its name is the id, so a repeated offer finds it. An item that is ready stays in
 * memory, and says so in its metadata: that is how workers find it (`queueStore.ts`). The item alone decides who gets it.
 */
import { Clock, Effect, Latch, type Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "../../mod.ts"
import { HiddenText } from "./hidden.ts"
import type { Messenger } from "./messenger.ts"
import type { Insisting } from "./retry.ts"
import { DURABLE_QUEUE, executionOf } from "./runningJobs.ts"
import { about, warn } from "./warn.ts"

/** How long an item belongs to a worker that gives no sign of life. */
export const LEASE_MS = 30_000
/** Limit of the items in memory on one node. */
const MAX_ITEMS = 100_000
/** Limit of the length of their elements together. Each is in memory several times: as a text, encoded, and on replicas. */
const MAX_BACKLOG = 128 * 2 ** 20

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

/** `round` counts the changes of the status, so that workers notice an item that is ready again. */
const ItemListed = Schema.Struct({ status: ItemStatus, round: Schema.Int, sinceMs: Schema.Number })
export type ItemListed = typeof ItemListed.Type

const ItemState = Schema.Struct({
  ...ItemListed.fields,
  element: HiddenText,
  attempts: Schema.Int,
  /** Identifies the take of its worker. */
  token: Schema.String,
  /** The round that the metadata are known to have. */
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
>()("workflow-queues", { processes: [Item], metadata: ItemListed, names: "durable", maxChildren: MAX_ITEMS })

type ItemSelf = Process.Self<ItemState, typeof Item.protocol[number], unknown, Latch.Latch>

const NEW: ItemState = { status: "New", round: 0, sinceMs: 0, element: "", attempts: 0, token: "", listedRound: 0 }

const isOver = ({ status }: ItemState): boolean => status === "Done" || status === "Failed"

/** Changes the status. The item stays busy until its metadata have followed. */
const become = Effect.fnUntraced(function* (self: ItemSelf, changes: Partial<ItemState>, dueInMs?: number) {
  const sinceMs = yield* Clock.currentTimeMillis
  yield* Ref.update(self.state, (state) => ({ ...state, token: "", ...changes, round: state.round + 1, sinceMs }))
  yield* dueInMs === undefined ? self.timers.cancel("Due") : self.timers.after("Due", dueInMs)
  yield* Process.markBusy(self, true)
  yield* self.held.open
})

const readyIn = (self: ItemSelf, delayMs: number, changes: Partial<ItemState> = {}): Effect.Effect<void> =>
  delayMs > 0 ? become(self, { ...changes, status: "Delayed" }, delayMs) : become(self, { ...changes, status: "Ready" })

/** Keeps the metadata up to date, and tells the execution of a job that is given up. */
const list = (insisting: Insisting, messenger: Messenger, backlog: ItemBacklog) =>
  Effect.fnUntraced(function* (self: ItemSelf) {
    const queues = yield* Queues
    const what = (): string => `item "${self.name}" of a queue`
    while (true) {
      yield* self.held.await
      yield* self.held.close
      const { element, listedRound, round, sinceMs, status } = yield* insisting.within(
        what,
        Process.commit(self, Ref.get(self.state))
      )
      backlog.set(self, element.length)
      if (Option.getOrUndefined(yield* queues.entry(self.name))?.metadata?.round !== round) {
        yield* insisting.within(what, queues.updateMetadata(self.name, () => ({ status, round, sinceMs })))
      }
      // the next turn of an item that is ready or taken comes soon
      if (listedRound === round || status === "Ready" || status === "Taken") continue
      const isLostJob = status === "Failed" && self.name.startsWith(`"${DURABLE_QUEUE}`)
      const execution = isLostJob ? executionOf(JSON.parse(element)) : undefined
      if (execution !== undefined) yield* messenger.check(execution)
      const rest = Effect.suspend(() => {
        const state = Ref.getUnsafe(self.state)
        if (state.round !== round) return Effect.void
        return Effect.andThen(Ref.set(self.state, { ...state, listedRound: round }), Process.markBusy(self, false))
      })
      yield* insisting.within(what, Process.commit(self, rest))
    }
  })

export const layerItems = (
  insisting: Insisting,
  messenger: Messenger,
  backlog: ItemBacklog = new ItemBacklog()
): Layer.Layer<Sworm.Implemented<QueueSworm, "Item">> =>
  Queues.toLayer(Item, ({ handoff }) => Latch.make(handoff !== undefined), {
    // the timer ends an item whose offer never arrives
    init: ({ handoff, timers }) => Effect.as(handoff === undefined ? timers.after("Due", LEASE_MS) : Effect.void, NEW),
    run: list(insisting, messenger, backlog),
    stop: (_, self) => Effect.sync(() => backlog.set(self, 0)),
    // workers run the program's code, and the item counts their attempts
    quarantine: { attempt: () => undefined },
    handlers: {
      Offer: ({ delayMs, element, isRenewable }, self) => {
        const state = Ref.getUnsafe(self.state)
        const isTaken = state.status === "New" || (isRenewable && isOver(state))
        if (!isTaken) return Effect.void
        if (backlog.total + element.length > MAX_BACKLOG) {
          const message = `The queues are full: ${
            MAX_BACKLOG / 2 ** 20
          } MiB of items wait on "${self.node}". ${BACKLOG_ADVICE}`
          return Effect.fail({ _tag: "Full", message } as const)
        }
        backlog.set(self, element.length)
        return readyIn(self, delayMs, { element, attempts: 0 })
      },
      Take: Effect.fnUntraced(function* ({ maxAttempts, token }, self) {
        const { attempts, element, status, token: holder } = Ref.getUnsafe(self.state)
        if (status === "Taken" && holder === token) return { element, attempts }
        if (status !== "Ready") return null
        if (attempts < maxAttempts) {
          yield* become(self, { status: "Taken", token, attempts: attempts + 1 }, LEASE_MS)
          return { element, attempts: attempts + 1 }
        }
        yield* about(
          self,
          warn(
            `The item "${self.name}" of a queue is given up: its last worker was lost in attempt ${attempts}`
          )
        )
        yield* become(self, { status: "Failed" })
        return null
      }),
      Renew: ({ token }, self) =>
        Ref.getUnsafe(self.state).token === token ? self.timers.after("Due", LEASE_MS) : Effect.void,
      Settle: ({ as, delayMs, token }, self) => {
        const state = Ref.getUnsafe(self.state)
        if (state.token !== token) return Effect.void
        if (as === "Done" || as === "Failed") {
          return become(self, { status: as, ...as === "Done" ? { element: "" } : {} })
        }
        return readyIn(self, delayMs, { attempts: as === "Released" ? state.attempts - 1 : state.attempts })
      },
      Forget: ({ round }, self) => {
        const state = Ref.getUnsafe(self.state)
        return isOver(state) && state.round === round ? self.stop : Effect.void
      },
      Due: (_, self) => {
        const { status } = Ref.getUnsafe(self.state)
        if (status === "New") return self.stop
        return status === "Delayed" || status === "Taken" ? readyIn(self, 0) : Effect.void
      }
    }
  })
