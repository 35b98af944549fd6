// Nightly only.
// Functions that take a name or an alias give the same result whether its process sleeps or not.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { Handoff, Membership, type Memory } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { Count, Desk, type Desks, openDesksOn, prepare } from "./desks.ts"

type Client = Desks["Service"]
type Use = (
  desks: Client,
  name: string,
  other: string
) => Effect.Effect<unknown, { readonly _tag: string }, Memory.Services>

const added = (desks: Client, name: string) =>
  Stream.runHead(Stream.filter(desks.follow(Count, name), (count) => count > 1))
const longGroup = (index: number): string => `${index}`.padEnd(500, ".")
const detailsOf = (name: string) =>
  Effect.flatMap(Membership.Membership, (node) => nodeInternalsOf(node)!.details("Desks", name))

const uses: Record<string, Use> = {
  register: (desks, name) => desks.register(name, Desk, {}),
  registerAll: (desks, name) => Effect.flatMap(desks.registerAll(Desk, [{ name, args: {} }]), ([one]) => one!.exit),
  ensure: (desks, name) => desks.ensure(Desk, name, {}).Add(),
  ensureAll: (desks, name) => Effect.flatMap(desks.ensureAll(Desk, [{ name, args: {} }]), ([one]) => one!.exit),
  whereisOrRegister: (desks, name) => desks.whereisOrRegister(name, Desk, {}),
  takeAsAlias: (desks, name, other) => desks.alias(name, other),
  giveAlias: (desks, name) => desks.alias(`second ${name}`, name),
  unregister: (desks, name) => desks.unregister(name),
  unregisterAll: (desks, name) => Effect.flatMap(desks.unregisterAll([name]), ([one]) => one!.exit),
  join: (desks, name) => desks.join("new", name),
  leave: (desks, name) => desks.leave("all", name),
  link: (desks, name, other) => desks.link({ strategy: "one_for_all", names: [name, other] }),
  setMetadata: (desks, name) => desks.setMetadata(name, 5),
  updateMetadata: (desks, name) => desks.updateMetadata(name, (before) => Number(before) + 1),
  renew: (desks, name) => desks.renew(name),
  reset: (desks, name) => desks.reset(name),
  move: (_, name) => Effect.flatMap(Handoff.Handoff, ({ move }) => move("Desks", name, "b")),
  owner: (desks, name) => desks.whereis(name, "owner"),
  linearizable: (desks, name) => desks.whereis(name, "linearizable"),
  monitor: (desks, name) =>
    Effect.map(Stream.runHead(desks.monitor(name)), Option.exists((event) => event._tag === "Down" && event.isFinal)),
  explain: (desks, name) => Effect.map(desks.explain(name), ({ name, status }) => [name, status === "not registered"]),
  call: (desks, name) => desks.client(Desk, name).Add(),
  stream: (desks, name) => Stream.runCollect(desks.client(Desk, name).List()),
  cast: (desks, name) => Effect.zip(desks.cast(Desk, name, "Add"), added(desks, name)),
  follow: (desks, name) => Stream.runHead(desks.follow(Count, name)),
  send: (desks, name, other) => Effect.andThen(desks.client(Desk, other).Send({ to: name }), added(desks, name))
}

/** Leaves out epochs, which a wake raises. */
const textOf = (exit: Exit.Exit<unknown, { readonly _tag: string }>): string =>
  Exit.isFailure(exit)
    ? failureOf(exit) ?? String(exit)
    : JSON.stringify(exit.value, (key, value) => key === "epoch" ? undefined : value)

describe.each(["gossip", "strict"])("on %s, a sleeping process", { timeout: TIMEOUT_MS }, (backend) => {
  const rows = Object.entries(uses).flatMap(([what, use]) => [
    { use, key: `${what} by name`, suffix: "@a" },
    { use, key: `${what} by alias`, suffix: "" }
  ])

  /** The result of each row, and what it has left of the desk. */
  const resultsOn = async (id: string, sleeps: boolean) => {
    const { asleep, cluster } = await openDesksOn(backend)
    if (sleeps) {
      for (const { key } of rows) await cluster.get(id, prepare(key))
      await asleep()
    }
    const results: Record<string, string> = {}
    for (const { key, suffix, use } of rows) {
      if (!sleeps) await cluster.get(id, prepare(key))
      const result = await cluster.ask(
        id,
        (desks) => Effect.timeout(use(desks, key + suffix, `other ${key}@a`), 10_000)
      )
      const count = await cluster.ask(id, (desks) => desks.client(Desk, key).Add())
      const entry = await cluster.ask(
        id,
        (desks) =>
          Effect.andThen(
            desks.whereis(`${key}@a`, "owner"),
            Effect.map(detailsOf(`${key}@a`), (one) => [one?.aliases, one?.groups, one?.metadata])
          )
      )
      results[key] = [result, count, entry].map(textOf).join(" ")
    }
    return results
  }

  it.each(["a", "web"])(
    "gives the same result for each operation as a running process (called from node %s)",
    async (id) => {
      const awake = await resultsOn(id, false)
      assert.match(awake["takeAsAlias by alias"]!, /^NameTaken 2/)
      assert.deepStrictEqual(await resultsOn(id, true), awake)
    }
  )

  it("is still subject to the limit on groups", async () => {
    const { asleep, cluster } = await openDesksOn(backend)
    await cluster.get("a", prepare("ada"))
    let groups = 0
    const join = (id: string, name: string) => cluster.ask(id, (desks) => desks.join(longGroup(groups), name))
    while (Exit.isSuccess(await join("a", "ada@a"))) groups++
    for (const [id, name] of [["a", "ada@a"], ["web", "ada"]] as const) {
      await asleep()
      assert.strictEqual(failureOf(await join(id, name)), "InvalidInput", id)
    }
  })

  it("shows its type, aliases and timers without waking", async () => {
    const { asleep, cluster } = await openDesksOn(backend)
    await cluster.get("a", prepare("ada"))
    await cluster.get("a", (desks) => desks.client(Desk, "ada").Arm())
    await asleep()
    for (const id of ["a", "web"]) {
      for (const name of ["ada@a", "ada"]) {
        const found = await cluster.get(id, (desks) => Effect.andThen(desks.explain(name), detailsOf(name)))
        assert.deepStrictEqual([found?.type, found?.aliases, found?.timers.map(({ message }) => message)], ["Desk", [
          "ada"
        ], ["Add"]])
      }
    }
    await cluster.always("it sleeps", () => cluster.names("a").length === 0, 500)
  })
})
