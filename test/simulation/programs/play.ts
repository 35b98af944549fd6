/**
 * This module runs a program in virtual time, and collects the evidence for the model.
 *
 * Once the program is quiet, the run waits for liveness: leases expire, idle processes sleep, each process reaches its
 * home, and all nodes, monitors, watches and followers agree. If the setup stores each turn, it then kills and restarts
 * all nodes. Every name must respond. At last all names are unregistered, and no name, process or group may be left.
 * The checker doesn't look into the store for leftover entries.
 */
import { Cause, Effect, Exit, Stream } from "effect"
import type { Registry } from "@sworm/sworm"
import { Cluster } from "./cluster.ts"
import { CROWD_TIMER_MS, hasCrowd, setCrowdTimers } from "./crowd.ts"
import { type ActorsClient, JOBS } from "./declarations.ts"
import { type Expectation, type History, outcomeOf, type Step } from "./history.ts"
import { explainsCrowdFailure } from "./model/errors.ts"
import { describeRegistry, findWrongLists, findWrongPages, type QueryCheck } from "./observers.ts"
import {
  ADOPTED,
  hasFault,
  hasHook,
  hasOperation,
  isEndless,
  isOneOf,
  leaseOf,
  NEVER_MS,
  type Program,
  type Script,
  TIMER_SETS
} from "./program.ts"
import * as T from "./timings.ts"

const MAX_BUSY_MS = 3_000_000
/** A call by `ensure` can take 7,000 ticks if its process fails at each start. */
const MAX_TICKS = 60_000
/** The intervals at which the player checks its conditions. No rule depends on them. */
const [SHORT_POLL_MS, POLL_MS] = [100, 1000]
/** A final request covers three names and a query, and each may need a start. */
const REQUEST_MS = 4 * T.START_MS
/** The period of the deployed cron schedule. */
const MINUTE_MS = 60_000

const nodesOf = (cluster: Cluster): ReadonlyArray<string> => [...cluster.releases.keys()]

/** Makes a request on a node, and throws unless it succeeds. */
const ask = async <A>(
  cluster: Cluster,
  request: (client: ActorsClient) => Effect.Effect<A, unknown, Registry.Registry>,
  node = nodesOf(cluster)[0]!
): Promise<A> => {
  const running = cluster.world.run(node, Effect.flatMap(cluster.interpreters.get(node)!.client, request))
  const { machine } = cluster.world.nodes.get(node)!
  if (running === undefined) throw new Error(`the node ${node} doesn't run: ${machine.warnings.join()}`)
  await cluster.pass(REQUEST_MS, () => running.exit !== undefined || machine.isDead)
  if (running.exit?._tag === "Success") return running.exit.value
  throw running.exit === undefined ? new Error("no response") : Cause.squash(running.exit.cause)
}

/** Repeats a check until it finds no problem, and records the result. */
const eventually = async (
  cluster: Cluster,
  kind: Expectation,
  findProblems: () => Promise<ReadonlyArray<string>>,
  withinMs = T.SETTLE_MS
): Promise<void> => {
  const check = () => findProblems().catch((error) => [String(error)])
  const untilMs = cluster.nowMs + withinMs
  let problems = await check()
  for (let pauseMs = POLL_MS; problems.length > 0 && cluster.nowMs < untilMs; pauseMs *= 1.5) {
    await cluster.pass(Math.min(pauseMs, untilMs - cluster.nowMs + 1))
    problems = await check()
  }
  cluster.history.expectations.push({ kind, problem: problems[0] })
}

const untilReady = async (cluster: Cluster): Promise<void> => {
  const untilMs = cluster.nowMs + REQUEST_MS
  while (!nodesOf(cluster).every((id) => cluster.isReady(id)) && cluster.nowMs < untilMs) {
    await cluster.pass(SHORT_POLL_MS)
  }
  await cluster.pass(T.SYNC_MS)
}

/** Sets the timers of the crowd. A singleton is already running, and may begin a fault that makes these calls fail. */
const startCrowd = async (cluster: Cluster): Promise<void> => {
  const { history, nowMs: startMs } = cluster
  cluster.crowdDueMs = startMs + CROWD_TIMER_MS
  const exit = await ask(cluster, () => Effect.exit(setCrowdTimers((name) => cluster.crowdSet.add(name))))
    .catch(() => undefined)
  if (exit !== undefined && Exit.isSuccess(exit)) return
  cluster.crowdDueMs = -Infinity
  const failure = exit === undefined ? { outcome: "open", detail: "no response" } as const : outcomeOf(exit)
  if (explainsCrowdFailure(history, { ...failure, startMs, endMs: cluster.nowMs })) return
  const problem = `no fault explains why its timers were not set: ${failure.detail ?? failure.outcome}`
  history.expectations.push({ kind: "crowd", problem })
}

const startClients = async (cluster: Cluster, { clients, names, options }: Program): Promise<void> => {
  const { Actor, registrationOf } = cluster.interpreters.get("a")!.declarations
  for (const name of options.ensure ? [] : names) {
    // A fault in `init` may make the registration fail.
    await ask(cluster, (client) => client.register(name, Actor, {}, registrationOf(name)), "a").catch(() => {})
  }
  for (const { atMs, body, node } of clients) {
    cluster.after(atMs, () => {
      const ready = nodesOf(cluster).filter((id) => cluster.isReady(id))
      if (ready.length > 0) cluster.runClient(ready[node % ready.length]!, body)
    })
  }
  await cluster.pass(Math.max(0, ...clients.map(({ atMs }) => atMs)))
}

/** Whether nothing has happened for longer than any pause, timer or timeout that may be under way. */
const isQuiet = ({ history: { activeMs, faults, program, runs, steps }, nowMs }: Cluster): boolean => {
  const all = [...steps.values()]
  const mayPause = runs.filter(({ outcome }) => outcome === "died" || outcome === "interrupted").length > 3
  const mayWait = all.some(({ operation, outcome }) => outcome === "open" && !isEndless(operation))
  const delays = all.flatMap(({ operation: { kind, ms = 0 } }) => isOneOf(kind, [...TIMER_SETS, "fault"]) ? ms : [])
  const longestMs = Math.max(T.CHANGE_TIMEOUT_MS, mayPause || mayWait ? T.MAX_PAUSE_MS : 0, ...delays)
  const sinceMs = Math.max(activeMs, ...faults.map(({ endMs }) => endMs + T.RECOVERY_MS))
  // The host that looks for due timers may have a slower clock than the node that has set them.
  const clockLagMs = Math.max(0, ...program.clocksAheadMs ?? [])
  return nowMs > sinceMs + longestMs + clockLagMs + T.promptMs(program)
}

// ---- the conditions of a settled cluster

const explainAll = (cluster: Cluster) =>
  ask(cluster, (client) => Effect.forEach(cluster.history.program.names, client.explain))

const findAwake = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const { program, runs, steps } = cluster.history
  const uses = (kind: string): boolean => [...steps.values()].some(({ operation }) => operation.kind === kind)
  // A send starts its receiver without the options of a registration.
  if (program.options.setOn === "registration" && uses("send")) return []
  // A process with a link, recent sends or a follower becomes passive, but stays in memory. So may one that has replaced an ended process.
  const leavesMemory = (name: string): boolean =>
    program.durable && program.backend !== "gossip" && !uses("link") &&
    !openFollowers(cluster).some(({ target }) => target === name) &&
    runs.filter((run) => run.name === name && run.id === run.state.life).length === 1
  return (await explainAll(cluster))
    .filter(({ holder, name, status }) => holder !== undefined && (status !== "passive" || leavesMemory(name)))
    .map(({ name, status }) => `${name} is still in memory, and ${status}`)
}

/** "Rebalancing doesn't return the process to a node where it has failed, until that node has restarted." */
const hasFailedOn = (node: string | undefined, name: string, { runs }: History): boolean =>
  runs.some((run) =>
    run.name === name && run.node === node && isOneOf(run.place, ["acquire", "init"]) && run.outcome !== "ok"
  )

/** After the second failover of a process, rebalancing leaves the process where it is until all nodes have been up for 30 seconds. */
const staysAfterFailovers = (why: string): boolean => why.includes("has failed over repeatedly")

/** A manual move lasts until the hosts change. The node's explanation counts only if the program has made such a move. */
const staysAfterManualMove = (name: string, why: string, { faults }: History): boolean =>
  why.includes("manually") &&
  faults.some((fault) => fault.name === name && isOneOf(fault.kind, ["move", "rejectedMove", "failingInit"]))

const findMisplaced = async (cluster: Cluster): Promise<ReadonlyArray<string>> =>
  (await explainAll(cluster))
    .filter(({ holder, home, name, why }) =>
      holder !== undefined && holder.node !== home && !hasFailedOn(home, name, cluster.history) &&
      !staysAfterFailovers(why) && !staysAfterManualMove(name, why, cluster.history)
    )
    .map(({ name, why }) => `${name} is not at its home: ${why}`)

const findDisagreements = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const { names } = cluster.history.program
  const views = new Set<string>()
  for (const node of nodesOf(cluster)) {
    views.add(
      JSON.stringify(
        await ask(cluster, (client) => Effect.forEach(names, (name) => describeRegistry(client, name)), node)
      )
    )
  }
  return views.size === 1 ? [] : [[...views].join(" differs from ")]
}

/** The steps of a kind whose node has run ever since, so that their streams are still open. */
const openObservers = ({ history: { steps, uptimes } }: Cluster, kind: "monitor" | "watch"): ReadonlyArray<Step> =>
  [...steps.values()].filter(({ operation, run: { node }, startMs }) =>
    operation.kind === kind &&
    uptimes.some((one) => one.node === node && one.startMs <= startMs && one.endMs === Infinity)
  )

const findStaleMonitors = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const monitors = openObservers(cluster, "monitor").filter(({ target }) =>
    [...cluster.history.program.names, ADOPTED].includes(target)
  )
  if (monitors.length === 0) return []
  const awake = await ask(cluster, (client) => client.running().registered)
  const existing = (await entriesOf(cluster)).map(({ name }) => name)
  return monitors.flatMap(({ id, monitored = [], target }) => {
    const [last, ref] = [monitored.at(-1), awake.find(({ name }) => name === target)]
    const node = last?._tag === "Up" ? last.ref.node : last?._tag === "Moved" ? last.to.node : undefined
    const isRight = ref === undefined
      ? existing.includes(target) || (last?._tag === "Down" && last.isFinal)
      : node === ref.node
    return isRight
      ? []
      : [`the monitor #${id} has last seen ${JSON.stringify(last)}, and the registry has ${JSON.stringify(ref)}`]
  })
}

const findStaleWatches = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const awake = await ask(cluster, (client) => client.running().registered)
  // A watch reports no sleep, so it may keep each name that exists.
  const existing = [...awake, ...await entriesOf(cluster)].map(({ name }) => name)
  // No node can notice that the database has lost the registration of a sleeping process.
  const { faults, reports, runs } = cluster.history
  const lostMs = faults.findLast(({ kind }) => kind === "lostWrites")?.startMs ?? -Infinity
  const slept = reports.flatMap(({ atMs, name, tag }) => tag === "Passivated" && atMs <= lostMs ? name! : [])
  const hasStartedSince = (name: string): boolean =>
    runs.some((run) => run.name === name && run.place === "init" && run.outcome === "ok" && run.startMs > lostMs)
  existing.push(...slept.filter((name) => !hasStartedSince(name)))
  return openObservers(cluster, "watch").flatMap(({ id, watched = new Map<string, string>() }) => {
    const isRight = awake.every(({ name, node }) => watched.get(name) === node) &&
      [...watched.keys()].every((name) => existing.includes(name))
    return isRight
      ? []
      : [`the watch #${id} has ${JSON.stringify([...watched])}, and the registry ${JSON.stringify(awake)}`]
  })
}

const openFollowers = ({ history }: Cluster): ReadonlyArray<Step> =>
  [...history.steps.values()].filter(({ following }) => following?.outcome === "open")

/** Runs a script in a new client, and returns its steps. */
const runFinalClient = async (cluster: Cluster, script: Script): Promise<ReadonlyArray<Step>> => {
  const running = cluster.runClient(nodesOf(cluster)[0]!, script)
  await cluster.pass(REQUEST_MS, () => running?.exit !== undefined)
  if (running?.exit === undefined) throw new Error("the final client has not ended")
  return cluster.history.runs.findLast(({ place }) => place === "client")!.steps
}

const findStaleFollowers = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const followers = openFollowers(cluster)
  const reads = await runFinalClient(cluster, followers.map(({ target }) => ({ kind: "read", target })))
  const describe = (step: Step): string => JSON.stringify(step.received.at(-1), ["life", "marks"])
  return followers.flatMap((follower, at) =>
    describe(follower) === describe(reads[at]!)
      ? []
      : [`the follower #${follower.id} has ${describe(follower)}, and its process ${describe(reads[at]!)}`]
  )
}

const findWrongSingletons = ({ history }: Cluster): ReadonlyArray<string> => {
  const { length } = history.runs.filter(({ outcome, place }) => place === "singleton" && outcome === "open")
  return length === 1 ? [] : [`the singleton runs ${length} times`]
}

const startsNames = ({ steps }: History): boolean =>
  [...steps.values()].some(({ operation }) => operation.variant === "start")

const findLeased = async (cluster: Cluster): Promise<ReadonlyArray<string>> => {
  const { program } = cluster.history
  if (startsNames(cluster.history)) return []
  return (await explainAll(cluster)).filter(({ name, status }) => leaseOf(program, name) && status !== "not registered")
    .map(({ name }) => `${name} has outlived its lease`)
}

const settle = async (cluster: Cluster, program: Program): Promise<void> => {
  const { options } = program
  const { faults } = cluster.history
  if (faults.some(({ kind }) => kind === "deploySchedule")) {
    // A job has a minute to follow the schedule, and is due within another.
    const problems = () =>
      Promise.resolve(JOBS.filter((job) => !cluster.jobsRun.has(job)).map((job) => `${job} keeps its old schedule`))
    await eventually(cluster, "schedule", problems, 2 * MINUTE_MS)
  }
  if (hasCrowd(program)) {
    const problems = () =>
      Promise.resolve(
        [...cluster.crowdSet].filter((name) => !cluster.crowdRung.has(name)).map((name) =>
          `the timer of ${name} has not fired`
        )
      )
    await eventually(cluster, "crowd", problems, CROWD_TIMER_MS)
  }
  if (options.lease !== undefined) await eventually(cluster, "expiry", () => findLeased(cluster))
  if ((options.idleTimeout ?? NEVER_MS) < NEVER_MS) await eventually(cluster, "sleep", () => findAwake(cluster))
  const staysPut = options.redistribution === "passive" || options.placement === "leastLoaded" ||
    faults.some(({ kind }) => isOneOf(kind, ["move", "rejectedMove", "failingInit"]))
  if (!staysPut) await eventually(cluster, "balance", () => findMisplaced(cluster))
  await eventually(cluster, "agreement", () => findDisagreements(cluster))
  await eventually(cluster, "agreement", () => findWrongQueries(cluster, findWrongLists))
  await eventually(cluster, "watch", () => findStaleWatches(cluster))
  await eventually(cluster, "monitor", () => findStaleMonitors(cluster))
  if (hasHook(program, "singleton")) {
    await eventually(cluster, "singleton", () => Promise.resolve(findWrongSingletons(cluster)), T.RECOVERY_MS)
  }
  if (openFollowers(cluster).length > 0) {
    await eventually(cluster, "follow", () => findStaleFollowers(cluster), T.RECOVERY_MS)
  }
}

// ---- the evidence

/** Such a process pauses after each `stop`, and again on its next node if the pause was cut short. */
const pausesAfterStop = ({ options }: Program): boolean =>
  options.restart === "permanent" && options.restartLimit?.max === 0

/** Every name must respond at the first attempt. Only the request by which a process notices lost writes may fail, and is repeated. */
const callAll = (cluster: Cluster, kind: "read" | "call"): Promise<void> =>
  eventually(cluster, "response", async () => {
    const { history } = cluster
    const body: Script = history.program.durable ? [{ kind: "list" }] : []
    // If the database has lost the first row of a process, the index reports that until the next turn of that process.
    const query: Script = kind === "read" && hasFault(history.program, "lostWrites") ? [] : [{ kind: "query" }]
    const script: Script = [...history.program.names.map((target) => ({ kind, target, body })), ...query]
    const steps = await runFinalClient(cluster, script)
    return steps.filter(({ outcome }) => outcome !== "ok").map(({ detail, outcome }) => detail ?? outcome)
  }, hasFault(cluster.history.program, "lostWrites") || pausesAfterStop(cluster.history.program) ? T.MAX_PAUSE_MS : 0)

/** Retries each idempotency key that the program has used. */
const repeatKeys = (cluster: Cluster): Promise<unknown> => {
  const used = [...cluster.history.steps.values()].filter(({ operation }) => operation.kind === "keyedCall")
  const script = new Map(
    used.map(({ operation: { key, kind }, target }) => [`${target} ${key}`, { kind, target, key }])
  )
  return script.size === 0 ? Promise.resolve() : runFinalClient(cluster, [...script.values()]).catch(() => {})
}

const entriesOf = (cluster: Cluster): Promise<History["finalEntries"]> =>
  ask(
    cluster,
    (client): Effect.Effect<History["finalEntries"], unknown> =>
      cluster.history.program.durable ? Stream.runCollect(client.list()) : Effect.map(
        client.running().select(),
        (entries) => entries.map((entry) => ({ ...entry, name: entry.ref.name }))
      )
  )

/** Runs a check of queries on every node. */
const findWrongQueries = async (cluster: Cluster, find: QueryCheck): Promise<ReadonlyArray<string>> => {
  const problems: Array<string> = []
  for (const node of nodesOf(cluster)) {
    const { declarations } = cluster.interpreters.get(node)!
    problems.push(...await ask(cluster, (client) => find(client, declarations, cluster.history), node))
  }
  return problems
}

/** A lease can still expire here if `findLeased` has not waited for it, or if lost writes have brought it back. */
const unregister = (client: ActorsClient, name: string, history: History): Effect.Effect<unknown, unknown> => {
  const { program } = history
  const mayExpire = leaseOf(program, name) !== undefined && (startsNames(history) || hasFault(program, "lostWrites"))
  return Effect.catchIf(client.unregister(name), ({ _tag }) => _tag === "NotRegistered" && mayExpire, () => Effect.void)
}

const cleanUp = (cluster: Cluster, { names }: Program): Promise<void> =>
  eventually(cluster, "cleanup", async () => {
    const { history } = cluster
    history.finalEntries = await entriesOf(cluster)
    const { length } = history.runs
    await ask(cluster, (client) => Effect.forEach(names, (name) => unregister(client, name, history)))
    await cluster.pass(T.promptMs(history.program))
    // The stop hooks of the cleanup are no part of the program.
    history.runs.length = length
    const left = await ask(cluster, (client) =>
      Effect.all({
        names: client.running().count(),
        listed: Stream.runCount(client.list()),
        existing: Effect.map(Effect.filter(names, (name) => client.exists(name)), (all) => all.length),
        processes: Effect.map(client.which(), (all) => all.length),
        groups: Effect.map(client.running().groups, (all) => all.length)
      }))
    return Object.entries(left).filter(([, count]) => count > 0).map(([what, count]) => `${count} ${what} are left`)
    // Lost writes can bring back a send, whose handler then delays the deletion.
  }, hasFault(cluster.history.program, "lostWrites") ? 2 * T.AUDIT_MS : 0)

export const play = async (program: Program): Promise<History> => {
  const cluster = new Cluster(program)
  const { history } = cluster
  await untilReady(cluster)
  if (hasCrowd(program)) await startCrowd(cluster)
  await startClients(cluster, program)
  while (!isQuiet(cluster) && cluster.nowMs < MAX_BUSY_MS && history.ticks < MAX_TICKS) await cluster.pass(2 * POLL_MS)
  history.expectations.push({
    kind: "quiet",
    problem: isQuiet(cluster) ? undefined : `still busy after ${history.ticks} ticks`
  })
  if (!isQuiet(cluster)) return history

  history.calmTick = ++history.ticks
  history.calmMs = cluster.nowMs
  await settle(cluster, program)
  // A message may store what would otherwise be lost by the kill, so only half of the programs send any before it.
  if (program.seed % 2 === 0) {
    await callAll(cluster, "read")
    await repeatKeys(cluster)
  }
  if (program.durable) {
    for (const id of nodesOf(cluster)) cluster.kill(id)
    for (const id of nodesOf(cluster)) cluster.start(id)
    await untilReady(cluster)
    // The failover of a linked process restarts the others, which would fail the final calls.
    if (hasOperation(program, "link")) await cluster.pass(T.RECOVERY_MS)
  }
  await callAll(cluster, "call")
  // A node that finds that the database has lost the ticket of a host builds the index again.
  const rebuildMs = hasFault(program, "lostWrites") ? T.INDEX_CHECK_MS : 0
  await eventually(cluster, "agreement", () => findWrongQueries(cluster, findWrongPages), rebuildMs)
  await cleanUp(cluster, program)
  return history
}
