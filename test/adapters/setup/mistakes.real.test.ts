/** A newcomer's mistakes, without a type check. Each keeps a deposit through a restart, or gets words that name it. */
import { expect, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Setup from "../../../adapters/setup/mod.ts"
import * as Sql from "../../../adapters/sql/mod.ts"
import { Memory, Process, Sworm } from "../../../mod.ts"
import { loggingTo, newFile } from "./support.ts"

type Self = { state: Ref.Ref<{ cents: number }> }

/** How a program differs from the right one. */
interface Program {
  readonly typeName?: string
  readonly swormName?: string
  readonly type?: object
  readonly sworm?: object
  readonly implementation?: object
  readonly deposit?: (self: Self) => unknown
  readonly setup?: object
  readonly node?: (file: string) => Layer.Layer<Setup.SetupServices, unknown>
  /** What changes with the restart. */
  readonly later?: Program
}

const add = ({ state }: Self) => Ref.update(state, ({ cents }) => ({ cents: cents + 5 }))

/** The node starts before the declarations, whose warnings would otherwise go to a node that another test has left. */
const life = (program: Program, database: string, isFirst: boolean) =>
  Effect.suspend(() => {
    const { deposit = add, sworm = { durable: true }, swormName = "Bank", typeName = "Account" } = program
    const Account = Process.make(typeName, {
      state: Schema.Struct({ cents: Schema.Int }),
      protocol: [Rpc.make("Deposit"), Rpc.make("Balance", { success: Schema.Unknown })],
      ...program.type
    })
    class Bank extends Sworm.Service<Bank>()(swormName, { processes: [Account], ...sworm as object }) {}
    const AccountLayer = Bank.toLayer(Account, {
      init: () => Effect.succeed({ cents: 0 }),
      handlers: {
        Deposit: (_, self) => deposit(self) as Effect.Effect<void>,
        Balance: (_, { state }) => Effect.map(Ref.get(state), (now) => now?.cents ?? null)
      },
      ...program.implementation
    })
    return Effect.gen(function* () {
      const ada = (yield* Bank).ensure(Account, "ada", {})
      yield* ada.Balance()
      if (isFirst) yield* ada.Deposit()
      return yield* ada.Balance()
    }).pipe(Effect.provide(Layer.provide(Bank.layer, AccountLayer)))
  }).pipe(
    Effect.provide(program.node?.(database) ?? Setup.layer({ database, callTimeout: "3 seconds", ...program.setup }))
  )

const outcomeOf = Effect.fnUntraced(function* (program: Program) {
  const file = yield* newFile
  const lines: Array<string> = []
  const exit = yield* life(program, file, true).pipe(
    Effect.andThen(life({ ...program, ...program.later }, file, false)),
    Effect.provide(loggingTo(lines)),
    Effect.exit
  )
  if (Exit.isFailure(exit)) lines.push(`Error ${Cause.pretty(exit.cause)}`)
  const said = lines.filter((line) => /^(Warn|Error)/.test(line)).join("\n").replace(/\n\s+at .*/g, "")
  return { isKept: Exit.isSuccess(exit) && exit.value === 5, said }
})

const beside = (file: string) => Layer.merge(Memory.layer, Sql.layerSqlite({ file }))
const reads = [Rpc.make("Deposit").annotate(Process.Reads, true), Rpc.make("Balance", { success: Schema.Unknown })]

const mistakes: Record<string, readonly [RegExp, Program]> = {
  "a database without durable": [/durable: true/, { sworm: {} }],
  "durable misspelt": [/durabel.*durable/, { sworm: { durabel: true } }],
  "`persistent` instead of `durable`": [/persistent/, { sworm: { persistent: true } }],
  "durable as a string": [/durable.*"true"/, { sworm: { durable: "true" } }],
  "durable on the type": [/option.*durable/i, { sworm: {}, type: { durable: true } }],
  "durable on the handlers": [/option.*durable/i, { sworm: {}, implementation: { durable: true } }],
  "durable on the setup": [/option.*durable/i, { sworm: {}, setup: { durable: true } }],
  "only snapshots": [/durable/, { sworm: { snapshot: "eachCall" } }],
  "eachCall in lower case": [/eachcall/, { sworm: { durable: true, snapshot: "eachcall" } }],
  "snapshot: true": [/snapshot/, { type: { snapshot: true } }],
  "handoff: false": [/handoff/, { type: { handoff: false } }],
  "a temporary process": [/temporary/, { type: { restart: "temporary" } }],
  "Memory.layer left in": [/no store/, { node: (database) => Layer.provide(Memory.layer, Setup.layer({ database })) }],
  "snapshots without a store": [/restart loses/, { sworm: { snapshot: "eachCall" }, node: () => Memory.layer }],
  "a store beside the backend": [/Provide the store to the backend/, { node: beside }],
  "`url` instead of `database`": [/url/, { node: (url) => Setup.layer({ url } as never) }],
  "a path instead of the options": [/database|options/, { node: (file) => Setup.layer(file as never) }],
  "a variable that is not set": [/variable/, { setup: { database: undefined } }],
  "peers as a string": [/peers.*list/, { setup: { peers: "127.0.0.1:1" } }],
  "peers in memory": [/peers.*:memory:/, { setup: { database: ":memory:", peers: [] } }],
  "`filename` instead of `file`": [/file|"path"/, {
    node: (filename) => Layer.provide(Memory.layer, Sql.layerSqlite({ filename } as never))
  }],
  "no schema of the state": [/state/, { type: { state: undefined } }],
  "fields instead of a schema": [/state/, { type: { state: { cents: Schema.Int } } }],
  "a field that the schema lacks": [/cents/, {
    type: { state: Schema.Struct({ note: Schema.optional(Schema.String) }) }
  }],
  "a value that the schema rejects": [/does not encode/, { deposit: ({ state }) => Ref.set(state, { cents: 0.5 }) }],
  "a change in place": [/in place/, {
    deposit: ({ state }) => Effect.map(Ref.get(state), (now) => void (now.cents += 5))
  }],
  "a change in place within Ref.update": [/in place/, {
    deposit: ({ state }) => Ref.update(state, (now) => Object.assign(now, { cents: 5 }))
  }],
  "an async handler": [/promise/i, { deposit: (self) => Promise.resolve(add(self)) }],
  "a handler without return": [/effect/i, { deposit: (self) => void add(self) }],
  "a change in a read": [/read/i, { type: { protocol: reads } }],
  "a new required field": [/owner/, {
    later: { type: { state: Schema.Struct({ cents: Schema.Int, owner: Schema.String }) } }
  }],
  "a renamed type": [/Account/, { later: { typeName: "Wallet" } }]
}

it.live("a correct program keeps its deposit without a warning", () =>
  Effect.map(outcomeOf({}), (outcome) => expect(outcome).toEqual({ isKept: true, said: "" })))

it.live("durable: false loses the deposit without a warning", () =>
  Effect.map(
    outcomeOf({ sworm: { durable: false } }),
    (outcome) => expect(outcome).toEqual({ isKept: false, said: "" })
  ))

for (const [title, [words, program]] of Object.entries(mistakes)) {
  it.live(`the deposit survives, or a message names the mistake: ${title}`, () =>
    Effect.map(outcomeOf(program), ({ isKept, said }) => {
      if (!isKept) expect(said).toMatch(words)
    }))
}
