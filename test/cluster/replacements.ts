/**
 * Replaces nodes one after the other, each as soon as its successor is ready, while their counters are called at a steady
 * rate. A result below an earlier acknowledged one shows that a state was lost.
 */
import { Effect, Fiber, type Scope } from "effect"
import type { Runtime } from "../../scripts/runtimes.ts"
import { type CommandFailed, launch, type NeverCame, type NodeGone, seeEachOther, type TestNode } from "./harness.ts"
import { named } from "./load.ts"
import { waitUntil } from "./wait.ts"

export interface Replacing {
  /** Size of the cluster, whose nodes are replaced in turn. */
  readonly nodes: number
  readonly replacements: number
  readonly runtimes: ReadonlyArray<Runtime>
  readonly onReplaced?: (found: Found) => void
}

export interface Found {
  readonly nodes: number
  replaced: number
  /** Calls that were answered, and how many a second. */
  answered: number
  perSecond: number
  /** How calls failed, and how often: each of them ended with an error that its caller can act upon. */
  readonly failed: Record<string, number>
  /** Counters that fell below what they had acknowledged. */
  readonly lost: Array<string>
  /**
   * Nodes that were declared dead although none was killed: the machine had held them up. Then second copies of their
   * processes have started, and the changes of one of the two copies are lost.
   */
  readonly thoughtDead: Array<string>
  longestCallMs: number
}

const COUNTERS = 200
const BATCH = 10
/** 10 calls each: 500 a second. */
const EVERY_MS = 20
/** Maximum number of batches in flight. */
const MAX_UNDER_WAY = 100
const LOOK_MS = 1
const SETTLED_CALLS = 250

/** Sends the calls, and records the results. */
class Calls {
  readonly #names = named("counter", COUNTERS)
  /** Acknowledged value of each counter; each call adds 1. */
  readonly #least = new Map<string, number>(this.#names.map((name) => [name, 0]))
  readonly #found: Found
  #underWay = 0
  #turn = 0

  constructor(found: Found) {
    this.#found = found
  }

  get names(): ReadonlyArray<string> {
    return this.#names
  }

  send(node: TestNode): Effect.Effect<void, CommandFailed> {
    return Effect.suspend(() => {
      if (this.#underWay >= MAX_UNDER_WAY) return Effect.void
      this.#underWay++
      const first = this.#turn++ * BATCH % COUNTERS
      const names = this.#names.slice(first, first + BATCH)
      const before = names.map((name) => this.#least.get(name)!)
      return node.ask("attempt", { names, by: 1 }).pipe(
        Effect.map((outcomes) => {
          for (const [at, outcome] of outcomes.entries()) {
            this.#found.longestCallMs = Math.max(this.#found.longestCallMs, outcome.tookMs)
            if ("ok" in outcome) this.answered(outcome.name, outcome.ok, before[at]! + 1)
            else this.#failed(`${outcome.error.tag} ${outcome.error.reason ?? ""}`.trim())
          }
        }),
        // the node ended before it answered: the next batch goes to another one
        Effect.catchTag("NodeGone", () => Effect.sync(() => this.#failed("its node had ended", BATCH))),
        Effect.ensuring(Effect.sync(() => this.#underWay--))
      )
    })
  }

  #failed(how: string, count = 1): void {
    this.#found.failed[how] = (this.#found.failed[how] ?? 0) + count
  }

  answered(name: string, total: number, least: number): void {
    this.#found.answered++
    if (total < least) {
      this.#found.lost.push(`${name} went from ${least - 1} to ${total} (${this.#found.replaced} replaced)`)
    }
    // from here on the counter continues from this value
    this.#least.set(name, total < least ? total : Math.max(total, this.#least.get(name)!))
  }

  /** Compares the counters with what they have acknowledged, once no call is in flight: none may be lower. */
  compare(totals: ReadonlyArray<string | { readonly total: number }>): void {
    for (const [at, found] of totals.entries()) {
      const name = this.#names[at]!
      const least = this.#least.get(name)!
      if (typeof found === "string" || found.total < least) {
        this.#found.lost.push(`${name}: ${typeof found === "string" ? found : found.total} in the end, not ${least}`)
      }
    }
  }
}

type Failed = NeverCame | NodeGone | CommandFailed

/** Starts the n-th node; done within a millisecond of its being ready. */
const startNext = (
  { runtimes }: Replacing,
  at: number,
  others: ReadonlyArray<TestNode>
): Effect.Effect<TestNode, Failed, Scope.Scope> =>
  Effect.gen(function* () {
    const node = yield* launch(
      runtimes[at % runtimes.length]!,
      // no node dies here: one that a busy machine holds up for seconds must not be taken for dead
      { id: `node-${at}`, preset: "wan", join: others.map((other) => other.address()) }
    )
    let hasEnded = false
    yield* Effect.forkScoped(Effect.map(node.ended, () => void (hasEnded = true)))
    const look = Effect.whileLoop({
      while: () => node.address() === "" && !hasEnded,
      body: () => Effect.sleep(LOOK_MS),
      step: () => {}
    })
    yield* Effect.raceFirst(look, waitUntil(`node ${at} is ready`, () => node.address() !== "" || hasEnded))
    return node
  })

export const replace = (options: Replacing): Effect.Effect<Found, Failed, Scope.Scope> =>
  Effect.gen(function* () {
    const found: Found = {
      nodes: options.nodes,
      replaced: 0,
      answered: 0,
      perSecond: 0,
      failed: {},
      lost: [],
      thoughtDead: [],
      longestCallMs: 0
    }
    const calls = new Calls(found)
    let nodes: ReadonlyArray<TestNode> = []
    for (let at = 0; at < options.nodes; at++) nodes = [...nodes, yield* startNext(options, at, nodes)]
    yield* seeEachOther(nodes)
    yield* nodes[0]!.ask("register", { names: calls.names, start: 0 })

    let isOn = true
    const beganMs = performance.now()
    const calling = yield* Effect.forkScoped(Effect.gen(function* () {
      const sent: Array<Fiber.Fiber<void, CommandFailed>> = []
      for (let turn = 0; isOn; turn++) {
        sent.push(yield* Effect.forkScoped(calls.send(nodes[turn % nodes.length]!)))
        // calls that a late timer has missed are sent at once
        yield* Effect.sleep(Math.max(0, beganMs + (turn + 1) * EVERY_MS - performance.now()))
      }
      yield* Fiber.joinAll(sent)
    }))
    const more = Effect.suspend(() => {
      const until = found.answered + SETTLED_CALLS
      return waitUntil("calls are answered", () => found.answered >= until)
    })
    yield* more
    for (let turn = 0; turn < options.replacements; turn++) {
      const [old, ...others] = nodes as [TestNode, ...Array<TestNode>]
      const next = yield* startNext(options, options.nodes + turn, nodes)
      nodes = [...others, next]
      const ended = yield* old.terminate
      if (ended.code !== 0) found.lost.push(`${old.id} ended with ${ended.code ?? ended.signal}: ${old.stderr()}`)
      found.replaced++
      yield* more
      for (const node of nodes) {
        for (const { id, status } of yield* node.ask("changes", {})) {
          const line = `${id} by ${node.id}`
          if (status === "dead" && !found.thoughtDead.includes(line)) found.thoughtDead.push(line)
        }
      }
      found.perSecond = Math.round(1000 * found.answered / (performance.now() - beganMs))
      options.onReplaced?.(found)
    }
    isOn = false
    yield* Fiber.join(calling)
    calls.compare(yield* nodes[0]!.ask("totals", { names: calls.names }))
    return found
  })
