// The code of a process gets a `self` that has what its type declares, and no member of the engine.
import { assert, describe } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, type Sends, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"

const declared: Record<keyof (Process.Self<number> & Sends.Sender<never>), true> = {
  sworm: true,
  name: true,
  args: true,
  held: true,
  node: true,
  epoch: true,
  token: true,
  state: true,
  stop: true,
  timers: true,
  send: true
}

const Mirror = Process.make("Mirror", {
  args: { size: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Write"), Rpc.make("Read").annotate(Process.Reads, true)]
})
class Mirrors extends Sworm.Service<Mirrors>()("Mirrors", { processes: [Mirror] }) {}

const membersOf = (object: object): ReadonlyArray<string> =>
  object === Object.prototype
    ? []
    : [...Object.getOwnPropertyNames(object), ...membersOf(Object.getPrototypeOf(object))]

/** Lets a process live, and returns the `self` that each piece of its code has got. */
const selves = Effect.suspend(() => {
  const seen: Record<string, Process.Self<number, never>> = {}
  const see = (who: string, self: Process.Self<number, never>) => Effect.sync(() => void (seen[who] = self))
  const code = Mirrors.toLayer(Mirror, {
    init: () => Effect.succeed(0),
    handlers: { Write: (_, self) => see("write", self), Read: (_, self) => see("read", self) },
    run: (self) => see("run", self),
    stop: (_, self) => see("stop", self)
  })
  return Effect.gen(function* () {
    const mirrors = yield* Mirrors
    yield* mirrors.register("one", Mirror, { size: 1 })
    yield* mirrors.client(Mirror, "one").Write()
    yield* mirrors.client(Mirror, "one").Read()
    yield* mirrors.unregister("one")
    return seen
  }).pipe(Effect.provide(Mirrors.layer.pipe(Layer.provide(code), Layer.provide(Memory.layer))))
})

describe("the `self` object of a process", () => {
  itVirtual("has only the members that its TypeScript type declares", () =>
    Effect.map(selves, (seen) => {
      assert.hasAllKeys(seen, ["write", "read", "run", "stop"])
      for (const [who, self] of Object.entries(seen)) {
        assert.sameMembers([...new Set(membersOf(self))], ["constructor", ...Object.keys(declared)], who)
        assert.strictEqual({ ...self }.name, "one", who)
      }
    }))

  itVirtual(
    "is the same object in handlers, `run` and `stop`, and has the same args in a read-only handler",
    () =>
      Effect.map(selves, ({ read, run, stop, write }) => {
        assert.strictEqual(run, write)
        assert.strictEqual(stop, write)
        assert.strictEqual(read!.args, write!.args)
      })
  )

  itVirtual("is rejected by Process.commit if it comes from a read-only handler", () =>
    Effect.gen(function* () {
      const exit = yield* Effect.exit(Process.commit((yield* selves).read!, Effect.void))
      assert.include(Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "", "only reads can't commit")
    }))
})
