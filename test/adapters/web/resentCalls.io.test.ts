// When a reused connection breaks before the response, Chromium sends the POST again, and `fetch` shows only the second response.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { onTestFinished, vi } from "vitest"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"

const Till = Process.make("Till", {
  protocol: [
    Rpc.make("Pay", { success: Schema.Int }),
    Rpc.make("PayOnce", { payload: { id: Schema.String }, success: Schema.Int, primaryKey: ({ id }) => id })
      .annotate(Process.KeyPerCaller, false)
  ]
})
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till] }) {}
const TillApi = Remote.expose(Till, ["Pay", "PayOnce"])

/** Returns a client whose requests each arrive twice. */
const connect = Effect.fnUntraced(function* (isAllowed: (attempt: number) => boolean = () => true) {
  const counts = { attempts: 0, payments: 0 }
  const pay = () => Effect.sync(() => ++counts.payments)
  const TillLayer = Tills.toLayer(Till, { init: () => Effect.void, handlers: { Pay: pay, PayOnce: pay } })
  const node = yield* Layer.build(Tills.layer.pipe(Layer.provide(TillLayer), Layer.provideMerge(Memory.layerTest)))
  yield* Effect.provideContext(Tills.use((tills) => tills.register("till", Till, {})), node)
  const allow = () => Effect.sync(() => isAllowed(++counts.attempts))
  const handle = yield* Effect.provideContext(
    Web.fetchHandler(Web.layer(Tills, TillApi, { path: "/tills", allow })),
    node
  )
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    const request = new Request(url, init)
    await (await handle(request.clone())).text()
    return await handle(request)
  })
  onTestFinished(() => void vi.unstubAllGlobals())
  const client = yield* Remote.connect(TillApi, { url: "http://localhost/tills", protocol: "http" })
  return { counts, till: client("till") }
})

const unknownOutcome = expect.objectContaining({ mayHaveRun: true })

it.live("A call runs once although the browser has resent it, and a call with a key gets its response", () =>
  Effect.gen(function* () {
    const { counts, till } = yield* connect()
    for (const payments of [1, 2]) {
      const outcome = yield* Effect.catch(till.Pay(), Effect.succeed)
      expect(counts.payments).toBe(payments)
      expect(outcome).toBeOneOf([payments, unknownOutcome])
    }
    expect([yield* till.PayOnce({ id: "a" }), counts.payments]).toEqual([3, 3])
  }))

it.live("A call that has run doesn't fail with the rejection of its resent request", () =>
  Effect.gen(function* () {
    const { counts, till } = yield* connect((attempt) => attempt === 1)
    expect(yield* Effect.catch(till.Pay(), Effect.succeed)).toBeOneOf([1, unknownOutcome])
    expect(counts.payments).toBe(1)
  }))
