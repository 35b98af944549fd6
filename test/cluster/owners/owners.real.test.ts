// Nightly only.
/**
 * Kills, freezes and cuts hit real nodes in the middle of a start, a wake or a move of a durable list.
 *
 * Each round holds one list in its `init`, causes a fault there, and lets `init` continue. All nodes keep calling that
 * list, while other lists start, wake and move all the time, so the fault also hits those at arbitrary steps.
 * `test/engine/durable/names/owners.long.test.ts` is the simulated counterpart.
 */
import { afterAll, assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { withEtcd } from "../../adapters/etcd/servers.ts"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { diceOf } from "../../linearizability/support.ts"
import { needing, onNode } from "../../support/needs.ts"
import { survivors, timeout_ms, waitUntil } from "../harness.ts"
import { type Clients, makeClients } from "./clients.ts"
import { type Backend, type Cluster, type Fault, IDS, othersThan, startCluster } from "./cluster.ts"
import type { Origin } from "./program.ts"

const AIMS: ReadonlyArray<Origin> = ["start", "wake", "move"]
/** The pause between the operations of one caller. */
const PACE = "50 millis"

// Real nodes never repeat a run, so a fixed seed would only limit what the nights cover.
const dice = diceOf(Date.now())

interface Run {
  readonly cluster: Cluster
  readonly clients: Clients
  readonly isStrict: boolean
}

/** Only strict backends promise that a read or a lookup is never stale. */
const observe = ({ clients, isStrict }: Run, client: string, name: string): Effect.Effect<unknown> =>
  isStrict ? dice.pick([clients.read, clients.whereis])(client, name) : Effect.void

const move = ({ cluster }: Run, client: string, name: string, to: string): Effect.Effect<boolean> =>
  Effect.suspend(() => Effect.isSuccess(cluster.node(client).ask("move", { name, to })))

/** Starts new lists, wakes old ones, and moves them. Different nodes race for the newest name. */
const churn = Effect.fnUntraced(function* (run: Run, names: Array<string>, client: string) {
  while (true) {
    if (dice.chance(0.15)) names.push(`list ${names.length}`)
    const name = dice.pick([names.at(-1)!, dice.pick(names)])
    if (dice.chance(0.2)) yield* observe(run, client, name)
    const ref = yield* run.clients.append(client, name)
    if (ref !== undefined && dice.chance(0.2)) {
      yield* Effect.forkChild(move(run, client, name, dice.pick(othersThan(ref.node))))
    }
    yield* Effect.sleep(PACE)
  }
})

const untilAppended = ({ clients }: Run, client: string, name: string) =>
  waitUntil(`"${name}" acknowledges an append through ${client}`, clients.append(client, name))

const untilAsleep = ({ cluster }: Run, name: string) => {
  const refs = Effect.forEach(IDS, (id) => cluster.node(id).ask("whereis", { name, guarantee: "cached" }))
  return waitUntil(`"${name}" sleeps`, Effect.map(refs, (all) => all.every((ref) => ref === null)))
}

/** Begins a start, a wake or a move, and holds it in `init`. All nodes call the list until the scope closes. */
const holdInInit = Effect.fnUntraced(function* (run: Run, name: string, aim: Origin) {
  const { clients, cluster: { node } } = run
  const source = aim === "start" ? undefined : (yield* untilAppended(run, dice.pick(IDS), name)).node
  if (aim === "wake") yield* untilAsleep(run, name)
  const trapped = aim === "move" ? [dice.pick(othersThan(source!))] : IDS
  for (const id of trapped) yield* node(id).ask("trap", name)
  for (const client of IDS) {
    const call = Effect.suspend(() => Effect.andThen(clients.append(client, name), observe(run, client, name)))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(call, Effect.sleep(PACE))))
  }
  if (aim === "move") yield* Effect.forkScoped(waitUntil(`"${name}" moves`, move(run, source!, name, trapped[0]!)))
  const traps = Effect.forEach(
    trapped,
    (id) => Effect.map(node(id).ask("caught", undefined), (origin) => ({ id, origin }))
  )
  const { id, origin } = yield* waitUntil(
    `"${name}" is in init`,
    Effect.map(traps, (all) => all.find(({ origin }) => origin !== null))
  )
  return { origin: origin!, trapped, victim: origin === "move" ? dice.pick([source!, id]) : id }
})

/** Causes one fault and repairs it. Returns what the fault has hit. */
const playRound = Effect.fnUntraced(function* (run: Run, name: string, aim: Origin, fault: Fault) {
  const { clients, cluster: { formed, node } } = run
  const { origin, trapped, victim } = yield* holdInInit(run, name, aim)
  yield* fault.begin(victim)
  // A frozen node responds only after its fault, and a killed node never.
  for (const id of trapped) yield* Effect.forkScoped(Effect.ignore(node(id).ask("release", undefined)))
  yield* fault.noticed?.(victim) ?? Effect.void
  const attempts = Effect.forEach(othersThan(victim), (client) => clients.append(client, name), { concurrency: 2 })
  const hasLeft = Effect.map(attempts, (refs) => refs.some((ref) => ref !== undefined && ref.node !== victim))
  yield* fault.causesFailover ? waitUntil(`"${name}" has left ${victim}`, hasLeft) : attempts
  yield* fault.end(victim)
  yield* formed
  for (const client of IDS) yield* untilAppended(run, client, name)
  return origin
}, Effect.scoped)

const readLast = Effect.fnUntraced(function* (run: Run, name: string) {
  // The append replaces an outdated instance, whose read could be stale on gossip.
  yield* untilAppended(run, "a", name)
  yield* waitUntil(`"${name}" is read`, run.clients.read("a", name))
})

const assertNone = (subject: string, findings: ReadonlyArray<string>): void =>
  assert.isEmpty(findings, [`${subject}:`, ...findings].join("\n"))

const play = Effect.fnUntraced(function* (backend: Backend) {
  const cluster = yield* startCluster(backend)
  const clients = makeClients(cluster)
  const run: Run = { cluster, clients, isStrict: backend !== "gossip" }
  const names = ["list 0"]
  const hits = { start: 0, wake: 0, move: 0 }
  const churning = yield* Effect.forEach(IDS, (client) => Effect.forkScoped(churn(run, names, client)))
  for (const aim of AIMS) {
    for (const fault of cluster.faults) {
      const name = `${fault.title} in a ${aim}`
      hits[yield* playRound(run, name, aim, fault)]++
      names.push(name)
    }
  }
  yield* Fiber.interruptAll(churning)
  yield* Effect.forEach(names, (name) => readLast(run, name), { concurrency: 8 })

  assertNone("the lists", clients.listFindings())
  for (const aim of AIMS) {
    // On a slow machine, a list can fall asleep just before its move, and the fault then hits a wake.
    assert.isAtLeast(hits[aim], cluster.faults.length - 1, `faults in a ${aim}`)
    assert.isAtLeast(clients.countInstances(aim), 10, `instances that have served after a ${aim}`)
  }
  assert.isAtLeast(clients.countAppends(), 200, "acknowledged appends")
  if (!run.isStrict) return
  assert.isAtLeast(clients.countLookups(), 20, "acknowledged lookups")
  assertNone("the epochs of serving instances", clients.instanceFindings())
  assertNone("the lookups", clients.lookupFindings())
})

for (const backend of ["gossip", "etcd", "PostgreSQL"] as const) {
  needing(onNode, withPostgres, ...backend === "etcd" ? [withEtcd] : []).live(
    `durable lists on ${backend} stay linearizable through faults in starts, wakes and moves`,
    () => play(backend),
    timeout_ms
  )
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
