// Types of the clients for pages: what a declaration doesn't opt in to doesn't compile, and errors have their types.
import { Effect, Schema, type Stream } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { expectTypeOf } from "vitest"
import { Process, Sworm, type SwormError, View } from "@sworm/sworm"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"

class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
class Low extends Schema.TaggedError<Low>()("Low", {}) {}
class Auth extends RpcMiddleware.Service<Auth>()("Auth", { error: Denied }) {}

const Lot = Process.make("Lot", {
  args: { title: Schema.String },
  state: Schema.Int,
  protocol: [
    Rpc.make("Bid", { payload: { cents: Schema.Int }, success: Schema.Int, error: Low }).middleware(Auth),
    Rpc.make("Bids", { success: Schema.Int, stream: true }),
    Rpc.make("Close")
  ]
})
const Price = View.of(Lot, "Price", Schema.Int, (cents) => cents)
const Own = View.of(Lot, "Own", Schema.String, String, { middleware: [Auth] })
const Listing = Schema.Struct({ title: Schema.String })
const Open = Remote.expose(Lot, ["Bid", "Bids"], { views: [Price, Own], create: true, list: Listing })
const Closed = Remote.expose(Lot, ["Bid"])
class Lots extends Sworm.Service<Lots>()("Lots", { processes: [Lot], metadata: Listing }) {}

export const page = async (): Promise<void> => {
  const { closed, lots } = Remote.client({ lots: Open, closed: Closed }, { url: "/api" })
  const result = await lots("vase").Bid({ cents: 1 }, { signal: AbortSignal.abort() }).result()
  if (result.ok) expectTypeOf(result.value).toEqualTypeOf<number>()
  else expectTypeOf(result.error).toEqualTypeOf<Low | Denied | Remote.RemoteFailure>()
  expectTypeOf(lots("vase").Bids()).toEqualTypeOf<AsyncIterable<number>>()
  expectTypeOf(useView(lots.view(Price, "vase"))).toEqualTypeOf<Remote.ViewSnapshot<number, Remote.RemoteFailure>>()
  expectTypeOf(lots.view(Own, "vase").getSnapshot().error).toEqualTypeOf<Denied | Remote.RemoteFailure | undefined>()
  expectTypeOf((await lots.list()).entries[0]?.metadata).toEqualTypeOf<{ readonly title: string } | undefined>()
  await lots.create("vase", { title: "Vase" }, { signal: AbortSignal.abort() })
  // @ts-expect-error: the args are missing
  await lots.create("vase")
  // @ts-expect-error: not exposed
  await lots("vase").Close()
  // @ts-expect-error: not opted in
  await closed.create("vase", { title: "Vase" })
  // @ts-expect-error: not opted in
  await closed.list()
}

export const inCluster = Effect.map(Lots, (lots) => {
  expectTypeOf(lots.follow(Price, "vase")).toEqualTypeOf<Stream.Stream<number, SwormError.CallError>>()
  expectTypeOf(lots.follow(Own, "vase")).toEqualTypeOf<Stream.Stream<string, SwormError.CallError | Denied>>()
})

export const Routes = Web.layer(Lots, Open, {
  path: "/lots",
  allow: () => Effect.succeed(true),
  // @ts-expect-error: the args have another type
  create: ({ input }) => Effect.succeed({ args: { title: input.title.length } })
})
