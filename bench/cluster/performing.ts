/** Implements the commands of the cluster benchmarks with the library. */
import { type Context, Effect, Exit, Option, Scope } from "effect"
import { Membership, Supervisor, Transport } from "@sworm/sworm"
import { hash32, rendezvous } from "../../src/protocol/rules/hash.ts"
import { callSteadily } from "./calling.ts"
import {
  type Answered,
  type Answering,
  type Called,
  nameOf,
  type NodeCommands,
  nowMs,
  type Registered,
  type Registering
} from "./commands.ts"
import { Counter, Counters } from "./counters.ts"
import { type Performances, tell } from "./nodes.ts"

export type Services = Counters | Membership.Membership | Supervisor.Supervisor | Transport.Transport

export type NodeServices = Context.Context<Services>

type Action<A> = Effect.Effect<A, unknown, Services>

/** Pause between two checks, so that checking doesn't distort the measurement. */
const LOOK_MS = 1
/** Number of names without a new holder after which a check stops early. */
const LOOKS = 200
const CALLERS = 64

const numbers = (count: number, from = 0): Array<number> => Array.from({ length: count }, (_, i) => from + i)

/** Runs the action for each item. With several callers, the time includes the overhead of `Effect.forEach`. */
const each = <A, E, R>(
  all: ReadonlyArray<A>,
  callers: number,
  act: (item: A) => Effect.Effect<unknown, E, R>
): Effect.Effect<void, E, R> => {
  if (callers > 1) return Effect.forEach(all, act, { concurrency: callers, discard: true })
  return Effect.gen(function* () {
    for (const item of all) yield* act(item)
  })
}

const register = ({ callers, from = 0, names }: Registering): Action<Registered> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const took: Array<number> = []
    const sinceMs = nowMs()
    yield* each(numbers(names, from), callers, (i) =>
      Effect.suspend(() => {
        const at = performance.now()
        return Effect.map(counters.register(nameOf(i), Counter, { start: 0 }), () => {
          took.push(performance.now() - at)
        })
      }))
    const lastAtMs = nowMs()
    const p50Us = took.sort((a, b) => a - b)[took.length >> 1]! * 1000
    return { ms: lastAtMs - sinceMs, lastAtMs, p50Us }
  })

const registerAll = ({ from = 0, names }: Omit<Registering, "callers">): Action<number> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const wanted = Array.from({ length: names }, (_, i) => ({ name: nameOf(from + i), args: { start: 0 } }))
    const sinceMs = performance.now()
    const outcomes = yield* counters.registerAll(Counter, wanted)
    const failed = outcomes.find(({ exit }) => Exit.isFailure(exit))
    if (failed !== undefined) return yield* Effect.die(new Error(`"${failed.name}" was not registered`))
    return performance.now() - sinceMs
  })

const registerOwn = ({ from, names, nodes }: NodeCommands["registerOwn"]["takes"]): Action<null> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const { id } = yield* Effect.flatMap(Membership.Membership, ({ self }) => self)
    const hosts = nodes.map((node) => ({ id: node, hash: hash32(node) }))
    const wanted = numbers(names, from).map(nameOf).filter((name) => rendezvous(hash32(name), hosts)?.id === id)
      .map((name) => ({ name, args: { start: 0 } }))
    const failed = Effect.map(
      counters.ensureAll(Counter, wanted),
      (outcomes) => outcomes.some(({ exit }) => Exit.isFailure(exit))
    )
    yield* Effect.repeat(failed, { until: (isFailed) => !isFailed, times: 100 })
    return null
  })

/** Scope of adopted names: they stay until the program ends. */
const adopted = Scope.makeUnsafe()

const race = ({ adopts, atMs, names }: NodeCommands["race"]["takes"]): Action<number> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const attempt = (i: number) =>
      adopts
        ? Effect.provideService(counters.adopt(nameOf(i)), Scope.Scope, adopted)
        : counters.register(nameOf(i), Counter, { start: 0 })
    yield* Effect.sleep(Math.max(0, atMs - nowMs()))
    const exits = yield* Effect.forEach(numbers(names), (i) => Effect.exit(attempt(i)), { concurrency: 100 })
    return exits.filter(Exit.isSuccess).length
  })

const known = ({ names }: NodeCommands["known"]["takes"]): Action<number> =>
  Effect.gen(function* () {
    const supervisor = yield* Supervisor.Supervisor
    for (;;) {
      const counts = yield* supervisor.countChildren("Counters")
      if ([...counts.values()].reduce((sum, count) => sum + count, 0) >= names) return nowMs()
      yield* Effect.sleep(LOOK_MS)
    }
  })

const visible = ({ names }: NodeCommands["visible"]["takes"]): Action<number> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    for (let i = 0; i < names;) {
      if (Option.isSome(yield* counters.whereis(nameOf(i)))) i++
      else yield* Effect.sleep(LOOK_MS)
    }
    return nowMs()
  })

const seen = ({ members }: NodeCommands["seen"]["takes"]): Action<number> =>
  Effect.gen(function* () {
    const membership = yield* Membership.Membership
    for (;;) {
      const all = yield* membership.members
      if (all.filter(({ status, synced }) => status === "alive" && synced).length >= members) return nowMs()
      yield* Effect.sleep(LOOK_MS)
    }
  })

const where = (names: number): Action<Array<string | null>> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const nodes: Array<string | null> = []
    for (let i = 0; i < names; i++) {
      nodes.push(Option.getOrUndefined(yield* counters.whereis(nameOf(i)))?.node ?? null)
    }
    return nodes
  })

const homes = ({ names }: NodeCommands["homes"]["takes"]): Action<Record<string, number>> =>
  Effect.map(where(names), (nodes) => {
    const counts: Record<string, number> = {}
    for (const node of nodes) counts[node ?? ""] = (counts[node ?? ""] ?? 0) + 1
    return counts
  })

/** Lists the names of a node that is about to be killed, and polls them until they respond from other nodes. */
const answering = ({ limitMs, names, notOn }: Answering): Action<Answered> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    const nodes = yield* where(names)
    const lost = numbers(names).filter((i) => nodes[i] === notOn)
    tell("polling", null)
    const times: Array<number> = []
    const call = (i: number) =>
      Effect.map(Effect.exit(counters.client(Counter, nameOf(i)).Get()), (exit) => {
        if (Exit.isSuccess(exit)) times.push(nowMs())
        return Exit.isSuccess(exit) ? undefined : i
      })
    let left = lost
    for (const end = nowMs() + limitMs; left.length > 0 && nowMs() < end;) {
      const taken: Array<number> = []
      const others: Array<number> = []
      for (const i of left) {
        const found = others.length < LOOKS ? yield* counters.whereis(nameOf(i)) : Option.none()
        if (Option.isSome(found) && found.value.node !== notOn) taken.push(i)
        else others.push(i)
      }
      const failed = yield* Effect.forEach(taken, call, { concurrency: CALLERS })
      left = others.concat(failed.filter((i) => i !== undefined))
      if (left.length > 0) yield* Effect.sleep(LOOK_MS)
    }
    const [firstAtMs, lastAtMs] = [times[0] ?? nowMs(), times.at(-1) ?? nowMs()]
    return { firstAtMs, lastAtMs, names: lost.length, missing: left.length }
  })

const check = ({ names }: NodeCommands["check"]["takes"]): Action<number> =>
  Effect.gen(function* () {
    const counters = yield* Counters
    let answered = 0
    yield* each(numbers(names), CALLERS, (i) =>
      Effect.map(Effect.exit(counters.client(Counter, nameOf(i)).Get()), (exit) => {
        if (Exit.isSuccess(exit)) {
          answered++
        }
      }))
    return answered
  })

/** The actions as the parent asks for them; each waits until the node has joined. */
export const actions = (boot: () => Promise<NodeServices>) => {
  const on = async <A>(action: Action<A>): Promise<A> => {
    const services = await boot()
    return await Effect.runPromiseWith(services)(action)
  }
  let endCalls: (() => Called) | undefined
  return {
    callsBegin: async (takes) => {
      endCalls = await on(callSteadily(takes))
      return null
    },
    callsEnd: () => {
      if (endCalls === undefined) throw new Error("no calls have begun")
      return Promise.resolve(endCalls())
    },
    hosts: () =>
      on(
        Effect.flatMap(Supervisor.Supervisor, (supervisor) =>
          Effect.map(supervisor.explain("Counters", "nobody"), ({ candidates }) => candidates.length))
      ),
    seen: (takes) => on(seen(takes)),
    connect: ({ address }) => on(Effect.as(Effect.flatMap(Transport.Transport, (one) => one.connect(address)), null)),
    register: (takes) => on(register(takes)),
    registerAll: (takes) => on(registerAll(takes)),
    registerOwn: (takes) => on(registerOwn(takes)),
    race: (takes) => on(race(takes)),
    known: (takes) => on(known(takes)),
    visible: (takes) => on(visible(takes)),
    homes: (takes) => on(homes(takes)),
    answering: (takes) => on(answering(takes)),
    check: (takes) => on(check(takes)),
    increment: ({ names }) =>
      on(Effect.flatMap(Counters, (counters) =>
        Effect.as(
          each(numbers(names), CALLERS, (i) => counters.client(Counter, nameOf(i)).Increment({ by: 1 })),
          null
        ))),
    where: ({ names }) => on(where(names)),
    whereHash: ({ names }) =>
      on(Effect.map(where(names), (nodes) => ({
        hash: hash32(nodes.join()),
        unknown: nodes.filter((node) => node === null).length
      })))
  } satisfies Partial<Performances<NodeCommands>>
}
