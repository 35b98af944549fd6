/** Nodes on the PostgreSQL backend in this program, over a virtual network. */
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, type Scope } from "effect"
import { Node } from "@sworm/sworm"
import * as Postgres from "@sworm/sworm/postgres"
import type { Conformance } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import type { Server } from "./servers.ts"
import { type Wire, wireTo } from "./wire.ts"

/** A client whose connections have faults on demand. */
export const clientOver = ({ stream }: Wire) =>
  Layer.orDie(PgClient.layer({ username: "postgres", database: "postgres", stream }))

/** Creates the harness of the conformance cases. */
export const harnessOn = (
  { port }: Pick<Server, "port">,
  options: Postgres.ClientBackendOptions
): Effect.Effect<Conformance.Harness, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const network = yield* VirtualNetwork.make()
    return {
      takesStores: true,
      start: ({ id, stores }) =>
        Effect.gen(function* () {
          const wire = wireTo(port)
          const services = yield* Layer.build(
            Postgres.layerClient({ leaseTtl: "10 seconds", shutdownTimeout: "5 seconds", ...options }).pipe(
              Layer.provide([VirtualNetwork.layerTransport, clientOver(wire), stores ?? Layer.empty]),
              Layer.provideMerge(Node.layer({ id })),
              Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
              Layer.fresh,
              Layer.orDie
            )
          )
          return { id, services, kill: Effect.andThen(Effect.sync(() => network.kill(id)), wire.fault("unreachable")) }
        })
    }
  })
