/** The data that a strict backend keeps of a sworm that wasn't durable: names, args, metadata, groups, aliases, timers and values. */
import { Effect, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { WITH_STORED_SNAPSHOTS } from "../kinds.ts"
import { defineSample, DELAY_MS, failureOf, NAMES } from "../sample.ts"

const args = { title: Schema.String, since: Schema.Date }
const Page = Process.make("Page", {
  args,
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Remind"),
    Rpc.make("Ring", { payload: { bell: Schema.String } }),
    Rpc.make("Read", { success: Schema.Struct(args) }),
    Rpc.make("Break")
  ]
})
class Pages extends Sworm.Service<Pages>()("Pages", { processes: [Page], ...WITH_STORED_SNAPSHOTS }) {}

const argsOf = (name: string) => ({ title: `title of ${name}`, since: new Date(Date.UTC(2026, 0, 1)) })
const metadataOf = (at: number) => ({ shelf: at, tags: ["a", "b"] })
const TWINS = ["first twin", "second twin"] as const

export const sample = defineSample({
  layer: (scene) => {
    // The handlers of the first releases don't get the args.
    const argsByName = new Map<string, ReturnType<typeof argsOf>>()
    return Layer.provide(
      Pages.layer,
      Pages.toLayer(Page, {
        init: ({ args, name }) => Effect.as(Effect.sync(() => argsByName.set(name, args)), 0),
        handlers: {
          Remind: (_, { timers }) => timers.after("Ring", DELAY_MS, { bell: "small" }),
          Ring: ({ bell }, { name }) => Effect.asVoid(scene.step(`page ${name}: ${bell}`)),
          Read: (_, { name }) => Effect.sync(() => argsByName.get(name)!),
          Break: () => Effect.die("a deliberate crash")
        }
      })
    )
  },
  *write() {
    const pages = yield* Pages
    for (const [at, name] of NAMES.entries()) {
      yield* pages.register(name, Page, argsOf(name), { metadata: metadataOf(at) })
      yield* pages.join(`group ${at % 2}`, name)
      yield* pages.client(Page, name).Remind()
    }
    for (const name of [...TWINS, "deleted"]) yield* pages.register(name, Page, argsOf(name))
    yield* pages.link({ names: TWINS, strategy: "one_for_all" })
    yield* pages.register("brittle", Page, argsOf("brittle"), { restartLimit: { max: 0, within: "1 minute" } })
    yield* Effect.ignore(pages.client(Page, "brittle").Break())
    yield* waitUntil("a process has failed permanently", Effect.map(pages.givenUp, (all) => all.length > 0))
    const { epoch } = Option.getOrThrow(yield* pages.running().whereis("deleted"))
    yield* pages.unregister("deleted")
    yield* pages.putMeta("epoch of deleted", epoch)
    yield* pages.putMeta("motto", { text: "read" })
    yield* pages.alias("another name", NAMES[0]!)
  },
  *read(scene) {
    const pages = yield* Pages
    yield* scene.haveBegun(...NAMES.map((name) => `page ${name}: small`))
    for (const [at, name] of NAMES.entries()) {
      assert.deepEqual(yield* pages.client(Page, name).Read(), argsOf(name))
      const { groups, metadata } = Option.getOrThrow(yield* pages.running().entry(name))
      assert.deepEqual([groups, metadata], [[`group ${at % 2}`], metadataOf(at)])
    }
    assert.deepEqual(yield* pages.client(Page, "another name").Read(), argsOf(NAMES[0]!))
    assert.deepEqual(yield* pages.meta("motto"), Option.some({ text: "read" }))
    // A release that makes the sworm durable only pauses the process, which then restarts on the next node.
    const wasPaused = scene.isSince("b011ba010")
    if (wasPaused) assert.deepEqual(yield* pages.client(Page, "brittle").Read(), argsOf("brittle"))
    assert.deepEqual((yield* pages.givenUp).map(({ name }) => name), wasPaused ? [] : ["brittle"])

    for (const name of TWINS) yield* pages.client(Page, name).Read()
    const epochOfTwin = Effect.map(pages.running().whereis(TWINS[0]), (ref) => Option.getOrUndefined(ref)?.epoch ?? 0)
    const before = yield* epochOfTwin
    yield* Effect.ignore(pages.client(Page, TWINS[1]).Break())
    yield* waitUntil("the linked process has restarted", Effect.map(epochOfTwin, (epoch) => epoch > before))

    assert.equal(yield* failureOf(pages.client(Page, "deleted").Read()), "NotRegistered")
    const { epoch } = yield* pages.register("deleted", Page, argsOf("deleted"))
    assert.ok(epoch > (Option.getOrThrow(yield* pages.meta("epoch of deleted")) as number))
  }
})
