// What a program can choose about keys: that they count for each caller, that they demand one payload, and for how long.
import { assert, beforeEach, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { ineffectiveDeclarations } from "../../../../src/process/definition/annotations.ts"
import { processOptionMistakes } from "../../../../src/process/definition/options.ts"
import { lastWarnings } from "../../../../src/util/log.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { type App, steer, TIMEOUT_MS } from "../../support.ts"

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}
const AuthLayer = Layer.succeed(Auth)((handler, { headers }) => Effect.provideService(handler, User, headers["user"]!))

const payment = {
  payload: {
    id: Schema.String,
    cents: Schema.Int,
    notes: Schema.optionalKey(Schema.Record(Schema.String, Schema.Int))
  },
  primaryKey: ({ id }: { readonly id: string }) => id,
  success: Schema.Int
}
const state = Schema.Array(Schema.Int)
const Pay = Rpc.make("Pay", payment).middleware(Auth)
const others = [
  Rpc.make("Unnamed", payment).annotate(Process.KeyPerCaller, User),
  Rpc.make("All", { success: state })
] as const
const options = { state, snapshot: "eachCall", idleTimeout: "1 second" } as const
const Account = Process.make("Account", {
  ...options,
  protocol: [Pay.annotate(Process.KeyPerCaller, User), ...others],
  rememberKeys: "1 hour"
})
/** The same type in a program that shares its keys, and compares no payloads. */
const SharedPay = Pay.annotate(Process.KeyPerCaller, false).annotate(Process.SamePayload, false)
const Earlier = Process.make("Account", { ...options, protocol: [SharedPay, ...others] })

const serviceOf = (type: typeof Account, durable: boolean) =>
  Sworm.Service<Books>()("Books", { processes: [type], placement: steer, redistribution: "passive", durable })
class Books extends Sworm.Service<Books>()("Books", { processes: [Account] }) {}
type Client = Context.Service.Shape<typeof Books>

const pay = ({ cents }: { readonly cents: number }, self: Process.Self<ReadonlyArray<number>>) =>
  Effect.andThen(
    cents === 0 ? self.stop : Effect.void,
    Ref.modify(self.state, (all) => [all.length + 1, [...all, cents]])
  )

const appOf = (type: typeof Account, durable: boolean): App<Books, Client> => {
  const service = serviceOf(type, durable)
  const layer = service.toLayer(type, {
    init: () => Effect.succeed([]),
    handlers: { Pay: pay, Unnamed: pay, All: (_, { state }) => Ref.get(state) },
    resolveConflict: durable ? undefined : (mine, theirs) => [...new Set([...mine, ...theirs])]
  })
  return { service, layer: service.layer.pipe(Layer.provide(Layer.provide(layer, AuthLayer))) }
}

const ONE = "one@a"
const MINUTE_MS = 60_000

const form = async (typeOn: (id: string) => typeof Account = () => Account, options: EngineClusterOptions = {}) => {
  const cluster = new EngineCluster<Books, Client>((id) => appOf(typeOn(id), options.database === true), options)
  await cluster.form("a", "b")
  await cluster.get("b", (books) => books.register(ONE, typeOn("b"), {}))
  const client = (books: Client, on: string) => books.client(typeOn(on), ONE, { timeout: "20 seconds" })
  const paying = (on: string, user: string, cents: number, notes = {}) => (books: Client) =>
    RpcClient.withHeaders(client(books, on).Pay({ id: "key", cents, notes }), { user })
  return {
    cluster,
    pay: (...call: Parameters<typeof paying>) => cluster.get(call[0], paying(...call)),
    refused: (...call: Parameters<typeof paying>) =>
      cluster.get(call[0], (books) => Effect.flip(paying(...call)(books))),
    all: (on: string) => cluster.get(on, (books) => client(books, on).All()),
    move: async (from: string, to: string) =>
      assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving(ONE, to, from))))
  }
}

/** The warnings of earlier tests, also of other files in this program. */
let earlier = new Set(lastWarnings())
beforeEach(() => void (earlier = new Set(lastWarnings())))

const warnings = (): string => lastWarnings().filter((one) => !earlier.has(one)).map(({ text }) => text).join("\n")

describe("an idempotency key that is scoped to its caller", { timeout: TIMEOUT_MS }, () => {
  it("is executed once per caller, even after a move and a failover", async () => {
    const { all, move, pay, refused, cluster } = await form()
    const check = async (on: string) => {
      assert.deepStrictEqual([await pay(on, "ada", 10), await pay(on, "bob", 20), await pay(on, "", 30)], [1, 2, 3])
      assert.propertyVal(await refused(on, "bob", 10), "code", "KeyReused")
    }
    await check("a")
    await move("a", "b")
    await check("a")
    cluster.world.crash("b")
    await check("a")
    assert.deepStrictEqual(await all("a"), [10, 20, 30])
  })

  it("is rejected if the caller isn't identified, and the process continues", async () => {
    const { all, pay, cluster } = await form()
    await pay("a", "ada", 10)
    for (const on of ["a", "b"]) {
      // the caller's own services don't count
      const unnamed = await cluster.get(
        on,
        (books) =>
          Effect.flip(Effect.provideService(books.client(Account, ONE).Unnamed({ id: "key", cents: 1 }), User, "ada"))
      )
      assert.match(
        unnamed.message,
        /Crashed.*KeyPerCaller of "Unnamed" names no caller, and the handler has not run.*User/s
      )
      const noText = await cluster.get(
        on,
        (books) => Effect.flip(books.client(Account, ONE).Pay({ id: "key", cents: 1 }))
      )
      assert.match(noText.message, /it gave a value of type undefined/)
    }
    assert.deepStrictEqual(await all("b"), [10])
  })

  it("is not executed twice while a deploy adds the scoping", async () => {
    const { all, move, pay } = await form((id) => id === "a" ? Earlier : Account)
    assert.deepStrictEqual([await pay("a", "ada", 10), await pay("a", "bob", 20)], [1, 1])
    await move("a", "b")
    assert.strictEqual(await pay("a", "ada", 10), 1)
    assert.deepStrictEqual(await all("a"), [10])
  })

  it("is not executed twice while a deploy removes the scoping", async () => {
    const { all, move, pay } = await form((id) => id === "a" ? Account : Earlier)
    assert.deepStrictEqual([await pay("a", "ada", 10), await pay("a", "bob", 20)], [1, 2])
    await move("a", "b")
    assert.strictEqual(await pay("a", "bob", 20), 2)
    await move("b", "a")
    assert.deepStrictEqual([await pay("a", "ada", 10), await pay("a", "bob", 20)], [1, 2])
    assert.deepStrictEqual(await all("a"), [10, 20])
  })
})

describe("an idempotency key that requires the same payload", { timeout: TIMEOUT_MS }, () => {
  it("is rejected with a different payload, on any node, and keeps its response", async () => {
    const { all, pay, refused } = await form()
    assert.strictEqual(await pay("a", "ada", 10, { x: 1, y: 2 }), 1)
    for (const on of ["a", "b"]) {
      for (
        const error of [await refused(on, "ada", 11, { x: 1, y: 2 }), await refused(on, "ada", 10, { x: 2, y: 1 })]
      ) {
        assert.propertyVal(error, "code", "KeyReused")
        assert.strictEqual(error.reason, "Encoding")
        assert.match(
          error.message,
          /^Call to "one@a" failed \(KeyReused\): its key was used before with another payload/
        )
      }
      assert.strictEqual(await pay(on, "ada", 10, { y: 2, x: 1 }), 1)
    }
    assert.deepStrictEqual(await all("b"), [10])
    assert.notInclude(warnings(), "can't answer")
  })

  it("is rejected in a cast with a different payload, which is logged", async () => {
    const { all, pay, cluster } = await form()
    await pay("a", "ada", 10)
    await cluster.get(
      "b",
      (books) => RpcClient.withHeaders(books.cast(Account, ONE, "Pay", { id: "key", cents: 11 }), { user: "ada" })
    )
    await cluster.until(
      "it is logged",
      () => /The cast .{0,60} was refused: its key was used before/.test(warnings()),
      1000
    )
    assert.deepStrictEqual(await all("b"), [10])
  })
})

describe("the option `rememberKeys`", { timeout: TIMEOUT_MS }, () => {
  it("keeps responses for the configured time, through a move, a merge and a failover", async () => {
    const { all, move, pay, cluster } = await form()
    await cluster.part(["a"], ["b"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await pay("a", "ada", 10)
    await pay("b", "bob", 20)
    await cluster.pass(11 * MINUTE_MS)
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1 && cluster.isAgreed())
    const [from, to] = cluster.whereis("a", ONE) === "a" ? ["a", "b"] as const : ["b", "a"] as const
    await move(from, to)
    cluster.world.crash(to)
    await pay(from, "ada", 10)
    await pay(from, "bob", 20)
    assert.sameMembers([...await all(from)], [10, 20])
  })

  it("keeps the responses of a sleeping process for the configured time, and no longer", async () => {
    const Brief = { ...Account, options: { ...Account.options, rememberKeys: "20 seconds" } } as const
    const { pay, refused, cluster } = await form(() => Brief, { database: true })
    assert.strictEqual(await pay("b", "ada", 10), 1)
    await cluster.until("it has left memory", () => cluster.running().length === 0 && cluster.names("b").length === 0)
    assert.propertyVal(await refused("b", "ada", 11), "code", "KeyReused")
    await cluster.pass(20_000)
    assert.strictEqual(await pay("b", "ada", 11), 2)
  })

  it("is rejected unless it is finite and positive", () => {
    for (const rememberKeys of [0, -1, NaN, Infinity]) {
      assert.match(
        processOptionMistakes("it", { rememberKeys }).join(),
        /Option rememberKeys of it can't be .* a finite time above 0/
      )
    }
  })
})

describe("responses to messages with an idempotency key", { timeout: TIMEOUT_MS }, () => {
  it("are deleted with their process, but a retry through `ensure` doesn't run again", async () => {
    const { cluster } = await form()
    const close = (books: Client) =>
      RpcClient.withHeaders(books.ensure(Account, ONE, {}).Pay({ id: "close", cents: 0 }), { user: "ada" })
    await cluster.get(
      "a",
      (books) => RpcClient.withHeaders(books.client(Account, ONE).Pay({ id: "x", cents: 1 }), { user: "ada" })
    )
    assert.strictEqual(await cluster.get("a", close), 2)
    await cluster.until("it has ended", () => cluster.whereis("a", ONE) === undefined)
    assert.propertyVal(await cluster.get("a", (books) => Effect.flip(close(books))), "code", "KeyReused")
  })
})

describe("annotations for idempotency keys", () => {
  it("are reported where they have no effect", () => {
    const reads = Rpc.make("Read", payment).annotate(Process.Reads, true)
    for (const rpc of [Rpc.make("Plain"), reads] as ReadonlyArray<Rpc.Rpc<string, Schema.Top, Schema.Top>>) {
      const annotated = rpc.annotate(Process.KeyPerCaller, User)
      assert.match(ineffectiveDeclarations(annotated).join(), /KeyPerCaller has no effect/)
    }
    assert.isEmpty(Account.protocol.flatMap((rpc) => ineffectiveDeclarations(rpc as never)))
  })
})
