/**
 * A node with sends, logs, reentrant calls, workflows, queues and sleeping names, which a test drives. It runs on 9e2a6c6 and on
 * all later versions. `shops.ts` starts it.
 */
import { Cause, Effect, Latch, Layer, Option, Schema, Scope, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { DurableDeferred } from "effect/workflow"
import { parseArgs } from "node:util"
import { Discovery, Membership } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import * as Postgres from "@sworm/sworm/postgres"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import * as Workflows from "@sworm/sworm/workflow"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"
import { Errand, Errands, layerErrands } from "./errands.ts"
import { Approval, layerOrders, Order } from "./orders.ts"
import { layerWallets, type Step, Wallet, Wallets } from "./wallets.ts"

const text = { type: "string", default: "" } as const
const { values: { aheadMs, backend, callTimeoutMs, endpoint, id: node, join: seeds, place } } = parseArgs({
  options: {
    ...{ id: text, backend: text, place: text, endpoint: text, aheadMs: text, callTimeoutMs: text },
    join: { type: "string", multiple: true, default: [] }
  }
})

const now = Date.now
Date.now = () => now() + Number(aheadMs)

const begun: Array<string> = []
const held = new Map<string, Latch.Latch>()
const step: Step = (name) =>
  Effect.suspend(() => {
    begun.push(name)
    return Effect.as(held.get(name)?.await ?? Effect.void, node)
  })

const timeouts = callTimeoutMs === "" ? {} : { callTimeout: Number(callTimeoutMs) }

const backendOf = (): Layer.Layer<Gossip.Services, unknown, Layer.Services<ReturnType<typeof Gossip.layer>>> => {
  if (backend === "postgres") {
    return Postgres.layerClient({ sleepingNames: true, ...timeouts }).pipe(
      Layer.provide(Sql.layer()),
      Layer.provide(Postgres.layerSqlClient({ url: place }))
    )
  }
  const Store = Sql.layerSqlite({ file: place })
  return backend === "etcd"
    ? Layer.provide(Etcd.layer({ endpoints: [endpoint], sleepingNames: true, ...timeouts }), Store)
    : Layer.provide(Gossip.layer(timeouts), Store)
}
const App = Layer.mergeAll(layerWallets(step), layerErrands(step), layerOrders(step)).pipe(
  Layer.provideMerge([Workflows.layer(), Workflows.layerQueues]),
  Layer.provideMerge(backendOf()),
  Layer.provide(WebSocketTransport.layer({ id: node, listen: "127.0.0.1:0", discovery: Discovery.seeds(seeds) })),
  Layer.provideMerge(Quiet)
)

interface Named {
  readonly name: string
}

const main = Effect.gen(function* () {
  const membership = yield* Membership.Membership
  const wallets = yield* Wallets
  const errands = yield* Errands
  const executions = yield* Workflows.Executions
  const mails = yield* PersistedQueue.make({ name: "mails", schema: Schema.String })
  const wallet = (name: string) => wallets.client(Wallet, name, { timeout: "60 seconds" })
  const errand = (name: string) => errands.client(Errand, name, { timeout: "60 seconds" })
  const tokenOf = (id: string) => DurableDeferred.tokenFromPayload(Approval, { workflow: Order, payload: { id } })

  return yield* serve({
    // the same responses as in the program of the cluster tests
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(wallets.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    hold: (step: string) => Effect.sync(() => void held.set(step, Latch.makeUnsafe())),
    release: (step: string) => held.get(step)!.open,
    begun: () => Effect.succeed(begun),

    open: (name: string) =>
      Effect.gen(function* () {
        yield* wallets.register(name, Wallet, { owner: `owner of ${name}` }, { metadata: { by: node } })
        yield* wallets.alias(`alias of ${name}`, name)
        yield* wallets.join(`group of ${name}`, name)
      }),
    close: (name: string) => wallets.unregister(name),
    pay: ({ name, ...payment }: Named & { readonly order: string; readonly to: string }) => wallet(name).Pay(payment),
    note: ({ line, name }: Named & { readonly line: string }) => wallet(name).Note({ line }),
    remind: ({ name, ...timer }: Named & { readonly inMs: number; readonly bell: string }) =>
      wallet(name).Remind(timer),
    repeat: ({ name, ...timer }: Named & { readonly cron: string; readonly bell: string }) =>
      wallet(name).Repeat(timer),
    adopt: ({ name, ...options }: Named & { readonly replace?: boolean }) =>
      Scope.provide(wallets.adopt(name, options), Scope.makeUnsafe()),
    nodeOf: (name: string) => Effect.map(wallets.whereis(name), (ref) => Option.getOrNull(ref)?.node ?? null),
    read: (name: string) => wallet(name).Read(),
    isInMemory: (name: string) => Effect.map(wallets.whereis(name), Option.isSome),
    storedIn: (group: string) =>
      Stream.runCollect(
        Stream.map(wallets.stored({ group }), ({ isAsleep, metadata, names }) => ({ names, metadata, isAsleep }))
      ),

    openErrand: (name: string) => errands.register(name, Errand, {}),
    runErrand: ({ key, name }: Named & { readonly key: string }) => errand(name).Run({ key }),
    runErrandByTimer: ({ key, name }: Named & { readonly key: string }) => errand(name).RunByTimer({ key }),
    readErrand: (name: string) => errand(name).Read(),

    order: (id: string) => Order.execute({ id }, { discard: true }),
    approve: (id: string) =>
      Effect.flatMap(
        tokenOf(id),
        (token) => DurableDeferred.succeed(Approval, { token, value: `approved on ${node}` })
      ),
    refuse: (id: string) =>
      Effect.flatMap(tokenOf(id), (token) => DurableDeferred.fail(Approval, { token, error: `refused on ${node}` })),
    interrupt: (id: string) => Effect.flatMap(Order.executionId({ id }), (executionId) => Order.interrupt(executionId)),
    /** Returns the statuses of these orders, without waking one. */
    statuses: Effect.fnUntraced(function* (ids: ReadonlyArray<string>) {
      const listed = yield* Stream.runCollect(executions.list(Order))
      const statuses: Record<string, string | undefined> = {}
      for (const id of ids) {
        const executionId = yield* Order.executionId({ id })
        statuses[id] = listed.find((entry) => entry.id === executionId)?.status
      }
      return statuses
    }),
    /** Returns the result or the error of an order; `null` while it runs. */
    result: Effect.fnUntraced(function* (id: string) {
      const result = Option.getOrNull(yield* Order.poll(yield* Order.executionId({ id })))
      if (result === null) return null
      if (result._tag === "Suspended") return "suspended"
      const { exit } = result
      if (exit._tag === "Success") return exit.value
      return Cause.hasInterruptsOnly(exit.cause) ? "interrupted" : String(Cause.squash(exit.cause))
    }),

    offer: ({ delay = 0, id }: { readonly id: string; readonly delay?: number }) =>
      mails.offer(`${id} of ${node}`, { id, delay }),
    take: () =>
      Effect.timeout(
        mails.take((mail, { attempts }) => Effect.as(step(`mail: ${mail}`), `${mail}, attempt ${attempts}`)),
        "60 seconds"
      )
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
