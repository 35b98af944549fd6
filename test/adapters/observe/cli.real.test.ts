// The command `sworm`: its output, its exit codes, and names with special characters.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import type { Finding } from "../../../adapters/observe/doctor.ts"
import { freeAddress } from "../../cluster/proxy.ts"
import { becomes, waitUntil } from "../../cluster/wait.ts"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./inProcessCommand.ts"
import { Counter, start } from "./support.ts"

describe("the sworm command", () => {
  it.live("shows a cluster, and changes it", () =>
    Effect.gen(function* () {
      const a = yield* start({ id: "a", token: TOKEN })
      const b = yield* start({ id: "b", token: TOKEN, join: [a.nodeAddress] })
      const run = (...args: ReadonlyArray<string>) => sworm(a.address, args)
      const odd = "\u001b[2Jodd"
      for (const name of ["device-1", "device-2", odd]) yield* a.counters.register(name, Counter, {})
      yield* waitUntil(
        "both are there",
        Effect.map(a.read("/members"), ({ members }) => (members as ReadonlyArray<unknown>).length === 2)
      )

      // A name is missing from the count while rebalancing moves it to "b".
      const status = Effect.map(run("status"), ({ code, out }) => [code, out])
      yield* becomes("the status is complete", status, [0, "2 nodes, 3 names in 1 sworm\nAll is well\n"])
      assert.match((yield* run("members")).out, /^NODE +STATUS +ADDRESS +LABELS\na +alive +127\.0\.0\.1:\d+\nb +alive/)
      const ls = yield* run("ls", "Counters")
      assert.match(ls.out, /device-1 +Counter +[ab]/)
      assert.isFalse(ls.out.includes("\u001b"), "a name does nothing to a terminal")
      const devices = JSON.parse((yield* run("find", "device", "--json")).out) as ReadonlyArray<
        { readonly name: string }
      >
      assert.deepStrictEqual(devices.map(({ name }) => name), ["device-1", "device-2"])
      assert.match((yield* run("explain", "device-1")).out, /^Counters +device-1\nstatus +running/)

      assert.strictEqual((yield* run("call", "device-1", "Add", '{"by":3}')).out, "3\n")
      // `top` directly follows the call, because a node may drop the timing of a call after 30 seconds.
      const busy = yield* run("top", "--once")
      assert.match(
        busy.out,
        /^NODE +PROCESSOR +MEMORY +PROCESSES +WAITING +ANSWERS IN\na +\d+ % +\d+ MiB +\d+ +0 +0 ms/
      )
      assert.match(
        busy.out,
        /^SLOWEST MESSAGES +SWORM +NODE +CALLS +TAKE +AT MOST +MOSTLY\nAdd +Counters +[ab] +\d+ +/m
      )
      assert.match(busy.out, /^SLOWEST PROCESSES .*\ndevice-1 +Counters /m)
      const wrong = yield* run("call", "device-1", "Add", '{"by":"x"}')
      assert.strictEqual(wrong.code, 1)
      assert.match(wrong.err, /by/)
      const deep = yield* run("call", "device-1", "Add", "[".repeat(30_000) + "]".repeat(30_000))
      assert.deepStrictEqual([deep.code, /nested too deeply.*256 levels/.test(deep.err)], [2, true])
      const misspelled = yield* run("call", "device-1", "Add", '{"by":1,"tmies":2}')
      assert.strictEqual(misspelled.code, 1)
      assert.match(misspelled.err, /no such field.*tmies/s)
      const { holder } = yield* a.read("/why?sworm=Counters&name=device-1") as Effect.Effect<
        { readonly holder: { readonly node: string } }
      >
      const other = holder.node === "a" ? "b" : "a"
      assert.include((yield* run("move", "device-1", other)).out, `runs on "${other}" now`)
      const found = JSON.parse((yield* run("doctor", "--json")).out) as ReadonlyArray<Finding>
      assert.deepStrictEqual(
        found.filter(({ isWell, of, text }) => !isWell && of !== "log" && !text.endsWith("ms to answer")),
        [],
        "other tests of this program may have caused warnings, and the machine may be busy"
      )
      const drain = yield* run("drain", "b")
      assert.match(
        drain.out,
        /\[#{30}\] \d+ moved, 0 left\n(The node keeps its replicas in "Counters": .*\n)?$/,
        drain.out + drain.err
      )
      const drained = yield* sworm(b.address, ["status"])
      assert.deepStrictEqual([drained.code, drained.out.includes("drained")], [1, true])
      assert.strictEqual((yield* run("uncordon", "b")).code, 0)
      const forgotten = yield* run("forget", "b")
      assert.deepStrictEqual([forgotten.code, forgotten.err.includes("can be reached")], [1, true])
      assert.strictEqual((yield* run("end", "device-2")).code, 0)
      assert.deepStrictEqual((yield* run("end", "device-2")).code, 1)
    }), 120_000)

  it.live("shows the id of a timer that another node can't handle", () =>
    Effect.gen(function* () {
      const programWith = (tag: "Ring") => {
        const Clock = Process.make("Clock", { protocol: [Rpc.make(tag)] })
        class Clocks extends Sworm.Service<Clocks>()("Clocks", { processes: [Clock] }) {}
        const layer = Clocks.layer.pipe(Layer.provide(Clocks.toLayer(Clock, {
          init: ({ timers }) => tag === "Ring" ? timers.after(tag, "1 second", undefined, { id: "wake" }) : Effect.void,
          handlers: { [tag]: () => Effect.void }
        })))
        return { Clock, Clocks, layer }
      }
      const [earlier, later] = [programWith("Ring"), programWith("Chime" as never)]
      const a = yield* start({ id: "a", token: TOKEN })
      yield* start({ id: "b", token: TOKEN, join: [a.nodeAddress], also: later.layer })
      const setTimer = Effect.gen(function* () {
        const { services } = yield* start({ id: "c", token: TOKEN, join: [a.nodeAddress], also: earlier.layer })
        const clocks = Context.get(services as Context.Context<InstanceType<typeof earlier.Clocks>>, earlier.Clocks)
        for (let n = 0;; n++) {
          if ((yield* clocks.register(`clock-${n}`, earlier.Clock, {})).node === "c") return `clock-${n}`
        }
      })
      const name = yield* Effect.scoped(setTimer)
      yield* waitUntil(
        "it is kept",
        Effect.map(a.read("/doctor"), (all) => JSON.stringify(all).includes("does not fire"))
      )
      const status = yield* sworm(a.address, ["status"])
      assert.match(status.out, /Timer "wake" of "clock-\d+" of "Clocks" is kept.*can't be read.*run a program/)
      assert.strictEqual(status.code, 1)
      assert.match((yield* sworm(a.address, ["explain", name])).out, /\ntimer +"wake": Ring /)
    }), 120_000)

  it.live("follows events", () =>
    Effect.gen(function* () {
      const node = yield* start({ token: TOKEN })
      const registering = Effect.gen(function* () {
        for (let i = 0;; i++) yield* Effect.delay(node.counters.register(`new-${i}`, Counter, {}), 10)
      })
      const { out } = yield* Effect.raceFirst(
        sworm(node.address, ["events", "--follow"], /new-\d+[^]*new-\d\d/),
        registering
      )
      assert.match(out, /^\d{4}-\d\d-\d\dT.* Started .*"name":"new-\d+"/m)
      const { code, out: lately } = yield* sworm(node.address, ["events"])
      assert.strictEqual(code, 0)
      assert.match(lately, /Started .*"name":"new-0"/)
    }), 60_000)

  it.live(
    "shows each error's reason, with different exit codes for a refusal, wrong usage and an unreachable node",
    () =>
      Effect.gen(function* () {
        const node = yield* start({ token: `another-${TOKEN}` })
        const cases: ReadonlyArray<readonly [string, ReadonlyArray<string>, number, RegExp]> = [
          [yield* freeAddress, ["members"], 3, /Nobody answers at http:\/\/127\.0\.0\.1:\d+.*--url/],
          [node.address, ["members"], 1, /show the token.*SWORM_TOKEN/],
          [node.address, ["sing"], 2, /sing/],
          [node.address, ["explain"], 2, /name/]
        ]
        for (const [address, args, code, why] of cases) {
          const ran = yield* sworm(address, args)
          assert.strictEqual(ran.code, code, ran.err)
          assert.match(ran.err, why)
        }
      }),
    60_000
  )
})
