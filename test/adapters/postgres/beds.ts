/** The environment for random histories on a PostgreSQL server, with faults of clients and of the server. */
import { PgClient } from "@effect/sql-pg"
import { Effect, Exit, Layer, Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient } from "effect/sql"
import type { Bed, ClientFault, Trouble } from "../etcd/beds.ts"
import { asEtcd } from "./asEtcd.ts"
import { makeStore } from "./makeStore.ts"
import { clientOver } from "./nodes.ts"
import type { Server } from "./servers.ts"
import { type Wire, type WireFault, wireTo } from "./wire.ts"

/** Shorter than a lease of two seconds. */
const REQUEST = "500 millis"

const wireFault = (fault: ClientFault | undefined): WireFault | undefined =>
  typeof fault === "object" ? { slowMs: 300 } : fault

/** Runs statements of an administrator, on a connection of their own. */
const administer = (server: Server, sql: string) =>
  Effect.scoped(
    Effect.flatMap(SqlClient.SqlClient, (client) => client.unsafe(sql)).pipe(
      Effect.provide(clientOver(wireTo(server.port)))
    )
  )

let beds = 0

/** Each has tables of its own. */
export const serverBed = (server: Server): Effect.Effect<Bed, never, Scope.Scope> =>
  Effect.gen(function* () {
    const tablePrefix = `bed${++beds}_`
    const wires = new Map<string, Wire>()
    const wireOf = (name: string): Wire => {
      const wire = wires.get(name) ?? wireTo(server.port)
      wires.set(name, wire)
      return wire
    }
    const open = (wire: Wire) =>
      Effect.flatMap(Layer.build(clientOver(wire)), (client) =>
        Effect.orDie(makeStore({ requestTimeout: REQUEST, tablePrefix })).pipe(
          Effect.provideContext(client),
          Effect.map(asEtcd)
        ))
    const witness = yield* open(wireTo(server.port))
    /** A program that keeps a transaction open, in which it has locked the row that orders all changes. */
    const locked: Trouble = Effect.gen(function* () {
      const scope = yield* Scope.make()
      // another fault may have ended the server
      yield* server.start
      const client = yield* Scope.provide(
        PgClient.makeClient({ username: "postgres", database: "postgres", port: server.port, host: "127.0.0.1" }),
        scope
      )
      yield* client.unsafe("begin")
      yield* client.unsafe(`select * from public.${tablePrefix}revision for update`)
      return Scope.close(scope, Exit.void)
    }).pipe(Effect.provide(Reactivity.layer))
    return {
      client: (name) =>
        open(wireOf(name)),
      fault: (fault, name) =>
        wireOf(name).fault(wireFault(fault)),
      witness: Effect.succeed(witness),
      troubles: {
        serverKilled: Effect.as(server.kill, server.start),
        serverStopped: Effect.as(server.pause, server.resume),
        sessionsEnded: Effect.as(
          Effect.ignore(
            administer(server, "select pg_terminate_backend(pid) from pg_stat_activity where pid <> pg_backend_pid()")
          ),
          Effect.void
        ),
        locked,
        compacted: Effect.as(
          Effect.ignore(
            administer(
              server,
              `with raised as (update public.${tablePrefix}state
                set pruned = greatest(pruned, (select revision from public.${tablePrefix}revision)) returning pruned)
              delete from public.${tablePrefix}changes where revision <= (table raised)`
            )
          ),
          Effect.void
        )
      },
      ready: Effect.andThen(server.resume, server.start)
    }
  })
