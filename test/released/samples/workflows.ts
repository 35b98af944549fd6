/** Executions in every stage. The result of an execution names the node that has run each of its steps. */
import { Cause, Effect, Layer, Option, Schema, Stream } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import assert from "node:assert/strict"
import * as Workflows from "@sworm/sworm/workflow"
import { becomes } from "../../cluster/wait.ts"
import { defineSample, DELAY_MS, type Scene } from "../sample.ts"

/** The samples of a node share this layer. */
export const WorkflowsLayer = Layer.merge(Workflows.layer(), Workflows.layerQueues)

const success = Schema.String
const keyed = { payload: { id: Schema.String }, success, idempotencyKey: ({ id }: { readonly id: string }) => id }

/** The first word of an order's id selects what the order waits for. */
const Order = Workflow.make("Order", { ...keyed, error: Schema.String })
const Approval = DurableDeferred.make("Approval", { success, error: Schema.String })
const Invoices = DurableQueue.make({ name: "Invoices", ...keyed })

/** Results are large enough to fill parts of the journal's log. */
const PADDING = " ".repeat(9000)

const layer = (scene: Scene) => {
  const work = (id: string, name: string) => Effect.map(scene.step(`${id}: ${name}`), (node) => `${name} on ${node}`)
  const activity = (id: string, name: string) =>
    Effect.map(
      Activity.make({ name, success, execute: Effect.map(work(id, name), (result) => result + PADDING) }),
      (result) => result.trim()
    )
  const approval = DurableDeferred.await(Approval)
  const clock = (duration: number) => Effect.as(DurableClock.sleep({ name: "limit", duration }), "rung")
  const race = (limitMs: number) =>
    DurableDeferred.raceAll({ name: "race", success, error: Schema.String, effects: [approval, clock(limitMs)] })
  const waits = {
    activity: (id: string) => activity(id, "pack"),
    clock: () => clock(DELAY_MS),
    deferred: () => approval,
    race: () => race(DELAY_MS),
    longRace: () => race(100 * DELAY_MS),
    queue: (id: string) => DurableQueue.process(Invoices, { id }),
    children: (id: string) =>
      Effect.map(
        Effect.forEach(["activity", "deferred"], (kind) => Order.execute({ id: `${kind} of ${id}` }), {
          concurrency: 2
        }),
        (results) => results.map((result) => `(${result})`).join(" ")
      )
  }
  const orders = Order.toLayer(Effect.fnUntraced(function* ({ id }) {
    const undo = (result: string) => Effect.asVoid(activity(id, `undo ${result}`))
    const reserved = yield* Order.withCompensation(activity(id, "reserve"), undo)
    const awaited = yield* waits[id.split(" ")[0] as keyof typeof waits](id)
    return [reserved, awaited, yield* activity(id, "ship")].join(", ")
  }))
  const worker = DurableQueue.worker(Invoices, ({ id }) => work(id, "invoice"))
  return Layer.provideMerge(Layer.merge(orders, worker), WorkflowsLayer)
}

const order = (id: string) => Order.execute({ id }, { discard: true })
const tokenOf = (id: string) => DurableDeferred.tokenFromPayload(Approval, { workflow: Order, payload: { id } })
const approve = (id: string, { node }: Scene) =>
  Effect.flatMap(tokenOf(id), (token) => DurableDeferred.succeed(Approval, { token, value: `approved on ${node}` }))
const refuse = (id: string, { node }: Scene) =>
  Effect.flatMap(tokenOf(id), (token) => DurableDeferred.fail(Approval, { token, error: `refused on ${node}` }))

/** Waits until these orders are listed with a status. Unlike a poll, this wakes no execution. */
const haveStatus = Effect.fnUntraced(function* (status: string, ...ids: ReadonlyArray<string>) {
  const executionIds = yield* Effect.forEach(ids, (id) => Order.executionId({ id }))
  const statuses = Effect.map(
    Stream.runCollect((yield* Workflows.Executions).list(Order)),
    (listed) => executionIds.map((id): string | undefined => listed.find((entry) => entry.id === id)?.status)
  )
  yield* becomes(`the orders ${ids.join(", ")} are ${status}`, statuses, ids.map(() => status))
})

const resultOf = Effect.fnUntraced(function* (id: string) {
  const result = Option.getOrUndefined(yield* Order.poll(yield* Order.executionId({ id })))
  if (result?._tag !== "Complete") return result?._tag
  const { exit } = result
  if (exit._tag === "Success") return exit.value
  return Cause.hasInterruptsOnly(exit.cause) ? "interrupted" : String(Cause.squash(exit.cause))
})

const shipped = (awaited: string): string => `reserve on old, ${awaited}, ship on new`
const SHIPPED_BEFORE = "reserve on old, pack on old, ship on old"

/** The result of each order, and the steps that today's code runs for it. */
const ENDS: Readonly<Record<string, readonly [result: string, ...steps: Array<string>]>> = {
  "activity ended": [SHIPPED_BEFORE],
  "activity": [shipped("pack on new"), "pack", "ship"],
  "clock": [shipped("rung"), "ship"],
  "deferred": [shipped("approved on new"), "ship"],
  "deferred early": ["reserve on new, approved on old, ship on new", "reserve", "ship"],
  "deferred refused": ["refused on new", "undo reserve on old"],
  "deferred interrupted": ["interrupted", "undo reserve on old"],
  "deferred compensating": ["refused on old", "undo reserve on old"],
  "race": [shipped("rung"), "ship"],
  "race decided": [shipped("approved on old"), "ship"],
  "longRace": [shipped("approved on new"), "ship"],
  "children": [shipped(`(${SHIPPED_BEFORE}) (${shipped("approved on new")})`), "ship"],
  "activity of children": [SHIPPED_BEFORE],
  "deferred of children": [shipped("approved on new"), "ship"],
  "queue taken": [shipped("invoice on new"), "invoice", "ship"],
  "queue ready": [shipped("invoice on new"), "invoice", "ship"]
}
const AWAITING_SIGNAL = ["deferred", "deferred refused", "deferred interrupted", "longRace", "children"]

export const sample = defineSample({
  layer,
  *write(scene) {
    const held = [
      "activity: pack",
      "race decided: ship",
      "deferred compensating: undo reserve on old",
      "queue taken: invoice"
    ]
    scene.hold(...held)
    const suspended = [...AWAITING_SIGNAL, "clock", "race", "race decided", "deferred compensating", "queue taken"]
    yield* Effect.forEach([...suspended, "activity", "activity ended"], order)
    yield* haveStatus("Succeeded", "activity ended", "activity of children")
    yield* haveStatus("Suspended", ...suspended, "deferred of children")
    for (const id of ["race decided", "deferred early"]) yield* approve(id, scene)
    yield* refuse("deferred compensating", scene)
    yield* scene.haveBegun(...held)
    // The only worker is busy now.
    yield* order("queue ready")
    yield* haveStatus("Suspended", "queue ready")
    // A status is listed before it is stored.
    for (const id of [...AWAITING_SIGNAL, "clock", "race", "queue taken", "queue ready"]) {
      yield* becomes(`"${id}" is suspended`, resultOf(id), "Suspended")
    }
  },
  *read(scene) {
    // These orders end without a call.
    yield* haveStatus("Succeeded", "activity", "clock", "race", "race decided", "queue taken", "queue ready")
    yield* haveStatus("Failed", "deferred compensating")
    yield* haveStatus("Suspended", ...AWAITING_SIGNAL)
    for (const id of ["deferred", "longRace", "deferred of children"]) yield* approve(id, scene)
    yield* haveStatus("Succeeded", "children")
    yield* refuse("deferred refused", scene)
    yield* Order.interrupt(yield* Order.executionId({ id: "deferred interrupted" }))
    yield* Effect.forEach(["deferred early", "activity ended"], order)
    for (const [id, [result, ...steps]] of Object.entries(ENDS)) {
      yield* becomes(`"${id}" has ended`, resultOf(id), result)
      assert.deepEqual(scene.begun.filter((step) => step.startsWith(`${id}: `)), steps.map((step) => `${id}: ${step}`))
    }

    // The journals of earlier releases don't say where their secrets are, so the timeline must hide their values.
    const { timeline } = yield* Effect.promise(() => import("../../adapters/workflow/timelines.ts"))
    const { steps } = yield* timeline("Order", yield* Order.executionId({ id: "deferred" }))
    assert.deepEqual(steps.map(({ result }) => result?.text !== undefined), [scene.isSince("22978dd"), true, true])
  }
})
