/**
 * Judges a cluster as its operator would, through the events of an ordinary week: deploys, scaling, kills, crash loops
 * and an unreachable database. The nodes have the manual's settings, and the quiet hours between the events are left
 * out.
 *
 * Four promises are checked. Every name answers within `ANSWER_WITHIN_MS` of an event, a graceful leave loses no state,
 * a good node becomes ready within `READY_WITHIN_MS`, and a crash loop pauses no `run` or timer for `MAX_PAUSE_MS`.
 *
 * The week has two crash loops: one of a container that gets a new id each time, and one of a node that keeps its id.
 * During the second, no `run` or timer may pause for 30 seconds, and no process may go into quarantine.
 * `npm test -- --suite long ordinaryWeek` runs the week on each backend, with and without `keepMajority`.
 */
import { Clock, Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Membership, type Placement, Process, Sworm } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { TestCluster } from "@sworm/sworm/testing"
import { forget } from "../support/operator.ts"

const ANSWER_WITHIN_MS = 30_000
const READY_WITHIN_MS = 60_000
const MAX_PAUSE_MS = 30_000
/** The manifest's `minReadySeconds`. */
const MIN_READY_MS = 15_000

/** A state that exists only in memory, so that nothing but a handoff saves it. */
const Session = Process.make("Session", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { payload: { key: Schema.String }, success: Schema.Int, primaryKey: ({ key }) => key })],
  idleTimeout: "10 seconds"
})
const Device = Process.make("Device", {
  protocol: [Rpc.make("Ping")],
  restartLimit: { max: Infinity, within: "1 minute" },
  backoff: Schedule.spaced("2 seconds")
})
/** A process that works without being called, in its `run` and on a timer. */
const Feed = Process.make("Feed", { state: Schema.Int, protocol: [Rpc.make("Poll")] })

const namesOf = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}-${index}`)
const [SESSIONS, ACCOUNTS, DEVICES] = [namesOf("session", 40), namesOf("account", 12), namesOf("device", 250)]
const FEEDS = namesOf("feed", 18)

const programOf = (placement: Placement.Placement) => {
  class Sessions extends Sworm.Service<Sessions>()("Sessions", { processes: [Session], durable: false, placement }) {}
  class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], durable: true, placement }) {}
  class Devices extends Sworm.Service<Devices>()("Devices", { processes: [Device], durable: false, placement }) {}
  class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed], durable: true, placement }) {}
  /** When the `run` and the timer of each feed have last worked. */
  const lastWorkMs = new Map<string, number>()
  const noteWork = (work: string) => Effect.map(Clock.currentTimeMillis, (nowMs) => void lastWorkMs.set(work, nowMs))
  const feed = Feeds.toLayer(Feed, {
    init: ({ timers }) => Effect.as(timers.every("Poll", "5 seconds"), 0),
    run: ({ name }) => Effect.forever(Effect.andThen(noteWork(`the run of ${name}`), Effect.sleep("1 second"))),
    handlers: { Poll: (_, { name }) => noteWork(`the timer of ${name}`) }
  })
  const offlineDevices = new Set<string>()
  /** The nodes whose first device goes offline just as they try to connect to it. */
  const unluckyNodes = new Set<string>()
  const connectFrom = (node: string) => ({ name }: { readonly name: string }) =>
    Effect.suspend(() => {
      if (unluckyNodes.delete(node)) offlineDevices.add(name)
      return offlineDevices.has(name) ? Effect.delay(Effect.fail("no route to the device"), 3000) : Effect.sleep(200)
    })
  const counter = {
    init: () => Effect.succeed(0),
    handlers: { Add: (_: unknown, { state }: Process.Self<number>) => Ref.updateAndGet(state, (count) => count + 1) }
  }
  const layer = (node: string) =>
    Layer.mergeAll(
      Layer.provide(Sessions.layer, Sessions.toLayer(Session, counter)),
      Layer.provide(Accounts.layer, Accounts.toLayer(Account, counter)),
      Layer.provide(Feeds.layer, feed),
      Layer.provide(
        Devices.layer,
        Devices.toLayer(Device, connectFrom(node), { init: () => Effect.void, handlers: { Ping: () => Effect.void } })
      )
    )
  return { Sessions, Accounts, Devices, Feeds, layer, lastWorkMs, offlineDevices, unluckyNodes }
}

type Program = ReturnType<typeof programOf>

/** The actions and the checks of an operator. */
const operatorOf = (
  cluster: TestCluster.Cluster<unknown>,
  { Accounts, Devices, Feeds, Sessions, lastWorkMs, offlineDevices }: Program
) => {
  const [sessions, accounts, devices] = [cluster.client(Sessions), cluster.client(Accounts), cluster.client(Devices)]
  const balances = new Map<string, number>()
  let [podCount, keyCount] = [0, 0]

  /** Retries a call, as a client would. */
  const answer = <A, E>(name: string, call: Effect.Effect<A, E>) =>
    Effect.timeoutOrElse(cluster.eventually(call), {
      duration: ANSWER_WITHIN_MS,
      orElse: () => Effect.die(new Error(`"${name}" has not answered within ${ANSWER_WITHIN_MS} ms`))
    })
  const forAll = <A>(names: ReadonlyArray<string>, use: (name: string) => Effect.Effect<A>) =>
    Effect.forEach(names, use, { concurrency: "unbounded" })
  const visit = (name: string) => answer(name, sessions.ensure(Session, name, {}).Add())
  const deposit = (name: string) =>
    Effect.gen(function* () {
      const balance = yield* answer(name, accounts.ensure(Account, name, {}).Add({ key: `key-${keyCount++}` }))
      assert.equal(balance, (balances.get(name) ?? 0) + 1, `the balance of "${name}"`)
      balances.set(name, balance)
    })
  const checkNamesInMemory = Effect.suspend(() =>
    Effect.all([
      forAll([...SESSIONS, `new-session-${keyCount++}`], visit),
      forAll(DEVICES.filter((name) => !offlineDevices.has(name)), (name) =>
        answer(name, devices.ensure(Device, name, {}).Ping()))
    ], { concurrency: 2 })
  )
  const checkAllNames = Effect.all([checkNamesInMemory, forAll(ACCOUNTS, deposit)], { concurrency: 2 })

  const startFeeds = forAll(FEEDS, (name) => Effect.orDie(cluster.client(Feeds).register(name, Feed, {})))
  /** Lets time pass, and checks every second that the `run` and the timer of each feed have worked recently. */
  const watchFeeds = Effect.fnUntraced(function* (seconds: number) {
    assert.equal(lastWorkMs.size, 2 * FEEDS.length)
    for (let second = 0; second < seconds; second++) {
      yield* cluster.advance("1 second")
      const nowMs = yield* Clock.currentTimeMillis
      for (const [work, atMs] of lastWorkMs) assert.ok(nowMs - atMs < MAX_PAUSE_MS, `${work} has paused`)
    }
  })

  /** Waits until a node has passed its readiness probes for `MIN_READY_MS`, and has taken over some devices. */
  const awaitAvailable = Effect.fnUntraced(function* (node: string) {
    const startMs = yield* Clock.currentTimeMillis
    for (let readyForMs = 0; readyForMs < MIN_READY_MS; yield* cluster.advance(2000)) {
      const { isWell, why } = yield* cluster.on(node, Observe.ready)
      readyForMs = isWell ? readyForMs + 2000 : 0
      assert.ok(isWell || (yield* Clock.currentTimeMillis) - startMs < READY_WITHIN_MS, `"${node}": ${why}`)
    }
    const hasDevices = Effect.map(devices.running().count(node), (count) => assert.ok(count > 1))
    yield* answer(`the devices of ${node}`, hasDevices)
  })
  const nextPod = (): string => `pod-${++podCount}`
  const addPod = Effect.suspend(() => {
    const pod = nextPod()
    return Effect.andThen(cluster.add(pod), awaitAvailable(pod))
  })

  const sessionsOn = (node: string) =>
    Effect.map(
      cluster.client(Sessions, node).running().registered,
      (refs) => refs.filter((ref) => ref.node === node).map(({ name }) => name)
    )
  /** Stops a node after `before`, and checks that the node's sessions have kept their states. */
  const stop = Effect.fnUntraced(function* (node: string, before: Effect.Effect<unknown> = Effect.void) {
    const names = yield* sessionsOn(node)
    assert.notEqual(names.length, 0, `"${node}" has no sessions to hand off`)
    const counts = yield* forAll(names, visit)
    yield* Effect.andThen(before, cluster.stop(node))
    assert.deepEqual(yield* forAll(names, visit), counts.map((count) => count + 1), `the sessions of "${node}"`)
  })

  const forgetWhenDead = (node: string) =>
    Effect.suspend(() => {
      const isListed = Membership.Membership.use(({ members }) =>
        Effect.map(members, (all) => all.some(({ id }) => id === node))
      )
      return cluster.eventually(cluster.on(cluster.nodes[0]!, Effect.when(forget(node), isListed)))
    })

  return {
    addPod,
    awaitAvailable,
    checkAllNames,
    checkNamesInMemory,
    forgetWhenDead,
    nextPod,
    startFeeds,
    stop,
    watchFeeds
  }
}

export const runOrdinaryWeek = (backend: TestCluster.BackendName, placement: Placement.Placement): Promise<void> => {
  const program = programOf(placement)
  return TestCluster.run(program.layer, { backend, timeLimit: "3 minutes" }, function* (cluster) {
    const operator = operatorOf(cluster as TestCluster.Cluster<unknown>, program)
    const { addPod, awaitAvailable, checkAllNames, nextPod, stop, watchFeeds } = operator
    yield* operator.startFeeds
    yield* checkAllNames

    // Monday: a rolling deploy gives each node a new id. The first device that each new node tries is offline.
    for (const oldNode of cluster.nodes) {
      const pod = nextPod()
      program.unluckyNodes.add(pod)
      yield* cluster.add(pod)
      yield* awaitAvailable(pod)
      yield* stop(oldNode)
    }
    assert.equal(program.offlineDevices.size, 3)
    yield* checkAllNames
    program.offlineDevices.clear()

    // Tuesday: the cluster grows to ten nodes, and shrinks to three again.
    const extraPods = Array.from({ length: 7 }, nextPod)
    yield* Effect.forEach(extraPods, (pod) => Effect.andThen(cluster.add(pod), awaitAvailable(pod)), { concurrency: 7 })
    yield* checkAllNames
    for (const pod of extraPods) yield* stop(pod)
    yield* checkAllNames

    // Wednesday: four machines die, one after another. Each is replaced, and the operator runs `sworm forget`.
    for (let kills = 0; kills < 4; kills++) {
      const node = cluster.nodes.at(-1)!
      yield* cluster.kill(node)
      yield* checkAllNames
      yield* cluster.add(nextPod())
      yield* operator.forgetWhenDead(node)
    }
    yield* checkAllNames

    // Thursday: the first container of a bad deploy crashes again and again, with a new id each time.
    for (let crashes = 0; crashes < 6; crashes++) {
      yield* cluster.add("crashing", { id: `crashing-${crashes}` })
      yield* cluster.advance("4 seconds")
      yield* cluster.kill("crashing")
      yield* cluster.advance("2 seconds")
    }
    yield* cluster.advance("15 seconds")
    yield* checkAllNames

    // On Thursday night, a sick node crashes again and again, and restarts with its id each time.
    const sickNode = cluster.nodes.at(-1)!
    for (let crashes = 0; crashes < 6; crashes++) {
      yield* watchFeeds(12)
      yield* cluster.kill(sickNode)
      yield* watchFeeds(2)
      yield* cluster.add(sickNode)
    }
    yield* watchFeeds(30)
    assert.deepEqual(cluster.warnings.filter((line) => line.includes("is in quarantine")), [])
    yield* checkAllNames

    // Friday: of five nodes, one is killed, and another is stopped two seconds later.
    yield* Effect.all([addPod, addPod], { concurrency: 2 })
    const [leaving, killed] = cluster.nodes.slice(-2) as [string, string]
    yield* stop(leaving, Effect.andThen(cluster.kill(killed), cluster.advance("2 seconds")))
    yield* checkAllNames
    yield* operator.forgetWhenDead(killed)

    // Saturday: one node can't reach the database. On gossip, that node keeps its accounts, which have to wait.
    yield* cluster.partition([cluster.nodes.at(-1)!], ["database"])
    yield* cluster.advance("30 seconds")
    yield* backend === "gossip" ? operator.checkNamesInMemory : checkAllNames
    yield* cluster.heal
    yield* checkAllNames

    // Sunday: one more deploy shows that the week has left nothing behind.
    for (const oldNode of cluster.nodes) yield* Effect.andThen(addPod, stop(oldNode))
    yield* checkAllNames
  })
}
