/** Defines what the files in `samples` have in common. Like them, this file also runs with the package of a release. */
import { Effect, Latch, Layer, type Scope } from "effect"
import { Membership, type SnapshotStore } from "@sworm/sworm"
import type { SetupServices } from "@sworm/sworm/setup"
import { becomes } from "../cluster/wait.ts"
import type { Place } from "./nodes.ts"
import { isSince, type Release } from "./releases.ts"

/**
 * Three nodes use a store, one after the other. `"older"` stops gracefully, `"old"` is killed and leaves the dump, and
 * `"new"` runs today's code.
 */
export type NodeId = "older" | "old" | "new"

/** The time on each node's wall clock when the node starts, so that no result depends on today's date. */
export const START_MS: Readonly<Record<NodeId, number>> = {
  older: Date.UTC(2026, 0, 1, 0, 0),
  old: Date.UTC(2026, 0, 1, 0, 1),
  new: Date.UTC(2026, 0, 1, 0, 6)
}

/** Work with this delay is not due on "old", and is overdue on "new", where idempotency keys still count. */
export const DELAY_MS = 240_000

/** Every kind of text that a name may be. */
export const NAMES: ReadonlyArray<string> = [
  "plain",
  "with space",
  "sl/ash",
  "ünïcödé 🔑",
  "new\nline",
  "n".repeat(512)
]

/** The facts that a sample knows about its node, and the means to stop a handler halfway. */
export class Scene {
  readonly node: NodeId
  readonly place: Place
  /** The steps that have begun on this node, in order. */
  readonly begun: Array<string> = []
  /** The warnings and errors that this node has logged. */
  readonly warnings: Array<string> = []
  readonly #release: Release
  readonly #held = new Map<string, Latch.Latch>()

  constructor(node: NodeId, release: Release, place: Place) {
    this.node = node
    this.#release = release
    this.place = place
  }

  /** Whether the data is written by the release `first` or by a later one. */
  isSince(first: Release): boolean {
    return isSince(this.#release, first)
  }

  /** Whether the backend is strict, and therefore keeps the names of all sworms. */
  get isStrict(): boolean {
    return this.place.url !== ""
  }

  /** Records that a step has begun, and waits while the step is held. Returns the node's id. */
  step(name: string): Effect.Effect<string> {
    return Effect.suspend(() => {
      this.begun.push(name)
      return Effect.as(this.#held.get(name)?.await ?? Effect.void, this.node)
    })
  }

  hold(...steps: ReadonlyArray<string>): void {
    for (const step of steps) this.#held.set(step, Latch.makeUnsafe())
  }

  release(step: string): void {
    this.#held.get(step)!.openUnsafe()
  }

  /** Waits until these steps have begun. Unlike a call, this wakes no process. */
  haveBegun(...steps: ReadonlyArray<string>): Effect.Effect<void> {
    return becomes("the steps have begun", Effect.sync(() => steps.filter((step) => !this.begun.includes(step))), [])
  }
}

export type NodeServices = SetupServices | SnapshotStore.SnapshotStore

type Phase<R> = (scene: Scene) => Effect.fn.Return<void, unknown, R | NodeServices | Scope.Scope>

/** One kind of stored data: a program, what the program stores on a release, and what today's code must make of that. */
export interface Sample<R = never> {
  readonly layer: (scene: Scene) => Layer.Layer<R, unknown, NodeServices>
  /** Runs on the node "older". */
  readonly prepare?: Phase<NoInfer<R>>
  /** Runs on the node "old". The fibers that it forks into its scope run until the kill. */
  readonly write: Phase<NoInfer<R>>
  /** Runs on the node "new". Its expectations are literals, or follow from what `write` has done. */
  readonly read: Phase<NoInfer<R>>
}

/** Checks the types of a sample, and hides its services. */
export const defineSample = <R>(sample: Sample<R>): Sample => sample as unknown as Sample

export const joined = Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced)

/**
 * Delays a sworm until the killed node has lost its lease. Before that, a node of the first releases with indexes looks
 * like a host without them, which costs one needless rebuild. A sample that rules out a rebuild must therefore wait.
 */
export const AfterJoin = Layer.effectDiscard(joined)

/** Returns the code of the error with which an effect fails, or the error's tag if it has no code. */
export const failureOf = <A, R>(
  effect: Effect.Effect<A, { readonly _tag: string; readonly code?: string }, R>
): Effect.Effect<string, A, R> => Effect.map(Effect.flip(effect), ({ _tag, code }) => code ?? _tag)
