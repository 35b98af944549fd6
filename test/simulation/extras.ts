/**
 * Additional requests in some of the seeds: links, leases, streams and loops. They use their own random numbers, so that the
 * other requests of a seed don't change.
 */
import { Effect, Stream } from "effect"
import { mix32 } from "../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import * as FaultScripts from "../support/faultScripts.ts"
import { type Services, sworm, typeOf } from "./nodes.ts"
import { type Extra, type Operation, swormIds } from "./operations.ts"
import type { AnyError, Oracle } from "./oracle.ts"

type Step = FaultScripts.Step<Operation>

/** Share of the seeds that use each of the three, independently of the others. */
const SHARE = 0.2

/** Linked names: a crash of one also costs the others their state. */
const linked: ReadonlyArray<string> = ["hen", "ibis", "jay", "kite"]

/** Leases in ms, by name: the registration ends unless it is renewed in time. */
export const leaseMs: Readonly<Record<string, number>> = { fox: 1000, gnu: 3000 }

/** Every how many seeds callers loop. Lower seeds than `LOOPING_FROM` keep their scripts, for hashes and mutants. */
const LOOPING_EVERY = 7
const LOOPING_FROM = 150
const ROUNDS = 3

export const extras = (seed: number, nodes: ReadonlyArray<string>, fromMs: number, forMs: number): Array<Step> => {
  const dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0xe87a)))
  const kinds = [linking, leasing, reading].filter(() => dice.chance(SHARE))
  if (seed >= LOOPING_FROM && seed % LOOPING_EVERY === 3) kinds.push(looping)
  return kinds.flatMap((steps) => steps(dice, nodes, fromMs, forMs))
}

type Steps = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, fromMs: number, forMs: number) => Array<Step>

const asking =
  (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>) => (atMs: number, operation: Operation): Step => ({
    atMs: Math.round(atMs),
    node: dice.pick(nodes),
    operation
  })

/** Ties some of a sworm's processes together, perhaps again, and has them crash. */
const linking: Steps = (dice, nodes, fromMs, forMs) => {
  const sworm = dice.chance(0.6) ? "Cells" : dice.pick(swormIds)
  const all = dice.shuffled(linked).slice(0, 2 + dice.below(3))
  const [name, ...others] = all as [string, ...Array<string>]
  const ask = asking(dice, nodes)
  const strategy = dice.pick(["one_for_all", "rest_for_one"] as const)
  const atMs = fromMs + dice.between(0, forMs / 2)
  const steps = all.map((name) => ask(atMs, { _tag: "Register", sworm, name }))
  steps.push(ask(atMs + dice.between(50, 1000), { _tag: "Link", sworm, name, others, strategy }))
  const later = (): number => atMs + 1000 + dice.between(0, fromMs + forMs - atMs)
  if (dice.chance(0.3)) steps.push(ask(later(), { _tag: "Link", sworm, name, others, strategy }))
  if (dice.chance(0.2)) steps.push(ask(later(), { _tag: "Unlink", sworm, name: dice.pick(all) }))
  if (dice.chance(0.2)) steps.push(ask(later(), { _tag: "Unregister", sworm, name: dice.pick(all) }))
  if (dice.chance(0.3)) steps.push(ask(later(), { _tag: "Move", sworm, name: dice.pick(all), to: dice.pick(nodes) }))
  for (let crashes = 1 + dice.below(4); crashes > 0; crashes--) {
    steps.push(ask(later(), { _tag: "Crash", sworm, name: dice.pick(all) }))
  }
  return steps
}

/** Registers names that end unless they are renewed, and renews them for a while. */
const leasing: Steps = (dice, nodes, fromMs, forMs) => {
  const steps: Array<Step> = []
  for (let count = 1 + dice.below(3); count > 0; count--) {
    const [name, sworm, node] = [dice.pick(Object.keys(leaseMs)), dice.pick(swormIds), dice.pick(nodes)]
    let atMs = Math.round(fromMs + dice.between(0, forMs))
    steps.push({ atMs, node, operation: { _tag: "Lease", sworm, name } })
    const everyMs = Math.round(leaseMs[name]! * dice.between(0.2, 0.6))
    for (let renewals = dice.below(12); renewals > 0; renewals--) {
      atMs += everyMs
      steps.push({ atMs, node, operation: { _tag: "Renew", sworm, name } })
      if (dice.chance(0.9)) continue
      const operation: Operation = dice.chance(0.5)
        ? { _tag: "Crash", sworm, name }
        : { _tag: "Move", sworm, name, to: dice.pick(nodes) }
      steps.push({ atMs: atMs + dice.below(everyMs), node: dice.pick(nodes), operation })
    }
  }
  return steps
}

/** Reads streams with fast and slow sources and readers, sometimes with further requests meanwhile. */
const reading: Steps = (dice, nodes, fromMs, forMs) => {
  const sworm = dice.pick(swormIds)
  const name = "lynx"
  const ask = asking(dice, nodes)
  const steps = [ask(fromMs, { _tag: "Register", sworm, name })]
  for (let message = 2 + dice.below(5); message > 0; message--) {
    const atMs = fromMs + dice.between(100, forMs)
    const count = dice.pick([0, 1, 5, 40, 40])
    const takes = dice.chance(0.2) ? 3 : count + 1
    const [everyMs, pauseMs] = [dice.pick([0, 5, 50]), dice.pick([0, 0, 20])]
    steps.push(ask(atMs, { _tag: "Read", sworm, name, message, count, takes, everyMs, pauseMs }))
    const soon = atMs + dice.between(0, 1000)
    if (dice.chance(0.2)) steps.push(ask(soon, { _tag: "Move", sworm, name, to: dice.pick(nodes) }))
    else if (dice.chance(0.1)) steps.push(ask(soon, { _tag: "Crash", sworm, name }))
  }
  return steps
}

/** Begins loops on all nodes, since any may have the process. */
const looping: Steps = (dice, nodes, fromMs, forMs) => {
  const target = { sworm: dice.pick(swormIds), name: "mole" }
  const atMs = Math.round(fromMs + dice.between(100, forMs / 2))
  const operation: Operation = { _tag: "Loop", ...target, callers: 2 + dice.below(3) }
  return [
    asking(dice, nodes)(fromMs, { _tag: "Register", ...target }),
    ...nodes.map((node) => ({ atMs, node, operation }))
  ]
}

/** How long the beginning of a stream may take. */
const BEGIN_MS = 2000

/** Performs one of these operations as a client. */
export const performExtra = (
  operation: Extra,
  oracle: Oracle,
  asked: number
): Effect.Effect<unknown, AnyError, Services> =>
  Effect.gen(function* () {
    const client = yield* sworm(operation.sworm)
    const type = typeOf(operation.sworm)
    const { name } = operation
    switch (operation._tag) {
      case "Link":
        return yield* client.link({ strategy: operation.strategy, names: [name, ...operation.others] })
      case "Unlink":
        return yield* client.unlink(name)
      case "Lease": {
        const ref = yield* client.register(name, type, { asked }, { metadata: asked, lease: leaseMs[name]! })
        return ref.epoch
      }
      case "Renew":
        return yield* client.renew(name)
      case "Loop": {
        const { machine } = oracle.asked.find(({ id }) => id === asked)!.node
        const call = Effect.suspend(() => {
          const copy = oracle.living.find((one) => one.name === name && one.machine === machine)
          if (copy === undefined) return Effect.void
          // above the numbers of all other messages, and no multiple of 3, which would take seconds
          const message = 1_000_000 + 3 * oracle.looped.size
          oracle.looped.set(message, copy)
          return Effect.map(client.client(type, name).Slow({ message }), () => oracle.answers(message))
        })
        const loop = Effect.replicateEffect(call, ROUNDS)
        return yield* Effect.replicateEffect(loop, operation.callers, { concurrency: "unbounded", discard: true })
      }
      case "Read": {
        const { count, everyMs, message, pauseMs, takes } = operation
        const read = oracle.reads(message)
        const elements = client.client(type, name, { timeout: BEGIN_MS }).Read({ message, count, everyMs })
        yield* Stream.runForEach(Stream.take(elements, takes), (element) => {
          read.push(element)
          return pauseMs === 0 ? Effect.void : Effect.sleep(pauseMs)
        })
        return read.length
      }
    }
  })
