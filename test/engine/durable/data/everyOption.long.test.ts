// Nightly only.
// "Only you delete data" (docs/guarantees.md): no option makes a durable process lose an acknowledged change.
import { Effect, Layer, Schedule } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import * as Known from "../../../../src/util/options/knownOptions.ts"
import { optionNames } from "../../../../src/util/options/optionMistakes.ts"
import { account, accounting } from "../../../support/account.ts"
import { EngineCluster } from "../../engineCluster.ts"

interface Variant {
  readonly type?: Process.TypeOptions
  readonly sworm?: Omit<Sworm.SwormOptions<[]>, "processes">
  readonly registration?: Pick<Process.ProcessOptions, "handoff">
  readonly answer?: Handoff.HandoffAnswer<never>
}

const variants: ReadonlyArray<Variant> = [
  { type: { handoff: false } },
  { sworm: { handoff: false } },
  { registration: { handoff: false } },
  { type: { handoff: false, idleTimeout: 1 } },
  { type: { restart: "permanent", backoff: Schedule.recurs(0) } },
  { type: { restartLimit: { max: 0, within: "1 hour" } } },
  { type: { startTimeout: 1, mailboxCapacity: 1, reentrant: true, rememberKeys: 1 } },
  { type: { shutdownTimeout: "brutal" } },
  { type: { snapshot: { every: "call", replicas: 0, groupCommit: true } } },
  { sworm: { placement: Placement.leastLoaded, redistribution: "passive" } },
  { sworm: { maxChildren: 1, maxResident: 1 } },
  { answer: Handoff.ignore }
]

/** Opens an account on a cluster of two nodes. */
const open = async (backend: string, { answer, registration, sworm, type }: Variant) => {
  const Account = Process.make("Account", {
    ...account,
    protocol: [...account.protocol, Rpc.make("Die"), Rpc.make("Hang")],
    ...type
  })
  class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true, ...sworm }) {}
  const implementation = Bank.toLayer(Account, {
    init: accounting.init,
    handlers: {
      ...accounting.handlers,
      Die: () => Effect.die("on purpose"),
      Hang: (_, self) => Effect.andThen(accounting.handlers.Add({ op: "half" }, self), Effect.never)
    },
    beginHandoff: answer && (() => Effect.succeed(answer))
  })
  const cluster = new EngineCluster({ service: Bank, layer: Layer.provide(Bank.layer, implementation) }, {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form("a", "b")
  await cluster.get("a", (bank) => bank.register("ada", Account, {}, registration))
  const ada = (bank: Bank["Service"]) => bank.client(Account, "ada", { timeout: "50 seconds" })
  const anyNode = (): string => cluster.world.ready[0]!.id
  const holder = (): string => cluster.whereis(anyNode(), "ada") ?? anyNode()
  const replace = async (stop: (id: string) => unknown, ids: ReadonlyArray<string>): Promise<void> => {
    await Promise.all(ids.map(stop))
    await cluster.form(...ids)
  }
  const events = {
    move: () => cluster.ended(cluster.moving("ada", holder() === "a" ? "b" : "a", "a")),
    leave: () => replace((id) => cluster.leave(id), [holder()]),
    sleep: () => cluster.pass(100_000),
    restartOfAll: async () => {
      await cluster.leave("a")
      await cluster.leave("b")
      await cluster.form("a", "b")
    },
    leaveDuringHandler: async () => {
      await cluster.pass(2000)
      await cluster.get("a", (bank) => bank.cast(Account, "ada", "Hang"))
      await cluster.pass(100)
      await replace((id) => cluster.leave(id), [holder()])
    },
    kill: () => replace((id) => cluster.world.crash(id), [holder()]),
    crash: async () => {
      await cluster.ask("a", (bank) => ada(bank).Die())
      await cluster.pass(5000)
    }
  }
  /** Adds one operation before each event, and returns the operations that are left at the end. */
  return async (names: ReadonlyArray<keyof typeof events>): Promise<ReadonlyArray<string>> => {
    for (const op of names) {
      await cluster.get(anyNode(), (bank) => ada(bank).Add({ op }))
      await events[op]()
    }
    return await cluster.get(anyNode(), (bank) => ada(bank).Get())
  }
}

const GRACEFUL = ["move", "leave", "sleep", "restartOfAll"] as const

describe.each(["gossip", "strict"])("a durable process on %s", (backend) => {
  it.each(variants)("keeps its state whichever options are set (%j)", async (variant) => {
    const events = [...GRACEFUL, "kill", "crash"] as const
    expect(await (await open(backend, variant))(events)).toEqual(events)
  })

  // A crash deletes a temporary process, but a graceful stop doesn't.
  it("keeps its state through graceful stops, even if it is temporary", async () => {
    expect(await (await open(backend, { type: { restart: "temporary" } }))(GRACEFUL)).toEqual(GRACEFUL)
  })

  it("stores no change of an unfinished handler when its node leaves", async () => {
    expect(await (await open(backend, {}))(["leaveDuringHandler"])).toEqual(["leaveDuringHandler"])
  })

  it("starts from its args after an explicit Handoff.restart", async () => {
    expect(await (await open(backend, { answer: Handoff.restart }))(["move"])).toEqual([])
  })
})

it("the tested variants include every option of a process type and a sworm", () => {
  const declarations = ["args", "state", "versions", "protocol", "processes", "durable", "key", "metadata"]
  const covered = [...declarations, ...variants.flatMap(({ sworm, type }) => Object.keys({ ...sworm, ...type }))]
  expect(optionNames({ ...Known.processType, ...Known.sworm }).filter((name) => !covered.includes(name))).toEqual([])
})
