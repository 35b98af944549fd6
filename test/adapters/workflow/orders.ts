/**
 * The test workflow is an order with activities, compensations, a child with a durable clock, a queue and a signal. An
 * order is shipped, rejected or interrupted. The tests check these properties:
 *
 * - Each order finishes without a further call, and is listed as finished.
 * - Every step that has begun is compensated, unless the order is shipped.
 * - No step has two results, and no step begins after its successor.
 *
 * The only excused case is a step that begins within 100 ms after its node has resumed from a freeze. A node can't
 * detect that it was frozen after the store had responded.
 *
 * `faults.long.test.ts` kills the node at each write, makes the store unavailable, and runs six orders per seed under
 * all faults except wrong clocks. `killed.real.test.ts` tests kills, a network partition and a locked store on real
 * nodes.
 *
 *   SWORM_WORKFLOW_SEEDS=1000-1499 npm test -- test/adapters/workflow/faults -t storm
 */
import { Cause, Effect, type Exit, Layer, Option, Schema } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"

export const fates = ["shipped", "refused", "interrupted"] as const
export type Fate = typeof fates[number]

const payload = { order: Schema.String }
const idempotencyKey = ({ order }: { readonly order: string }): string => order

export const Order = Workflow.make("Order", { payload, success: Schema.String, error: Schema.String, idempotencyKey })
const Parcel = Workflow.make("Parcel", { payload, success: Schema.String, idempotencyKey })
const Approval = DurableDeferred.make("Approval", { success: Schema.String, error: Schema.String })
const Invoices = DurableQueue.make({ name: "Invoices", payload, success: Schema.String, idempotencyKey })

/** A step that has begun. `run` differs between its runs, and is its result; `saw` has the results that the body had then. */
export interface BegunStep {
  readonly order: string
  readonly step: string
  readonly run: string
  readonly saw: ReadonlyArray<string>
}

/** The activities of an order in their order. A worker is not among them: it may repeat an item until that is settled. */
const SUCCESSION = ["reserve", "charge", "pack", "label", "ship", "refund", "release"]

/** Results are large enough to fill parts of the log. */
const PADDING = " ".repeat(3000)

export const layerOrders = (note: (step: Omit<BegunStep, "run">) => string, stepMs: number) => {
  const activity = (order: string, step: string, saw: ReadonlyArray<string> = []) =>
    Effect.map(
      Activity.make({
        name: step,
        success: Schema.String,
        execute: Effect.suspend(() => Effect.delay(Effect.succeed(note({ order, step, saw }) + PADDING), stepMs))
      }),
      (run) => run.trim()
    )
  const parcels = Parcel.toLayer(Effect.fnUntraced(function* ({ order }) {
    const packed = yield* activity(order, "pack")
    yield* DurableClock.sleep({ name: "drying", duration: 5 * stepMs, inMemoryThreshold: 0 })
    return yield* activity(order, "label", [packed])
  }))
  const orders = Order.toLayer(Effect.fnUntraced(function* ({ order }) {
    const undoing = (step: string) => (run: string) => Effect.asVoid(activity(order, step, [run]))
    const reserved = yield* Order.withCompensation(activity(order, "reserve"), undoing("release"))
    const charged = yield* Order.withCompensation(activity(order, "charge", [reserved]), undoing("refund"))
    const labelled = yield* Parcel.execute({ order })
    yield* DurableQueue.process(Invoices, { order })
    yield* DurableDeferred.await(Approval)
    const seen = [reserved, charged, labelled]
    return [...seen, yield* activity(order, "ship", seen)].join()
  }))
  const worker = DurableQueue.worker(
    Invoices,
    ({ order }) => Effect.sync(() => note({ order, step: "invoice", saw: [] }))
  )
  return Layer.mergeAll(parcels, orders, worker)
}

type Calling<A> = Effect.Effect<A, never, WorkflowEngine.WorkflowEngine>

/** Starts an order, and decides its fate. May be repeated. */
export const place = Effect.fnUntraced(function* (order: string, fate: Fate, pauseMs: number) {
  const executionId = yield* Order.execute({ order }, { discard: true })
  yield* Effect.sleep(pauseMs)
  const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Order, executionId })
  if (fate === "interrupted") return yield* Order.interrupt(executionId)
  yield* fate === "shipped"
    ? DurableDeferred.succeed(Approval, { token, value: "" })
    : DurableDeferred.fail(Approval, { token, error: "refused" })
})

const endOf = (exit: Exit.Exit<string, string>): string =>
  exit._tag === "Success"
    ? exit.value
    : Cause.hasInterruptsOnly(exit.cause)
    ? "interrupted"
    : String(Cause.squash(exit.cause))

/** Returns how an order has ended; `undefined` if it has not. */
export const pollEnd = (order: string): Calling<string | undefined> =>
  Effect.map(
    Effect.flatMap(Order.executionId({ order }), (id) => Order.poll(id)),
    (result) => Option.isSome(result) && result.value._tag === "Complete" ? endOf(result.value.exit) : undefined
  )

/** Returns what is wrong with the history of an order. `mayBeLate`: the run has begun on a node that was frozen just before. */
export const judge = (
  order: string,
  fate: Fate,
  end: string | undefined,
  history: ReadonlyArray<BegunStep>,
  mayBeLate: (run: string) => boolean = () => false
): ReadonlyArray<string> => {
  const steps = history.filter((one) => one.order === order)
  const stepOf = new Map(steps.map(({ run, step }) => [run, step]))
  const has = (step: string): boolean => steps.some((one) => one.step === step)
  const found: Array<string> = []
  const isShipped = end !== undefined && stepOf.get(end.split(",").at(-1)!) === "ship"
  if (fate === "shipped" ? !isShipped : end !== fate) found.push(`was to be ${fate}, and is ${end ?? "unfinished"}`)
  if (has("ship") !== (fate === "shipped")) found.push("is shipped, or is not, against its fate")
  for (const [step, undo] of [["reserve", "release"], ["charge", "refund"]] as const) {
    if (has(undo) !== (fate !== "shipped" && has(step))) found.push(`has ${has(undo) ? "a" : "no"} ${undo}`)
  }
  const counted = new Set([...steps.flatMap(({ saw }) => saw), ...isShipped ? end.split(",") : []])
  if (new Set([...counted].map((run) => stepOf.get(run))).size < counted.size) {
    found.push("has seen two results of a step")
  }
  let latest = 0
  for (const { run, step } of steps.filter(({ step }) => SUCCESSION.includes(step))) {
    // an interrupted child may be finishing an activity while its parent compensates
    if (fate === "interrupted" && (step === "pack" || step === "label")) continue
    const place = SUCCESSION.indexOf(step)
    if (place < latest && !mayBeLate(run)) found.push(`has begun ${step} (${run}) after ${SUCCESSION[latest]}`)
    latest = Math.max(latest, place)
  }
  return found.map((text) => `${order} ${text}`)
}
