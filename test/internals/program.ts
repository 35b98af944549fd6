/** Starts two nodes, one after the other, and prints their warnings and what Sworm's uses of internals have done. */
import { Cause, Effect, Layer, Logger, Option, Redacted, Ref, Schema, Semaphore } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { MinParkedSize } from "../../adapters/workflow/parkedPass.ts"
import { secretsOfPayload, withoutSecrets } from "../../adapters/workflow/secrets.ts"
import { mask } from "../../src/model/schemas/masking.ts"
import { plainCodec } from "../../src/model/schemas/plainCodec.ts"
import { isExit, isUninterruptible } from "../../src/util/effect/effectInternals.ts"

class Signed extends RpcMiddleware.Service<Signed>()("Signed") {}
const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Sign", { success: Schema.String }).middleware(Signed)]
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false }) {}
const CounterLive = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1), Sign: () => Effect.succeed("sent") }
})

const permit = Semaphore.makeUnsafe(1)
const Reply = DurableDeferred.make("Reply")
const Jobs = DurableQueue.make({ name: "Jobs", payload: {}, idempotencyKey: () => "job" })
const Order = Workflow.make("Order", { payload: { kind: Schema.String }, idempotencyKey: ({ kind }) => kind })
const counts = { passes: 0, jobs: 0 }
const OrderLive = Order.toLayer(({ kind }) => {
  if (kind === "job") return DurableQueue.process(Jobs, {})
  if (kind === "permit") return permit.withPermit(DurableDeferred.await(Reply))
  counts.passes++
  return DurableDeferred.await(Reply)
})

const untilSuspended = (kind: string) =>
  Effect.tap(
    Order.execute({ kind }, { discard: true }),
    (id) => Effect.repeat(Effect.delay(Order.poll(id), 5), { until: Option.isSome })
  )

const runWorkflows = Effect.gen(function* () {
  yield* untilSuspended("permit")
  const executionId = yield* untilSuspended("plain")
  const token = DurableDeferred.tokenFromExecutionId(Reply, { workflow: Order, executionId })
  yield* DurableDeferred.succeed(Reply, { token, value: undefined })
  yield* Effect.forEach(["plain", "job"], (kind) => Order.execute({ kind }))
  return { ...counts, isPermitFree: Option.isSome(yield* permit.withPermitsIfAvailable(1)(Effect.void)) }
})

const callProcess = Effect.gen(function* () {
  const counters = yield* Counters
  const counter = counters.ensure(Counter, "a", {})
  yield* counter.Add()
  const sign = Effect.provide(
    counters.client(Counter, "a").Sign(),
    RpcMiddleware.layerClient(Signed, ({ next, request }) => next(request))
  )
  return { count: yield* counter.Add(), signed: yield* Effect.catch(sign, ({ _tag }) => Effect.succeed(_tag)) }
})

const showSecrets = Effect.sync(() => {
  const Login = Schema.Struct({ user: Schema.String, password: Schema.Redacted(Schema.String) })
  const stored = { user: "ada", password: "hunter2" }
  const Packed = Schema.fromJsonString(Schema.toCodecJson(Login))
  const packed = Schema.encodeSync(Packed)({ ...stored, password: Redacted.make(stored.password) })
  const shown = [
    mask(plainCodec(Login, ""), stored).shown,
    mask(plainCodec(Login, ""), { ...stored, user: 1 }).shown,
    mask(plainCodec(Packed, ""), packed).shown,
    withoutSecrets("value", stored, secretsOfPayload(Login))
  ]
  return { showsSecret: JSON.stringify(shown).includes(stored.password) }
})

const readFibers = Effect.all({
  keepsCleanup: Effect.uninterruptible(Effect.sync(isUninterruptible)),
  takesEffectForExit: Effect.sync(() => isExit(Effect.sync(() => {})))
})

const App = Layer.mergeAll(
  OrderLive,
  DurableQueue.worker(Jobs, () => Effect.sync(() => void counts.jobs++)),
  Layer.provide(Counters.layer, CounterLive)
).pipe(
  Layer.provide(Layer.succeed(Signed, (handler) => handler)),
  Layer.provideMerge(Layer.merge(Workflows.layer(), Workflows.layerQueues)),
  Layer.provide(Setup.layer({ database: ":memory:" }))
)

const warnings: Array<string> = []
const logger = Logger.make(({ logLevel, message }) => void (logLevel === "Warn" && warnings.push(String(message))))
const outcome = await Effect.provide(Effect.all([runWorkflows, callProcess, showSecrets, readFibers]), App).pipe(
  Effect.tap(Effect.provide(Effect.void, App)),
  Effect.matchCause({
    onSuccess: (parts) => Object.assign({}, ...parts),
    onFailure: (cause) => ({ error: String(Cause.squash(cause)) })
  }),
  Effect.provideService(MinParkedSize, 0),
  Effect.provide(Logger.layer([logger])),
  Effect.runPromise
)
console.log(JSON.stringify({ outcome, warnings }))
