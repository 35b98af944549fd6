// `/call` and `/state` take input up to the limit of nesting, on the stack of each runtime, and reject deeper input.
import { assert, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { MAX_DEPTH } from "../../../adapters/observe/depthLimit.ts"
import { TOKEN } from "../../support/secrets.ts"
import { start } from "./support.ts"

interface Chain {
  readonly text?: string
  readonly next?: Chain | null
}
const Chain: Schema.Codec<Chain> = Schema.Struct({
  text: Schema.optionalKey(Schema.String),
  next: Schema.optionalKey(Schema.NullOr(Schema.suspend(() => Chain)))
})
const Keeper = Process.make("Keeper", { state: Chain, protocol: [Rpc.make("Keep", { payload: Chain })] })
class Keepers extends Sworm.Service<Keepers>()("Keepers", { processes: [Keeper], durable: true }) {}
const KeeperLayer = Keepers.toLayer(Keeper, {
  init: () => Effect.succeed({}),
  handlers: { Keep: (chain, { state }) => Ref.set(state, chain) }
})

/** The string has brackets and escapes, which must not count. */
const chainOf = (levels: number, text: string): string =>
  '{"next":'.repeat(levels - 1) + JSON.stringify({ text: `${text} \\"[{\\` }) + "}".repeat(levels - 1)

it.live("a payload and a state may be nested up to the limit", () =>
  Effect.gen(function* () {
    const also = Layer.provide(Keepers.layer, KeeperLayer)
    const { ask, read, services } = yield* start({ also, hasStore: true, states: true, token: TOKEN })
    const keepers = yield* Effect.provideContext(Keepers, services as unknown as Context.Context<Keepers>)
    yield* keepers.register("one", Keeper, {})
    const post = Effect.fnUntraced(function* (path: string, fields: string) {
      const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" }
      const response = yield* ask(path, { method: "POST", headers, body: `{"sworm":"Keepers","name":"one",${fields}}` })
      return `${response.status} ${yield* Effect.promise(() => response.text())}`
    })
    const stored = read("/state?sworm=Keepers&name=one")
    const call = (json: string) => post("/call", `"message":"Keep","payload":${json}`)
    const correct = (json: string) =>
      Effect.flatMap(stored, ({ revision }) => post("/state", `"revision":"${revision}","state":${json}`))

    for (const [text, send] of Object.entries({ call, correct })) {
      assert.match(yield* send(chainOf(MAX_DEPTH, text)), /^200 /)
      for (const json of [chainOf(MAX_DEPTH + 1, text), "[".repeat(30_000) + "]".repeat(30_000)]) {
        assert.match(yield* send(json), /^400 .*nested too deeply.*at most 256 levels/)
      }
      assert.strictEqual(JSON.stringify((yield* stored)["state"]), chainOf(MAX_DEPTH, text))
    }
  }))
