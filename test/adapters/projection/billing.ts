/** Accounts with a projection and an index, for any release of the library, and a table in memory. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import * as today from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"

const Row = Schema.Struct({ total: Schema.Int })
type Changes = ReadonlyArray<Projection.ProjectedChange<typeof Row.Type>>

/** A table that compares versions, and has no tombstones. */
export class MemoryTable implements Projection.ProjectedTable<typeof Row.Type> {
  readonly rows = new Map<string, { readonly total: number; readonly version: number }>()
  /** Runs before each write, and can delay or reject it. */
  before: (changes: Changes) => Effect.Effect<unknown, unknown> = () => Effect.void
  readonly names = Stream.suspend(() => Stream.fromArray([...this.rows.keys()]))

  constructor(names: ReadonlyArray<string> = []) {
    for (const name of names) this.rows.set(name, { total: -1, version: 0 })
  }

  get totals(): Record<string, number> {
    return Object.fromEntries([...this.rows].map(([name, { total }]) => [name, total]))
  }

  apply(changes: Changes): void {
    for (const { name, row, version } of changes) {
      if ((this.rows.get(name)?.version ?? 0) > version) continue
      if (row === undefined) this.rows.delete(name)
      else this.rows.set(name, { ...row, version })
    }
  }

  write(changes: Changes): Effect.Effect<void, unknown> {
    return Effect.map(this.before(changes), () => this.apply(changes))
  }
}

export const namesOf = (count: number, from = 0): Array<string> =>
  Array.from({ length: count }, (_, at) => `n${from + at}`)

/** The program without the projection. */
export const plainProgram = ({ Process, Sworm }: typeof today = today) => {
  const Account = Process.make("Account", {
    state: Schema.Struct({ total: Schema.Int, visits: Schema.Int }),
    idleTimeout: "5 seconds",
    protocol: [Rpc.make("Add"), Rpc.make("Visit"), Rpc.make("Close")]
  })
  class Billing extends Sworm.Service<Billing>()("Billing", { processes: [Account], durable: true }) {}
  const AccountLayer = Billing.toLayer(Account, {
    init: () => Effect.succeed({ total: 0, visits: 0 }),
    run: ({ name, state }) =>
      Effect.andThen(
        name === "runner" ? Effect.delay(Ref.set(state, { total: 77, visits: 0 }), 500) : Effect.void,
        Effect.never
      ),
    handlers: {
      Add: (_, { state }) => Ref.update(state, (account) => ({ ...account, total: account.total + 1 })),
      Visit: (_, { state }) => Ref.update(state, (account) => ({ ...account, visits: account.visits + 1 })),
      Close: (_, self) => self.stop
    }
  })
  const each = { concurrency: 50, discard: true } as const
  return {
    Account,
    Billing,
    layer: Layer.provide(Billing.layer, AccountLayer),
    add: (...names: ReadonlyArray<string>) =>
      Billing.use((billing) => Effect.forEach(names, (name) => billing.ensure(Account, name, {}).Add(), each)),
    end: (...names: ReadonlyArray<string>) =>
      Billing.use((billing) => Effect.forEach(names, (name) => billing.unregister(name), each))
  }
}

/** The program with the projection. Its `layer` has no writer. */
export const projectedProgram = (
  select = (total: number): typeof Row.Type | undefined => ({ total }),
  options?: Projection.ProjectionOptions
) => {
  const program = plainProgram()
  const { Account, Billing, layer } = program
  const Report = Projection.of(Account, "report", Row, ({ total }) => select(total), options)
  return {
    ...program,
    Report,
    writingTo: <R = never>(table: Projection.ProjectedTable<typeof Row.Type, R>) =>
      Layer.provideMerge(Projection.layer(Billing, Report, table), layer),
    caughtUp: Projection.caughtUp(Billing, Report),
    rebuild: (options?: Projection.RebuildOptions) =>
      Effect.andThen(Projection.rebuild(Billing, Report, options), Projection.caughtUp(Billing, Report))
  }
}

export const billing = projectedProgram()

export const storedTotals = Effect.map(
  Stream.runCollect(today.States.stream(billing.Billing, billing.Account)),
  (states) => Object.fromEntries(states.map(({ name, state }) => [name, state.total]))
)
