/**
 * A node with durable accounts in a SQL database, which a test drives. It runs on 7371b6d and on all later versions; its
 * accounts send to each other where the version can.
 */
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, Redacted, Stream } from "effect"
import { parseArgs } from "node:util"
import * as Library from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as Postgres from "@sworm/sworm/postgres"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"
import { payersOf } from "./payers.ts"

const { values: { id, join: seeds, place, setup } } = parseArgs({
  options: {
    id: { type: "string", default: "" },
    join: { type: "string", multiple: true, default: [] },
    setup: { type: "string", default: "" },
    place: { type: "string", default: "" }
  }
})

const { Discovery, Handoff, Membership } = Library
const { Account, Bank, layer } = payersOf(Library)

const Backend = setup === "sqlite"
  ? Layer.provide(Gossip.layer({ preset: "local" }), Sql.layerSqlite({ file: place }))
  : Postgres.layer({ url: place }).pipe(
    Layer.provide(Sql.layer()),
    Layer.provide(PgClient.layer({ url: Redacted.make(place) }))
  )
const App = Layer.merge(layer, Observe.layer({ listen: "127.0.0.1:0" })).pipe(
  Layer.provideMerge(Backend),
  Layer.provide(WebSocketTransport.layer({ id, listen: "127.0.0.1:0", discovery: Discovery.seeds(seeds) })),
  Layer.provideMerge(Quiet)
)

interface Named {
  readonly name: string
}

const main = Effect.gen(function* () {
  const membership = yield* Membership.Membership
  const handoff = yield* Handoff.Handoff
  const bank = yield* Bank
  const { address } = yield* Observe.Shown

  return yield* serve({
    // the same responses as in the program of the cluster tests
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(bank.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    shown: () => Effect.succeed(address),
    open: ({ name }: Named) => Effect.asVoid(bank.register(name, Account, {})),
    pay: ({ cents, name, to }: Named & { readonly to: string; readonly cents: number }) =>
      bank.client(Account, name, { timeout: "60 seconds" }).Pay({ to, cents }),
    read: ({ name, withinMs = 60_000 }: Named & { readonly withinMs?: number }) =>
      bank.client(Account, name, { timeout: withinMs }).Read(),
    explain: ({ name }: Named) =>
      Effect.map(bank.explain(name), ({ holder, status }) => ({ status, node: holder?.node ?? null })),
    move: ({ name, to }: Named & { readonly to: string }) => handoff.move(Bank.key, name, to),
    /** Drains this node, and returns why processes have stayed. */
    drain: () => Effect.map(Stream.runCollect(handoff.drain()), (all) => all.at(-1)!.stays.map(({ detail }) => detail)),
    uncordon: () => handoff.uncordon()
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
