// Nightly only.
// `sworm export` and `sworm state` in the pipes of a shell, and with values that no schema describes.
import { expect, it } from "@effect/vitest"
import { Context, Effect, Layer, Redacted, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"
import { Activity, Workflow } from "effect/workflow"
import * as Observe from "@sworm/sworm/observe"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { ONE, programOf, upTo } from "../../engine/durable/data/shelves.ts"
import { TOKEN } from "../../support/secrets.ts"
import { piped, sworm } from "./command.ts"

const Node = Layer.provideMerge(
  Observe.layer({ listen: "127.0.0.1:0", token: TOKEN, states: true }),
  Setup.layer({ database: ":memory:" })
)
const open = <A, E>(layer: Layer.Layer<A, E, Layer.Success<typeof Node>>) =>
  Effect.map(Layer.build(Layer.provideMerge(layer, Node)), (services) => ({
    address: Context.get(services, Observe.Shown).address,
    run: Effect.provideContext(services)
  }))

const Doc = Schema.Struct({ title: Schema.String, data: Schema.Any })
const program = programOf({ schema: Doc }, { title: "", data: null }, { schema: Schema.Any })

it.live("an export handles a bigint, and ends quietly if its pipe closes", () =>
  Effect.gen(function* () {
    const { address, run } = yield* open(program.layer)
    yield* run(program.fill(upTo(1000), [5n, "x".repeat(500)]))
    const last = yield* piped(address, ["export", "Shelves"], "| tail -n 1")
    expect(JSON.parse(last.out).value[0]).toEqual({ "~bigint": "5" })
    expect(last.err).toMatch(/1000 entries\nexit 0\n$/)
    const first = yield* piped(address, ["export", "Shelves"], "| head -n 1")
    expect(JSON.parse(first.out).name).toBe(ONE)
    expect(first.err).toMatch(/^(\d+ states, \d+ entries\n)*exit 0\n$/)
  }))

it.live("a state can be corrected from standard input, and its other fields stay", () =>
  Effect.gen(function* () {
    const { address, run } = yield* open(program.layer)
    yield* run(program.set({ title: "old", data: [Uint8Array.of(1, 2), 5n, new Date(7)] }))
    const edited = (yield* sworm(address, ["state", "get", ONE])).out.replace('"old"', '"Zoë"')
    const set = (redirect: string) => piped(address, ["state", "set", ONE, "-"], redirect)
    expect((yield* set(`<<'END'\n${edited}END`)).err).toBe("exit 0\n")
    const { data: [bytes, ...others], title } = yield* run(program.get())
    expect([title, [...bytes], others]).toEqual(["Zoë", [1, 2], [5n, new Date(7)]])
    expect((yield* set("< /dev/null")).err).toMatch(/^standard input is not valid JSON.*\nexit 2\n$/)
  }))

it.live("an export hides the payloads, steps and results of workflows, and the jobs of queues", () =>
  Effect.gen(function* () {
    const [Secret, pin] = [Schema.Redacted(Schema.String), Redacted.make("hunter2")]
    const Order = Workflow.make("Order", { payload: { pin: Secret }, success: Secret, idempotencyKey: () => "one" })
    const OrderLayer = Order.toLayer(() =>
      Activity.make({ name: "Login", success: Secret, execute: Effect.succeed(pin) })
    )
    const { address, run } = yield* open(
      Layer.provideMerge(OrderLayer, Layer.merge(Workflows.layer(), Workflows.layerQueues))
    )
    yield* run(Order.execute({ pin }))
    yield* run(Effect.flatMap(PersistedQueue.make({ name: "jobs", schema: Secret }), (queue) => queue.offer(pin)))
    for (
      const [name, shown] of [["workflow/Order", /Succeeded[^]*Login.*~redacted/], [
        "workflow-queues",
        /~redacted/
      ]] as const
    ) {
      const { out } = yield* sworm(address, ["export", name])
      expect(out).toMatch(shown)
      expect(out).not.toContain("hunter2")
    }
  }))
