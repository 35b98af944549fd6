// Nightly only.
// The sale of the auction example in virtual time: the winner is charged once, and the seller is paid once.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Stream } from "effect"
import { RpcClient } from "effect/rpc"
import { SnapshotStore } from "@sworm/sworm"
import { Bidding, Lot, Statement, Wallet } from "../../examples/auction/api.ts"
import { AuctionHouse, Lots, Wallets } from "../../examples/auction/auction.ts"
import { tokenOf } from "../../examples/auction/login.ts"
import { Payments, Unconfirmed } from "../../examples/auction/payments.ts"
import { Provider } from "../../examples/auction/provider.ts"
import { EngineCluster, failureOf } from "../engine/engineCluster.ts"

const SECONDS = 5

/** Two nodes with the lot "vase" of "sam". "ada" and "bo" have 1,000 cents each. */
class Sale {
  readonly provider = new Provider()
  /** The outcome of each request to the payment service. */
  readonly requests: Array<string> = []
  readonly cluster: EngineCluster<Lots | Wallets, Lots["Service"]>
  /** Counts each write of a snapshot twice: when it is requested, and when it is made. */
  writeSteps = 0

  constructor() {
    const payments = Layer.succeed(Payments)({
      payOut: (key, payout) =>
        Effect.suspend(() => {
          const outcome = this.provider.request(key, payout)
          this.requests.push(outcome)
          if (outcome === "refused") return Effect.fail(new Unconfirmed({ message: outcome }))
          return outcome === "paid before" ? Effect.void : Effect.never
        })
    })
    const layer = Layer.provide(AuctionHouse, payments)
    const memory = SnapshotStore.makeMemory()
    const step = Effect.andThen(Effect.sync(() => this.writeSteps++), Effect.sleep(2))
    const commit: typeof memory.commit = (row) => step.pipe(Effect.andThen(memory.commit(row)), Effect.tap(step))
    const store = { ...memory, commit }
    this.cluster = new EngineCluster<Lots | Wallets, Lots["Service"]>({ service: Lots, layer }, { store })
  }

  async open(): Promise<this> {
    await this.cluster.form("a", "b")
    await this.run(Effect.gen(function* () {
      yield* (yield* Lots).register("vase", Lot, { title: "A vase", seconds: SECONDS, seller: "sam" })
      for (const user of ["ada", "bo"]) yield* (yield* Wallets).register(user, Wallet, { cents: 1000 })
    }))
    return this
  }

  get #node(): string {
    return this.cluster.world.running[0]!.id
  }

  async run<A>(effect: Effect.Effect<A, unknown, Lots | Wallets>): Promise<A> {
    return Effect.runSync(await this.cluster.ended(this.cluster.world.run(this.#node, effect)!))
  }

  /** Returns the tag of the error, if the bid is refused. */
  async bid(user: string, cents: number, authorization = tokenOf(user)): Promise<string | undefined> {
    const bid = (lots: Lots["Service"]) =>
      RpcClient.withHeaders(lots.client(Lot, "vase").Bid({ cents }), { authorization })
    return failureOf(await this.cluster.ask(this.#node, bid))
  }

  get lot() {
    const first = Effect.flatMap(Lots, (lots) => Stream.runHead(lots.follow(Bidding, "vase")))
    return this.run(Effect.map(first, Option.getOrThrow))
  }

  /** Waits until all is over, and reads the result. Nobody calls a process before that, so the sale goes on by itself. */
  async result() {
    await this.cluster.pass(40_000)
    const paid = [...this.provider.paid.values()]
    const balanceOf = (user: string) =>
      Effect.flatMap(Wallets, (wallets) => Stream.runHead(wallets.follow(Statement, user))).pipe(
        Effect.map((wallet) => Option.getOrThrow(wallet).cents)
      )
    const balances = await this.run(Effect.all({ ada: balanceOf("ada"), bo: balanceOf("bo") }))
    return { ...balances, paid, phase: (await this.lot).phase }
  }
}

const SOLD_TO_ADA = { ada: 700, bo: 1000, paid: [{ to: "sam", cents: 300 }], phase: "sold" }

describe("a lot of examples/auction", () => {
  it("goes to the highest bidder, and its payout is retried with one key until it is confirmed", async () => {
    const sale = await new Sale().open()
    assert.isUndefined(await sale.bid("bo", 200))
    await sale.cluster.pass(SECONDS * 1000 - 500)
    assert.isUndefined(await sale.bid("ada", 300))
    await sale.cluster.pass(SECONDS * 1000 - 500)
    assert.isUndefined(await sale.bid("ada", 300), "a repeated bid gets its first answer")
    assert.strictEqual(await sale.bid("bo", 300), "TooLow")
    assert.strictEqual(await sale.bid("sam", 400), "OwnLot")
    assert.strictEqual(await sale.bid("bo", 400, tokenOf("bo").replace("bo", "cy")), "Denied")
    assert.deepStrictEqual<unknown>(await sale.result(), SOLD_TO_ADA)
    assert.deepStrictEqual(sale.requests, ["refused", "paid, without an answer", "paid before"])
    assert.strictEqual(await sale.bid("bo", 500), "Closed")
  })

  it("skips bidders without the money or without a wallet", async () => {
    const sale = await new Sale().open()
    for (const [user, cents] of Object.entries({ ada: 300, cy: 400, bo: 1001 })) await sale.bid(user, cents)
    assert.deepStrictEqual<unknown>(await sale.result(), SOLD_TO_ADA)
  })

  it("is not sold if nobody can pay", async () => {
    const sale = await new Sale().open()
    await sale.bid("bo", 1001)
    assert.deepStrictEqual<unknown>(await sale.result(), { ada: 1000, bo: 1000, paid: [], phase: "unsold" })
  })

  it("can't take the money once it has ended, so the wallet gets it back", async () => {
    const sale = await new Sale().open()
    const charge = { lot: "ended", title: "A clock", cents: 300 }
    await sale.run(Effect.flatMap(Wallets, (wallets) => wallets.client(Wallet, "ada").Charge(charge)))
    assert.strictEqual((await sale.result()).ada, 1000)
  })

  describe.each([["a"], ["b"], ["a", "b"]].map((lost) => ({ lost })))("when $lost are killed", ({ lost }) => {
    const killAndFinish = async (sale: Sale, when: string): Promise<void> => {
      for (const id of lost) sale.cluster.world.crash(id)
      await sale.cluster.pass(100)
      if (sale.cluster.world.running.length === 0) await sale.cluster.form("c")
      assert.deepStrictEqual<unknown>(await sale.result(), SOLD_TO_ADA, when)
    }

    it("charges its winner once, at whichever write between its close and its payout the kill happens", async () => {
      let steps = 0
      for (let hasAsked = false; !hasAsked;) {
        assert.isBelow(steps++, 100, "the payment service is never asked")
        const sale = await new Sale().open()
        await sale.bid("ada", 300)
        await sale.bid("bo", 1001)
        const { timeline } = sale.cluster.world
        const killAt = sale.writeSteps + steps
        await timeline.pass(timeline.nowMs + 20_000, () => sale.writeSteps >= killAt)
        hasAsked = sale.requests.length > 0
        await killAndFinish(sale, `at step ${steps}`)
      }
      assert.isAbove(steps, 10, "five turns come before the payout")
    })

    it("is paid out once, although the payment service's response is lost", async () => {
      const sale = await new Sale().open()
      await sale.bid("ada", 300)
      await sale.cluster.until("the seller has the money", () => sale.provider.paid.size > 0)
      await killAndFinish(sale, "after the payout")
    })
  })
})
