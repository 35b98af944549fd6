/** A node of `bench/load.ts`, set up as docs/backends.md#set-up-a-node describes. Its argument is the `idleTimeout` of sheets, in ms. */
import { Effect, Layer, Logger, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Activity, Workflow } from "effect/workflow"
import { randomBytes } from "node:crypto"
import process from "node:process"
import { Membership, Process, Sworm, SwormError } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { obey } from "../cluster/nodes.ts"
import { namesOf } from "../counters.ts"
import { seconds } from "../measure.ts"
import { start } from "../program.ts"
import { type Commands, HANDLER_MS, type NodeOptions, STATE_BYTES, TIMEOUT_MS } from "./commands.ts"

const emptyReport = () => ({ leasesLost: 0, starts: 0, heapMB: 0 })
let report = emptyReport()
setInterval(() => report.heapMB = Math.max(report.heapMB, Math.round(process.memoryUsage().heapUsed / 1e6)), 100)

const leaseCounter = Logger.make(({ message }) => {
  if (String(message).includes("has lost its lease")) report.leasesLost++
})
const setup = (options: NodeOptions, callTimeout?: number) =>
  Layer.provideMerge(
    Setup.layer({ callTimeout, ...options }),
    Logger.layer([leaseCounter], { mergeWithExisting: true })
  )

const cell = new Int32Array(new SharedArrayBuffer(4))
/** Holds the event loop without using a core, so that the capacity is that of nodes with a core each. */
const block = Effect.sync(() => Atomics.wait(cell, 0, 0, HANDLER_MS))

const idleTimeout = Number(process.argv[2] ?? 60_000)
const Sheet = Process.make("Sheet", { state: Schema.String, protocol: [Rpc.make("Compute")], idleTimeout })
class Sheets extends Sworm.Service<Sheets>()("Sheets", { processes: [Sheet], durable: true }) {}
const sheetsThat = (work: Effect.Effect<unknown>, stateBytes: number) =>
  Sheets.layer.pipe(Layer.provide(Sheets.toLayer(Sheet, {
    init: () => Effect.as(Effect.sync(() => report.starts++), ""),
    handlers: {
      Compute: (_, { state }) => Effect.andThen(work, Ref.set(state, randomBytes(stateBytes / 2).toString("hex")))
    }
  })))

const Bill = Workflow.make("Bill", { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })
const BillLive = Bill.toLayer(() => Activity.make({ name: "Send", execute: Effect.void })).pipe(
  Layer.provideMerge(Workflows.layer())
)

const hostSheets = (options: NodeOptions) => start(Layer.provideMerge(sheetsThat(block, 8), setup(options, TIMEOUT_MS)))
const hostBills = (options: NodeOptions) => start(Layer.provideMerge(BillLive, setup(options)))
let sheets: Awaited<ReturnType<typeof hostSheets>>
let bills: Awaited<ReturnType<typeof hostBills>>

obey<Commands>({
  hostSheets: async (options) => void (sheets = await hostSheets(options)),
  hostLargeSheets: async (options) => {
    sheets = await start(Layer.provideMerge(sheetsThat(Effect.void, STATE_BYTES), setup(options)))
  },
  members: async () => (await sheets.run(Membership.Membership.use(({ members }) => members))).length,
  call: (name) =>
    sheets.run(
      Sheets.use((all) => all.ensure(Sheet, name, {}).Compute()).pipe(
        Effect.match({
          onSuccess: () => "Answered",
          onFailure: (error) =>
            error instanceof SwormError.CallError && error.code === "Overloaded" ? "Overloaded" : "Failed"
        })
      )
    ),
  hostBills: async (options) => {
    bills = await hostBills(options)
    await bills.run(Bill.execute({ id: "first" }))
  },
  bill: ({ concurrency, count }) =>
    seconds(() => bills.run(Effect.forEach(namesOf(count), (id) => Bill.execute({ id }), { concurrency }))),
  report: () => {
    const last = report
    report = emptyReport()
    return Promise.resolve(last)
  }
})
